/* SPDX-License-Identifier: Apache-2.0 */
/* service_record.c - see service_record.h. */
#include "bridge/services/service_record.h"

#include "base/minmax.h"
#include "base/pack.h"
#include "core/json/json_put.h"
#include "core/json/json_skip.h"
#include "policy/pattern.h"

#define DNS_NAME_MAX  253u
#define DNS_LABEL_MAX 63u

/* A member gives its entries MEMBER_TTL_NS, or up to this in a large table. */
#define USUAL_TTL_MAX_NS (2 * MEMBER_TTL_NS)

/* For numbers that the next process, and other bridges, must get too. */
static const struct hash_key fixed = { 0, 0 };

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
    [SERVICE_OTHER_PATH] = { "other_path",
        "a better path brings this service from the same origin" },
    [SERVICE_BLOCKED] = { "blocked",
        "a federation of its path is blocked, or one of them blocks this federation" },
    [SERVICE_BAD_PATH] = { "bad_path",
        "its path has this federation, has no hop left, or does not end with the partner" },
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
        return "passed, but only a listing finds it: DNS needs lower case, and no dot in the name";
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

struct service_record *
service_parse(struct bridge *bridge, struct span json, struct arena *arena)
{
    struct json_doc doc;
    bool scanned = json_scan(json, NULL, 0, &bridge->tape, &doc, NULL) == JSON_OK;
    return scanned ? service_read(&doc, 0, arena) : NULL;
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
divide_name(struct span service, struct span *name, struct span *namespace)
{
    size_t size = service.size;
    bool keeps = namespace->size > 0 && size > namespace->size + 1 &&
                 service.data[size - namespace->size - 1] == '.' &&
                 span_equal(span_after(service, size - namespace->size), *namespace);
    /* A rename that adds labels before the namespace must stay visible in DNS. */
    bool has_dotted_name = span_find(*name, '.') < name->size;
    size_t dot = keeps && has_dotted_name ? size - namespace->size - 1 : span_find(service, '.');
    *name = span_part(service, 0, dot);
    *namespace = span_after(service, dot + (dot < size));
}

void
service_rename(struct service_record *record, struct span service)
{
    record->service = service;
    divide_name(service, &record->key.name, &record->key.namespace);
}

struct service_verdict
service_judge(struct service_rules rules, enum policy_direction direction,
    const struct service_facts *facts, struct arena *arena)
{
    struct policy_verdict verdict;
    const struct policy_item item = { .name = facts->service, .path = &facts->path };
    enum policy_evaluation evaluation =
        policy_evaluate_item(rules.section, direction, item, rules.at, arena, &verdict);
    struct service_verdict out = { .result = SERVICE_NO_ROOM, .rule_id = verdict.rule_id };
    if (verdict.action != POLICY_ACCEPT) {
        out.result = evaluation == POLICY_OUT_OF_MEMORY ? SERVICE_NO_ROOM : SERVICE_DENIED;
        return out;
    }
    out.service = verdict.out.identity.name;
    /* DNS finds only lower case. A provider's own capitals stay, or DB.shop would pass a rule that rejects db.shop. */
    bool is_lower = !has_capitals(out.service);
    if (!is_lower && !has_capitals(facts->service)) {
        out.service = lower_case(arena, out.service);
        is_lower = true;
        if (out.service.data == NULL) {
            return out;
        }
    }
    out.name = facts->name;
    out.namespace = facts->namespace;
    divide_name(out.service, &out.name, &out.namespace);
    out.merges = verdict.merge;
    out.resolves = is_lower && span_find(out.name, '.') == out.name.size;
    bool is_valid_name = span_equal(out.service, facts->service) || is_dns_name(out.service);
    out.result = facts->is_valid && is_valid_name ? SERVICE_PASSED : SERVICE_INVALID;
    return out;
}

bool
service_has_same_attributes(const struct service_record *a, const struct service_record *b)
{
    return a->weight == b->weight && a->ttl_ns == b->ttl_ns && span_equal(a->scope, b->scope) &&
           text_list_equal(&a->tags, &b->tags) &&
           text_list_equal(&a->capabilities, &b->capabilities) &&
           span_equal(a->metadata, b->metadata);
}

uint32_t
service_variant(const struct service_record *record)
{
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

uint64_t
service_fold_id(uint64_t seed, struct span part)
{
    return hash_fold(&fixed, seed, part) % (SERVICE_ID_LIMIT / 2);
}

/* ---- Writing ---- */

/* An empty `origin` adds no tag. */
static void
put_attributes(struct json_writer *writer, const struct service_record *record, struct span origin)
{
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
}

void
service_write_advertisement(
    struct json_writer *writer, const struct service_record *record, struct span origin)
{
    json_begin_object(writer);
    if (record->key.variant > 0) {
        json_put_u64(writer, ITEM_VARIANT_KEY, record->key.variant);
    }
    json_put_string(writer, "name", record->key.name);
    json_put_string(writer, "namespace", record->key.namespace);
    put_attributes(writer, record, origin);
    json_end_object(writer);
}

void
service_write_attributes(struct json_writer *writer, const struct service_record *record)
{
    json_begin_object(writer);
    put_attributes(writer, record, SPAN_NONE);
    if (record->ttl_ns > 0) {
        json_put_seconds(writer, "ttl_seconds", (int64_t)min_u64(record->ttl_ns, INT64_MAX));
    }
    json_end_object(writer);
}

void
service_write_export(struct json_writer *writer, const struct service_facts *facts,
    const struct service_verdict *verdict)
{
    json_begin_object(writer);
    json_put_string(writer, "name", verdict->name);
    json_put_string(writer, "namespace", verdict->namespace);
    json_write_part(writer, SPAN(","), false);
    json_write_part(writer, span_after(facts->json, 1), true);
}

/* ---- Facts ---- */

bool
service_facts_describe(
    struct service_facts *facts, const struct service_record *record, struct arena *arena)
{
    facts->service = record->service;
    facts->name = record->key.name;
    facts->namespace = record->key.namespace;
    facts->protocol = record->key.protocol;
    facts->targets = join(arena, &record->targets, SPAN(" "));
    facts->json = record->json;
    facts->port = record->key.port;
    facts->is_valid = record->is_valid;
    return facts->targets.data != NULL;
}

static size_t
kept_size(const struct service_facts *facts)
{
    return sizeof(*facts) + text_list_size(&facts->path) + text_list_size(&facts->avoid) +
           facts->service.size + facts->name.size + facts->namespace.size + facts->protocol.size +
           facts->targets.size + facts->json.size;
}

struct service_facts *
service_facts_keep(struct mem *mem, const struct service_facts *facts)
{
    size_t size = kept_size(facts);
    struct service_facts *kept = mem_take(mem, size);
    if (kept == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(kept + 1, size - sizeof(*kept));
    struct span *path = pack_spans(&packer, facts->path.count);
    struct span *avoid = pack_spans(&packer, facts->avoid.count);
    *kept = *facts;
    kept->path = text_list_pack(&packer, path, &facts->path);
    kept->avoid = text_list_pack(&packer, avoid, &facts->avoid);
    struct span *const texts[] = { &kept->service, &kept->name, &kept->namespace, &kept->protocol,
        &kept->targets, &kept->json };
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        *texts[i] = pack_text(&packer, *texts[i]);
    }
    pack_done(&packer);
    return kept;
}

void
service_facts_free(struct mem *mem, struct service_facts *facts)
{
    mem_give(mem, facts, facts == NULL ? 0 : kept_size(facts));
}

bool
service_facts_judge_alike(const struct service_facts *a, const struct service_facts *b)
{
    return span_equal(a->name, b->name) && span_equal(a->namespace, b->namespace) &&
           text_list_equal(&a->path, &b->path) && text_list_equal(&a->avoid, &b->avoid) &&
           a->hops_left == b->hops_left && a->is_valid == b->is_valid;
}

bool
service_facts_equal(const struct service_facts *a, const struct service_facts *b)
{
    return a->provider == b->provider && a->is_lost == b->is_lost && span_equal(a->json, b->json) &&
           service_facts_judge_alike(a, b);
}
