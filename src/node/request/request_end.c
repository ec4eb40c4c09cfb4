/* SPDX-License-Identifier: Apache-2.0 */
/* request_end.c - ends a request, and gives up what it still waits for. */
#include "base/minmax.h"
#include "node/request/request_parts.h"

static void
stop_commands(struct node *node, struct request *request)
{
    for (uint32_t i = 0; i < request->count; i++) {
        work_end(node, &request->commands[i].work);
        heap_remove(&node->doubts, &request->commands[i].doubt);
        list_remove(&request->commands[i].held);
    }
    request->running_count = 0;
}

static void
count_time(struct node_stats *stats, uint64_t took_ns)
{
    static const uint64_t bounds_us[] = NODE_REQUEST_BUCKETS;
    uint32_t bucket = 0;
    while (bucket < NODE_REQUEST_BUCKET_COUNT && took_ns > bounds_us[bucket] * US_NS) {
        bucket++;
    }
    stats->request_buckets[bucket]++;
    stats->request_times[latency_bucket((uint32_t)min_u64(took_ns / US_NS, UINT32_MAX))]++;
    stats->request_sum_ns += took_ns;
}

/* The memory stays until the next step: actions of this one may point to it. */
void
request_end(struct node *node, struct request *request)
{
    CHECK(!request->has_ended);
    request->has_ended = true;
    count_time(&node->stats, instant_between(request->started_at, node->now.mono));
    stop_commands(node, request);
    heap_remove(&node->request_deadlines, &request->deadline);
    list_move(&node->ended, &request->link);
    if (request->client != NULL) {
        list_remove(&request->of_client);
        request->client->request_count--;
        node->stats.requests_open--;
        clients_forget_if_idle(node, request->client);
        request->client = NULL;
    }
}

void
request_fail(struct node *node, struct request *request, const struct reply_failure *failure)
{
    reply_error(node, request->conn, &request->to, failure);
    request_end(node, request);
}

void
request_fail_with(struct node *node, struct request *request, struct span details)
{
    struct reply_failure failure = reply_failed(details);
    request_fail(node, request, &failure);
}

struct span
request_describe_error(struct node *node, struct span type, struct span text)
{
    return type.size == 0 ? text : ARENA_JOIN(&node->arena, type, SPAN(": "), text);
}

struct reply_failure
request_explain(struct node *node, const struct command_result *result)
{
    if (result->refusal != DIALECT_ERROR_FAILED) {
        return (struct reply_failure){ result->refusal, result->error_type, result->error };
    }
    return reply_failed(request_describe_error(node, result->error_type, result->error));
}
