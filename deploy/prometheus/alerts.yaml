# Alert rules for Prometheus: what is worth a look at mpreg-bridge and mpreg-node. docs/tasks/monitoring.md says how to load them,
# docs/reference/metrics.md what the metrics mean. alerts_test.yaml has their tests: promtool test rules alerts_test.yaml
#
# A bridge judges itself, and mpreg_findings carries its findings (docs/reference/findings.md#findings). The rules only say which of them
# are worth an alert, and after how long. A symptom that an outage explains has the label explained_by, and raises no second alert.
# During a silence (mpregctl silence), that label is "silence".
# Rules that would overlap exclude each other, so Alertmanager needs no inhibition rules. A rule that reads ALERTS comes after the rules that it yields to.

groups:
  - name: mpreg-links
    rules:
      - alert: MpregLinkDown
        # A closed link counts if the bridge that had it up does not answer, and no other has it up.
        expr: >-
          mpreg_findings{id="link-down", explained_by!~"new-partner|covered|silence"} > 0
          or (mpreg_findings{id="link-closed", explained_by!="silence"} > 0
          and on (job, link) (last_over_time(mpreg_link_up[7d]) == 1 and on (job, instance) up == 0)
          unless on (job, link) mpreg_link_up == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No calls pass over link {{ $labels.link }} of {{ $labels.instance }}
          action: mpregctl doctor names the cause and the remedy
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregLinkRedundancyLost
        expr: mpreg_findings{id="link-down", explained_by="covered"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} is down, and a sibling or another hub carries its traffic
          action: mpregctl doctor names the cause; repair it before you stop that sibling
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregLinkFlaps
        expr: mpreg_findings{id="link-flaps", explained_by!="silence"} > 0
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} comes and goes
          action: mpregctl events --link {{ $labels.link }} shows why
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregLinkDiverged
        expr: mpreg_findings{id="table-diverged", explained_by!="silence"} > 0
        for: 1m
        labels: {severity: error}
        annotations:
          summary: Functions of link {{ $labels.link }} of {{ $labels.instance }} differ from the partner's exports
          action: mpregctl link refresh {{ $labels.link }} asks for all of them again
          runbook: docs/runbook/symptoms.md#a-function-is-not-found
      - alert: MpregSiblingsDiffer
        expr: max without (subject) (mpreg_findings{id="siblings-differ", explained_by!="silence"} > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A sibling of {{ $labels.instance }} has another policy, trust or block for a partner
          action: mpregctl doctor names the partner and the sibling
          runbook: docs/runbook/symptoms.md#siblings-differ
      - alert: MpregSiblingUnreachable
        expr: >-
          mpreg_findings{id="sibling-unreachable", explained_by!="silence"} > 0
          unless on (job) ALERTS{alertname=~"MpregDown|MpregBridgeRedundancyLost", alertstate="firing"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach its sibling {{ $labels.subject }}"
          action: mpregctl doctor names the cause and the remedy
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregBridgeCrashes
        # The range bridges the scrapes that fail. Siblings report the same subject, and raise one alert together.
        expr: >-
          max by (job, namespace, subject) (max_over_time(mpreg_findings{id="bridge-crashing", explained_by!="silence"}[3m]) > 0)
          unless on (job, namespace, subject) mpreg_findings{id="bridge-crashing", explained_by="silence"}
        labels: {severity: error}
        annotations:
          summary: Bridge {{ $labels.subject }} crashes again and again
          action: its journal, or kubectl describe pod, says how it ended
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregLinkClockDiffers
        expr: mpreg_findings{id="clock-differs", link!="", explained_by!="silence"} > 0
        labels: {severity: warning}
        annotations:
          summary: The clocks of {{ $labels.instance }} and of the partner of link {{ $labels.link }} differ
          action: check the time service of both machines
          runbook: docs/runbook/symptoms.md#clocks-differ
      - alert: MpregProbeFails
        expr: mpreg_findings{id="probe-failing", explained_by=""} > 0
        for: 1m
        labels: {severity: error}
        annotations:
          summary: A probe does not answer over link {{ $labels.link }} of {{ $labels.instance }}
          action: mpregctl doctor names the function; ask whoever runs it
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregRenewalOverdue
        expr: >-
          mpreg_findings{id="renewal-overdue", explained_by!="silence"} > 0
          unless on (job, instance) mpreg_findings{id="certificate-expiring", explained_by!="silence", link=""}
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} has not been renewed
          action: mpregctl cert renew says why; check mpreg-bridge-renew.timer
          runbook: docs/runbook/symptoms.md#a-certificate-expires-or-is-refused
      - alert: MpregFunctionLost
        expr: max without (subject) (mpreg_findings{id=~"function-lost|partner-unreachable", explained_by=""} > 0)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: A function that was being called over link {{ $labels.link }} of {{ $labels.instance }} is gone
          action: mpregctl doctor names the function and the cause; if it is meant to be gone, retire it with mpregctl silence --function NAME --for 2h
          runbook: docs/runbook/symptoms.md#a-function-is-not-found
      - alert: MpregBreakersOpen
        # While its function fails, the breaker is explained, and the function has the alert.
        # The range must not reach back before that, or before a silence. The series of a whole link can be explained for one function only.
        expr: >-
          label_replace(max without (subject) (max_over_time(mpreg_findings{id="breakers-open", explained_by=""}[1m]) > 0
          unless ignoring (explained_by) (mpreg_findings{id="breakers-open", explained_by!=""}
          unless ignoring (explained_by) mpreg_findings{id="breakers-open", explained_by=""})), "port", "$1", "link", "(.*)")
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A provider keeps failing, so calls over link {{ $labels.link }} of {{ $labels.instance }} prefer any other
          action: mpregctl usage shows the failing functions, and the log the provider (breaker.opened)
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregLinkOverloaded
        expr: >-
          max_over_time(mpreg_findings{id="link-overloaded", explained_by=""}[3m]) > 0
          unless ignoring (explained_by) mpreg_findings{id="link-overloaded", explained_by="silence"}
        for: 270s
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} refuses calls for lack of bandwidth or memory
          action: mpregctl links --wide shows its throughput, mpregctl doctor what limits it
          runbook: docs/runbook/symptoms.md#calls-are-slow
      - alert: MpregFunctionDown
        # The bridge has waited a minute before it says "all_calls".
        # It does not begin while the overload that refuses its calls has an alert.
        # Once it fires, it stays with the finding. Otherwise a partial recovery would resolve it, and notify under another name.
        expr: >-
          max without (id) ((mpreg_findings{id=~"function-failing|calls-refused", explained_by=""} > 0)
          * on (job, instance, id, subject) group_left (function) mpreg_finding_info)
          and on (job, instance, subject) (mpreg_finding_info{harm="all_calls"}
          unless on (job, instance, id, subject) (mpreg_findings{id="calls-refused"}
          and on (job, instance, link) ALERTS{alertname="MpregLinkOverloaded", alertstate="firing"})
          or ALERTS{alertname="MpregFunctionDown", alertstate="firing"})
        labels: {severity: warning}
        annotations:
          summary: All calls of {{ $labels.function }} over link {{ $labels.link }} of {{ $labels.instance }} failed for a minute or longer
          action: mpregctl doctor names the error and whose fault it is, or says that it has stopped; the alert ends about 5 minutes later
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregCallsNotDelivered
        # As MpregFunctionFails, but one alert for each link.
        expr: >-
          label_replace(max without (subject) (mpreg_findings{id="calls-refused", explained_by=""} > 0
          and (mpreg_findings{id="calls-refused"} offset 5m unless on (job, instance, id, subject) mpreg_finding_info{harm="stopped"}
          or mpreg_findings{id="calls-refused"} and on (job, instance, link) ALERTS{alertname="MpregCallsNotDelivered"})
          unless on (job, instance, subject) ALERTS{alertname="MpregFunctionDown", alertstate="firing"}),
          "port", "$1", "link", "(.*)")
          unless on (job, instance, link) ALERTS{alertname=~"MpregLinkOverloaded|MpregProbeFails", alertstate="firing"}
        labels: {severity: warning}
        annotations:
          summary: More calls than usual of a function over link {{ $labels.link }} of {{ $labels.instance }} are refused or time out
          action: mpregctl events --kind call names the errors
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregFunctionFails
        # A finding outlasts its failures by 5 minutes, so `for` would fire after a repair. It begins only while calls still fail.
        expr: >-
          mpreg_findings{id="function-failing", explained_by=""} > 0
          and (mpreg_findings{id="function-failing"} offset 5m unless on (job, instance, id, subject) mpreg_finding_info{harm="stopped"}
          or mpreg_findings{id="function-failing"} and on (job, instance, subject) ALERTS{alertname="MpregFunctionFails"})
          unless on (job, instance, subject) ALERTS{alertname="MpregFunctionDown", alertstate="firing"}
          unless on (job, instance, link) ALERTS{alertname=~"MpregLinkOverloaded|MpregProbeFails", alertstate="firing"}
        labels: {severity: warning}
        annotations:
          summary: More calls of {{ $labels.subject }} on {{ $labels.instance }} fail than usual
          action: mpregctl usage --recent shows the errors; ask the function's owner
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregPublicationsLost
        expr: mpreg_findings{id=~"publications-lost|partner-topics-failing", explained_by=""} > 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} loses publications
          action: mpregctl doctor names the side and the remedy
          runbook: docs/runbook/symptoms.md#a-publication-or-service-does-not-arrive
      - alert: MpregBacklogAtRisk
        expr: mpreg_findings{id=~"backlog-filling|backlog-not-stored|topic-unread", explained_by!="silence"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A backlog of {{ $labels.instance }} is nearly full, is not stored, or has no subscriber
          action: mpregctl doctor names the rule and the remedy
          runbook: docs/runbook/symptoms.md#a-publication-or-service-does-not-arrive
      - alert: MpregFunctionsDropped
        expr: mpreg_findings{id="functions-dropped", explained_by!="silence"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped functions for lack of memory"
          action: raise memory_max, and restart the bridge
          runbook: docs/runbook/symptoms.md#memory-or-connections-run-out
      - alert: MpregHandshakesFail
        expr: mpreg_findings{id="handshakes-failed", explained_by!="silence"} > 0
        labels: {severity: warning}
        annotations:
          summary: TLS handshakes with dialers of {{ $labels.instance }} fail
          action: the log names the address (link.rejected)
          runbook: docs/runbook/symptoms.md#strangers-connect
      - alert: MpregHandshakesLimited
        expr: mpreg_findings{id="handshakes-limited", explained_by!="silence"} > 0
        labels: {severity: warning}
        annotations:
          summary: More dials at once than link_handshakes of {{ $labels.instance }} allows
          action: find out who dials, or raise link_handshakes
          runbook: docs/runbook/symptoms.md#strangers-connect
      - alert: MpregAlertsNotSent
        expr: mpreg_findings{id="webhook-failing", explained_by!="silence"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The webhook of {{ $labels.instance }} does not take its alerts
          action: the log says why (alert.not_sent)
          runbook: docs/runbook/symptoms.md#alerts-or-log-lines-are-lost
      - alert: MpregStateNotStored
        expr: mpreg_findings{id="state-not-stored", explained_by!="silence"} > 0
        for: 1m
        labels: {severity: error}
        annotations:
          summary: A restart of {{ $labels.instance }} would undo its latest changes
          action: mpregctl status says what is wrong with state_dir
          runbook: docs/runbook/symptoms.md#state-is-not-stored
      - alert: MpregClustersMerged
        expr: mpreg_findings{id="clusters-merged", explained_by!="silence"} > 0
        labels: {severity: critical}
        annotations:
          summary: The cluster of {{ $labels.instance }} has merged with that of {{ $labels.subject }}, so policy is bypassed
          action: remove the wrong seed, and restart one side with another cluster_id
          runbook: docs/runbook/symptoms.md#two-clusters-have-merged
      - alert: MpregBridgeFault
        expr: >-
          label_replace(
          mpreg_findings{id=~"cluster-lost|member-silent|member-disconnected|server-cannot-dial|server-not-dialed|offers-not-listed|gossip-secret-differs", explained_by!="silence"} > 0
          unless on (job, instance, id, subject) mpreg_finding_info{harm="redundancy"}
          or mpreg_findings{id=~"link-stalls|reconnect-failing|certificate-refused|bridge-cloned|still-shared|two-carriers", explained_by!="silence"} > 0
          or mpreg_findings{id=~"topics-stopped|server-denies-topic|state-on-network|access-log-failing", explained_by=""} > 0,
          "rule", "$1", "id", "(.*)")
        for: 1m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.id }}{{ with $labels.subject }} for {{ . }}{{ end }}"
          action: mpregctl doctor names the cause and the remedy
          runbook: docs/runbook/alerts.md
      - alert: MpregClusterRedundancyLost
        # When the cover ends, it stays until MpregBridgeFault fires.
        expr: >-
          mpreg_findings{id=~"cluster-lost|member-silent|member-disconnected|server-cannot-dial|server-not-dialed|offers-not-listed|gossip-secret-differs", explained_by!="silence"} > 0
          unless on (job, instance, id, subject) ALERTS{alertname="MpregBridgeFault", alertstate="firing"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.id }}{{ with $labels.subject }} for {{ . }}{{ end }}, and traffic takes another path"
          action: mpregctl doctor names the cause; repair it before you stop a sibling
          runbook: docs/runbook/alerts.md#alerts-about-the-cluster

  # A node has no findings, so these rules also judge its counters.
  - name: mpreg-programs
    rules:
      - alert: MpregCertificateEnds
        expr: >-
          mpreg_findings{id="certificate-expiring", explained_by!="silence"} > 0
          or (mpreg_chain_expiry_seconds < clamp_max(mpreg_chain_lifetime_seconds / 10, 7 * 86400) and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: error}
        annotations:
          summary: A certificate that {{ $labels.instance }} uses expires soon, or has expired
          action: mpregctl cert show names it. Put a new one into its file; it is used at once. If it is a partner's, tell the partner
          runbook: docs/runbook/symptoms.md#a-certificate-expires-or-is-refused
      - alert: MpregStrangersInCluster
        expr: >-
          mpreg_findings{id="strangers-refused", explained_by!="silence"} > 0
          or (increase(mpreg_isolation_rejects_total[5m]) > 0 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: warning}
        annotations:
          summary: A foreign or misconfigured node tries to connect to {{ $labels.instance }}
          action: run mpregctl doctor. The log names refused connections, but not the entries that servers relay from another cluster
          runbook: docs/runbook/symptoms.md#strangers-connect
      - alert: MpregPeerClockDiffers
        expr: >-
          label_replace(mpreg_findings{id="clock-differs", link="", explained_by!="silence"} > 0, "node", "$1", "subject", "(.*)")
          or (abs(mpreg_peer_clock_offset_seconds) > 5 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: warning}
        annotations:
          summary: The clocks of {{ $labels.instance }} and of node {{ $labels.node }} differ
          action: check the time service of both machines
          runbook: docs/runbook/symptoms.md#clocks-differ
      - alert: MpregClockStepped
        expr: >-
          mpreg_findings{id="clock-stepped", explained_by!="silence"} > 0
          or (increase(mpreg_clock_steps_total[1h]) > 0 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: info}
        annotations:
          summary: The clock of the machine of {{ $labels.instance }} was set
          action: check its time service if this happens again
          runbook: docs/runbook/symptoms.md#clocks-differ
      - alert: MpregMemoryFull
        expr: >-
          mpreg_findings{id="messages-dropped", explained_by!="silence"} > 0
          or (increase(mpreg_actions_lost_total[5m]) > 0 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} loses messages for want of memory"
          action: raise memory_max
          runbook: docs/runbook/symptoms.md#memory-or-connections-run-out
      - alert: MpregConnectionsTurnedAway
        expr: >-
          mpreg_findings{id="connections-turned-away", explained_by!="silence"} > 0
          or (increase(mpreg_connections_turned_away_total[5m]) > 0 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: error}
        annotations:
          summary: Clients cannot connect to {{ $labels.instance }}
          action: the log says why (connection.turned_away)
          runbook: docs/runbook/symptoms.md#memory-or-connections-run-out
      - alert: MpregReloadFails
        expr: >-
          mpreg_findings{id="reload-refused", explained_by!="silence"} > 0
          or (increase(mpreg_reloads_total{result=~"invalid|refused"}[10m]) > 0 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} did not take its new configuration"
          action: mpregctl reload --dry-run names the errors
          runbook: docs/runbook/symptoms.md#a-change-is-refused
      - alert: MpregLogHasGaps
        expr: >-
          mpreg_findings{id="log-lines-dropped", explained_by!="silence"} > 0
          or (increase(mpreg_log_lines_dropped_total[5m]) > 0 and on (job, instance) mpreg_build_info{program="mpreg-node"})
        labels: {severity: warning}
        annotations:
          summary: Lines of the log of {{ $labels.instance }} are lost
          action: whoever reads its standard error is too slow, or does not read
          runbook: docs/runbook/symptoms.md#alerts-or-log-lines-are-lost
      - alert: MpregRequestsFail
        # The range outlasts the failures, so `for` would fire after a repair. It begins only if the last scrape has found some.
        expr: >-
          rate(mpreg_requests_failed_total[2m]) / rate(mpreg_requests_total[2m]) > 0.05
          and on (job, instance) (irate(mpreg_requests_failed_total[2m]) > 0
          and count_over_time((rate(mpreg_requests_failed_total[2m]) / rate(mpreg_requests_total[2m]) > 0.05)[5m:1m]) >= 5
          or ALERTS{alertname="MpregRequestsFail"})
        labels: {severity: warning}
        annotations:
          summary: More than 5% of the requests to {{ $labels.instance }} fail
          action: log.level debug names the failures (request.failed)
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregWorkerDown
        expr: sum without (state) (mpreg_worker_processes{state=~"down|silent"}) > 0
        for: 2m
        labels: {severity: error}
        annotations:
          summary: Worker {{ $labels.worker }} of {{ $labels.instance }} has a process that does not answer
          action: mpregctl doctor with the node's file says why
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregWorkerHangs
        expr: increase(mpreg_worker_hangs_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Worker {{ $labels.worker }} of {{ $labels.instance }} hung, and was replaced
          action: find out what it waited for; if it was only slow, raise hang_time
          runbook: docs/runbook/symptoms.md#calls-fail
      - alert: MpregWorkersRestart
        # The restarts of a worker that is down have that alert, also for as long as they stay in the range.
        expr: >-
          increase(mpreg_worker_restarts_total[10m]) > 3
          unless on (job, instance) last_over_time(ALERTS{alertname="MpregWorkerDown", alertstate="firing"}[10m])
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: Functions of {{ $labels.instance }} crash
          action: the log names the program and how it ended
          runbook: docs/runbook/symptoms.md#calls-fail

  # What a program cannot say of itself: that it is gone, and how today compares with its past.
  - name: mpreg-outside
    rules:
      - alert: MpregDown
        # A ready sibling that misses the bridge holds it back, if the two had the same partners or the bridge is silenced.
        # At the bridge's return, the sibling's scrape may come first. The delay outlasts that, with scrapes at least once a minute.
        # A replaced pod is a new instance that has never answered. The Prometheus Operator labels it with its container.
        expr: >-
          (up{job=~".*mpreg.*"} == 0 or up{container=~"mpreg-bridge|mpreg-node"} == 0
          or (up == 0 and on (job, instance) last_over_time(mpreg_build_info[7d])))
          unless on (job, instance) (last_over_time(mpreg_bridge_info[7d]) and on (job, federation, bridge) label_replace(
          (mpreg_findings{id="sibling-unreachable", explained_by="silence"} > 0 and on (job, instance) mpreg_ready == 1)
          * on (job, instance) group_left (federation) mpreg_bridge_info, "bridge", "$1", "subject", "(.*)"))
          unless on (job, instance) (last_over_time(mpreg_bridge_info[7d]) and on (job, federation, bridge) label_replace(
          (mpreg_findings{id="sibling-unreachable"} > 0 and on (job, instance) mpreg_ready == 1)
          * on (job, instance) group_left (federation) mpreg_bridge_info, "bridge", "$1", "subject", "(.*)")
          and on (job, instance) last_over_time(mpreg_sibling_differences[7d]) == 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: systemctl status and the log say why
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregBridgeRedundancyLost
        # When the sibling stops being ready, it stays until MpregDown fires.
        expr: >-
          up == 0 and on (job, instance) (last_over_time(mpreg_bridge_info[7d]) and on (job, federation, bridge) label_replace(
          (mpreg_findings{id="sibling-unreachable", explained_by!="silence"} > 0)
          * on (job, instance) group_left (federation) mpreg_bridge_info, "bridge", "$1", "subject", "(.*)"))
          and on (job, instance) last_over_time(mpreg_sibling_differences[7d]) == 0
          unless on (job, instance) ALERTS{alertname="MpregDown", alertstate="firing"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer, and a sibling is ready"
          action: systemctl status and the log say why; repair it before you stop that sibling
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
        expr: >-
          mpreg_ready == 0 unless on (job, instance) ALERTS{alertname=~"MpregLinkDown|MpregLinkRedundancyLost|MpregBridgeFault|MpregClusterRedundancyLost", alertstate="firing"}
          unless on (job, instance) mpreg_findings{explained_by="silence", id=~"link-down|link-stalls|cluster-lost|deferred|member-.*|server-.*|offers-not-listed|gossip-secret-differs"}
        for: 5m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          action: /readyz names the reasons
          runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
      - alert: MpregLinkUnavailable
        # Time down, not a share: after a restart a few seconds are a large share of the little that is known.
        # A day in which the link has had its own alert does not count, or that alert's end would raise this one.
        # It does not begin during an outage, or a silence of that outage would raise it in place of MpregLinkDown.
        expr: >-
          count_over_time((mpreg_link_up == 0 unless mpreg_link_state >= 7 unless mpreg_link_spare == 1
          unless on (job, instance, link) mpreg_findings{id="link-down", explained_by=~"new-partner|silence"})[24h:30s]) * 30 > 90
          unless on (job, instance, link) last_over_time(ALERTS{alertname=~"MpregLinkDown|MpregLinkRedundancyLost", alertstate="firing"}[24h])
          unless on (job, instance, link) (mpreg_findings{id="link-down"} > 0 unless on (job, instance, link) ALERTS{alertname="MpregLinkUnavailable"})
        labels: {severity: warning}
        annotations:
          summary: Link {{ $labels.link }} of {{ $labels.instance }} was down for more than 90 s of the day
          action: mpregctl events --link {{ $labels.link }} shows when and why
          runbook: docs/runbook/symptoms.md#a-link-is-down
      - alert: MpregFunctionSlows
        expr: >-
          (mpreg_findings{id="function-slow", explained_by=""} > 0) * on (job, instance, id, subject) group_left (function) mpreg_finding_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.function }} over link {{ $labels.link }} of {{ $labels.instance }} is much slower than usual"
          action: mpregctl doctor says whether the path or the provider takes the time
          runbook: docs/runbook/symptoms.md#calls-are-slow
