# Inhibition rules for alerts.yaml. Add them to alertmanager.yml, so that one fault notifies once.
# Each source describes a case of its target more exactly. If your routes select by name, route the sources first.
# MpregCallsNotDelivered is one alert for all functions of a link. An inhibition by one of them would hide the others.
inhibit_rules:
  - source_matchers: [alertname = MpregFunctionDown]
    target_matchers: [alertname = MpregFunctionFails]
    equal: [job, instance, subject]
  - source_matchers: [alertname = MpregBridgeRedundancyLost]
    target_matchers: [alertname = MpregDown]
    equal: [job, instance]
  - source_matchers: [alertname = MpregClusterRedundancyLost]
    target_matchers: [alertname = MpregBridgeFault]
    equal: [job, instance, id, subject]
