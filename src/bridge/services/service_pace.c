/* SPDX-License-Identifier: Apache-2.0 */
/* service_pace.c - see service_pace.h. */
#include "bridge/services/service_pace.h"

#include "bridge/services/service_link.h"

/* Changes a second that one link may cause at most, after a burst of a whole table. A server reads them before our answers. */
#define CHANGE_RATE_MAX 200u
/* However low the policy's rate, a change delays the next table no longer: as for functions, 16 pass each second. */
#define CHANGE_DELAY_MAX_NS (SEC_NS / 16)

struct token_bucket *
service_pace_bucket(struct bridge *bridge, uint32_t session)
{
    struct service_pace *pace = service_pace_of(bridge, session);
    const struct policy_update_limit *limit =
        &policy_settings(rib_policy(bridge->rib, session_id_link(session)))->import_limits.updates;
    /* One more, since a link without a policy has the number 0. */
    uint32_t number = rib_policy_number(bridge->rib, session_id_link(session)) + 1;
    if (pace->policy_number == number) {
        return &pace->changes;
    }
    pace->policy_number = number;
    if (limit->rate > 0 && limit->rate_per_ns / limit->rate >= SEC_NS / CHANGE_RATE_MAX) {
        token_bucket_init(&pace->changes, limit->rate, limit->rate_per_ns, limit->burst);
    } else {
        token_bucket_init(&pace->changes, CHANGE_RATE_MAX, SEC_NS, SERVICES_MAX);
    }
    return &pace->changes;
}

void
service_pace_charge(struct bridge *bridge, uint32_t session, uint64_t count)
{
    struct token_bucket *bucket = service_pace_bucket(bridge, session);
    uint64_t owed_ns = token_bucket_wait_ns(bucket, bridge->now.mono);
    token_bucket_spend(bucket, count, bridge->now.mono, owed_ns + count * CHANGE_DELAY_MAX_NS);
}

struct instant
service_pace_expected_until(const struct bridge *bridge, const struct link *link)
{
    const struct policy *rules = service_rules(bridge, link->index);
    struct instant until = instant_after(bridge->started_at, bridge->config.live.restart_grace_ns);
    bool is_enabled = false;
    LINK_EACH_SESSION (link, session) {
        is_enabled = is_enabled || session_is_enabled(session);
        until = instant_earlier(until, session->services.expected_until);
    }
    bool imports = is_enabled && rules != NULL && policy_rule_count(rules, POLICY_IMPORT) > 0;
    return imports ? until : bridge->now.mono;
}

bool
service_pace_expects_table(const struct bridge *bridge, struct span federation)
{
    bool expects = false;
    for (uint32_t i = 0; i < bridge->config.link_count && !expects; i++) {
        expects = span_equal(service_federation(bridge, i), federation) &&
                  !instant_reached(service_pace_expected_until(bridge, bridge_link(bridge, i)),
                      bridge->now.mono);
    }
    return expects;
}
