/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_state.c - the stored unshares: what a command changes in them, and how that reaches the bridge and its siblings. */
#include <errno.h>
#include <string.h>

#include <unistd.h>

#include "admin/common/inbox_json.h"
#include "admin/common/unshares_json.h"
#include "ctl/backup/ctl_bundle.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/share/ctl_share.h"
#include "host/loop/log_sink.h"
#include "host/loop/runtime.h"

#define CHANGE_PATH "/v1/unshares/change"

/* ---- Reading ---- */

static void
note_unread(struct sharing *sharing, const char *why)
{
    sharing->state.is_unread = true;
    share_warn(sharing, "the stored unshares are unknown, so %s: %s",
        sharing->shares ? "any of them still holds" : "this one is only a rule in the file", why);
}

/* Read the unshares that a stopped or frozen bridge will have when it runs. */
static void
read_stopped(struct sharing *sharing)
{
    const char *state_dir = sharing->peer->config->state_dir;
    struct state_db db = { .directory = state_dir };
    if (state_dir == NULL) {
        return;
    }
    if (access(state_dir, R_OK | W_OK | X_OK) != 0) {
        if (errno != ENOENT) {
            note_unread(sharing, ctl_path("%s: %s", state_dir, strerror(errno)).text);
        }
        return;
    }
    sharing->state.set = bundle_read_waiting_unshares(state_dir);
    sharing->state.is_frozen = state_db_is_in_use(&db);
    /* An unshare needs none of the earlier ones, and a share that misses one leaves it in force. */
    (void)(state_db_exists(&db) && state_db_open_snapshot(&db) &&
           bundle_read_unshares(&db, sharing->state.set));
    state_db_close(&db);
}

static void
read_running(struct sharing *sharing)
{
    long status = 0;
    struct ctl bridge = *sharing->bridge;
    bridge.http_status = &status;
    /* A sibling may know an unshare that this bridge has not learnt yet. */
    json_decref(sharing->shares ? ctl_siblings_list(sharing->bridge) : NULL);
    json_t *answer = ctl_get(&bridge, "/v1/unshares", NULL);
    sharing->state.set = json_incref(ctl_at(answer, "unshares"));
    json_decref(answer);
    /* A bridge of 0.8.0 has no such page, and no stored unshares. */
    if (sharing->state.set == NULL && status != 404) {
        note_unread(sharing, "the bridge has not listed them; repeat the command");
    }
}

/* Whether a sibling has answered that cannot learn unshares. It asks none of them anew. */
static bool
has_older_sibling(const struct sharing *sharing)
{
    json_t *answer = ctl_get(sharing->bridge, "/v1/siblings", NULL);
    bool has = false;
    CTL_EACH (bridge, ctl_at(answer, "bridges")) {
        has = has || (ctl_at(bridge, "partners") != NULL && ctl_at(bridge, "unshares") == NULL);
    }
    json_decref(answer);
    return has;
}

void
share_state_read(struct sharing *sharing)
{
    struct share_state *state = &sharing->state;
    state->change = json_object();
    state->told = json_object();
    if (sharing->bridge != NULL) {
        read_running(sharing);
    } else if (!sharing->peer->files_only) {
        read_stopped(sharing);
    }
    state->writes_copies =
        state->set != NULL && (sharing->bridge == NULL || !has_older_sibling(sharing));
    CHECK(unshares_create_overlay(share_state_of_partner(sharing), &sharing->mem, &state->overlay));
}

void
share_state_end(struct share_state *state)
{
    policy_overlay_unref(state->overlay);
    json_decref(state->set);
    json_decref(state->change);
    json_decref(state->told);
}

const json_t *
share_state_of_partner(const struct sharing *sharing)
{
    return json_object_get(sharing->state.set, sharing->link->federation);
}

static struct unshares_command
command_for(const struct sharing *sharing, const char *partner, json_t *change)
{
    return (struct unshares_command){ .set = sharing->state.set,
        .change = change,
        .partner = partner,
        .author = sharing->peer->author,
        .bridge = sharing->peer->config->bridge.name,
        .at = log_sink_now().wall };
}

bool
share_state_knows(const struct sharing *sharing, const struct policy_scope *scope)
{
    json_t *ignored = json_object();
    const struct unshares_command command =
        command_for(sharing, sharing->link->federation, ignored);
    bool knows = unshares_lift(&command, scope);
    json_decref(ignored);
    return knows;
}

/* The scope's pattern as servers of MPREG 0.3 or their applications spell it otherwise; empty: it has one spelling. */
static struct reason
respell(const struct policy_scope *scope)
{
    struct reason other = { "" };
    struct spelling_room room;
    if (scope->pattern != NULL && scope->subject == POLICY_FUNCTIONS &&
        scope->direction == POLICY_EXPORT && scope->cluster.names == POLICY_NAMES_QUALIFIED) {
        const struct span text =
            spelling_other(scope->cluster.namespace, span_from_text(scope->pattern), &room);
        reason_set(&other, "%.*s", (int)text.size, text.size == 0 ? "" : (const char *)text.data);
    }
    return other;
}

/* The first unshare in `partner` that stops the scope, or a part of it; or NULL. An exception counts in either spelling. */
static const json_t *
find_stopping(const json_t *partner, const struct policy_scope *scope, bool in_part)
{
    const struct reason spelling = respell(scope);
    struct policy_scope other = *scope;
    other.pattern = spelling.text;
    UNSHARES_EACH (partner, id, unshare) {
        if (unshare_stops(unshare, scope, in_part) ||
            (spelling.text[0] != '\0' && unshare_stops(unshare, &other, in_part) &&
                json_object_get(ctl_at(unshare, "except"), scope->pattern) == NULL)) {
            return unshare;
        }
    }
    return NULL;
}

bool
share_state_stops(const struct sharing *sharing, const struct policy_scope *scope)
{
    return find_stopping(share_state_of_partner(sharing), scope, false) != NULL;
}

/* ---- Planning ---- */

void
share_state_name_items(struct sharing *sharing)
{
    for (size_t i = 0; i < sharing->item_count; i++) {
        struct share_item *item = &sharing->items[i];
        item->id = share_item_continues(sharing, i)
                       ? item[-1].id
                       : policy_edit_name_unshare(&item->scope, runtime_entropy());
    }
}

static void
plan_partner(struct sharing *sharing, const char *partner)
{
    const struct unshares_command command = command_for(sharing, partner, sharing->state.change);
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        if (!sharing->shares) {
            unshares_add(&command, &item->scope, item->id.text);
        } else if (!item->terms.keeps_reach) {
            (void)unshares_lift(&command, &item->scope);
        }
    }
}

/* An unshare that holds for an origin where the item has a pattern, or the reverse, and so may stop some of its names; or NULL. */
static const json_t *
find_crosswise(const json_t *partner, const struct share_item *item)
{
    UNSHARES_EACH (item->is_passed_on ? partner : NULL, id, unshare) {
        const struct policy_scope scope = unshare_scope(unshare);
        if (!unshare_is_lifted(unshare) && scope.direction == POLICY_EXPORT &&
            (item->scope.origin == NULL
                    ? scope.origin != NULL
                    : scope.origin == NULL && scope.subject == item->scope.subject)) {
            return unshare;
        }
    }
    return NULL;
}

/* After a share: name an unshare that still holds for each item. false: it holds for all of one, and the command does not lift it. */
static bool
check_remaining(struct sharing *sharing)
{
    json_t *after = unshares_merge(sharing->state.set, sharing->state.change);
    const json_t *partner = json_object_get(after, sharing->link->federation);
    bool is_good = true;
    for (size_t i = 0; is_good && i < sharing->item_count; i++) {
        struct share_item *item = &sharing->items[i];
        const json_t *whole = find_stopping(partner, &item->scope, false);
        const json_t *unshare = whole != NULL ? whole : find_stopping(partner, &item->scope, true);
        unshare = unshare != NULL ? unshare : find_crosswise(partner, item);
        if (unshare == NULL) {
            continue;
        }
        const struct policy_scope scope = unshare_scope(unshare);
        struct reason text;
        reason_set(&text, "%s: the %s was %s, and stays so until you share %s",
            share_option(&item->scope).text, unshare_describe_names(unshare).text,
            unshare_describe_author(unshare).text, share_option(&scope).text);
        item->is_held = true;
        share_warn(sharing, "%s", text.text);
        is_good = whole == NULL || share_state_changes(sharing) ||
                  peering_fail(sharing->peer, "nothing was changed: %s%s", text.text,
                      item->terms.keeps_reach ? "; --cache, --keep and --replies do not change that"
                                              : "");
    }
    json_decref(after);
    return is_good;
}

bool
share_state_plan(struct sharing *sharing)
{
    const struct config_bridge *config = sharing->peer->config;
    json_t *change = sharing->state.change;
    if (sharing->state.set == NULL) {
        return true;
    }
    plan_partner(sharing, sharing->link->federation);
    for (size_t i = 0; sharing->allows_others && i < config->link_count; i++) {
        if (peering_has_text(sharing->links, config->links[i].name)) {
            plan_partner(sharing, config->links[i].federation);
        }
    }
    if (!unshares_are_valid(change)) {
        return peering_fail(sharing->peer, "nothing was changed: %s",
            share_has_obstacle(sharing) ? sharing->obstacle.text
                                        : "--transit needs the name of a federation");
    }
    if (share_has_obstacle(sharing)) {
        (void)json_array_clear(sharing->links);
    }
    for (size_t i = 0; i <= config->link_count; i++) {
        const struct config_link *link = i < config->link_count ? &config->links[i] : sharing->link;
        if (json_object_get(change, link->federation) != NULL &&
            !peering_has_text(sharing->links, link->name)) {
            (void)json_array_append_new(sharing->links, json_string(link->name));
        }
    }
    return !sharing->shares || check_remaining(sharing);
}

/* ---- Storing ---- */

static json_t *
describe_request(const struct sharing *sharing, bool force)
{
    return json_pack("{s:O,s:b,s:s}", "unshares", sharing->state.change, "force", force, "author",
        sharing->peer->author);
}

json_t *
share_state_preview(const struct sharing *sharing)
{
    return share_state_changes(sharing)
               ? ctl_post(sharing->bridge, "/v1/unshares/preview", describe_request(sharing, false))
               : NULL;
}

static bool
leave_in_inbox(const struct sharing *sharing)
{
    const char *state_dir = sharing->peer->config->state_dir;
    json_t *settings = json_pack("{s:O}", "unshares", sharing->state.change);
    bool is_written = inbox_write(state_dir, settings) ||
                      peering_fail(sharing->peer,
                          "the bridge does not answer, and %s cannot be written: %s; run this "
                          "command on a sibling, or with --files-only",
                          state_dir, strerror(errno));
    json_decref(settings);
    return is_written;
}

bool
share_state_store(struct sharing *sharing)
{
    if (!share_state_changes(sharing) || sharing->bridge == NULL) {
        return !share_state_changes(sharing) || leave_in_inbox(sharing);
    }
    struct ctl loud = *sharing->bridge;
    loud.quiet = false;
    /* The change does not depend on the preview, which only lists its effect. */
    json_t *preview = share_state_preview(sharing);
    json_t *answer = ctl_post(&loud, CHANGE_PATH, describe_request(sharing, sharing->peer->force));
    bool is_done = answer != NULL;
    share_effect_add(sharing->effect, is_done ? preview : NULL);
    json_decref(answer);
    json_decref(preview);
    sharing->state.is_unsaved = ctl_end_change(&loud, is_done ? APP_OK : APP_FAILED) != APP_OK;
    return is_done;
}

void
share_state_tell(struct sharing *sharing, json_t *sibling)
{
    if (sharing->bridge == NULL || ctl_at(sibling, "unshares") == NULL) {
        return;
    }
    /* It would learn of the change by itself. The request makes it confirm that, and audit the operator. */
    json_t *answer =
        ctl_siblings_post(sharing->bridge, sibling, CHANGE_PATH, describe_request(sharing, true));
    if (ctl_at(answer, "not_stored") != NULL) {
        share_warn(sharing,
            "sibling %s has not stored the change, so after a restart it depends on "
            "its siblings: %s",
            ctl_text(sibling, "bridge"), ctl_text(answer, "not_stored"));
    }
    if (answer != NULL) {
        (void)json_object_set_new(sharing->state.told, ctl_text(sibling, "bridge"), json_true());
    }
    json_decref(answer);
}
