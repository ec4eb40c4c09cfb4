/* SPDX-License-Identifier: Apache-2.0 */
/* findings_json.c - a finding as an item of /v1/findings, and the decoder of what a sibling says. No check knows the names of their members. */
#include "admin/common/admin_json.h"
#include "admin/views/admin_bridge.h"
#include "base/minmax.h"
#include "config/value/value.h"
#include "host/link/link_remedy.h"

/* In the order of each enum. */
static const char *const party_names[] = { "", "cluster", "bridge", "path", "partner_bridge",
    "partner_cluster" };
static const char *const severity_names[] = { "note", "acknowledged", "warning", "failed" };
static const char *const cause_names[] = { "", "untrusted", "invalid_certificate", "just_started",
    "no_subscriber" };
static const char *const side_names[] = { "", "ours", "partner" };

/* clang-format off */
#define MEMBER(key_, member_, type_) { (key_), offsetof(struct finding_item, member_), (type_) }
static const struct member_row {
    const char *key;
    size_t offset;
    enum { TEXT, TEXT_OR_NULL, FLAG } type;
} members[] = {
    MEMBER("id", id, TEXT), MEMBER("bridge", bridge, TEXT), MEMBER("subject", subject, TEXT), MEMBER("link", link, TEXT_OR_NULL),
    MEMBER("group", group, TEXT), MEMBER("cause", cause, TEXT), MEMBER("remedy", remedy, TEXT), MEMBER("runbook", runbook, TEXT),
    MEMBER("alert", alert, TEXT_OR_NULL), MEMBER("explained_by", explained_by, TEXT_OR_NULL), MEMBER("rule", rule_id, TEXT_OR_NULL),
    MEMBER("party_link", party_link, TEXT_OR_NULL), MEMBER("party_federation", party_federation, TEXT_OR_NULL),
    MEMBER("origin", origin, TEXT_OR_NULL), MEMBER("topic", topic, TEXT_OR_NULL), MEMBER("function", function, TEXT_OR_NULL),
    MEMBER("direction", direction, TEXT_OR_NULL), MEMBER("error_type", error_type, TEXT_OR_NULL),
    MEMBER("covered", is_covered, FLAG), MEMBER("uncovered", is_uncovered, FLAG), MEMBER("uncertain", is_uncertain, FLAG),
    MEMBER("stopped", has_stopped, FLAG),
};
/* clang-format on */

const char *
finding_party_name(enum finding_party party)
{
    return party_names[party];
}

const char *
finding_severity_name(enum finding_severity severity)
{
    return severity_names[severity];
}

json_t *
finding_encode(const struct finding_item *item)
{
    json_t *json = json_object();
    for (const struct member_row *row = members; row < members + COUNT_OF(members); row++) {
        const void *value = (const char *)item + row->offset;
        (void)json_object_set_new(json, row->key,
            row->type == FLAG   ? json_boolean(*(const bool *)value)
            : row->type == TEXT ? admin_string(*(const char *const *)value)
                                : admin_string_or_null(*(const char *const *)value));
    }
    (void)json_object_update_new(
        json, json_pack("{s:s,s:s,s:o,s:o,s:o,s:o}", "severity", severity_names[item->severity],
                  "party", party_names[item->party], "cause_code",
                  admin_string_or_null(cause_names[item->code.cause]), "side",
                  admin_string_or_null(side_names[item->code.side]), "since",
                  admin_time_or_null(item->since), "function_count",
                  item->function_count > 0 ? admin_u64(item->function_count) : json_null()));
    return json;
}

json_t *
findings_encode_own(const struct findings *findings)
{
    json_t *list = json_array();
    FINDINGS_EACH (item, findings) {
        (void)json_array_append_new(list, finding_encode(item));
    }
    return list;
}

/* The index of the member's text in `names`, or `otherwise`. A later version may send a name that this one lacks. */
static uint32_t
read_name(
    const json_t *json, const char *key, const char *const *names, size_t count, uint32_t otherwise)
{
    for (uint32_t i = 0; i < count; i++) {
        if (names[i][0] != '\0' && span_is(admin_get_span(json, key), names[i])) {
            return i;
        }
    }
    return otherwise;
}

/* A sibling of 0.8.0 sends no code, so its text must tell it. Its wording can no longer change. */
static void
read_old_text(struct finding_item *item)
{
    const char *text = item->cause;
    bool names_ours = strstr(text, "our certificate") != NULL;
    bool has_link_error =
        item->kind == FINDING_LINK_DOWN || item->kind == FINDING_RECONNECT_FAILING ||
        item->kind == FINDING_ADDRESS_FAILING || item->kind == FINDING_CALLS_REFUSED;
    item->code = finding_code_of(conn_cause_of_text(text), names_ours);
    if (item->kind == FINDING_CERTIFICATE_NOT_ACCEPTED) {
        item->code = (struct finding_code){ CAUSE_UNTRUSTED, SIDE_OURS };
    } else if (item->kind == FINDING_LINK_DOWN && strstr(text, "has just started") != NULL) {
        item->code = (struct finding_code){ CAUSE_JUST_STARTED, SIDE_NONE };
    } else if (strstr(text, "waits: the partner has no subscriber") != NULL) {
        item->code = (struct finding_code){ CAUSE_NO_SUBSCRIBER, SIDE_NONE };
    } else if (item->kind == FINDING_SIBLING_UNREACHABLE) {
        item->code.side = SIDE_NONE;
    } else if (!has_link_error || (!names_ours && strstr(text, "CRL ") != NULL)) {
        item->code = (struct finding_code){ CAUSE_OTHER, SIDE_NONE };
    }
}

struct finding_item
finding_decode(const json_t *json)
{
    struct finding_item item = {};
    for (const struct member_row *row = members; row < members + COUNT_OF(members); row++) {
        void *value = (char *)&item + row->offset;
        if (row->type == FLAG) {
            *(bool *)value = json_is_true(json_object_get(json, row->key));
        } else {
            *(const char **)value = admin_get_text(json, row->key);
        }
    }
    item.kind = finding_kind_of(span_from_text(item.id));
    item.severity = read_name(
        json, "severity", severity_names, COUNT_OF(severity_names), FINDING_SEVERITY_WARNING);
    item.party =
        read_name(json, "party", party_names, COUNT_OF(party_names), finding_row(item.kind)->party);
    item.code.cause =
        read_name(json, "cause_code", cause_names, COUNT_OF(cause_names), CAUSE_OTHER);
    item.code.side = read_name(json, "side", side_names, COUNT_OF(side_names), SIDE_NONE);
    item.function_count = (uint32_t)json_integer_value(json_object_get(json, "function_count"));
    if (value_read_time(admin_get_text(json, "since"), &item.since) != VALUE_OK ||
        item.since.ns < 0) {
        item.since.ns = 0;
    }
    if (json_object_get(json, "cause_code") == NULL) {
        read_old_text(&item);
    }
    return item;
}

/* NULL: no memory. */
static void *
take(struct sibling_views *views, size_t size)
{
    void *memory = arena_take(&views->arena, size);
    if (memory == NULL) {
        json_memory_fail();
    }
    return memory;
}

static const struct finding_item *
read_findings(struct sibling_views *views, const json_t *list)
{
    constexpr size_t count_max =
        (size_t)FINDING_KIND_COUNT * FINDING_SEVERITY_COUNT * (FINDINGS_OF_KIND_MAX + 1);
    size_t count = min_u64(json_array_size(list), count_max);
    struct finding_item *items = count == 0 ? NULL : take(views, count * sizeof(*items));
    for (size_t i = 0; items != NULL && i < count; i++) {
        items[i] = finding_decode(json_array_get(list, i));
        items[i].next = i + 1 < count ? &items[i + 1] : NULL;
    }
    return items;
}

void
sibling_views_read(struct sibling_views *views, const struct admin_bridge *admin)
{
    const struct sibling_view **end = &views->first;
    sibling_views_destroy(views);
    mem_init(&views->mem, SIZE_MAX);
    arena_init(&views->arena, &views->mem);
    SIBLINGS_EACH (i, &admin->siblings) {
        const struct admin_sibling *slot = &admin->siblings.slots[i];
        const json_t *entry = slot->entry;
        struct sibling_view *view = take(views, sizeof(*view));
        if (view == NULL) {
            return;
        }
        *view = (struct sibling_view){ .slot = slot,
            .name = admin_get_text(entry, "bridge"),
            .url = admin_get_text(entry, "url"),
            .error = admin_get_text(entry, "error"),
            .partner = admin_get_text(entry, "partner"),
            .lists_findings = json_object_get(entry, "findings") != NULL,
            .has_provider = json_is_true(json_object_get(entry, "has_provider")),
            .findings = read_findings(views, json_object_get(entry, "findings")),
            .partners = json_object_get(entry, "partners"),
            .carries = json_object_get(entry, "carries"),
            .unshares = json_object_get(entry, "unshares"),
            .sends = json_object_get(entry, "sends"),
            .runs = json_object_get(entry, "runs"),
            .acknowledged = json_object_get(slot->flows, "acknowledged"),
            .taken = json_object_get(slot->flows, "taken"),
            .origins = json_object_get(slot->flows, "origins") };
        *end = view;
        end = &view->next;
    }
}

void
sibling_views_destroy(struct sibling_views *views)
{
    if (views->arena.mem != NULL) {
        arena_destroy(&views->arena);
    }
    *views = (struct sibling_views){};
}

uint32_t
sibling_views_count_named(
    const struct sibling_views *views, const struct admin_bridge *admin, struct span name)
{
    uint32_t count = span_equal(name, admin->name);
    EACH_SIBLING (sibling, views) {
        count += sibling->lists_findings && span_is(name, sibling->name);
    }
    return count;
}

struct sibling_partner
sibling_partner_of(const json_t *partners, struct span federation)
{
    const json_t *json = json_object_getn(partners, (const char *)federation.data, federation.size);
    return (struct sibling_partner){ json != NULL, json_is_false(json_object_get(json, "blocked")),
        json_object_get(json, "policy"), json_object_get(json, "working"),
        json_object_get(json, "unshared") };
}

const struct finding_item *
findings_find_at_sibling(
    const struct sibling_view *sibling, enum finding_kind kind, struct span subject)
{
    const struct finding_item *item = sibling->findings;
    while (item != NULL && (item->kind != kind || !span_is(subject, item->subject))) {
        item = item->next;
    }
    return item;
}
