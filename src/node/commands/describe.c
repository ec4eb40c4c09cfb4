/* SPDX-License-Identifier: Apache-2.0 */
/* describe.c - a fetch knows its command by ticket only: it runs to its end even if the request does not. */
#include "node/commands/describe.h"

#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"
#include "node/request/request_parts.h"

struct fetch {
    struct list link;   /* in node->fetches */
    struct arena arena; /* of the questions and all texts */
    uint64_t ticket;    /* of the command */
    const struct command_entry *entry;
    struct span args;
    struct span kwargs;
    struct instant deadline;
    struct list questions;
    uint32_t open_count;
};

struct question {
    struct list link;
    struct work work;
    struct fetch *fetch;
    struct node_key to;
    const char *error; /* or NULL */
};

static void
fetch_free(struct node *node, struct fetch *fetch)
{
    LIST_EACH (struct question, question, &fetch->questions, link) {
        work_end(node, &question->work);
    }
    list_remove(&fetch->link);
    arena_destroy(&fetch->arena);
    mem_give(&node->mem, fetch, sizeof(*fetch));
}

void
describe_free_all(struct node *node)
{
    LIST_EACH (struct fetch, fetch, &node->fetches, link) {
        fetch_free(node, fetch);
    }
}

static struct command_result
run_again(struct node *node, const struct fetch *fetch)
{
    struct json_writer writer = json_write_anew(&node->out);
    json_begin_array(&writer);
    LIST_EACH (const struct question, question, &fetch->questions, link) {
        if (question->error != NULL) {
            json_begin_object(&writer);
            json_put_string(&writer, "node_id", question->to.node_id);
            json_put_string(&writer, "cluster_id", question->to.cluster_id);
            json_put_text(&writer, "error", question->error);
            json_end_object(&writer);
        }
    }
    json_end_array(&writer);
    struct command_fetch fetched = { .errors = node_composed(node) };
    struct command_call call = node_command_call(node, fetch->args, fetch->kwargs);
    call.fetch = &fetched;
    return fetched.errors.size == 0 ? commands_no_memory() : commands_run(fetch->entry, &call);
}

/* Asking. */

static struct span
compose_question(struct node *node, const void *const *entries, size_t count)
{
    struct json_writer writer = json_write_anew(&node->out);
    json_begin_object(&writer);
    json_put_string(&writer, "mode", SPAN("local"));
    json_put_string(&writer, "detail_level", SPAN("full"));
    json_put_u64(&writer, "limit", COMMANDS_PAGE_MAX);
    json_put_array(&writer, "spec_digests");
    for (size_t i = 0; i < count; i++) {
        json_write_string(&writer, catalog_endpoint(entries[i]).spec_digest);
    }
    json_end_array(&writer);
    json_end_object(&writer);
    return node_composed(node);
}

/* The entries are of one node. false: no memory. */
static bool
ask_node(struct node *node, struct fetch *fetch, const void *const *entries, size_t count)
{
    const struct function_key key = catalog_endpoint(entries[0]).key;
    const struct node_key to = { arena_copy(&fetch->arena, key.cluster_id),
        arena_copy(&fetch->arena, key.node_id) };
    struct span kwargs = compose_question(node, entries, count);
    struct question *question = arena_take(&fetch->arena, sizeof(*question));
    if (to.cluster_id.data == NULL || to.node_id.data == NULL || kwargs.data == NULL ||
        question == NULL) {
        return false;
    }
    work_begin(node, &question->work, WORK_SPECS);
    question->fetch = fetch;
    question->to = to;
    list_push(&fetch->questions, &question->link);
    const struct member_call call = {
        .ticket = question->work.ticket.number,
        .function = dialect_command(
            member_dialect_of(node->member, to.node_id), BUILT_IN_RPC_DESCRIBE_LOCAL),
        .target_node = to.node_id,
        .target_cluster = to.cluster_id,
        .args = SPAN("[]"),
        .kwargs = kwargs,
        .deadline = fetch->deadline,
    };
    if (member_call(node->member, &call) == MEMBER_CALL_OK) {
        question->work.remote = true;
        fetch->open_count++;
    } else {
        question->error = "unreachable";
        work_end(node, &question->work);
    }
    return true;
}

static int
compare_nodes(const void *a, const void *b)
{
    return span_compare(catalog_endpoint(a).key.node_id, catalog_endpoint(b).key.node_id);
}

static bool
ask_nodes(struct node *node, struct fetch *fetch, const struct command_fetch *wanted)
{
    const void **entries = wanted->entries;
    size_t end = 0;
    order_sort(entries, wanted->count, compare_nodes);
    for (int64_t asked = 0; asked < wanted->node_max && end < wanted->count; asked++) {
        size_t first = end;
        while (end < wanted->count && compare_nodes(entries[first], entries[end]) == 0) {
            end++;
        }
        if (!ask_node(node, fetch, &entries[first], end - first)) {
            return false;
        }
    }
    return true;
}

bool
describe_begin(struct node *node, struct command *command, const struct command_entry *entry,
    const struct rpc_command *ready, struct command_result *result)
{
    struct command_fetch wanted = { .node_max = INT64_MAX, .timeout_ns = DESCRIBE_TIMEOUT_NS };
    struct command_call call = node_command_call(node, ready->args, ready->kwargs);
    call.fetch = &wanted;
    *result = commands_run(entry, &call);
    if (!result->success || wanted.count == 0) {
        return false;
    }
    *result = commands_no_memory();
    struct fetch *fetch = mem_take(&node->mem, sizeof(*fetch));
    if (fetch == NULL) {
        return false;
    }
    uint64_t most_ns = node->config.request_timeout_ns;
    bool sooner = wanted.timeout_ns > 0 && wanted.timeout_ns < most_ns;
    list_push(&node->fetches, &fetch->link);
    list_init(&fetch->questions);
    arena_init(&fetch->arena, &node->mem);
    fetch->entry = entry;
    fetch->args = arena_copy(&fetch->arena, ready->args);
    fetch->kwargs = arena_copy(&fetch->arena, ready->kwargs);
    fetch->deadline = instant_after(node->now.mono, sooner ? wanted.timeout_ns : most_ns);
    work_begin(node, &command->work, WORK_COMMAND);
    if (fetch->args.data != NULL && fetch->kwargs.data != NULL && ask_nodes(node, fetch, &wanted)) {
        fetch->ticket = command->work.ticket.number;
        if (fetch->open_count > 0) {
            return true;
        }
        *result = run_again(node, fetch);
    }
    fetch_free(node, fetch);
    return false;
}

/* Answers. */

struct command *
describe_answered(
    struct node *node, struct work *work, enum member_outcome outcome, struct span *body)
{
    struct question *question = CONTAINER_OF(work, struct question, work);
    struct fetch *fetch = question->fetch;
    struct message_scratch scratch = node_scratch(node);
    work->remote = false;
    work_end(node, work);
    switch (outcome) {
    case MEMBER_ANSWERED:
        (void)catalog_learn_specs(
            member_catalog(node->member), question->to.node_id, *body, &scratch);
        break;
    case MEMBER_FAILED:
        question->error = "the node did not describe its functions";
        break;
    case MEMBER_TIMED_OUT:
        question->error = "timeout";
        break;
    case MEMBER_LOST:
        question->error = "connection lost";
        break;
    }
    if (--fetch->open_count > 0) {
        return NULL;
    }
    struct work *waiting = work_find(node, fetch->ticket);
    struct command *command = waiting == NULL ? NULL : CONTAINER_OF(waiting, struct command, work);
    if (command != NULL) {
        const struct command_result result = run_again(node, fetch);
        *body = result.value;
        if (!result.success) {
            const struct reply_failure failure = request_explain(node, &result);
            request_fail(node, command->request, &failure);
            command = NULL;
        }
    }
    fetch_free(node, fetch);
    return command;
}
