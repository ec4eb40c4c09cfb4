/* SPDX-License-Identifier: Apache-2.0 */
/* admin_blocks.c - see admin_blocks.h. */
#include "admin/federation/admin_blocks.h"

#include <inttypes.h>

#include "admin/common/expected_siblings.h"
#include "admin/federation/block_set.h"
#include "admin/views/admin_bridge.h"
#include "base/printable.h"
#include "config/config_common.h"

#define PARTNERS_PATH   SPAN("/v1/partners/")
#define AUTHOR_SIZE_MAX 200u

/* Partners that an operator can add to the set. Each sibling gets the whole set in every round. */
#define PARTNERS_MAX (4 * (size_t)RIB_LINKS_MAX)

/*
 * A stopping bridge stays for this long after a change, to answer and to tell its siblings, since a block ends the calls that the
 * stop waits for. It outlasts a round in which one sibling is silent.
 */
#define PASS_ON_NS (4 * SEC_NS)

static bool
is_blocked(const void *owner, struct span federation)
{
    const struct admin_blocks *blocks = owner;
    return block_set_find(blocks->set, federation) != NULL;
}

/* The set never drops a federation's entry, so its keys outlive the engine. */
static uint32_t
list_blocked(const void *owner, struct span *names, uint32_t capacity)
{
    const struct admin_blocks *blocks = owner;
    uint32_t count = 0;
    const char *federation = NULL;
    const json_t *entry = NULL;
    json_object_foreach(blocks->set, federation, entry)
    {
        if (count < capacity && is_blocked(blocks, span_from_text(federation))) {
            names[count++] = span_from_text(federation);
        }
    }
    return count;
}

bool
admin_blocks_begin(struct admin_bridge *admin, const char *config_file)
{
    admin->siblings.expected = expected_siblings_read(config_file);
    admin->blocks = (struct admin_blocks){ .set = json_object(), .is_waiting = true };
    admin->siblings.channel.blocks = admin->blocks.set;
    bridge_use_block_list(
        admin->bridge, (struct block_list){ &admin->blocks, is_blocked, list_blocked });
    runtime_pause_links(admin->admin.runtime);
    bridge_note_dials_paused(admin->bridge, true);
    return admin_unshares_begin(admin) && admin->blocks.set != NULL;
}

void
admin_blocks_end(struct admin_blocks *blocks)
{
    json_decref(blocks->set);
    blocks->set = NULL;
}

/* ---- The start ---- */

void
admin_blocks_poll_start(struct admin_bridge *admin, struct instant now)
{
    struct admin_blocks *blocks = &admin->blocks;
    if (blocks->wait_until.ns == 0) {
        blocks->wait_until = instant_after(now, ADMIN_BLOCKS_WAIT_NS);
    }
    if (!blocks->is_waiting && blocks->checked_round == admin->siblings.rounds_ended) {
        return;
    }
    struct reason awaited;
    bool is_complete = !admin_siblings_name_awaited(admin, &awaited);
    if (!blocks->is_waiting) {
        blocks->checked_round = admin->siblings.rounds_ended;
        blocks->is_unconfirmed = !is_complete;
        return;
    }
    if (!is_complete && !instant_reached(blocks->wait_until, now)) {
        return;
    }
    if (!is_complete) {
        LOG_WARN(admin->admin.log, "blocks.unconfirmed", LOG_TEXT("silent", awaited.text),
            LOG_TEXT("advice", "the links start with the stored blocks; a newer block takes effect "
                               "when a sibling answers"));
    }
    blocks->is_waiting = false;
    admin->alerts.due.ns = 0; /* the last round has not seen the siblings' answers */
    blocks->is_unconfirmed = !is_complete;
    bridge_note_dials_paused(admin->bridge, false);
    runtime_resume_links(admin->admin.runtime);
}

json_t *
admin_blocks_describe_unconfirmed(const struct admin_bridge *admin)
{
    struct reason awaited;
    return admin->blocks.is_unconfirmed && admin_siblings_name_awaited(admin, &awaited)
               ? admin_string(awaited.text)
               : json_null();
}

/* ---- Decisions of siblings ---- */

static void
report_change(struct admin_bridge *admin, const char *federation, const char *via)
{
    const json_t *block = block_set_find(admin->blocks.set, span_from_text(federation));
    if (block != NULL) {
        LOG_WARN(admin->admin.log, "partner.blocked", LOG_TEXT("federation", federation),
            LOG_TEXT("via", via), LOG_TEXT("author", admin_get_text(block, "author")));
    } else {
        LOG_INFO(admin->admin.log, "partner.unblocked", LOG_TEXT("federation", federation),
            LOG_TEXT("via", via));
    }
    if (admin->blocks.audit == NULL) {
        return;
    }
    admin->blocks.audit(
        admin, json_pack("{s:s,s:s,s:s,s:O?,s:s}", "action",
                   block != NULL ? "partner.block" : "partner.unblock", "subject", federation,
                   "outcome", "applied", "author", json_object_get(block, "author"), "via", via));
}

bool
admin_blocks_merge(struct admin_bridge *admin, json_t *other, const char *via)
{
    json_t *set = admin->blocks.set;
    bool is_complete = true;
    const char *federation = NULL;
    const json_t *entry = NULL;
    json_object_foreach(other, federation, entry)
    {
        if (json_equal(entry, json_object_get(set, federation)) ||
            config_check_federation(federation) != NULL) {
            continue;
        }
        bool was_blocked = is_blocked(&admin->blocks, span_from_text(federation));
        is_complete = block_set_merge(set, federation, other) && is_complete;
        if (via != NULL && was_blocked != is_blocked(&admin->blocks, span_from_text(federation))) {
            bridge_note_blocks(admin->bridge);
            report_change(admin, federation, via);
            admin_siblings_want_round(&admin->siblings);
        }
    }
    return is_complete;
}

void
admin_blocks_on_sibling(void *self, json_t *other, const char *via)
{
    struct admin_bridge *admin = self;
    /* After a failure, the next round brings the set again. */
    if (admin_blocks_merge(admin, other, via) && json_is_object(other) && via != NULL) {
        (void)json_object_del(admin->siblings.expected, via);
    }
}

json_t *
admin_blocks_describe(const struct admin_blocks *blocks)
{
    json_t *list = json_array();
    const char *federation = NULL;
    const json_t *entry = NULL;
    json_object_foreach(blocks->set, federation, entry)
    {
        const json_t *block = block_set_find(blocks->set, span_from_text(federation));
        if (block != NULL &&
            json_array_append_new(list, json_pack("{s:s,s:O,s:O}", "federation", federation,
                                            "bridge", json_object_get(block, "bridge"), "author",
                                            json_object_get(block, "author"))) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

/* ---- Decisions of an operator ---- */

/* false: answered with an error. */
static bool
add_block(struct admin_bridge *admin, const struct admin_call *call, const char *federation)
{
    json_t *set = admin->blocks.set;
    /* A request that a sibling passes on has brought that sibling's block already. */
    if (call->request->via != NULL && is_blocked(&admin->blocks, span_from_text(federation))) {
        return true;
    }
    if (json_object_size(set) >= PARTNERS_MAX && json_object_get(set, federation) == NULL) {
        return admin_reply_error(call->response, 409,
            "too many partners have been blocked; disable the link on each bridge");
    }
    struct reason id;
    reason_set(&id, "%016" PRIx64, runtime_entropy());
    json_t *body = admin_parse(call->request->body);
    bool is_done =
        !json_memory_has_failed() &&
        block_set_block(set, federation,
            (struct block_origin){ .id = id.text,
                .bridge = admin->name,
                .author = printable_cut(admin_get_span(body, "author"), AUTHOR_SIZE_MAX) });
    json_decref(body);
    return is_done || admin_reply_error(call->response, 500, "no memory for the block");
}

/* Also enables the partner's links that are disabled or drained on this bridge. false: answered with an error. */
static bool
remove_block(struct admin_bridge *admin, const struct admin_call *call, const char *federation)
{
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (span_is(bridge_link_stats(admin->bridge, i).federation, federation) &&
            !admin_link_check_taken(
                call, bridge_link_command(admin->bridge, i, LINK_VERB_ENABLE))) {
            return false;
        }
    }
    return block_set_unblock(admin->blocks.set, federation) ||
           admin_reply_error(call->response, 500, "no memory to end the block");
}

/* The engine makes the change in its next step, so the links still have their former state. */
static json_t *
describe_change(const struct admin_bridge *admin, const char *federation, enum link_verb verb)
{
    json_t *links = json_array();
    const char *state_before = NULL;
    bool serves = false;
    for (uint32_t i = 0; links != NULL && admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (!span_is(link.federation, federation)) {
            continue;
        }
        state_before = bridge_link_view_name(bridge_link_view(&link));
        serves = serves || (verb == LINK_VERB_ENABLE && link.block != LINK_BLOCK_FILES);
        if (json_array_append_new(links, admin_text(link.name)) != 0) {
            json_decref(links);
            links = NULL;
        }
    }
    /* The schema requires the last two members, which are always empty. */
    return json_pack("{s:s,s:s,s:o,s:s?,s:b,s:[],s:{}}", "federation", federation, "verb",
        link_verb_name(verb), "links", links, "state_before", state_before, "serves", serves,
        "older_hubs", "non_hubs");
}

void
admin_blocks_change(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    struct span what = span_after(call->request->path, PARTNERS_PATH.size);
    const struct span name = span_take_until(&what, '/');
    struct reason federation = { "" };
    if (name.data != NULL) {
        reason_set(&federation, "%.*s", SPAN_ARGS(name));
    }
    enum link_verb verb = span_is(what, "enable") ? LINK_VERB_ENABLE : LINK_VERB_DISABLE;
    if (!span_is(what, link_verb_name(verb))) {
        admin_reply_error(call->response, 404,
            "unknown change of a partner; use /v1/partners/FEDERATION/ with disable or enable");
    } else if (!span_is(name, federation.text) ||
               config_check_federation(federation.text) != NULL) {
        admin_reply_error(call->response, 400, "this is not the name of a federation");
    } else if (verb == LINK_VERB_ENABLE ? remove_block(admin, call, federation.text)
                                        : add_block(admin, call, federation.text)) {
        bridge_note_blocks(admin->bridge);
        admin_siblings_want_round(&admin->siblings);
        if (bridge_is_stopping(admin->bridge)) {
            bridge_postpone_exit(admin->bridge, instant_after(admin_now(admin).mono, PASS_ON_NS));
        }
        call->response->status = 202;
        admin_reply_json(call->response, describe_change(admin, federation.text, verb));
    }
}
