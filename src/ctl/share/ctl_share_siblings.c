/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_siblings.c - whether the siblings have the change, and bringing it to them. */
#include <inttypes.h>

#include "base/shell_quote.h"
#include "ctl/backup/ctl_in_use.h"
#include "ctl/backup/ctl_sync.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/share/ctl_share.h"

enum standing {
    SIBLING_DONE = 0,
    SIBLING_CLOSED,  /* after unshare: it has other rules, which accept none of the names */
    SIBLING_BEHIND,  /* it has the rules that this bridge had before the edit, or its unshare */
    SIBLING_DIFFERS, /* it has other rules; after unshare, they accept some of the names */
    SIBLING_OPAQUE,  /* it has other rules, with variables, or hidden as before 0.8.0 */
    SIBLING_AWAY,
};

/* A yaml_lookup that sets a flag, since a sibling's variables may have other values than ours. */
static const char *
note_variable(void *has_variable, const char *name)
{
    *(bool *)has_variable = true;
    return yaml_process_environment.lookup(yaml_process_environment.host, name);
}

static bool
accepts_any(struct sharing *sharing, const struct policy_yaml *policy)
{
    bool accepts = false;
    for (size_t i = 0; !accepts && i < sharing->item_count; i++) {
        accepts =
            policy_scope_prove_closed(&sharing->items[i].scope, policy, &sharing->arena).result !=
            PROVE_HOLDS;
    }
    return accepts;
}

static bool
has_unshared(struct sharing *sharing, struct policy_yaml *policy, struct policy_scope scope)
{
    struct policy_edit edit = { .loaded = policy, .mem = &sharing->mem };
    const struct policy_edit_state state = policy_edit_find_state(&edit, scope);
    return state.is_unshared && state.has_rules;
}

/* Whether this command would do nothing to the policy but undo unshares. */
static bool
only_undoes(struct sharing *sharing, struct policy_yaml *policy)
{
    bool undoes = sharing->shares;
    for (size_t i = 0; undoes && i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        undoes = item->terms.cache == NULL && item->terms.keep == NULL && !item->terms.replies &&
                 has_unshared(sharing, policy, item->scope);
    }
    return undoes;
}

static enum standing
evaluate_partner(
    struct sharing *sharing, const json_t *bridges, const json_t *sibling, const char *federation)
{
    if (sharing->bridge == NULL || ctl_at(sibling, "error") != NULL) {
        return SIBLING_AWAY;
    }
    const json_t *ours =
        json_object_get(ctl_at(json_array_get(bridges, 0), "partners"), federation);
    const json_t *theirs = json_object_get(ctl_at(sibling, "partners"), federation);
    /* Equal digests say nothing of an unshare, unless our file has a rule for it that counts in them. */
    if (json_equal(ctl_at(ours, "policy"), ctl_at(theirs, "policy")) &&
        (sharing->shares || !(sharing->state.writes_copies || share_has_obstacle(sharing)))) {
        return SIBLING_DONE;
    }
    bool is_behind = json_object_get(ctl_at(theirs, "policy"),
                         ctl_path("%016" PRIx64, sharing->digest_before).text) != NULL;
    enum standing standing = sharing->shares ? SIBLING_DIFFERS : SIBLING_CLOSED;
    struct ctl passed = *sharing->bridge;
    const char *link = NULL;
    const json_t *value = NULL;
    passed.sibling = ctl_text(sibling, "address");
    json_object_foreach(ctl_at(theirs, "links"), link, value)
    {
        bool has_variable = false;
        const struct yaml_environment noting = { .lookup = note_variable, .host = &has_variable };
        struct policy_yaml *policy = share_fetch_policy(sharing, &passed, link, &noting);
        if (policy == NULL || (has_variable && !sharing->shares)) {
            policy_yaml_free(policy);
            return SIBLING_OPAQUE;
        }
        if (sharing->shares || accepts_any(sharing, policy)) {
            standing = is_behind || only_undoes(sharing, policy) ? SIBLING_BEHIND : SIBLING_DIFFERS;
        }
        policy_yaml_free(policy);
    }
    return standing;
}

/* An unshare must hold for each partner whose policy it edits. `bridges` is from list_bridges(). */
static enum standing
evaluate(struct sharing *sharing, const json_t *bridges, const json_t *sibling)
{
    const struct config_bridge *config = sharing->peer->config;
    if (!sharing->shares &&
        json_object_get(sharing->state.told, ctl_text(sibling, "bridge")) != NULL) {
        return SIBLING_DONE;
    }
    enum standing worst = evaluate_partner(sharing, bridges, sibling, sharing->link->federation);
    for (size_t i = 0; !sharing->shares && worst <= SIBLING_CLOSED && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (link != sharing->link && peering_has_text(sharing->links, link->name)) {
            enum standing other = evaluate_partner(sharing, bridges, sibling, link->federation);
            worst = other > worst ? other : worst;
        }
    }
    return worst;
}

/* This bridge, and then its siblings. Without a running bridge, those that its folder names. */
static json_t *
list_bridges(const struct sharing *sharing)
{
    json_t *bridges = sharing->bridge == NULL ? NULL : ctl_siblings_list(sharing->bridge);
    if (bridges == NULL) {
        bridges = json_pack("[{s:s}]", "bridge", sharing->peer->config->bridge.name);
        ctl_siblings_add_unmet(sharing->peer->config_file, bridges);
    }
    return bridges;
}

void
share_siblings_send_files(const struct sharing *sharing, json_t *results, FILE *out)
{
    const struct peering *peer = sharing->peer;
    struct reason why;
    struct reason waiting = { "" };
    bool is_stopped = sharing->bridge == NULL && !peer->files_only;
    /* The configuration was loaded before the edit, so only earlier edits count as waiting. */
    if (is_stopped && ctl_in_use_at_start(peer->config, NULL, &why, &waiting) &&
        waiting.text[0] != '\0') {
        (void)fprintf(out,
            "No files are sent, since this bridge has not used earlier edits of %s; see mpregctl "
            "sync --dry-run.\n",
            waiting.text);
        return;
    }
    ctl_sync_all(peer, results, out);
}

/* This command as shell words for a sibling, with a NUL. */
static void
write_command(const struct sharing *sharing, struct buf *words)
{
    static const char *const options[] = { "prefix", "cache", "keep" };
    const struct peering *peer = sharing->peer;
    buf_add_text(words,
        ctl_path("%s %s --yes", peer->ctl->command->name, shell_quote(peer->argument).text).text);
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct policy_scope *scope = &sharing->items[i].scope;
        if (!share_item_continues(sharing, i)) {
            buf_add_text(words, ctl_path(" %s", share_option(scope).text).text);
        }
    }
    for (size_t i = 0; i < COUNT_OF(options); i++) {
        const char *value = json_string_value(json_object_get(peer->terms, options[i]));
        if (value != NULL) {
            buf_add_text(words, ctl_path(" --%s %s", options[i], shell_quote(value).text).text);
        }
    }
    buf_add_text(words, ctl_flag(peer->terms, "replies") ? " --replies" : "");
    buf_add_text(words, sharing->adds_rule ? " --add-rule" : "");
    buf_add_text(words, peer->force ? " --force" : "");
    buf_add_text(words, sharing->allows_others ? " --shared-file" : "");
    buf_add_u8(words, '\0');
    CHECK(!words->overflowed);
}

/*
 * Run the command on each sibling that still lacks the change. A share runs only where the
 * rules were equal to ours, since it could get around conditions that the operator has not seen.
 * Returns an object whose keys are the siblings that have put the change into effect.
 */
static json_t *
repeat_there(struct sharing *sharing, const json_t *bridges, json_t *results, FILE *out)
{
    json_t *confirmed = json_object();
    json_t *expected = expected_siblings_read(sharing->peer->config_file);
    struct buf words = ctl_buf(SIZE_MAX);
    write_command(sharing, &words);
    CTL_EACH (bridge, bridges) {
        const char *name = ctl_text(bridge, "bridge");
        enum standing standing = bridge_at == 0 ? SIBLING_DONE : evaluate(sharing, bridges, bridge);
        /* Any member of the cluster can claim a name, so ssh gets only authenticated or stored ones. */
        bool is_trusted = standing != SIBLING_AWAY || json_object_get(expected, name) != NULL;
        if (!is_trusted ||
            !(sharing->shares ? standing == SIBLING_BEHIND : standing > SIBLING_CLOSED)) {
            continue;
        }
        /*
         * An unshare also exits with 2 there if it cannot reach this bridge. A repetition changes nothing, and its JSON tells.
         * A share is not repeated: after an undo, it would add a rule.
         */
        json_t *again = NULL;
        int code = ctl_sync_run_there(sharing->peer, name, (const char *)words.data, results, out,
            sharing->shares ? NULL : &again);
        if (code == APP_OK || (code == APP_DIFFERENT && share_state_changes(sharing) &&
                                  ctl_flag(again, "in_effect"))) {
            (void)json_object_set_new(confirmed, name, json_true());
        }
        json_decref(again);
    }
    buf_destroy(&words);
    json_decref(expected);
    return confirmed;
}

static const char *
describe(const struct sharing *sharing, enum standing standing)
{
    /* Siblings are asked through this bridge, so without it a healthy one counts as away too. */
    if (sharing->bridge == NULL) {
        return sharing->shares
                   ? "may differ; it was not checked, because this bridge does not answer"
                   : "may still share this; it was not checked, because this bridge does not "
                     "answer";
    }
    if (sharing->shares) {
        return standing == SIBLING_AWAY ? "cannot be asked, and may differ" : "differs";
    }
    return standing == SIBLING_AWAY     ? "cannot be asked, and may still share this"
           : standing == SIBLING_OPAQUE ? "has other rules, and may still share this"
                                        : "still has rules that share this";
}

static void
print_command(const struct sharing *sharing, bool has_failed, FILE *out)
{
    struct buf words = ctl_buf(SIZE_MAX);
    write_command(sharing, &words);
    (void)fprintf(out, "%sTo stop it there now, %srun on that sibling%s:\n    mpregctl %s\n",
        share_state_changes(sharing) ? "A sibling learns of the unshare when it meets a bridge "
                                       "that has it, unless it runs 0.8.0.\n"
                                     : "",
        has_failed ? "correct the error above, and " : "",
        sharing->peer->ctl->all ? "" : ", or add --all here", (const char *)words.data);
    buf_destroy(&words);
}

struct reason
share_siblings_update(struct sharing *sharing, json_t *results, FILE *out)
{
    const struct peering *peer = sharing->peer;
    struct reason line = { "" };
    bool can_sync = true;
    bool have_run = true; /* all that lack the change have run the command, and do not answer */
    bool has_failed = false;
    json_t *bridges = list_bridges(sharing);
    json_t *confirmed = NULL;
    for (size_t i = 1; share_state_changes(sharing) && i < json_array_size(bridges); i++) {
        share_state_tell(sharing, json_array_get(bridges, i));
    }
    if (peer->ctl->all) {
        confirmed = repeat_there(sharing, bridges, results, out);
        json_decref(bridges);
        bridges = list_bridges(sharing);
    }
    CTL_EACH (bridge, bridges) {
        const char *name = ctl_text(bridge, "bridge");
        enum standing standing = bridge_at == 0 ? SIBLING_DONE : evaluate(sharing, bridges, bridge);
        if (json_object_get(sharing->state.told, name) != NULL &&
            ctl_sync_find_result(results, name) == NULL) {
            (void)json_array_append_new(results,
                json_pack("{s:s,s:s,s:s}", "bridge", name, "result", "done", "output", ""));
        }
        json_t *result = ctl_sync_find_result(results, name);
        if (standing == SIBLING_DONE ||
            (standing == SIBLING_AWAY && json_object_get(confirmed, name) != NULL)) {
            continue;
        }
        if (standing == SIBLING_CLOSED) {
            (void)fprintf(out, "%s has other rules, but does not share this.\n",
                reason_escape(span_from_text(name)).text);
        } else {
            reason_add(&line, "%sSibling %s %s.", line.text[0] == '\0' ? "" : " ",
                reason_escape(span_from_text(name)).text, describe(sharing, standing));
        }
        have_run = have_run && (standing == SIBLING_CLOSED ||
                                   (standing == SIBLING_AWAY && ctl_is(result, "result", "done")));
        has_failed = has_failed || ctl_is(result, "result", "failed");
        can_sync = can_sync && ctl_carry_is_source(peer->config_file, name);
        if (result == NULL) {
            (void)json_array_append_new(results,
                json_pack("{s:s,s:s,s:s}", "bridge", name, "result", "differs", "output", ""));
        } else if (ctl_is(result, "result", "done")) {
            (void)json_object_set_new(
                result, "result", json_string(standing == SIBLING_AWAY ? "incomplete" : "differs"));
        }
    }
    if (line.text[0] != '\0' && have_run) {
        (void)fputs("The change is left there, and takes effect when that bridge runs.\n", out);
    } else if (line.text[0] != '\0' && !sharing->shares) {
        print_command(sharing, has_failed, out);
    } else if (line.text[0] != '\0' && can_sync && peer->ctl->all) {
        (void)fputs(
            "To see what keeps the files from that sibling: mpregctl sync --dry-run\n", out);
    } else if (line.text[0] != '\0' && can_sync) {
        json_t *state = peering_get(peer, "/v1/status", "state", false);
        ctl_carry_print_command(peer->config_file, out);
        ctl_carry_print_obstacle(ctl_at(state, "policy_differs"), out);
        json_decref(state);
    } else if (line.text[0] != '\0') {
        (void)fputs(
            "Make the same change on each sibling that does not get its files from here.\n", out);
    }
    json_decref(confirmed);
    json_decref(bridges);
    return line;
}
