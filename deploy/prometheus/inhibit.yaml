# Inhibition rules for alerts.yaml. Add them to alertmanager.yml, so that one fault notifies once.
# Each source describes a case of its target more exactly. If your routes select by name, route the sources first.
inhibit_rules:
  - source_matchers: [alertname = MpregFunctionDown]
    target_matchers: [alertname = MpregFunctionFails]
    equal: [job, instance, subject]
  # This target is one alert for all functions of a link.
  - source_matchers: [alertname = MpregFunctionDown]
    target_matchers: [alertname = MpregCallsNotDelivered]
    equal: [job, instance, link]
  - source_matchers: [alertname = MpregBridgeRedundancyLost]
    target_matchers: [alertname = MpregDown]
    equal: [job, instance]
  - source_matchers: [alertname = MpregClusterRedundancyLost]
    target_matchers: [alertname = MpregBridgeFault]
    equal: [job, instance, id, subject]
