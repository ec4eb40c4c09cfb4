/* SPDX-License-Identifier: Apache-2.0 */
/* providers.c - see providers.h. Mistakes of callers and limits of policies count neither for a provider nor against it. */
#include "bridge/providers.h"

struct names {
    struct span function;
    struct span provider;
};

/* As far as they are still known. */
static struct names
names_of(const struct bridge *bridge, struct breaker_key key)
{
    if (key.node == 0) {
        const struct rib_import *import = rib_find_import(bridge->rib, key.link, key.route_id);
        return (struct names){
            .function = import == NULL ? SPAN_NONE : identity_name(import->in.identity),
            .provider = bridge->ports[key.link].session.far.bridge,
        };
    }
    const struct rib_export *exported = rib_find_export(bridge->rib, key.link, key.route_id);
    struct names names = { .function =
                               exported == NULL ? SPAN_NONE : rib_export_source_name(exported) };
    const struct catalog *catalog = member_catalog(bridge->member);
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(catalog, names.function, entry)) != NULL) {
        if (entry->node->number == key.node) {
            names.provider = entry->node->descriptor.key.node_id;
        }
    }
    return names;
}

static void
note_failure(struct bridge *bridge, struct breaker_key key)
{
    if (breakers_note_failure(&bridge->breakers, key, bridge->now.mono)) {
        const struct names names = names_of(bridge, key);
        bridge->ports[key.link].stats.breakers_opened++;
        LOG_WARN(bridge->log, "breaker.opened",
            LOG_SPAN("link", bridge->links[key.link].session.name),
            LOG_SPAN("function", names.function), LOG_SPAN("provider", names.provider),
            LOG_U64("failures", bridge->breakers.config.failures));
    }
}

static void
log_closed(struct bridge *bridge, struct breaker_key key)
{
    const struct names names = names_of(bridge, key);
    LOG_INFO(bridge->log, "breaker.closed", LOG_SPAN("link", bridge->links[key.link].session.name),
        LOG_SPAN("function", names.function), LOG_SPAN("provider", names.provider));
}

static bool
blames_arguments(struct bridge *bridge, struct span error)
{
    struct json_doc doc;
    uint32_t type = 0;
    const struct json_want want = { .key = SPAN("error_type"), .index = &type };
    return json_scan(error, NULL, 0, &bridge->tape, &doc, NULL) == JSON_OK &&
           json_pick(&doc, 0, &want, 1, NULL) == JSON_PICK_OK &&
           (json_text_is(&doc, type, SPAN("TypeError")) ||
               json_text_is(&doc, type, SPAN("ValueError")));
}

void
providers_note_answer(
    struct bridge *bridge, struct breaker_key provider, bool ok, struct span error)
{
    if (ok && breakers_note_success(&bridge->breakers, provider)) {
        log_closed(bridge, provider);
    } else if (!ok && bridge->breakers.config.failures > 0 && !blames_arguments(bridge, error)) {
        note_failure(bridge, provider);
    }
}

void
providers_note_error(struct bridge *bridge, struct breaker_key provider, enum call_code code)
{
    switch (code) {
    case CALL_TIMED_OUT:
    case CALL_DEADLINE_EXCEEDED:
    case CALL_REMOTE_FAILED:
    case CALL_LINK_DOWN:
    case CALL_BREAKER_OPEN:
        note_failure(bridge, provider);
        break;
    case CALL_NOT_FOUND:  /* its withdrawal is under way */
    case CALL_OVERLOADED: /* refused before it ran */
    case CALL_DRAINING:
    case CALL_INVALID:
    case CALL_POLICY_REJECTED:
    case CALL_RATE_LIMITED:
    case CALL_PAYLOAD_TOO_LARGE:
    case CALL_LOOP:
        break;
    }
}
