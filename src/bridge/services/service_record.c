/* SPDX-License-Identifier: Apache-2.0 */
/* service_record.c - see service_record.h. */
#include "bridge/services/service_record.h"

#include "base/minmax.h"
#include "bridge/services/service_link.h"
#include "core/json/json_put.h"
#include "core/json/json_skip.h"
#include "policy/pattern.h"

#define DNS_NAME_MAX  253u
#define DNS_LABEL_MAX 63u

/* A member gives its entries MEMBER_TTL_NS, or up to this in a large table. */
#define USUAL_TTL_MAX_NS (2 * MEMBER_TTL_NS)

static const struct {
    const char *name;
    const char *text;
} results[SERVICE_RESULT_COUNT] = {
    [SERVICE_PASSED] = { "passed", "passed" },
    [SERVICE_DENIED] = { "denied", "the policy denies the service" },
    [SERVICE_LOCAL_NAME] = { "local_name",
        "a local service has the same short name; rename it, or set merge in the rule" },
    [SERVICE_OTHER_PARTNER] = { "other_partner",
        "another partner's service has this name; rename it, or set merge in the rule" },
    [SERVICE_STANDBY] = { "standby",
        "another provider has a better priority; this one follows when that goes" },
    [SERVICE_INVALID] = { "invalid", "the record is not valid for DNS" },
    [SERVICE_NO_ROOM] = { "no_room", "too many records, or the bridge has reached memory_max" },
};

const char *
service_result_name(uint32_t result)
{
    return results[result].name;
}

const char *
service_result_text(enum service_result result)
{
    return results[result].text;
}

const char *
service_entry_text(const struct service_entry *entry)
{
    switch (entry->caveat) {
    case SERVICE_INTACT:
        break;
    case SERVICE_NOT_IN_DNS:
        return "passed, but only dns_list finds it: DNS needs lower case, and no dot in the name";
    case SERVICE_TTL_RAISED:
        return "passed with a longer ttl_seconds: the least is 5 s, and 5 s more for each 128 "
               "short-lived records of the link";
    case SERVICE_TTL_LOWERED:
        return "passed with a shorter ttl_seconds: an import lives at most as long as the "
               "bridge's other entries, 2 to 4 minutes";
    }
    return service_result_text(entry->result);
}

/* The texts with `separator` between them. .data NULL: no memory. */
static struct span
join(struct arena *arena, const struct text_list *texts, struct span separator)
{
    size_t size = text_list_text_size(texts) + texts->count * separator.size;
    uint8_t *start = arena_take_raw(arena, size);
    if (start == NULL) {
        return SPAN_NONE;
    }
    struct packer packer = pack_into(start, size);
    for (uint32_t i = 0; i < texts->count; i++) {
        (void)pack_text(&packer, i > 0 ? separator : SPAN_NONE);
        (void)pack_text(&packer, texts->items[i]);
    }
    return span_from(start, (size_t)(packer.at - start));
}

static bool
is_dns_name(struct span text)
{
    size_t label = 0;
    for (size_t i = 0; i < text.size; i++) {
        bool is_dot = text.data[i] == '.';
        if (is_dot ? label == 0 : label == DNS_LABEL_MAX) {
            return false;
        }
        label = is_dot ? 0 : label + 1;
    }
    return text.size > 0 && text.size <= DNS_NAME_MAX && pattern_is_plain(text);
}

static bool
is_valid(const struct service_record *record)
{
    const uint8_t *metadata_end = record->metadata.data + record->metadata.size;
    const int64_t numbers[] = { record->key.port, record->priority, record->weight };
    bool valid = record->key.name.size > 0 && is_dns_name(record->service) &&
                 pattern_is_plain(record->key.protocol) &&
                 json_skip(record->metadata.data, metadata_end) == metadata_end;
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        valid = valid && numbers[i] >= 0 && numbers[i] <= UINT16_MAX;
    }
    for (uint32_t i = 0; i < record->targets.count; i++) {
        valid = valid && is_dns_name(record->targets.items[i]);
    }
    return valid;
}

struct service_record *
service_read(const struct json_doc *doc, uint32_t object, struct arena *arena)
{
    struct service_record *record = arena_take(arena, sizeof(*record));
    if (record == NULL) {
        return NULL;
    }
    struct text_list tags = { .count = 0 };
    struct message_fault fault;
    const struct message_reader reader = { doc, arena, &fault };
    const struct field fields[] = {
        { FIELD_TEXT("name", &record->key.name) },
        { FIELD_TEXT("namespace", &record->key.namespace) },
        { FIELD_TEXT("protocol", &record->key.protocol) },
        { FIELD_INTEGER("port", &record->key.port) },
        { FIELD_TEXTS("targets", &record->targets, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXT("scope", &record->scope) },
        { FIELD_TEXTS("tags", &tags, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("capabilities", &record->capabilities, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_RAW_OBJECT("metadata", &record->metadata) },
        { FIELD_INTEGER("priority", &record->priority) },
        { FIELD_INTEGER("weight", &record->weight) },
        { FIELD_TTL("ttl_seconds", &record->ttl_ns) },
    };
    record->key.kind = ITEM_SERVICE;
    record->json = json_raw(doc, object);
    record->metadata = SPAN("{}");
    enum message_result result = message_read(&reader, object, "service", fields, COUNT_OF(fields));
    const struct span parts[] = { record->key.name, record->key.namespace };
    record->service =
        join(arena, &(struct text_list){ parts, parts[1].size > 0 ? 2 : 1 }, SPAN("."));
    struct span *kept = arena_take(arena, tags.count * sizeof(*kept));
    if (result == MESSAGE_NO_MEMORY || record->service.data == NULL || kept == NULL) {
        return NULL;
    }
    record->tags.items = kept;
    for (uint32_t i = 0; i < tags.count; i++) {
        if (span_starts_with(tags.items[i], SPAN(ADVERTISEMENT_TAG_ORIGIN))) {
            record->is_import = true;
            record->origin = span_after(tags.items[i], SPAN(ADVERTISEMENT_TAG_ORIGIN).size);
        }
        if (!span_starts_with(tags.items[i], SPAN(ADVERTISEMENT_TAG_RESERVED))) {
            kept[record->tags.count++] = tags.items[i];
        }
    }
    record->scope = function_is_scope(record->scope) ? record->scope : SPAN("zone");
    if (record->ttl_ns >= MEMBER_TTL_NS && record->ttl_ns <= USUAL_TTL_MAX_NS) {
        record->ttl_ns = 0;
    }
    record->is_valid = result == MESSAGE_OK && is_valid(record);
    return record;
}

static bool
is_capital(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z';
}

static bool
has_capitals(struct span text)
{
    bool found = false;
    for (size_t i = 0; i < text.size && !found; i++) {
        found = is_capital(text.data[i]);
    }
    return found;
}

/* .data NULL: no memory. */
static struct span
lower_case(struct arena *arena, struct span text)
{
    uint8_t *copy = arena_take_raw(arena, text.size);
    for (size_t i = 0; copy != NULL && i < text.size; i++) {
        copy[i] = is_capital(text.data[i]) ? (uint8_t)(text.data[i] - 'A' + 'a') : text.data[i];
    }
    return copy == NULL ? SPAN_NONE : span_from(copy, text.size);
}

/* The provider's namespace stays if the new name still ends with it. Otherwise the first dot ends the name. */
static void
divide_name(struct service_record *out)
{
    struct span namespace = out->key.namespace;
    size_t size = out->service.size;
    bool keeps = namespace.size > 0 && size > namespace.size + 1 &&
                 out->service.data[size - namespace.size - 1] == '.' &&
                 span_equal(span_after(out->service, size - namespace.size), namespace);
    /* A rename that adds labels before the namespace must stay visible in DNS. */
    bool has_dotted_name = span_find(out->key.name, '.') < out->key.name.size;
    size_t dot =
        keeps && has_dotted_name ? size - namespace.size - 1 : span_find(out->service, '.');
    out->key.name = span_part(out->service, 0, dot);
    out->key.namespace = span_after(out->service, dot + (dot < size));
}

enum service_result
service_judge(struct bridge *bridge, struct service_crossing *crossing, struct arena *arena)
{
    struct policy_verdict verdict;
    enum policy_evaluation evaluation =
        policy_evaluate_name(service_rules(bridge, crossing->session), crossing->direction,
            crossing->record->service, bridge->now.wall, arena, &verdict);
    struct service_record *out = &crossing->out;
    *out = *crossing->record;
    out->service = verdict.action == POLICY_ACCEPT ? verdict.out.identity.name : SPAN_NONE;
    crossing->rule_id = verdict.rule_id;
    crossing->merge = verdict.merge;
    if (verdict.action != POLICY_ACCEPT) {
        return evaluation == POLICY_OUT_OF_MEMORY ? SERVICE_NO_ROOM : SERVICE_DENIED;
    }
    /* DNS finds only lower case. A provider's own capitals stay, or DB.shop would pass a rule that rejects db.shop. */
    if (has_capitals(out->service) && !has_capitals(crossing->record->service)) {
        out->service = lower_case(arena, out->service);
        if (out->service.data == NULL) {
            return SERVICE_NO_ROOM;
        }
    }
    divide_name(out);
    bool resolves =
        !has_capitals(out->service) && span_find(out->key.name, '.') == out->key.name.size;
    crossing->caveat = resolves ? SERVICE_INTACT : SERVICE_NOT_IN_DNS;
    return out->is_valid && is_valid(out) ? SERVICE_PASSED : SERVICE_INVALID;
}

static bool
lists_equal(const struct text_list *a, const struct text_list *b)
{
    bool equal = a->count == b->count;
    for (uint32_t i = 0; i < a->count && equal; i++) {
        equal = span_equal(a->items[i], b->items[i]);
    }
    return equal;
}

bool
service_has_same_attributes(const struct service_record *a, const struct service_record *b)
{
    return a->weight == b->weight && a->ttl_ns == b->ttl_ns && span_equal(a->scope, b->scope) &&
           lists_equal(&a->tags, &b->tags) && lists_equal(&a->capabilities, &b->capabilities) &&
           span_equal(a->metadata, b->metadata);
}

uint32_t
service_variant(const struct service_record *record)
{
    static const struct hash_key fixed = { 0, 0 }; /* the next process must get the same number */
    const struct text_list *const lists[] = { &record->tags, &record->capabilities };
    uint64_t hash = hash_fold(&fixed, (uint64_t)record->weight, record->scope);
    hash = hash_fold(&fixed, hash + record->ttl_ns, record->metadata);
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        hash += lists[i]->count;
        for (uint32_t j = 0; j < lists[i]->count; j++) {
            hash = hash_fold(&fixed, hash, lists[i]->items[j]);
        }
    }
    return 1 + (uint32_t)(hash % ITEM_VARIANT_MAX);
}

void
service_write(struct json_writer *writer, const struct service_record *record, struct span origin)
{
    json_begin_object(writer);
    if (record->key.variant > 0) {
        json_put_u64(writer, ITEM_VARIANT_KEY, record->key.variant);
    }
    json_put_string(writer, "name", record->key.name);
    json_put_string(writer, "namespace", record->key.namespace);
    json_put_string(writer, "protocol", record->key.protocol);
    json_put_i64(writer, "port", record->key.port);
    message_write_list(writer, "targets", &record->targets);
    json_put_string(writer, "scope", record->scope);
    json_put_array(writer, "tags");
    for (uint32_t i = 0; i < record->tags.count; i++) {
        json_write_string(writer, record->tags.items[i]);
    }
    if (origin.size > 0) {
        message_write_joined(writer, (struct span[]){ SPAN(ADVERTISEMENT_TAG_ORIGIN), origin }, 2);
    }
    json_end_array(writer);
    message_write_list(writer, "capabilities", &record->capabilities);
    json_put_raw(writer, "metadata", record->metadata);
    json_put_i64(writer, "priority", record->priority);
    json_put_i64(writer, "weight", record->weight);
    /* member_advertise() adds the lifetime of an advertisement. */
    if (origin.size == 0 && record->ttl_ns > 0) {
        json_put_seconds(writer, "ttl_seconds", (int64_t)min_u64(record->ttl_ns, INT64_MAX));
    }
    json_end_object(writer);
}

void
service_note(
    struct bridge *bridge, const struct service_crossing *crossing, enum service_result result)
{
    struct service_side *side =
        &service_state(bridge, crossing->session)->sides[crossing->direction];
    struct arena *arena = &bridge->services.entries;
    const struct service_record *record = crossing->record;
    struct service_entry *entry =
        ++side->counts[result] > SERVICES_MAX ? NULL : arena_take(arena, sizeof(*entry));
    if (entry != NULL) {
        *entry = (struct service_entry){
            .service = arena_copy(arena, record->service),
            .as = arena_copy(arena, crossing->out.service),
            .protocol = arena_copy(arena, record->key.protocol),
            .port = record->key.port,
            .targets = join(arena, &record->targets, SPAN(" ")),
            .rule_id = arena_copy(arena, crossing->rule_id),
            .result = result,
            .caveat = result == SERVICE_PASSED ? crossing->caveat : SERVICE_INTACT,
        };
        *side->end = entry;
        side->end = &entry->next;
    }
}
