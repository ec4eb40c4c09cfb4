/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_reload.c - `mpregctl reload`: a node or bridge reads its whole configuration again. */
#include "ctl/policy/ctl_reload.h"

#include <stdio.h>
#include <string.h>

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
    while (answer != NULL && strcmp(ctl_text(answer, "state"), "idle") != 0) {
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
ctl_reload_run(const struct ctl *ctl)
{
    json_t *body = json_pack("{s:s}", "author", ctl->program);
    return ctl_policy_change_send(ctl, "/v1/reload", body) ? await_end(ctl) : NULL;
}

/* ---- Telling ---- */

struct end {
    const json_t *answer;
    const json_t *differences; /* of the policies; NULL: a node has none */
    const char *outcome;
    size_t restart_count;
    bool differs;
    bool good;
};

static struct end
end_of(const json_t *answer, const json_t *differences)
{
    const json_t *changes = json_object_get(answer, "changes");
    struct end end = {
        .answer = answer,
        .differences = differences,
        .outcome = ctl_text(answer, "outcome"),
        .differs = json_array_size(changes) > 0 ||
                   (differences != NULL && ctl_policy_differences_any(differences)),
    };
    size_t index = 0;
    const json_t *change = NULL;
    json_array_foreach(changes, index, change)
    {
        end.restart_count += json_is_true(json_object_get(change, "needs_restart"));
    }
    end.good = strcmp(end.outcome, "applied") == 0 || strcmp(end.outcome, "compared") == 0;
    return end;
}

static const json_t *
warnings_of(const json_t *answer)
{
    return json_object_get(json_object_get(answer, "faults"), "warnings");
}

static void
describe(const struct end *end, char *text, size_t size)
{
    const char *reason = ctl_text(end->answer, "reason");
    if (strcmp(end->outcome, "invalid") == 0) {
        (void)snprintf(text, size, "nothing was changed: the configuration has errors");
    } else if (!end->good) {
        (void)snprintf(text, size, "nothing was changed: %s", reason);
    } else if (strcmp(end->outcome, "compared") == 0) {
        (void)snprintf(text, size, "%s",
            end->differs ? "no errors; nothing was changed" : "no errors, no differences");
    } else if (end->restart_count > 0) {
        (void)snprintf(text, size, "reloaded; %zu key%s need%s a restart", end->restart_count,
            end->restart_count == 1 ? "" : "s", end->restart_count == 1 ? "s" : "");
    } else if (json_array_size(warnings_of(end->answer)) > 0) {
        (void)snprintf(text, size, "reloaded, with warnings");
    } else {
        (void)snprintf(text, size, "reloaded; everything is in use");
    }
}

/* When a change that needs no restart takes effect. */
static const char *
effect_of(const char *key)
{
    static const char *const of_connection[] = { "].keepalive", "].frame_max",
        "].congestion_control", "].mss", "].server_name", "].proxy" };
    const char *last = strrchr(key, ']');
    for (size_t i = 0; last != NULL && i < COUNT_OF(of_connection); i++) {
        if (strcmp(last, of_connection[i]) == 0) {
            return "with the next connection";
        }
    }
    return "at once";
}

static void
print_changes(const json_t *changes)
{
    static const char *const heads[] = { "KEY", "BEFORE", "AFTER", "TAKES EFFECT" };
    struct ctl_table table;
    size_t index = 0;
    const json_t *change = NULL;
    if (json_array_size(changes) == 0) {
        return;
    }
    ctl_table_init(&table, heads, COUNT_OF(heads));
    json_array_foreach(changes, index, change)
    {
        bool waits = json_is_true(json_object_get(change, "needs_restart"));
        const char *const texts[] = { ctl_text(change, "key"), ctl_text(change, "before"),
            ctl_text(change, "after"),
            waits ? "after a restart" : effect_of(ctl_text(change, "key")) };
        ctl_table_add(&table, texts);
    }
    ctl_table_show(&table);
}

static void
print_json(const struct end *end, const char *text)
{
    const json_t *faults = json_object_get(end->answer, "faults");
    json_t *json = json_pack("{s:b,s:s,s:s,s:O,s:O,s:O}", "ok", end->good, "outcome", end->outcome,
        end->good ? "text" : "error", text, "changes", json_object_get(end->answer, "changes"),
        "errors", json_object_get(faults, "errors"), "warnings",
        json_object_get(faults, "warnings"));
    if (end->differences != NULL) {
        (void)json_object_set_new(
            json, "policy_differences", ctl_policy_differences_json(end->differences));
    }
    ctl_print_json(json);
}

static int
tell(const struct ctl *ctl, const json_t *answer, const json_t *differences)
{
    struct end end = end_of(answer, differences);
    bool dry_run = strcmp(end.outcome, "compared") == 0;
    int good_code = (dry_run ? end.differs : end.restart_count > 0) ? APP_DIFFERENT : APP_OK;
    char text[512];
    describe(&end, text, sizeof(text));
    if (ctl->json) {
        print_json(&end, text);
        return end.good ? good_code : APP_FAILED;
    }
    ctl_policy_change_print_faults(
        json_object_get(json_object_get(answer, "faults"), "errors"), "");
    if (!end.good) {
        return ctl_fail(ctl, "%s", text);
    }
    ctl_policy_change_print_faults(warnings_of(answer), "warning: ");
    print_changes(json_object_get(answer, "changes"));
    if (differences != NULL && ctl_policy_differences_any(differences)) {
        ctl_policy_differences_print(differences, stdout);
    }
    (void)printf("%s\n", text);
    return good_code;
}

static int
reload(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    json_t *body = json_pack("{s:s,s:b}", "author", change->author, "force", change->force);
    const char *page = change->dry_run ? "/v1/reload?dry_run=1" : "/v1/reload";
    json_t *answer = NULL;
    json_t *differences = NULL;
    int code = APP_FAILED;
    if (ctl_policy_change_send(ctl, page, body)) {
        answer = await_end(ctl);
    }
    bool compares = strcmp(ctl_text(answer, "program"), "mpreg-bridge") == 0 &&
                    strcmp(ctl_text(answer, "outcome"), "invalid") != 0;
    if (answer != NULL && compares) {
        differences = ctl_get(ctl, "/v1/policy/differences", NULL);
    }
    if (answer != NULL && (differences != NULL || !compares)) {
        code = tell(ctl, answer, differences);
    }
    json_decref(differences);
    json_decref(answer);
    return code;
}

int
ctl_reload(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    struct ctl_policy_change change;
    int code = APP_OK;
    return ctl_policy_change_read(ctl, &line, 0, &change, &code) ? reload(ctl, &change) : code;
}
