/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_siblings.c - see ctl_siblings.h. The first item of /v1/siblings is the bridge that was asked; it has no address. */
#include "ctl/common/ctl_siblings.h"

#include <errno.h>
#include <string.h>

#include <unistd.h>

#include "ctl/common/ctl_local.h"

void
ctl_siblings_add_unmet(const char *config_file, json_t *bridges)
{
    json_t *names = expected_siblings_read(config_file);
    /* --admin may name a bridge of another federation. */
    bool is_ours = json_object_get(names, ctl_text(json_array_get(bridges, 0), "bridge")) != NULL;
    const char *name = NULL;
    const json_t *value = NULL;
    bool has_nameless = false;
    CTL_EACH (bridge, bridges) {
        /* A bridge whose handshake fails is listed by its address. */
        bool is_expected = json_object_del(names, ctl_text(bridge, "bridge")) == 0;
        has_nameless = has_nameless || (!is_expected && ctl_at(bridge, "error") != NULL);
    }
    json_object_foreach(is_ours ? names : NULL, name, value)
    {
        (void)json_array_append_new(bridges,
            json_pack("{s:s,s:s}", "bridge", name, "error",
                has_nameless
                    ? "it has not been met under this name; it may be a bridge that is listed with "
                      "another error"
                    : "it has not been met in the cluster; start it, and check cluster.seeds "
                      "and cluster.listen of both bridges"));
    }
    json_decref(names);
}

json_t *
ctl_siblings_list(const struct ctl *ctl)
{
    json_t *answer = ctl_get(ctl, "/v1/siblings", "fresh=1");
    json_t *bridges = json_incref(ctl_at(answer, "bridges"));
    json_decref(answer);
    /* A partner's bridge in a merged cluster is no sibling. The finding clusters-merged reports it. */
    for (size_t i = json_array_size(bridges); i-- > 0;) {
        if (ctl_at(json_array_get(bridges, i), "partner") != NULL) {
            (void)json_array_remove(bridges, i);
        }
    }
    ctl_siblings_add_unmet(ctl_local_config_file(ctl), bridges);
    return bridges;
}

static struct ctl
through(const struct ctl *ctl, const json_t *bridge)
{
    struct ctl passed = *ctl;
    passed.sibling = json_string_value(ctl_at(bridge, "address"));
    passed.quiet = ctl->quiet || passed.sibling != NULL;
    return passed;
}

/* Takes `answer`. NULL: it is an error, which `bridge` has now. */
static json_t *
check_answer(json_t *bridge, json_t *answer)
{
    if (answer != NULL && ctl_at(answer, "error") == NULL) {
        return answer;
    }
    (void)json_object_set_new(bridge, "error",
        json_string(answer == NULL ? "the request has failed" : ctl_text(answer, "error")));
    json_decref(answer);
    return NULL;
}

bool
ctl_siblings_forget(const struct ctl *ctl, const char *name)
{
    json_t *bridges = ctl_siblings_list(ctl);
    struct ctl passed = *ctl;
    bool is_known = false;
    CTL_EACH (bridge, bridges) {
        if (bridge_at > 0 && ctl_is(bridge, "bridge", name)) {
            passed = through(ctl, bridge);
            is_known = true;
        }
    }
    const struct ctl_path file =
        ctl_path_beside(ctl_local_config_file(ctl), ctl_path(SIBLINGS_FOLDER "/%s", name).text);
    bool has_file = strchr(name, '/') == NULL && access(file.text, F_OK) == 0;
    /* A sibling that was never met has only a name. The bridge does not know it if its file is newer than the start. */
    bool is_unmet = passed.sibling == NULL;
    passed.sibling = is_unmet ? name : passed.sibling;
    passed.quiet = is_unmet;
    /* A renamed bridge waits for the names in its folder, although the list leaves them out. */
    bool asks = is_known || (bridges != NULL && has_file &&
                                !ctl_is(json_array_get(bridges, 0), "bridge", name));
    json_t *answer = asks ? ctl_post(&passed, "/forget", json_object()) : NULL;
    bool done = answer != NULL || (is_known && is_unmet);
    if (bridges != NULL && !is_known && !done) {
        (void)ctl_fail(ctl, "there is no sibling '%s'; see mpregctl status --all", name);
    }
    if (done && has_file && unlink(file.text) != 0) {
        done = ctl_fail(ctl, "cannot remove '%s': %s", file.text, strerror(errno)) == APP_OK;
    }
    json_decref(answer);
    json_decref(bridges);
    return done;
}

/* ---- Views ---- */

json_t *
ctl_siblings_get(const struct ctl *ctl, json_t *bridge, const char *path, const char *query)
{
    const struct ctl passed = through(ctl, bridge);
    return ctl_at(bridge, "error") != NULL ? NULL
                                           : check_answer(bridge, ctl_get(&passed, path, query));
}

json_t *
ctl_siblings_post(const struct ctl *ctl, json_t *bridge, const char *path, json_t *body)
{
    const struct ctl passed = through(ctl, bridge);
    /* A sibling that was never met has no address, so its request would go to the local bridge. */
    if (passed.sibling == NULL && ctl_at(bridge, "error") != NULL) {
        json_decref(body);
        return NULL;
    }
    return check_answer(bridge, ctl_post(&passed, path, body));
}

json_t *
ctl_gather(const struct ctl *ctl, const char *path, const char *query)
{
    json_t *all = ctl_get(ctl, path, query);
    for (size_t i = 0; all != NULL && i < json_array_size(ctl->bridges); i++) {
        json_t *bridge = json_array_get(ctl->bridges, i);
        json_t *answer = i == 0 ? json_incref(all) : ctl_siblings_get(ctl, bridge, path, query);
        const char *key = NULL;
        json_t *value = NULL;
        json_object_foreach(answer, key, value)
        {
            for (size_t j = 0; j < json_array_size(value); j++) {
                (void)json_object_set(json_array_get(value, j), "bridge", ctl_at(bridge, "bridge"));
            }
            if (i > 0 && json_is_true(value)) {
                (void)json_object_set(all, key, value);
            } else if (i > 0) {
                (void)json_array_extend(json_object_get(all, key), value);
            }
        }
        json_decref(answer);
    }
    if (ctl->bridges != NULL) {
        (void)json_object_set(all, "bridges", ctl->bridges);
    }
    return all;
}

void
ctl_siblings_trim(json_t *bridge)
{
    (void)json_object_del(bridge, "partners");
    (void)json_object_del(bridge, "blocks");
    (void)json_object_del(bridge, "unshares");
    (void)json_object_del(bridge, "findings");
    (void)json_object_del(bridge, "carries");
    (void)json_object_del(bridge, "silences");
}

int
ctl_siblings_show(struct ctl *ctl, int (*show)(struct ctl *ctl, void *owner), void *owner)
{
    ctl->bridges = ctl->all ? ctl_siblings_list(ctl) : NULL;
    CTL_EACH (bridge, ctl->bridges) {
        ctl_siblings_trim(json_array_get(ctl->bridges, bridge_at));
    }
    int code = ctl->all && ctl->bridges == NULL ? APP_FAILED : show(ctl, owner);
    CTL_EACH (bridge, code == APP_FAILED ? NULL : ctl->bridges) {
        if (ctl_at(bridge, "error") != NULL) {
            code = APP_DIFFERENT;
            if (!ctl->json) {
                ctl_print_line("%s cannot be asked: %s", ctl_text(bridge, "bridge"),
                    ctl_text(bridge, "error"));
            } else if (ctl->lines) {
                ctl_warn(ctl, "%s cannot be asked: %s", ctl_text(bridge, "bridge"),
                    ctl_text(bridge, "error"));
            }
        }
    }
    json_decref(ctl->bridges);
    ctl->bridges = NULL;
    return code;
}

int
ctl_siblings_show_each(
    const struct ctl *ctl, json_t *(*show)(struct ctl *ctl, void *owner), void *owner)
{
    json_t *bridges = ctl_siblings_list(ctl);
    json_t *items = json_array();
    int code = bridges == NULL ? APP_FAILED : APP_OK;
    CTL_EACH (bridge, bridges) {
        struct ctl passed = through(ctl, bridge);
        const char *error = ctl_text(bridge, "error");
        passed.all = false;
        if (!ctl->json) {
            (void)fputs(bridge_at == 0 ? "" : "\n", stdout);
            ctl_print_line("On %s:", ctl_text(bridge, "bridge"));
        }
        json_t *item = error[0] == '\0' ? show(&passed, owner) : NULL;
        if (item == NULL) {
            error = error[0] != '\0' ? error : "it lacks that link, or is older than 0.8.0";
            item = json_pack("{s:s}", "error", error);
        }
        error = json_object_size(item) == 1 ? ctl_text(item, "error") : "";
        code = error[0] != '\0' ? APP_DIFFERENT : code;
        if (error[0] != '\0' && !ctl->json) {
            ctl_print_line("%s cannot be asked: %s", ctl_text(bridge, "bridge"), error);
        }
        (void)json_object_set(item, "bridge", ctl_at(bridge, "bridge"));
        (void)json_array_append_new(items, item);
    }
    if (ctl->json && code != APP_FAILED) {
        ctl_print_answer(ctl, json_pack("{s:O}", "bridges", items), "bridges");
    }
    json_decref(items);
    json_decref(bridges);
    return code;
}
