# promtool test rules alerts_test.yaml - one bridge and one node with all that can be wrong, and the same two when they are well.

rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: everything is wrong
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-2", id="link-down", link="ap", subject="ap", explained_by="covered"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-flaps", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="table-diverged", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="clock-differs", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="probe-failing", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-lost", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="breakers-open", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-overloaded", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="publications-lost", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="calls-refused", link="ap", subject="ap"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", link="ap", subject="ap"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="siblings-differ"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="renewal-overdue"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="functions-dropped"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="handshakes-failed"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="handshakes-limited"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="webhook-failing"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="state-not-stored"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="backlog-filling", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="bridge-cloned"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="state-on-network"}', values: "1x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="sa"}', values: "0x5 1x14"}
      - {series: 'mpreg_build_info{instance="us-old", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_chain_expiry_seconds{instance="us-node", kind="certificate"}', values: "600000x20"}
      - {series: 'mpreg_chain_lifetime_seconds{instance="us-node", kind="certificate"}', values: "31536000x20"}
      - {series: 'mpreg_build_info{instance="us-node", program="mpreg-node"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-node"}', values: "0x20"}
      - {series: 'mpreg_requests_total{instance="us-node"}', values: "0+100x20"}
      - {series: 'mpreg_requests_failed_total{instance="us-node"}', values: "0+10x20"}
      - {series: 'mpreg_findings{instance="us-1", id="clusters-merged"}', values: "1x20"}
      - {series: 'mpreg_worker_processes{instance="us-node", worker="f.py", state="down"}', values: "1x20"}
      - {series: 'mpreg_worker_processes{instance="us-node", worker="g.py", state="draining"}', values: "1x20"}
      - {series: 'mpreg_worker_hangs_total{instance="us-node", worker="f.py"}', values: "0+1x20"}
      - {series: 'mpreg_worker_restarts_total{instance="eu-node"}', values: "0+1x20"}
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
          - {labels: '{alertname="MpregBacklogAtRisk"}', value: 1}
          - {labels: '{alertname="MpregFunctionsDropped"}', value: 1}
          - {labels: '{alertname="MpregLinkDown"}', value: 1}
          - {labels: '{alertname="MpregLinkRedundancyLost"}', value: 1}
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
          - {labels: '{alertname="MpregClustersMerged"}', value: 1}
          - {labels: '{alertname="MpregWorkerDown"}', value: 1}
          - {labels: '{alertname="MpregWorkerHangs"}', value: 1}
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
      - {series: 'mpreg_chain_expiry_seconds{instance="us-node", kind="certificate"}', values: "700000x20"}
      - {series: 'mpreg_chain_lifetime_seconds{instance="us-node", kind="certificate"}', values: "31536000x20"}
      - {series: 'mpreg_chain_expiry_seconds{instance="us-node", kind="authority"}', values: "1200x20"}
      - {series: 'mpreg_chain_lifetime_seconds{instance="us-node", kind="authority"}', values: "3600x20"}
      - {series: 'mpreg_build_info{instance="us-1", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="spare"}', values: "0x20"}
      - {series: 'mpreg_link_spare{instance="us-1", link="spare"}', values: "1x20"}
      # Restarted: down at one scrape.
      - {series: 'mpreg_link_up{instance="us-1", link="sa"}', values: "1 1 0 1x17"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down"}', values: "0x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-closed", link="ap", subject="ap"}', values: "1x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="af"}', values: "0x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="af", subject="af", explained_by="new-partner"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="dialer-without-link"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="sa", subject="sa"}', values: "_ _ 1 stale"}
      - {series: 'mpreg_findings{instance="us-1", id="siblings-differ", subject="eu"}', values: "_x9 1x2 stale"}
      - {series: 'mpreg_build_info{instance="us-node", program="mpreg-node"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-node"}', values: "1x20"}
      - {series: 'mpreg_requests_total{instance="us-node"}', values: "0+100x20"}
      - {series: 'mpreg_requests_failed_total{instance="us-node"}', values: "0+1x20"}
      - {series: 'mpreg_reloads_total{instance="us-node", result="applied"}', values: "0+1x20"}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 15m
        exp_samples: []

  - name: the bridge decides which function is slow
    interval: 1m
    input_series:
      - {series: 'mpreg_finding_info{instance="us-1", id="function-slow", subject="eu:import:eu.report", function="eu.report"}', values: "1x81"}
      - {series: 'mpreg_findings{instance="us-1", id="function-slow", link="eu", subject="eu:import:eu.report"}', values: "1x81"}
    promql_expr_test:
      - expr: count by (function) (ALERTS{alertname="MpregFunctionSlows", alertstate="firing"})
        eval_time: 80m
        exp_samples: [{labels: '{function="eu.report"}', value: 1}]

  - name: a bridge dies, and so does an unrelated target
    interval: 1m
    input_series:
      - {series: 'up{instance="us-1", job="a"}', values: "1 1 0x18"}
      - {series: 'mpreg_reloads_total{instance="us-1", job="a", result="invalid"}', values: "0 1 stale"}
      - {series: 'mpreg_build_info{instance="us-1", job="a"}', values: "1 1 stale"}
      - {series: 'up{instance="us-1", job="b"}', values: "0x20"}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="MpregDown", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{job="a"}', value: 1}]
      - expr: ALERTS{alertname="MpregReloadFails"}
        eval_time: 5m
        exp_samples: []

  - name: a new pod that never answers is down, whatever its job, and its sibling raises no second alert
    interval: 1m
    input_series:
      - {series: 'up{instance="10.0.0.3:9180", job="us", container="mpreg-bridge"}', values: "0x20"}
      - {series: 'up{instance="10.0.0.4:9181", job="us-node", container="mpreg-node"}', values: "0x20"}
      - {series: 'up{instance="10.0.0.5:80", job="shop", container="web"}', values: "0x20"}
      - {series: 'mpreg_build_info{instance="10.0.0.1:9180", job="us"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="10.0.0.1:9180", job="us", id="sibling-unreachable", subject="us-1"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="10.0.0.2:9180", job="eu", id="sibling-unreachable", subject="eu-1"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MpregDown", job="us"}', value: 1}
          - {labels: '{alertname="MpregDown", job="us-node"}', value: 1}
          - {labels: '{alertname="MpregSiblingUnreachable", job="eu"}', value: 1}

  - name: an outage raises one alert, whatever its symptoms
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="member-silent", subject="ws://10.0.0.2:9001"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-lost", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="calls-refused", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="breakers-open", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="probe-failing", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="topics-stopped", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="publications-lost", link="eu", subject="eu", explained_by="member-silent"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "0x20"}
      - {series: 'mpreg_findings{instance="eu-1", id="link-down", link="us", subject="us"}', values: "1x20"}
      - {series: 'mpreg_link_up{instance="eu-1", link="us"}', values: "0x20"}
      - {series: 'mpreg_ready{instance="eu-1"}', values: "0x20"}
    promql_expr_test:
      - expr: count by (alertname, instance, rule) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MpregBridgeFault", instance="us-1", rule="member-silent"}', value: 1}
          - {labels: '{alertname="MpregLinkDown", instance="eu-1"}', value: 1}
          - {labels: '{alertname="MpregAbsent"}', value: 1}

  - name: a broken provider beside a working one raises one warning, with the label port
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="breakers-open", link="eu", subject="eu"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="breakers-open", link="eu", subject="eu:f:a"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, port, severity) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="MpregBreakersOpen", port="eu", severity="warning"}', value: 1}]

  - name: a worker that is dead for 10 minutes pages once, and nothing begins at its repair
    interval: 1m
    input_series:
      - {series: 'mpreg_worker_processes{instance="eu-node", worker="f.py", state="down"}', values: "0 1x9 0x20"}
      - {series: 'mpreg_worker_restarts_total{instance="eu-node"}', values: "0+6x10 60x20"}
      - {series: 'mpreg_findings{instance="eu-1", link="us", id="breakers-open", subject="us"}', values: "_ 1 stale"}
      - {series: 'mpreg_findings{instance="eu-1", link="us", id="breakers-open", subject="us", explained_by="function-failing"}', values: "_x2 1x8 stale"}
      - {series: 'mpreg_findings{instance="eu-1", link="us", id="function-failing", subject="us:export:f"}', values: "_ 1x14 stale"}
      - {series: 'mpreg_finding_info{instance="eu-1", id="function-failing", subject="us:export:f", function="f", harm="all_calls"}', values: "_x2 1x8 stale"}
      - {series: 'mpreg_finding_info{instance="eu-1", id="function-failing", subject="us:export:f", function="f", harm="stopped"}', values: "_x11 1x4 stale"}
    promql_expr_test:
      - expr: count by (alertname, severity) (last_over_time(ALERTS{alertname!="MpregAbsent", alertstate="firing"}[31m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="MpregWorkerDown", severity="error"}', value: 1}
          - {labels: '{alertname="MpregFunctionDown", severity="warning"}', value: 1}

  - name: failures that have stopped begin no alert, and end none
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="short", link="eu", id="function-failing", subject="f"}', values: "1x9"}
      - {series: 'mpreg_finding_info{instance="short", id="function-failing", subject="f", function="f", harm="stopped"}', values: "_x3 1x6"}
      - {series: 'mpreg_findings{instance="short", link="eu", id="calls-refused", subject="g"}', values: "1x9"}
      - {series: 'mpreg_finding_info{instance="short", id="calls-refused", subject="g", function="g", harm="stopped"}', values: "_x3 1x6"}
      - {series: 'mpreg_findings{instance="long", link="eu", id="function-failing", subject="f"}', values: "1x9"}
      - {series: 'mpreg_finding_info{instance="long", id="function-failing", subject="f", function="f", harm="stopped"}', values: "_x7 1x2"}
      - {series: 'mpreg_findings{instance="long", link="eu", id="calls-refused", subject="g"}', values: "1x9"}
      - {series: 'mpreg_finding_info{instance="long", id="calls-refused", subject="g", function="g", harm="stopped"}', values: "_x7 1x2"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname!="MpregAbsent"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="MpregFunctionFails", instance="long"}', value: 1}
          - {labels: '{alertname="MpregCallsNotDelivered", instance="long"}', value: 1}

  - name: a certificate in its last days has one alert
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="certificate-expiring", subject="CN=us-1"}', values: "1x5"}
      - {series: 'mpreg_findings{instance="us-1", id="renewal-overdue", subject="us-1"}', values: "1x5"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="MpregCertificateEnds"}', value: 1}]

  - name: a bridge's counter does not repeat its finding
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="reload-refused"}', values: "1x20"}
      - {series: 'mpreg_reloads_total{instance="us-1", result="invalid"}', values: "0+1x20"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="MpregReloadFails"}', value: 1}]

  - name: an overload that never fires does not hold back the alert of a failing function
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="link-overloaded", link="eu", subject="eu"}', values: "1 stale _x3 1 stale _x3 1 stale _x3"}
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", link="eu", subject="eu:import:f"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{alertname="MpregFunctionFails"}', value: 1}]

  - name: a sibling carries the traffic of a link that is down
    interval: 1m
    input_series:
      - {series: 'mpreg_build_info{instance="us-2", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-2"}', values: "0x20"}
      - {series: 'mpreg_link_up{instance="us-2", link="eu"}', values: "0x20"}
      - {series: 'mpreg_findings{instance="us-2", id="link-down", link="eu", subject="eu", explained_by="covered"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MpregLinkRedundancyLost", severity="warning"}', value: 1}

  - name: a silenced function does not hide that its bridge is not ready
    interval: 1m
    input_series:
      - {series: 'mpreg_build_info{instance="us-1", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "0x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-lost", link="ap", subject="ap", explained_by="silence"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="MpregNotReady"}', value: 1}
  - name: a silence holds back the alerts of its findings
    interval: 1m
    input_series:
      - {series: 'mpreg_build_info{instance="us-1", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "0x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="eu"}', values: "0x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="eu", subject="eu", explained_by="silence"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="sibling-unreachable", subject="us-2", explained_by="silence"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-lost", link="ap", subject="ap", explained_by="silence"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="cluster-lost", explained_by="silence"}', values: "1x20"}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 18m
        exp_samples: []

  - name: neither a silence during an outage nor its repair raises the alert of the day's downtime
    interval: 1m
    input_series:
      - {series: 'mpreg_build_info{instance="us-1", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="link-closed"}', values: "0x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="eu"}', values: "0x14 1x5"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="eu", subject="eu"}', values: "1x4 stale _x4 1x4 stale"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="eu", subject="eu", explained_by="silence"}', values: "_x5 1x4 stale"}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 8m
        exp_samples: []
      - expr: ALERTS{alertname="MpregLinkUnavailable"}
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS)
        eval_time: 18m
        exp_samples: []

  - name: outages that are too short for an alert add up to one
    interval: 1m
    input_series:
      - {series: 'mpreg_build_info{instance="us-1", program="mpreg-bridge"}', values: "1x20"}
      - {series: 'mpreg_link_up{instance="us-1", link="eu"}', values: "1 0 1 0 1 0 1x14"}
      - {series: 'mpreg_findings{instance="us-1", id="link-down", link="eu", subject="eu"}', values: "_ 1 stale 1 stale 1 stale"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="MpregLinkUnavailable"}', value: 1}

  - name: a function that fails all calls alerts without a further delay, and under one name only
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", subject="eu:import:pay"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="eu:import:pay", function="pay", harm="all_calls"}', values: "1x3 stale"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="eu:import:pay", function="pay"}', values: "_x4 1x16"}
      - {series: 'mpreg_findings{instance="us-1", id="calls-refused", subject="eu:import:hang"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="calls-refused", subject="eu:import:hang", function="hang", harm="all_calls"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", subject="eu:import:some"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="eu:import:some", function="some"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", subject="eu:import:old", explained_by="silence"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="eu:import:old", function="old", harm="all_calls"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, function) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 0m
        exp_samples:
          - {labels: '{alertname="MpregFunctionDown", function="pay"}', value: 1}
          - {labels: '{alertname="MpregFunctionDown", function="hang"}', value: 1}
      - expr: count by (alertname, function) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MpregFunctionDown", function="pay"}', value: 1}
          - {labels: '{alertname="MpregFunctionDown", function="hang"}', value: 1}
          - {labels: '{alertname="MpregFunctionFails"}', value: 1} # for the function that fails some calls

  - name: a function whose overloaded link has alerted raises no second alert, and hides no other function
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", link="ap", id="link-overloaded", subject="ap"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", link="eu", id="calls-refused", subject="eu:import:other"}', values: "_x8 1x12"}
      - {series: 'mpreg_finding_info{instance="us-1", id="calls-refused", subject="eu:import:other", function="other", harm="all_calls"}', values: "_x8 1x12"}
      - {series: 'mpreg_findings{instance="us-1", link="ap", id="calls-refused", subject="ap:import:big"}', values: "_x8 1x12"}
      - {series: 'mpreg_finding_info{instance="us-1", id="calls-refused", subject="ap:import:big", function="big", harm="all_calls"}', values: "_x8 1x12"}
      - {series: 'mpreg_findings{instance="us-1", link="ap", id="function-failing", subject="ap:import:raises"}', values: "_x8 1x12"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="ap:import:raises", function="raises", harm="all_calls"}', values: "_x8 1x12"}
    promql_expr_test:
      - expr: count by (alertname, function) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="MpregLinkOverloaded"}', value: 1}
          - {labels: '{alertname="MpregFunctionDown", function="other"}', value: 1}
          - {labels: '{alertname="MpregFunctionDown", function="raises"}', value: 1}

  - name: the name of a latency rule is no part of the function's
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="function-slow", subject="eu:import:shop:get:speed"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-slow", subject="eu:import:shop:get:speed", function="shop:get"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (function) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{function="shop:get"}', value: 1}

  - name: a closed link is down while the bridge that carried it is dead
    interval: 1m
    input_series:
      - {series: 'up{instance="us-2"}', values: "1 0x19"}
      - {series: 'mpreg_build_info{instance="us-2"}', values: "1 stale"}
      - {series: 'mpreg_bridge_info{instance="us-2", bridge="b2", federation="us"}', values: "1 stale"}
      - {series: 'mpreg_sibling_differences{instance="us-2"}', values: "0 stale"}
      - {series: 'mpreg_link_up{instance="us-2", link="eu"}', values: "1 stale"}
      - {series: 'mpreg_link_up{instance="us-2", link="ap"}', values: "0 stale"}
      - {series: 'mpreg_bridge_info{instance="us-1", bridge="b1", federation="us"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="sibling-unreachable", subject="b2"}', values: "_ 1x19"}
      - {series: 'mpreg_findings{instance="us-1", id="link-closed", link="eu", subject="eu"}', values: "1x10 stale"}
      - {series: 'mpreg_findings{instance="us-1", id="link-closed", link="ap", subject="ap"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="MpregBridgeRedundancyLost"}', value: 1}
          - {labels: '{alertname="MpregLinkDown"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="MpregBridgeRedundancyLost"}', value: 1}

  - name: a dead bridge has only a warning for as long as its sibling is ready
    interval: 1m
    input_series:
      - {series: 'up{instance="us-2"}', values: "1 0x19"}
      - {series: 'mpreg_build_info{instance="us-2"}', values: "1 stale"}
      - {series: 'mpreg_bridge_info{instance="us-2", bridge="b2", federation="us"}', values: "1 stale"}
      - {series: 'mpreg_sibling_differences{instance="us-2"}', values: "0 stale"}
      - {series: 'mpreg_bridge_info{instance="us-1", bridge="b1", federation="us"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "1x17 0x2"}
      - {series: 'mpreg_findings{instance="us-1", id="sibling-unreachable", subject="b2"}', values: "_ 1x19"}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="MpregBridgeRedundancyLost", severity="warning"}', value: 1}
      - expr: count by (alertname, severity) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MpregDown", severity="critical"}', value: 1}

  - name: a bridge that returns does not page, although its sibling is scraped first
    interval: 1m
    input_series:
      - {series: 'up{instance="us-2"}', values: "1 0x9 1x9"}
      - {series: 'mpreg_build_info{instance="us-2"}', values: "1 stale _x8 1x9"}
      - {series: 'mpreg_bridge_info{instance="us-2", bridge="b2", federation="us"}', values: "1 stale _x8 1x9"}
      - {series: 'mpreg_sibling_differences{instance="us-2"}', values: "0 stale _x8 0x9"}
      - {series: 'mpreg_bridge_info{instance="us-1", bridge="b1", federation="us"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="sibling-unreachable", subject="b2"}', values: "_ 1x8 stale"}
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertname!="MpregAbsent", alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MpregBridgeRedundancyLost"}', value: 1}

  - name: a dead bridge with other partners than its sibling is down
    interval: 1m
    input_series:
      - {series: 'up{instance="us-2"}', values: "1 0x19"}
      - {series: 'mpreg_build_info{instance="us-2"}', values: "1 stale"}
      - {series: 'mpreg_bridge_info{instance="us-2", bridge="b2", federation="us"}', values: "1 stale"}
      - {series: 'mpreg_sibling_differences{instance="us-2"}', values: "1 stale"}
      - {series: 'mpreg_bridge_info{instance="us-1", bridge="b1", federation="us"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="sibling-unreachable", subject="b2"}', values: "_ 1x19"}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="MpregDown", severity="critical"}', value: 1}

  - name: a silenced bridge may stop
    interval: 1m
    input_series:
      - {series: 'up{instance="us-2"}', values: "1 0x19"}
      - {series: 'mpreg_build_info{instance="us-2"}', values: "1 stale"}
      - {series: 'mpreg_bridge_info{instance="us-2", bridge="b2", federation="us"}', values: "1 stale"}
      - {series: 'mpreg_sibling_differences{instance="us-2"}', values: "0 stale"}
      - {series: 'mpreg_bridge_info{instance="us-1", bridge="b1", federation="us"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-1", id="sibling-unreachable", subject="b2", explained_by="silence"}', values: "_ 1x19"}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 18m
        exp_samples: []

  - name: a bridge that defers to a sibling has only a warning
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="server-cannot-dial", subject="ws://a"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="server-cannot-dial", subject="ws://a", harm="redundancy"}', values: "1x20"}
      - {series: 'mpreg_ready{instance="us-1"}', values: "0x20"}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MpregClusterRedundancyLost", severity="warning"}', value: 1}

  - name: a cover that comes and goes keeps the warning, and its end brings the error in its place
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="server-cannot-dial", subject="ws://a"}', values: "1x20"}
      - {series: 'mpreg_finding_info{instance="us-1", id="server-cannot-dial", subject="ws://a", harm="redundancy"}', values: "1 stale 1 stale 1 stale"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MpregClusterRedundancyLost"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MpregBridgeFault"}', value: 1}

  - name: the crashes of one bridge raise one alert
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="bridge-crashing", subject="us-2"}', values: "1x20"}
      - {series: 'mpreg_findings{instance="us-2", id="bridge-crashing", subject="us-2"}', values: "1 stale 1 stale"}
    promql_expr_test:
      - expr: count by (alertname, subject) (ALERTS{alertname!="MpregAbsent", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="MpregBridgeCrashes", subject="us-2"}', value: 1}

  - name: a summary names a subject only if the finding has one
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="certificate-refused"}', values: "1x5"}
    alert_rule_test:
      - alertname: MpregBridgeFault
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: us-1, id: certificate-refused, rule: certificate-refused, severity: error}
            exp_annotations:
              summary: us-1 reports certificate-refused
              action: mpregctl doctor names the cause and the remedy
              runbook: docs/runbook/alerts.md

  - name: a silence also holds back the rules that look back, but that of one function hides no other
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="breakers-open", subject="eu"}', values: "1x1 stale"}
      - {series: 'mpreg_findings{instance="us-1", id="breakers-open", subject="eu", explained_by="silence"}', values: "_x2 1x9"}
      - {series: 'mpreg_findings{instance="us-1", id="link-overloaded", subject="eu"}', values: "1x1 stale"}
      - {series: 'mpreg_findings{instance="us-1", id="link-overloaded", subject="eu", explained_by="silence"}', values: "_x2 1x9"}
      - {series: 'mpreg_findings{instance="us-1", id="bridge-crashing", subject="us-1"}', values: "1x1 stale"}
      - {series: 'mpreg_findings{instance="us-1", id="bridge-crashing", subject="us-1", explained_by="silence"}', values: "_x2 1x9"}
      - {series: 'mpreg_findings{instance="us-2", id="breakers-open", subject="eu"}', values: "1x9"}
      - {series: 'mpreg_findings{instance="us-2", id="breakers-open", subject="eu", explained_by="silence"}', values: "1x9"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname!="MpregAbsent"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="MpregBreakersOpen", instance="us-2"}', value: 1}]

  - name: the summary of a function that was down stays true after the repair
    interval: 1m
    input_series:
      - {series: 'mpreg_findings{instance="us-1", id="function-failing", link="eu", subject="s"}', values: "1x5"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="s", function="pay", harm="all_calls"}', values: "1 stale"}
      - {series: 'mpreg_finding_info{instance="us-1", id="function-failing", subject="s", function="pay"}', values: "_ 1x4"}
    alert_rule_test:
      - alertname: MpregFunctionDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: us-1, link: eu, subject: s, function: pay, severity: warning}
            exp_annotations:
              summary: All calls of pay over link eu of us-1 failed for a minute or longer
              action: mpregctl doctor names the error and whose fault it is, or says that it has stopped; the alert ends about 5 minutes later
              runbook: docs/runbook/symptoms.md#calls-fail

  - name: requests that failed for four minutes raise nothing afterwards
    interval: 15s
    input_series:
      - {series: 'mpreg_requests_total{instance="us-node"}', values: "0+100x48"}
      - {series: 'mpreg_requests_failed_total{instance="us-node"}', values: "0x4 100+100x16 1700x26"}
    promql_expr_test:
      - expr: last_over_time(ALERTS{alertname="MpregRequestsFail", alertstate="firing"}[12m])
        eval_time: 12m
        exp_samples: []
