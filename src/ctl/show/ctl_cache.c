/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_cache.c - `mpregctl cache purge`. It asks all siblings, since each has stored answers and sessions of its own. */
#include "ctl/common/ctl_siblings.h"
#include "ctl/show/ctl_link.h"
#include "ctl/show/ctl_view.h"

#define WAITING                                                                                    \
    "a bridge of the partner cannot be reached. The purge waits for it, and until then it may "    \
    "serve its stored answers"

static void
print_counts(const json_t *answer)
{
    CTL_EACH (item, ctl_at(answer, "purged")) {
        const struct ctl_cell purged =
            ctl_cell("functions purged at the partner: %" JSON_INTEGER_FORMAT,
                ctl_integer(item, "functions"));
        ctl_print_line("%s: link %s: stored answers dropped: %" JSON_INTEGER_FORMAT "; %s",
            ctl_text(item, "bridge"), ctl_text(item, "link"), ctl_integer(item, "answers"),
            ctl_flag(item, "waiting") ? WAITING : purged.text);
    }
}

static int
purge(struct ctl *ctl, void *owner)
{
    const struct ctl_cell path = ctl_cell("/v1/links/%s/purge", ctl->argument);
    char author[128];
    json_t *purged = json_array();
    bool is_waiting = false;
    (void)owner;
    ctl_write_author(author, sizeof(author));
    for (size_t i = 0; i < json_array_size(ctl->bridges); i++) {
        json_t *bridge = json_array_get(ctl->bridges, i);
        json_t *answer =
            ctl_siblings_post(ctl, bridge, path.text, json_pack("{s:s}", "author", author));
        (void)json_object_set(answer, "bridge", ctl_at(bridge, "bridge"));
        is_waiting |= ctl_flag(answer, "waiting");
        (void)json_array_append_new(purged, answer);
    }
    if (json_array_size(purged) == 0) {
        json_decref(purged);
        return APP_FAILED;
    }
    int code = ctl_present(ctl, json_pack("{s:o}", "purged", purged), NULL, print_counts);
    return code == APP_OK && is_waiting ? APP_DIFFERENT : code;
}

int
ctl_cache_purge(struct ctl *ctl)
{
    if (ctl_link_read_name(ctl) == NULL) {
        return ctl->exit_code;
    }
    ctl->all = true;
    return ctl_siblings_show(ctl, purge, NULL);
}
