/* SPDX-License-Identifier: Apache-2.0 */
/* service_lists.c - see service_lists.h. */
#include "bridge/services/service_lists.h"

#include "core/wire/message_fields.h"

/* Calls of links are counted from 1, and ports/specs.c has the highest bit. */
#define TICKET_BIT (UINT64_C(1) << 62)

#define TIMEOUT_NS (3 * SEC_NS)
#define RETRY_NS   SEC_NS
/* After that, the server's next refresh brings its records, and our leftovers expire. */
#define FAILURES_MAX 3u

/* The listing of one server. */
struct ask {
    struct list in_asks;
    struct peer_text node_id;
    struct peer_text page_token;
    uint64_t ticket; /* 0: the next question is due at: */
    struct instant due;
    uint32_t failures;
    bool is_about_us; /* after the server's own records, it is asked for ours */
};

static void
end_ask(struct bridge *bridge, struct ask *ask)
{
    list_remove(&ask->in_asks);
    mem_give(&bridge->mem, ask, sizeof(*ask));
}

void
service_lists_free(struct bridge *bridge)
{
    LIST_EACH (struct ask, ask, &bridge->services.asks, in_asks) {
        end_ask(bridge, ask);
    }
}

bool
service_lists_has_open_page(const struct bridge *bridge)
{
    bool is_open = false;
    LIST_EACH (const struct ask, ask, &bridge->services.asks, in_asks) {
        is_open = is_open || (ask->is_about_us && ask->page_token.size > 0);
    }
    return is_open;
}

void
service_lists_want(struct bridge *bridge, struct span node_id)
{
    bool is_wanted = (bridge->services.has_rules || bridge->services.is_listed) &&
                     member_connected(bridge->member, node_id) &&
                     !member_runs_exactly(bridge->member, node_id) &&
                     !member_is_bridge(bridge->member, node_id);
    LIST_EACH (struct ask, ask, &bridge->services.asks, in_asks) {
        if (is_wanted && span_equal(peer_text_span(&ask->node_id), node_id)) {
            is_wanted = ask->is_about_us && bridge->services.has_rules;
            if (is_wanted) {
                end_ask(bridge, ask);
            }
        }
    }
    struct ask *ask = is_wanted ? mem_take(&bridge->mem, sizeof(*ask)) : NULL;
    if (ask != NULL) {
        bool fits = peer_text_set(&ask->node_id, node_id);
        CHECK(fits);
        ask->is_about_us = !bridge->services.has_rules;
        list_push(&bridge->services.asks, &ask->in_asks);
        bridge->services.due.ns = 0;
    }
}

static struct span
subject_of(const struct bridge *bridge, const struct ask *ask)
{
    return ask->is_about_us ? bridge->config.member.url : peer_text_span(&ask->node_id);
}

static void
note_failure(struct bridge *bridge, struct ask *ask)
{
    ask->ticket = 0;
    ask->due = instant_after(bridge->now.mono, RETRY_NS);
    if (++ask->failures < FAILURES_MAX) {
        return;
    }
    if (!ask->is_about_us) {
        LOG_WARN(bridge->log, "services.not_listed",
            LOG_SPAN("node", peer_text_span(&ask->node_id)),
            LOG_TEXT("advice",
                "the server does not list its records; they cross with its next refresh"));
    }
    end_ask(bridge, ask);
}

static void
send_question(struct bridge *bridge, struct ask *ask)
{
    struct json_writer writer = json_write_anew(&bridge->out);
    json_write_part(&writer, SPAN("[{"), false);
    /* Our records have several node ids (item_key.variant), so no filter finds them all. */
    if (!ask->is_about_us) {
        json_put_string(&writer, "node_id", subject_of(bridge, ask));
    }
    json_put_nonempty(&writer, "page_token", peer_text_span(&ask->page_token));
    json_write_part(&writer, SPAN("}]"), true);
    ask->ticket = TICKET_BIT | ++bridge->services.asked;
    const enum dialect dialect = member_dialect_of(bridge->member, peer_text_span(&ask->node_id));
    const struct member_call call = {
        .ticket = ask->ticket,
        .function = dialect_command(dialect, BUILT_IN_DNS_LIST),
        .target_node = peer_text_span(&ask->node_id),
        .args = bridge_composed(bridge),
        .kwargs = SPAN("{}"),
        .deadline = instant_after(bridge->now.mono, TIMEOUT_NS),
    };
    if (call.args.size == 0 || member_call(bridge->member, &call) != MEMBER_CALL_OK) {
        note_failure(bridge, ask);
    }
}

struct instant
service_lists_step(struct bridge *bridge)
{
    struct instant due = INSTANT_NEVER;
    LIST_EACH (struct ask, ask, &bridge->services.asks, in_asks) {
        if (ask->ticket == 0) {
            bool is_due = instant_reached(ask->due, bridge->now.mono);
            due =
                instant_earlier(due, is_due ? instant_after(bridge->now.mono, RETRY_NS) : ask->due);
            if (is_due) {
                send_question(bridge, ask);
            }
        }
    }
    return due;
}

/* false: it is not a page of records. */
static bool
read_page(struct bridge *bridge, struct ask *ask, struct span body)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, &bridge->arena, &fault };
    uint32_t items = 0;
    struct span next = SPAN_NONE;
    const struct field fields[] = {
        { FIELD_ARRAY("items", &items, NODE_ITEMS_MAX), FIELD_REQUIRED },
        { FIELD_TEXT("next_page_token", &next) },
    };
    if (json_scan(body, NULL, 0, &bridge->tape, &doc, NULL) != JSON_OK ||
        message_read(&reader, 0, "result", fields, COUNT_OF(fields)) != MESSAGE_OK ||
        (next.size > 0 && span_equal(next, peer_text_span(&ask->page_token)))) {
        return false;
    }
    JSON_EACH_ITEM (&doc, items, object) {
        struct catalog_item item;
        if (item_read(&reader, ITEM_SERVICE, object, bridge->now.wall, &item) == MESSAGE_OK &&
            span_equal(item.key.node_id, subject_of(bridge, ask))) {
            member_learn_item(bridge->member, peer_text_span(&ask->node_id), &item);
        }
    }
    return peer_text_set(&ask->page_token, next);
}

bool
service_lists_answered(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    if ((ticket & TICKET_BIT) == 0) {
        return false;
    }
    bridge->services.due.ns = 0;
    LIST_EACH (struct ask, ask, &bridge->services.asks, in_asks) {
        if (ask->ticket != ticket) {
            continue;
        }
        ask->ticket = 0;
        if (outcome != MEMBER_ANSWERED || !read_page(bridge, ask, body)) {
            note_failure(bridge, ask);
        } else if (ask->page_token.size == 0 && ask->is_about_us) {
            end_ask(bridge, ask);
        } else if (ask->page_token.size == 0) {
            ask->is_about_us = true;
        }
    }
    return true;
}
