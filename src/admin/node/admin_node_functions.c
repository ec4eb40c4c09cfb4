/* SPDX-License-Identifier: Apache-2.0 */
/* admin_node_functions.c - /v1/functions of a node: what its cluster serves, and where. ?side=local|remote&search=TEXT&limit=N */
#include "admin/common/admin_stream.h"
#include "admin/node/admin_node.h"

static const char *const side_names[] = { "remote", "local" }; /* by whether a function is local */

/* What was asked for. */
struct question {
    struct admin_stream stream;
    bool sides[COUNT_OF(side_names)];
    struct span search;
    uint64_t limit;
    uint64_t cursor;
    uint64_t total;
};

static json_t *
describe(const struct function_endpoint *endpoint, bool is_local)
{
    const struct function_key *key = &endpoint->key;
    return json_pack("{s:s,s:o,s:o,s:o,s:o,s:o,s:o}", "side", side_names[is_local], "name",
        admin_text(key->identity.name), "function_id", admin_text(key->identity.function_id),
        "version", admin_text(key->identity.version_text), "resources",
        admin_texts(&key->resources), "tags", admin_texts(&endpoint->tags), "node",
        admin_text(key->node_id));
}

static bool
list_function(void *state)
{
    struct question *question = state;
    const struct admin_node *admin = question->stream.admin;
    struct member *member = node_member(admin->node);
    const struct catalog_entry *entry = catalog_scan(member_catalog(member), &question->cursor);
    if (entry == NULL) {
        return admin_stream_end_list(
            &question->stream, json_pack("{s:o}", "total", admin_u64(question->total)));
    }
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    bool is_local = span_equal(endpoint.key.node_id, member_config_of(member)->url);
    if (question->sides[is_local] && catalog_entry_alive(entry, question->stream.now.mono) &&
        admin_contains(endpoint.key.identity.name, question->search) &&
        question->total++ < question->limit) {
        admin_stream_add(&question->stream, describe(&endpoint, is_local));
    }
    return true;
}

void
admin_node_serve_functions(void *self, const struct admin_call *call)
{
    struct question question = { .limit = ADMIN_FUNCTIONS_DEFAULT };
    (void)admin_query(call, "search", &question.search);
    if (!admin_query_choice(call, "side", side_names, COUNT_OF(side_names), question.sides,
            "side must be local or remote") ||
        !admin_query_number(call, "limit", ADMIN_FUNCTIONS_MAX, &question.limit)) {
        return;
    }
    struct question *state = admin_stream_create(self, call, sizeof(*state), list_function);
    if (state != NULL) {
        question.stream = state->stream;
        *state = question;
        state->search = admin_stream_copy(&state->stream, question.search);
        admin_stream_begin_list(&state->stream, json_object(), "functions");
    }
}
