# promtool test rules alerts_test.yaml - one bridge and one node with all that can be wrong, and the same two when they are well.

rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: everything is wrong
    interval: 1m
    input_series:
      - {series: 'mpreg_link_up{instance="us-1", link="eu"}', values: "0x20"}
      - {series: 'mpreg_link_state{instance="us-1", link="eu"}', values: "0x20"}
      - {series: 'mpreg_link_flaps_total{instance="us-1", link="eu"}', values: "0+1x20"}
      - {series: 'mpreg_link_availability_ratio{instance="us-1", link="eu", window="24h"}', values: "0.99x20"}
      - {series: 'mpreg_link_divergence_seconds{instance="us-1", link="eu"}', values: "0+60x20"}
      - {series: 'mpreg_link_clock_offset_seconds{instance="us-1", link="eu"}', values: "-6x20"}
      - {series: 'mpreg_probe_success{instance="us-1", link="eu", function="eu.text.upper"}', values: "0x20"}
      - {series: 'mpreg_chain_expiry_seconds{instance="us-1", kind="certificate"}', values: "600000x20"}
      - {series: 'mpreg_state_failing{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_builtin_alerts_firing{instance="us-1", rule="renewal-overdue"}', values: "1x20"}
      - {series: 'mpreg_chain_lifetime_seconds{instance="us-1", kind="certificate"}', values: "31536000x20"}
      - {series: 'mpreg_breakers_open{instance="us-1", port="eu"}', values: "1x20"}
      - {series: 'mpreg_link_calls_refused_total{instance="us-1", link="eu"}', values: "0+1x20"}
      - {series: 'mpreg_publications_total{instance="us-1", link="eu", direction="export", result="queue_full"}', values: "0+1x20"}
      - {series: 'mpreg_functions_dropped_total{instance="us-1"}', values: "5x20"}
      - {series: 'process_start_time_seconds{instance="us-1"}', values: "0x20"}
      - {series: 'mpreg_calls_total{instance="us-1", port="eu", direction="out", result="ok"}', values: "0+90x20"}
      - {series: 'mpreg_calls_total{instance="us-1", port="eu", direction="out", result="link_down"}', values: "0+10x20"}
      - {series: 'mpreg_function_calls_total{instance="us-1", link="eu", direction="import", function="f", result="ok"}', values: "0+4x20"}
      - {series: 'mpreg_function_calls_total{instance="us-1", link="eu", direction="import", function="f", result="failed"}', values: "0+3x20"}
      - {series: 'mpreg_function_calls_total{instance="us-1", link="eu", direction="import", function="f", result="refused"}', values: "0+3x20"}
      - {series: 'mpreg_builtin_alerts_firing{instance="us-1", rule="function-lost"}', values: "1x20"}
      - {series: 'mpreg_builtin_alerts_firing{instance="us-1", rule="bridge-cloned"}', values: "1x20"}
      - {series: 'mpreg_builtin_alerts_firing{instance="us-1", rule="state-on-network"}', values: "1x20"}
      - {series: 'mpreg_sibling_differences{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_link_handshakes_total{instance="us-1", result="failed"}', values: "0+1x20"}
      - {series: 'mpreg_link_handshakes_total{instance="us-1", result="limited"}', values: "0+1x20"}
      - {series: 'mpreg_alert_messages_total{instance="us-1", result="failed"}', values: "0+1x20"}
      - {series: 'mpreg_ready{instance="us-node"}', values: "0x20"}
      - {series: 'mpreg_requests_total{instance="us-node"}', values: "0+100x20"}
      - {series: 'mpreg_requests_failed_total{instance="us-node"}', values: "0+10x20"}
      - {series: 'mpreg_worker_restarts_total{instance="us-node"}', values: "0+1x20"}
      - {series: 'mpreg_isolation_rejects_total{instance="us-node", reason="foreign_cluster"}', values: "0+1x20"}
      - {series: 'mpreg_peer_clock_offset_seconds{instance="us-node", node="ws://10.0.0.2:9101"}', values: "7x20"}
      - {series: 'mpreg_clock_steps_total{instance="us-node"}', values: "0+1x20"}
      - {series: 'mpreg_actions_lost_total{instance="us-node"}', values: "0+1x20"}
      - {series: 'mpreg_connections_turned_away_total{instance="us-node"}', values: "0+1x20"}
      - {series: 'mpreg_reloads_total{instance="us-node", result="invalid"}', values: "0+1x20"}
      - {series: 'mpreg_log_lines_dropped_total{instance="us-node"}', values: "0+1x20"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MpregStateNotStored"}', value: 1}
          - {labels: '{alertname="MpregBreakersOpen"}', value: 1}
          - {labels: '{alertname="MpregLinkOverloaded"}', value: 1}
          - {labels: '{alertname="MpregPublicationsLost"}', value: 1}
          - {labels: '{alertname="MpregFunctionsDropped"}', value: 1}
          - {labels: '{alertname="MpregAbsent"}', value: 1}
          - {labels: '{alertname="MpregLinkDown"}', value: 1}
          - {labels: '{alertname="MpregLinkFlaps"}', value: 1}
          - {labels: '{alertname="MpregLinkUnavailable"}', value: 1}
          - {labels: '{alertname="MpregLinkDiverged"}', value: 1}
          - {labels: '{alertname="MpregSiblingsDiffer"}', value: 1}
          - {labels: '{alertname="MpregLinkClockDiffers"}', value: 1}
          - {labels: '{alertname="MpregProbeFails"}', value: 1}
          - {labels: '{alertname="MpregCertificateEnds"}', value: 1}
          - {labels: '{alertname="MpregRenewalOverdue"}', value: 1}
          - {labels: '{alertname="MpregCallsNotDelivered"}', value: 1}
          - {labels: '{alertname="MpregFunctionFails"}', value: 1}
          - {labels: '{alertname="MpregFunctionLost"}', value: 1}
          - {labels: '{alertname="MpregBridgeFault"}', value: 2}
          - {labels: '{alertname="MpregHandshakesFail"}', value: 1}
          - {labels: '{alertname="MpregHandshakesLimited"}', value: 1}
          - {labels: '{alertname="MpregAlertsNotSent"}', value: 1}
          - {labels: '{alertname="MpregNotReady"}', value: 1}
          - {labels: '{alertname="MpregRequestsFail"}', value: 1}
          - {labels: '{alertname="MpregWorkersRestart"}', value: 1}
          - {labels: '{alertname="MpregStrangersInCluster"}', value: 1}
          - {labels: '{alertname="MpregPeerClockDiffers"}', value: 1}
          - {labels: '{alertname="MpregClockStepped"}', value: 1}
          - {labels: '{alertname="MpregMemoryFull"}', value: 1}
          - {labels: '{alertname="MpregConnectionsTurnedAway"}', value: 1}
          - {labels: '{alertname="MpregReloadFails"}', value: 1}
          - {labels: '{alertname="MpregLogHasGaps"}', value: 1}

  - name: all is well, and one link was disabled
    interval: 1m
    input_series:
      - {series: 'mpreg_link_up{instance="us-1", link="eu"}', values: "1x20"}
      - {series: 'mpreg_link_state{instance="us-1", link="eu"}', values: "3x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="ap"}', values: "0x20"}
      - {series: 'mpreg_link_state{instance="us-1", link="ap"}', values: "7x20"}
      - {series: 'mpreg_link_flaps_total{instance="us-1", link="eu"}', values: "1x20"}
      - {series: 'mpreg_link_availability_ratio{instance="us-1", link="eu", window="24h"}', values: "1x20"}
      - {series: 'mpreg_link_availability_ratio{instance="us-1", link="eu", window="5m"}', values: "0.9x20"}
      - {series: 'mpreg_link_divergence_seconds{instance="us-1", link="eu"}', values: "0x20"}
      - {series: 'mpreg_link_clock_offset_seconds{instance="us-1", link="eu"}', values: "0.01x20"}
      - {series: 'mpreg_probe_success{instance="us-1", link="eu", function="eu.text.upper"}', values: "1x20"}
      - {series: 'mpreg_chain_expiry_seconds{instance="us-1", kind="certificate"}', values: "700000x20"}
      - {series: 'mpreg_chain_lifetime_seconds{instance="us-1", kind="certificate"}', values: "31536000x20"}
      - {series: 'mpreg_chain_expiry_seconds{instance="us-1", kind="authority"}', values: "1200x20"}
      - {series: 'mpreg_chain_lifetime_seconds{instance="us-1", kind="authority"}', values: "3600x20"}
      - {series: 'mpreg_build_info{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="spare"}', values: "0x20"}
      - {series: 'mpreg_link_spare{instance="us-1", link="spare"}', values: "1x20"}
      # Restarted: down at one scrape.
      - {series: 'mpreg_link_up{instance="us-1", link="sa"}', values: "1 1 0 1x17"}
      - {series: 'mpreg_link_availability_ratio{instance="us-1", link="sa", window="24h"}', values: "0.9x20"}
      - {series: 'mpreg_calls_total{instance="us-1", port="eu", direction="out", result="ok"}', values: "0+90x20"}
      - {series: 'mpreg_calls_total{instance="us-1", port="eu", direction="out", result="failed"}', values: "0+90x20"}
      - {series: 'mpreg_function_calls_total{instance="us-1", link="eu", direction="import", function="f", result="ok"}', values: "0+90x20"}
      - {series: 'mpreg_function_calls_total{instance="us-1", link="eu", direction="import", function="f", result="failed"}', values: "0+10x20"}
      - {series: 'mpreg_function_calls_total{instance="us-1", link="eu", direction="import", function="rare", result="failed"}', values: "0+1x20"}
      - {series: 'mpreg_builtin_alerts_firing{instance="us-1", rule="function-lost"}', values: "0x20"}
      - {series: 'mpreg_builtin_alerts_firing{instance="us-1", rule="bridge-cloned"}', values: "0x20"}
      - {series: 'mpreg_sibling_differences{instance="us-1"}', values: "0x9 1x2 0x8"}
      - {series: 'mpreg_publications_total{instance="us-1", link="eu", direction="export", result="passed"}', values: "0+1x20"}
      - {series: 'mpreg_publications_total{instance="us-1", link="eu", direction="export", result="denied"}', values: "0+1x20"}
      - {series: 'mpreg_publications_total{instance="us-1", link="eu", direction="export", result="no_interest"}', values: "0+1x20"}
      - {series: 'mpreg_link_handshakes_total{instance="us-1", result="opened"}', values: "0+1x20"}
      - {series: 'mpreg_alert_messages_total{instance="us-1", result="sent"}', values: "0+1x20"}
      - {series: 'mpreg_ready{instance="us-node"}', values: "1x20"}
      - {series: 'mpreg_requests_total{instance="us-node"}', values: "0+100x20"}
      - {series: 'mpreg_requests_failed_total{instance="us-node"}', values: "0+1x20"}
      - {series: 'mpreg_reloads_total{instance="us-node", result="applied"}', values: "0+1x20"}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 15m
        exp_samples: []

  - name: one function becomes slow, and another one has always been slow
    interval: 1m
    input_series:
      - {series: 'mpreg_function_call_seconds_bucket{instance="us-1", function="quick", le="0.1"}', values: "0+10x60 600x20"}
      - {series: 'mpreg_function_call_seconds_bucket{instance="us-1", function="quick", le="5"}', values: "0+10x81"}
      - {series: 'mpreg_function_call_seconds_bucket{instance="us-1", function="quick", le="+Inf"}', values: "0+10x81"}
      - {series: 'mpreg_function_call_seconds_bucket{instance="us-1", function="report", le="0.1"}', values: "0x81"}
      - {series: 'mpreg_function_call_seconds_bucket{instance="us-1", function="report", le="5"}', values: "0+10x81"}
      - {series: 'mpreg_function_call_seconds_bucket{instance="us-1", function="report", le="+Inf"}', values: "0+10x81"}
    promql_expr_test:
      - expr: count by (function) (ALERTS{alertname="MpregFunctionSlows", alertstate="firing"})
        eval_time: 80m
        exp_samples: [{labels: '{function="quick"}', value: 1}]

  - name: a bridge dies, and so does an unrelated target
    interval: 1m
    input_series:
      - {series: 'up{instance="us-1", job="a"}', values: "1 1 0x18"}
      - {series: 'mpreg_build_info{instance="us-1", job="a"}', values: "1 1 stale"}
      - {series: 'up{instance="us-1", job="b"}', values: "0x20"}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="MpregDown", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{job="a"}', value: 1}]

  - name: a partner with two bridges raises one alert of each kind, and is judged by its sums
    interval: 1m
    input_series:
      - {series: 'mpreg_link_flaps_total{instance="us-1", link="eu"}', values: "0+1x20"}
      - {series: 'mpreg_link_flaps_total{instance="us-1", link="eu~2"}', values: "0+1x20"}
      - {series: 'mpreg_breakers_open{instance="us-1", port="eu"}', values: "1x20"}
      - {series: 'mpreg_breakers_open{instance="us-1", port="eu~2"}', values: "1x20"}
      - {series: 'mpreg_calls_total{instance="us-1", port="eu", result="ok"}', values: "0+1000x20"}
      - {series: 'mpreg_calls_total{instance="us-1", port="eu~2", result="link_down"}', values: "0+1x20"}
    promql_expr_test:
      - expr: count by (alertname, link, port) (ALERTS{alertname!="MpregAbsent"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MpregLinkFlaps", link="eu"}', value: 1}
          - {labels: '{alertname="MpregBreakersOpen", port="eu"}', value: 1}
