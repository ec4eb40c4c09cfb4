# Alert rules for Prometheus: what is worth a look at mpreg-bridge and mpreg-node. docs/tasks/monitoring.md says how to load them,
# docs/reference/metrics.md what the metrics mean. alerts_test.yaml has their tests: promtool test rules alerts_test.yaml
#
# A link has a series for each bridge of its partner: eu, eu~2. The pairs of label_replace() join them, so that a partner raises one alert.
# Clocks and probes concern one remote machine, and keep its session's name.

groups:
  - name: mpreg-links
    rules:
      - alert: MpregLinkDown
        # Not those that an operator has disabled or drained.
        expr: mpreg_link_up == 0 unless mpreg_link_state >= 7 unless mpreg_link_spare == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No calls pass over link {{ $labels.link }} of {{ $labels.instance }}
          action: mpregctl links shows its state and the last reason
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregLinkFlaps
        expr: >-
          max without (session) (label_replace(label_replace(increase(mpreg_link_flaps_total[10m]),
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*")) > 3
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} comes and goes
          action: mpregctl events --link {{ $labels.link }} shows why
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregLinkUnavailable
        # Time down, not a share: after a restart a few seconds are a large share of the little that is known.
        expr: count_over_time((mpreg_link_up == 0 unless mpreg_link_state >= 7 unless mpreg_link_spare == 1)[24h:30s]) * 30 > 90
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} was down for more than 90 s of the day
          action: mpregctl events --link {{ $labels.link }} shows when and why
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregLinkDiverged
        expr: >-
          max without (session) (label_replace(label_replace(mpreg_link_divergence_seconds,
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*")) > 60
        labels: {severity: error}
        annotations:
          summary: Functions of link {{ $labels.link }} of {{ $labels.instance }} differ from the partner's table
          action: mpregctl link refresh {{ $labels.link }} asks for all of them again
          runbook: docs/runbook/symptoms.md#a-function-is-not-found
      - alert: MpregSiblingsDiffer
        expr: mpreg_sibling_differences > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A sibling of {{ $labels.instance }} has another policy, trust or block for a partner
          action: mpregctl doctor names the partner and the sibling
          runbook: docs/runbook/symptoms.md#siblings-differ
      - alert: MpregLinkClockDiffers
        expr: abs(mpreg_link_clock_offset_seconds) > 5
        labels: {severity: warning}
        annotations:
          summary: The clocks of {{ $labels.instance }} and of the partner of link {{ $labels.link }} differ
          action: check the time service of both machines
          runbook: docs/runbook/symptoms.md#clocks-differ
      - alert: MpregProbeFails
        expr: mpreg_probe_success == 0 unless on (job, instance, link) mpreg_link_spare == 1
        for: 1m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.function }} does not answer over link {{ $labels.link }} of {{ $labels.instance }}"
          action: the link may be up; ask whoever runs the function
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregCertificateEnds
        expr: mpreg_chain_expiry_seconds < clamp_max(mpreg_chain_lifetime_seconds / 10, 7 * 86400)
        labels: {severity: error}
        annotations:
          summary: A certificate of {{ $labels.instance }} ({{ $labels.use }} {{ $labels.link }}, {{ $labels.side }} {{ $labels.kind }}) expires soon
          action: put a new one into its file; it is used at once. For side peer, tell the partner
          runbook: docs/runbook/symptoms.md#a-certificate-expires-or-is-refused
      - alert: MpregRenewalOverdue
        expr: mpreg_builtin_alerts_firing{rule="renewal-overdue"} > 0
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} has not been renewed
          action: mpregctl cert renew says why; check mpreg-bridge-renew.timer
          runbook: docs/runbook/symptoms.md#a-certificate-expires-or-is-refused
      - alert: MpregCallsNotDelivered
        expr: >-
          sum by (job, instance, port) (label_replace(label_replace(rate(mpreg_calls_total{result!~"ok|failed"}[5m]),
          "session", "$1", "port", "(.*)"), "port", "$1", "port", "(.*)~.*"))
          / sum by (job, instance, port) (label_replace(label_replace(rate(mpreg_calls_total[5m]),
          "session", "$1", "port", "(.*)"), "port", "$1", "port", "(.*)~.*")) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: More than 5% of the calls over link {{ $labels.port }} of {{ $labels.instance }} reach no function
          action: mpregctl events --kind call names the errors
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregFunctionFails
        expr: >-
          sum by (job, instance, link, direction, function) (label_replace(label_replace(increase(mpreg_function_calls_total{result!="ok"}[5m]),
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*")) >= 10
          and sum by (job, instance, link, direction, function) (label_replace(label_replace(rate(mpreg_function_calls_total{result!="ok"}[5m]),
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*"))
          / sum by (job, instance, link, direction, function) (label_replace(label_replace(rate(mpreg_function_calls_total[5m]),
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*")) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Most calls of {{ $labels.function }} over link {{ $labels.link }} of {{ $labels.instance }} fail or are refused
          action: mpregctl usage counts both kinds; mpregctl events --kind call names the refusals
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregFunctionSlows
        # Functions differ in speed, so each is compared with its own last day.
        expr: >-
          histogram_quantile(0.95, rate(mpreg_function_call_seconds_bucket[5m])) > 1
          and histogram_quantile(0.95, rate(mpreg_function_call_seconds_bucket[5m]))
          > 4 * histogram_quantile(0.95, rate(mpreg_function_call_seconds_bucket[1d] offset 30m))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.function }} over link {{ $labels.link }} of {{ $labels.instance }} is much slower than usual"
          action: mpregctl top shows whether the path or the partner takes the time
          runbook: docs/runbook/symptoms.md#calls-are-slow
      - alert: MpregFunctionLost
        expr: mpreg_builtin_alerts_firing{rule="function-lost"} > 0
        labels: {severity: warning}
        annotations:
          summary: A function that was being called over {{ $labels.instance }} is gone
          action: mpregctl alerts names the function and the cause
          runbook: docs/runbook/symptoms.md#a-function-is-not-found
      - alert: MpregBreakersOpen
        expr: >-
          sum without (session) (label_replace(label_replace(max_over_time(mpreg_breakers_open[1m]),
          "session", "$1", "port", "(.*)"), "port", "$1", "port", "(.*)~.*")) > 0
        for: 2m
        labels: {severity: error}
        annotations:
          summary: Calls over link {{ $labels.port }} of {{ $labels.instance }} avoid a provider that keeps failing
          action: mpregctl events --kind call names the functions
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregLinkOverloaded
        expr: >-
          sum without (session) (label_replace(label_replace(increase(mpreg_link_calls_refused_total[5m]),
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*")) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} refuses calls that it cannot carry in time
          action: mpregctl links --wide shows its throughput, mpregctl doctor what limits it
          runbook: docs/runbook/symptoms.md#calls-are-slow
      - alert: MpregPublicationsLost
        expr: >-
          sum without (session) (label_replace(label_replace(
          increase(mpreg_publications_total{result=~"rate_limited|too_large|queue_full|expired|node_down|invalid|late_reply|no_memory"}[5m]),
          "session", "$1", "link", "(.*)"), "link", "$1", "link", "(.*)~.*")) > 0
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} loses publications on {{ $labels.direction }} ({{ $labels.result }})
          action: mpregctl topics names the topics and the remedy
          runbook: docs/runbook/symptoms.md#a-publication-or-service-does-not-arrive
      - alert: MpregFunctionsDropped
        expr: increase(mpreg_functions_dropped_total[1h]) > 0 or (mpreg_functions_dropped_total > 0 and time() - process_start_time_seconds < 3600)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped functions for lack of memory"
          action: raise memory_max
          runbook: docs/runbook/symptoms.md#memory-or-connections-run-out
      - alert: MpregHandshakesFail
        expr: increase(mpreg_link_handshakes_total{result="failed"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Somebody without a valid certificate dials {{ $labels.instance }}
          action: the log names the address (link.rejected)
          runbook: docs/runbook/symptoms.md#strangers-connect
      - alert: MpregHandshakesLimited
        expr: increase(mpreg_link_handshakes_total{result="limited"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: More dials at once than link_handshakes of {{ $labels.instance }} allows
          action: find out who dials, or raise link_handshakes
          runbook: docs/runbook/symptoms.md#strangers-connect
      - alert: MpregAlertsNotSent
        expr: increase(mpreg_alert_messages_total{result="failed"}[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The webhook of {{ $labels.instance }} does not take its alerts
          action: the log says why (alert.not_sent)
          runbook: docs/runbook/symptoms.md#alerts-or-log-lines-are-lost

  - name: mpreg-programs
    rules:
      - alert: MpregDown
        expr: up{job=~".*mpreg.*"} == 0 or (up == 0 and on (job, instance) last_over_time(mpreg_build_info[7d]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: systemctl status and the log say why
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregAbsent
        expr: absent(mpreg_build_info)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus sees no bridge and no node
          action: check the targets and their service discovery
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregNotReady
        expr: mpreg_ready == 0
        for: 5m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          action: /readyz names the reasons
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregRequestsFail
        expr: rate(mpreg_requests_failed_total[5m]) / rate(mpreg_requests_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: More than 5% of the requests to {{ $labels.instance }} fail
          action: log.level debug names the failures (request.failed)
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregWorkersRestart
        expr: increase(mpreg_worker_restarts_total[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: Functions of {{ $labels.instance }} crash
          action: the log names the program and how it ended
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregStrangersInCluster
        expr: increase(mpreg_isolation_rejects_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A foreign or misconfigured node tries to connect to {{ $labels.instance }} ({{ $labels.reason }})
          action: the log names its address
          runbook: docs/runbook/symptoms.md#strangers-connect
      - alert: MpregPeerClockDiffers
        expr: abs(mpreg_peer_clock_offset_seconds) > 5
        labels: {severity: warning}
        annotations:
          summary: The clocks of {{ $labels.instance }} and of node {{ $labels.node }} differ
          action: check the time service of both machines
          runbook: docs/runbook/symptoms.md#clocks-differ
      - alert: MpregClockStepped
        expr: increase(mpreg_clock_steps_total[1h]) > 0
        labels: {severity: info}
        annotations:
          summary: The clock of the machine of {{ $labels.instance }} was set
          action: check its time service if this happens again
          runbook: docs/runbook/symptoms.md#clocks-differ
      - alert: MpregMemoryFull
        expr: increase(mpreg_actions_lost_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} loses messages for want of memory"
          action: raise memory_max
          runbook: docs/runbook/symptoms.md#memory-or-connections-run-out
      - alert: MpregConnectionsTurnedAway
        expr: increase(mpreg_connections_turned_away_total[5m]) > 0
        labels: {severity: error}
        annotations:
          summary: Clients cannot connect to {{ $labels.instance }}
          action: the log says why (connection.turned_away)
          runbook: docs/runbook/symptoms.md#memory-or-connections-run-out
      - alert: MpregReloadFails
        expr: increase(mpreg_reloads_total{result=~"invalid|refused"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} did not take its new configuration"
          action: mpregctl reload --dry-run names the errors
          runbook: docs/runbook/symptoms.md#a-change-is-refused
      - alert: MpregStateNotStored
        expr: mpreg_state_failing == 1
        for: 1m
        labels: {severity: error}
        annotations:
          summary: A restart of {{ $labels.instance }} would undo its latest changes
          action: mpregctl status says what is wrong with state_dir
          runbook: docs/runbook/symptoms.md#state-is-not-stored
      - alert: MpregBridgeFault
        # The other built-in alerts have rules of their own in this file.
        expr: mpreg_builtin_alerts_firing{rule!~"function-lost|functions-dropped|state-not-stored|renewal-overdue|publications-lost"} > 0
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.rule }}"
          action: mpregctl doctor names the cause and the remedy
          runbook: docs/runbook/alerts.md
      - alert: MpregLogHasGaps
        expr: increase(mpreg_log_lines_dropped_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Lines of the log of {{ $labels.instance }} are lost
          action: whoever reads its standard error is too slow, or does not read
          runbook: docs/runbook/symptoms.md#alerts-or-log-lines-are-lost
