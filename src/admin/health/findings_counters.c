/* SPDX-License-Identifier: Apache-2.0 */
/* findings_counters.c - findings about events that leave nothing but a counter. Each lasts for a time after its last event. */
#include <inttypes.h>

#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

#define MINUTES_NS(count) (UINT64_C(60) * SEC_NS * (count))

struct counter {
    enum finding_kind kind;
    uint64_t count;
    uint64_t lasts_ns;
    const char *what;
};

static void
check_counter(struct admin_bridge *admin, const struct counter *counter)
{
    const struct findings *findings = &admin->alerts.findings;
    const struct counter_growth growth =
        counter_log_read(&findings->counters, finding_row(counter->kind)->id, SPAN_NONE,
            counter->count, counter->lasts_ns, findings->now.mono);
    struct reason cause;
    if (growth.age_ns < counter->lasts_ns) {
        reason_set(&cause, "%s: %" PRIu64 ", the last %" PRIu64 " s ago", counter->what,
            growth.burst, growth.age_ns / SEC_NS);
        if (counter->kind == FINDING_HANDSHAKES_FAILED && admin->last_rejection.text[0] != '\0') {
            reason_add(&cause, ": %s", admin->last_rejection.text);
        }
        findings_report(admin, &(struct finding){ .kind = counter->kind,
                                   .cause = cause.text,
                                   .value_billionths = (int64_t)(growth.burst * SEC_NS) });
    }
}

static uint64_t
count_breaches(const struct member_stats *stats)
{
    uint64_t count = 0;
    for (enum isolation_reason reason = 0; reason < ISOLATION_REASON_COUNT; reason++) {
        count += isolation_is_breach(reason) ? stats->isolation[reason] : 0;
    }
    return count;
}

void
findings_check_counters(struct admin_bridge *admin)
{
    const struct bridge_stats engine = bridge_stats(admin->bridge);
    const struct runtime_stats runtime = admin->admin.source.stats(admin->admin.source.owner);
    const struct counter counters[] = {
        { FINDING_FUNCTIONS_DROPPED, engine.functions_dropped, MINUTES_NS(60),
            "Times that a function, or a message with several, was dropped for lack of memory" },
        { FINDING_MESSAGES_DROPPED, engine.member.actions_lost, MINUTES_NS(5),
            "Messages lost for lack of memory" },
        { FINDING_CONNECTIONS_TURNED_AWAY, runtime.ws.connections_turned_away, MINUTES_NS(5),
            "Connections to the cluster port that were closed on arrival" },
        { FINDING_HANDSHAKES_LIMITED, runtime.link_handshakes[LINK_HANDSHAKE_LIMITED],
            MINUTES_NS(5), "Dials that were refused because too many came at once" },
        { FINDING_DIALER_WITHOUT_LINK, runtime.link_handshakes[LINK_HANDSHAKE_NO_LINK],
            MINUTES_NS(1), "Refused dials of bridges whose federation has no link here" },
        { FINDING_HANDSHAKES_FAILED, runtime.link_handshakes[LINK_HANDSHAKE_FAILED], MINUTES_NS(5),
            "Dials whose TLS handshake has failed" },
        { FINDING_STRANGERS_REFUSED, count_breaches(&engine.member), MINUTES_NS(5),
            "Connections and messages of foreign or misconfigured nodes that were refused" },
        { FINDING_CLOCK_STEPPED, engine.member.clock_steps, MINUTES_NS(60),
            "Steps of this host's clock" },
        { FINDING_LOG_LINES_DROPPED, runtime.log_lines_dropped, MINUTES_NS(5),
            "Lines of the log that were dropped" },
    };
    for (size_t i = 0; i < COUNT_OF(counters); i++) {
        check_counter(admin, &counters[i]);
    }
}
