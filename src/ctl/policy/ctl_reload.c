/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_reload.c - `mpregctl reload`: a node or bridge reads its whole configuration again. */

#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_carry.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/policy/ctl_policy_differences.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"

/* Asserts are proved and a million functions compared within this time. */
#define AWAIT_MAX_NS      (600 * SEC_NS)
#define AWAIT_INTERVAL_NS (50 * MS_NS)

/* What the program says once it has ended. NULL: reported. */
static json_t *
await_end(const struct ctl *ctl)
{
    struct instant deadline = instant_after(log_sink_now().mono, AWAIT_MAX_NS);
    json_t *answer = ctl_get(ctl, "/v1/reload", NULL);
    while (answer != NULL && !ctl_is(answer, "state", "idle")) {
        json_decref(answer);
        if (instant_reached(deadline, log_sink_now().mono)) {
            (void)ctl_fail(ctl, "the reload has not ended within %d minutes; see the log",
                (int)(AWAIT_MAX_NS / (60 * SEC_NS)));
            return NULL;
        }
        ctl_sleep(AWAIT_INTERVAL_NS);
        answer = ctl_get(ctl, "/v1/reload", NULL);
    }
    return answer;
}

json_t *
ctl_reload_run(const struct ctl *ctl, const struct ctl_reload_request *request)
{
    json_t *body = json_pack("{s:s,s:b}", "author", request->author, "force", request->force);
    const char *page = request->dry_run ? "/v1/reload?dry_run=1" : "/v1/reload";
    if (request->replaces_workers) {
        (void)json_object_set_new(body, "workers", json_true());
    }
    return ctl_send(ctl, page, body) ? await_end(ctl) : NULL;
}

/* ---- Telling ---- */

/* Whether a change of this key waits for a link's next connection. */
static bool
awaits_connection(const char *key)
{
    static const char *const of_link[] = { "].keepalive", "].frame_max", "].congestion_control",
        "].mss", "].wss_accept" };
    const char *rest = strrchr(key, ']');
    return rest == NULL ? strcmp(key, "keepalive") == 0
                        : span_is_one_of(span_from_text(rest), of_link, COUNT_OF(of_link));
}

/* Whether a link tries a change of this key with a dial beside its working connection. */
static bool
is_tried(const char *key)
{
    static const char *const of_link[] = { "].server_name", "].proxy", "].connect", "].wss_ca_file",
        "].wss_headers_file", "].wss_cert_file", "].wss_key_file" };
    const char *rest = strrchr(key, ']');
    return rest != NULL && span_is_one_of(span_from_text(rest), of_link, COUNT_OF(of_link));
}

struct end {
    const json_t *answer;
    const json_t *differences; /* of the policies; NULL: a node has none */
    const json_t *overridden;  /* the links whose policy in use is not that of the files */
    const char *outcome;
    size_t restart_count;
    size_t connection_count; /* changes that wait for the next connection */
    bool differs;
    bool siblings_differ;
    bool good;
};

static struct end
end_of(const json_t *answer, const json_t *differences)
{
    const json_t *changes = ctl_at(answer, "changes");
    struct end end = {
        .answer = answer,
        .differences = differences,
        .outcome = ctl_text(answer, "outcome"),
        .differs = json_array_size(changes) > 0 ||
                   (differences != NULL && ctl_policy_differences_any(differences)),
    };
    CTL_EACH (change, changes) {
        end.restart_count += ctl_flag(change, "needs_restart");
        end.connection_count += awaits_connection(ctl_text(change, "key"));
    }
    end.good = strcmp(end.outcome, "applied") == 0 || strcmp(end.outcome, "compared") == 0;
    return end;
}

static struct reason
describe(const struct end *end)
{
    struct reason text;
    const char *reason = ctl_text(end->answer, "reason");
    if (strcmp(end->outcome, "invalid") == 0) {
        reason_set(&text, "nothing was changed: the configuration has errors");
    } else if (!end->good) {
        reason_set(&text, "nothing was changed: %s", reason);
    } else if (strcmp(end->outcome, "compared") == 0) {
        reason_set(&text, "%s",
            end->differs ? "no errors; nothing was changed" : "no errors, no differences");
    } else if (end->restart_count > 0) {
        reason_set(&text, "reloaded; %zu key%s need%s a restart", end->restart_count,
            end->restart_count == 1 ? "" : "s", end->restart_count == 1 ? "s" : "");
    } else if (json_array_size(ctl_at(end->answer, "faults.warnings")) > 0) {
        reason_set(&text, "reloaded, with warnings");
    } else if (end->connection_count > 0) {
        reason_set(&text, "reloaded; %zu key%s with the next connection", end->connection_count,
            end->connection_count == 1 ? " applies" : "s apply");
    } else {
        reason_set(&text, "reloaded%s",
            json_array_size(end->overridden) > 0 ? ""
            : end->siblings_differ               ? " on this bridge"
                                                 : "; everything is in use");
    }
    size_t count = end->good ? json_array_size(end->overridden) : 0;
    if (count > 0) {
        reason_add(&text,
            "; but link %s%s an applied or rolled back policy instead of the files; "
            "to use the files: mpregctl policy reload",
            json_string_value(json_array_get(end->overridden, 0)),
            count > 1 ? " and others keep" : " keeps");
    }
    return text;
}

static void
print_changes(const json_t *changes)
{
    struct ctl_table table;
    CTL_TABLE(&table, "KEY", "BEFORE", "AFTER", "TAKES EFFECT");
    CTL_EACH (change, changes) {
        CTL_ROW(&table, ctl_text(change, "key"), ctl_text(change, "before"),
            ctl_text(change, "after"),
            ctl_flag(change, "needs_restart")            ? "after a restart"
            : awaits_connection(ctl_text(change, "key")) ? "with the next connection"
            : is_tried(ctl_text(change, "key"))          ? "tried at once"
                                                         : "at once");
    }
    ctl_table_show_rows(&table);
}

static void
print_json(const struct end *end, const char *text)
{
    json_t *json = json_pack("{s:b,s:s,s:s,s:O,s:O,s:O}", "ok", end->good, "outcome", end->outcome,
        end->good ? "text" : "error", text, "changes", ctl_at(end->answer, "changes"), "errors",
        ctl_at(end->answer, "faults.errors"), "warnings", ctl_at(end->answer, "faults.warnings"));
    if (end->differences != NULL) {
        (void)json_object_set_new(
            json, "policy_differences", ctl_policy_differences_json(end->differences));
    }
    ctl_print_json(json);
}

static int
tell(const struct ctl *ctl, const json_t *answer, const json_t *differences, const json_t *status,
    bool siblings_differ)
{
    struct end end = end_of(answer, differences);
    end.siblings_differ = siblings_differ;
    end.overridden = ctl_at(status, "state.policy_differs");
    bool dry_run = strcmp(end.outcome, "compared") == 0;
    int good_code = (dry_run ? end.differs : end.restart_count > 0) ? APP_DIFFERENT : APP_OK;
    const struct reason text = describe(&end);
    if (ctl->json) {
        print_json(&end, text.text);
        return end.good ? good_code : APP_FAILED;
    }
    ctl_policy_change_print_faults(ctl_at(answer, "faults.errors"), "");
    if (end.good || ctl_is(answer, "program", "mpreg-node")) {
        ctl_policy_change_print_faults(ctl_at(answer, "faults.warnings"), "warning: ");
    }
    if (!end.good) {
        return ctl_fail(ctl, "%s", text.text);
    }
    print_changes(ctl_at(answer, "changes"));
    if (differences != NULL && ctl_policy_differences_any(differences)) {
        ctl_policy_differences_print(differences, stdout);
    }
    (void)printf("%s\n", text.text);
    return good_code;
}

/* A bridge or an older node would ignore --workers, and report success. false: reported. */
static bool
check_has_workers(const struct ctl *ctl)
{
    json_t *status = ctl_get(ctl, "/v1/status", NULL);
    bool has_workers = ctl_at(status, "workers") != NULL;
    if (status != NULL && !has_workers) {
        (void)ctl_fail(ctl, "nothing was changed: %s",
            ctl_is(status, "program", "mpreg-node")
                ? "--workers needs a node of 0.8.0 or later; restart this one instead"
                : "a bridge has no workers; name the node's file with --config");
    }
    json_decref(status);
    return has_workers;
}

/* Name the workers that stayed, since a reload that changes nothing, or only other workers, may be taken for a whole deployment. */
static void
warn_of_kept_workers(const struct ctl *ctl, bool has_changes)
{
    struct ctl quiet = *ctl;
    struct reason kept = { "" };
    const char *last_name = "";
    bool has_new = false;
    quiet.quiet = true;
    json_t *status = ctl_get(&quiet, "/v1/status", NULL);
    const json_t *workers = ctl_at(status, "workers");
    CTL_EACH (worker, workers) {
        if (!has_changes && ctl_is(worker, "state", "down")) {
            ctl_warn(ctl, "a process of %s is down: %s", ctl_text(worker, "name"),
                ctl_text(worker, "last_error"));
        }
        has_new |= !ctl_flag(worker, "kept") && !ctl_is(worker, "state", "draining");
        if (ctl_flag(worker, "kept") && !ctl_is(worker, "name", last_name)) {
            last_name = ctl_text(worker, "name");
            reason_add(&kept, "%s%s", kept.text[0] == '\0' ? "" : ", ", last_name);
        }
    }
    static const char advice[] = "for code that a worker imports or starts, use --workers";
    if (!has_changes && json_array_size(workers) > 0) {
        ctl_warn(ctl, "no worker was replaced; %s", advice);
    } else if (has_new && kept.text[0] != '\0') {
        ctl_warn(ctl, "not replaced: %s; %s", kept.text, advice);
    }
    json_decref(status);
}

static int
reload(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    bool workers = ctl_option(ctl, "workers") != NULL;
    if (workers && !check_has_workers(ctl)) {
        return APP_FAILED;
    }
    json_t *answer = ctl_reload_run(ctl,
        &(struct ctl_reload_request){ change->author, change->force, change->dry_run, workers });
    json_t *differences = NULL;
    int code = APP_FAILED;
    bool compares =
        ctl_is(answer, "program", "mpreg-bridge") && !ctl_is(answer, "outcome", "invalid");
    if (answer != NULL && compares) {
        differences = ctl_get(ctl, "/v1/policy/differences", NULL);
    }
    if (answer != NULL && (differences != NULL || !compares)) {
        json_t *status = compares && ctl_is(answer, "outcome", "applied")
                             ? ctl_get(ctl, "/v1/status", NULL)
                             : NULL;
        json_t *siblings =
            status == NULL ? NULL : ctl_carry_find_differing(ctl, CTL_CARRY_POLICIES);
        code = tell(ctl, answer, differences, status, json_object_size(siblings) > 0);
        if (status != NULL) {
            ctl_policy_warn_of_overruled(ctl);
        }
        if (ctl_carry_print_differing(ctl, ctl_local_config_file(ctl), siblings)) {
            ctl_carry_print_obstacle(
                ctl_at(status, "state.policy_differs"), ctl->json ? stderr : stdout);
        }
        json_decref(siblings);
        json_decref(status);
    }
    if (!ctl->json && !workers && ctl_is(answer, "program", "mpreg-node") &&
        ctl_is(answer, "outcome", "applied")) {
        warn_of_kept_workers(ctl, json_array_size(ctl_at(answer, "changes")) > 0);
    }
    json_decref(differences);
    json_decref(answer);
    return code;
}

int
ctl_reload(struct ctl *ctl)
{
    struct ctl_policy_change change;
    return ctl_policy_change_read(ctl, 0, &change) ? reload(ctl, &change) : ctl->exit_code;
}
