/* SPDX-License-Identifier: Apache-2.0 */
/* service_pace.c - see service_pace.h. */
#include "bridge/services/service_pace.h"

/* Changes a second that one link may cause at most, after a burst of a whole table. A server reads them before our answers. */
#define CHANGE_RATE_MAX 200u
/* However low the policy's rate, a change delays the next table no longer: as for functions, 16 pass each second. */
#define CHANGE_DELAY_MAX_NS (SEC_NS / 16)

struct token_bucket *
service_pace_bucket(struct bridge *bridge, struct link *link)
{
    struct service_pace *pace = &link->services.pace;
    const struct policy_update_limit *limit =
        &policy_settings(rib_policy(bridge->rib, link->index))->import_limits.updates;
    /* One more, since a link without a policy has the number 0. */
    uint32_t number = rib_policy_number(bridge->rib, link->index) + 1;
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
service_pace_charge(struct bridge *bridge, struct link *link, uint64_t count)
{
    struct token_bucket *bucket = service_pace_bucket(bridge, link);
    uint64_t owed_ns = token_bucket_wait_ns(bucket, bridge->now.mono);
    token_bucket_spend(bucket, count, bridge->now.mono, owed_ns + count * CHANGE_DELAY_MAX_NS);
}

static struct instant
end_of_start(const struct bridge *bridge)
{
    return instant_after(bridge->started_at, bridge->config.live.restart_grace_ns);
}

static bool
imports_records(const struct link *link)
{
    const struct policy *rules = link->services.rules.section;
    bool is_enabled = false;
    LINK_EACH_SESSION (link, session) {
        is_enabled = is_enabled || session_is_enabled(session);
    }
    return is_enabled && rules != NULL && policy_rule_count(rules, POLICY_IMPORT) > 0;
}

struct instant
service_pace_awaited_until(
    const struct bridge *bridge, const struct link *link, enum service_extent extent)
{
    struct instant until = imports_records(link) ? end_of_start(bridge) : bridge->now.mono;
    LINK_EACH_SESSION (link, session) {
        const struct service_table *table = &session->services.table;
        until = instant_earlier(
            until, table->best_extent >= extent ? bridge->now.mono : table->silent_at);
    }
    return until;
}

struct instant
service_pace_count_awaited(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    struct instant due = INSTANT_NEVER;
    if (services->awaited_link_count == 0 &&
        instant_reached(end_of_start(bridge), bridge->now.mono)) {
        return due;
    }
    services->awaited_link_count = 0;
    BRIDGE_EACH_LINK (bridge, link) {
        struct instant until = service_pace_awaited_until(bridge, link, SERVICE_EXTENT_ALL);
        link->services.is_awaited = !instant_reached(until, bridge->now.mono);
        services->awaited_link_count += link->services.is_awaited;
        due = link->services.is_awaited ? instant_earlier(due, until) : due;
    }
    return due;
}

bool
service_pace_awaits_origin(const struct bridge *bridge, struct span origin)
{
    const struct span path[] = { origin, SPAN_NONE };
    bool is_partner = false;
    if (bridge->services.awaited_link_count == 0) {
        return false;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (span_equal(link_federation(link), origin) && imports_records(link)) {
            is_partner = true;
            struct instant until = service_pace_awaited_until(bridge, link, SERVICE_EXTENT_OWN);
            if (!instant_reached(until, bridge->now.mono)) {
                return true;
            }
        }
    }
    return !is_partner &&
           !link_block_covers_path(bridge, &(struct text_list){ path, COUNT_OF(path) });
}
