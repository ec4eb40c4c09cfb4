/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_describe.c - rpc_describe_local for a member without built-in commands.
 *
 * Nodes ask for specs by digest, name or id, after they have applied their client's other filters to their own catalog.
 */
#include "core/json/json_put.h"
#include "core/member/member_state.h"
#include "core/wire/message_fields.h"

#define DESCRIBE_LIST_MAX 10000u

struct wanted {
    struct span name;
    struct span id;
    struct span detail_level;
    struct text_list names;
    struct text_list ids;
    struct text_list digests;
};

/* `object` is the token of the request in `json`, if it has one. */
static bool
read_wanted(struct member *member, struct span json, uint32_t object, struct arena *arena,
    struct wanted *wanted)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, arena, &fault };
    const struct field fields[] = {
        { FIELD_TEXT("function_name", &wanted->name) },
        { FIELD_TEXT("function_id", &wanted->id) },
        { FIELD_TEXT("detail_level", &wanted->detail_level) },
        { FIELD_TEXTS("function_names", &wanted->names, DESCRIBE_LIST_MAX) },
        { FIELD_TEXTS("function_ids", &wanted->ids, DESCRIBE_LIST_MAX) },
        { FIELD_TEXTS("spec_digests", &wanted->digests, DESCRIBE_LIST_MAX) },
    };
    return json_scan(json, NULL, 0, &member->tape, &doc, NULL) == JSON_OK &&
           (object >= doc.count || json_kind_of(&doc, object) == JSON_KIND_NULL ||
               message_read(&reader, object, "request", fields, COUNT_OF(fields)) == MESSAGE_OK);
}

/* A server lists the digests of entries that have one, and the names and ids of the others: any list may name an entry. */
static bool
is_wanted(const struct wanted *wanted, const struct function_endpoint *endpoint)
{
    const struct function_identity *identity = &endpoint->key.identity;
    return (wanted->name.size == 0 || span_equal(wanted->name, identity->name)) &&
           (wanted->id.size == 0 || span_equal(wanted->id, identity->function_id)) &&
           (wanted->names.count + wanted->ids.count + wanted->digests.count == 0 ||
               text_list_has(&wanted->digests, endpoint->spec_digest) ||
               text_list_has(&wanted->names, identity->name) ||
               text_list_has(&wanted->ids, identity->function_id));
}

static void
write_offers(const struct member *member, const struct wanted *wanted, struct buf *out)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    const struct catalog_entry *entry = NULL;
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_seconds(&writer, "generated_at", member->now->wall.ns);
    json_put_array(&writer, "items");
    while (
        self != NULL && !out->overflowed && (entry = catalog_next_of_node(self, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        if (is_wanted(wanted, &endpoint)) {
            function_description_encode(&writer, &endpoint,
                !span_is(wanted->detail_level, "summary"), member->actions->arena);
        }
    }
    json_write_part(&writer, SPAN("],\"errors\":[]}"), true);
}

void
member_describe_offers(
    struct member *member, const struct member_incoming *incoming, struct member_back *back)
{
    struct wanted wanted = { .name = SPAN_NONE };
    if (!read_wanted(member, incoming->request.args, 1, member->actions->arena, &wanted) ||
        !read_wanted(member, incoming->request.kwargs, 0, member->actions->arena, &wanted)) {
        member_answer_error(member, back, SPAN("a field of the request has a wrong type or size"),
            SPAN("ValueError"));
        return;
    }
    struct buf out;
    buf_init(&out, member->mem, MESSAGE_SIZE_MAX);
    write_offers(member, &wanted, &out);
    struct span result =
        out.overflowed ? SPAN_NONE : arena_copy(member->actions->arena, buf_span(&out));
    buf_destroy(&out);
    if (result.size == 0) {
        member_answer_error(member, back,
            SPAN("the result is larger than an answer may be; ask for less"), SPAN("ValueError"));
    } else {
        member_answer(member, back, true, result);
    }
}
