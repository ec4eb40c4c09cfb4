/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_cache.c - `mpregctl cache purge`. It asks all siblings, since each has stored answers and sessions of its own. */
#include "ctl/common/ctl_siblings.h"
#include "ctl/show/ctl_link.h"
#include "ctl/show/ctl_view.h"

static void
print_counts(const json_t *answer)
{
    CTL_EACH (item, ctl_at(answer, "purged")) {
        ctl_print_line("%s: link %s: stored answers dropped: %" JSON_INTEGER_FORMAT
                       "; functions purged at the partner: %" JSON_INTEGER_FORMAT,
            ctl_text(item, "bridge"), ctl_text(item, "link"), ctl_integer(item, "answers"),
            ctl_integer(item, "functions"));
    }
}

static int
purge(struct ctl *ctl, void *owner)
{
    const struct ctl_cell path = ctl_cell("/v1/links/%s/purge", ctl->argument);
    char author[128];
    json_t *purged = json_array();
    (void)owner;
    ctl_write_author(author, sizeof(author));
    for (size_t i = 0; i < json_array_size(ctl->bridges); i++) {
        json_t *bridge = json_array_get(ctl->bridges, i);
        json_t *answer =
            ctl_siblings_post(ctl, bridge, path.text, json_pack("{s:s}", "author", author));
        (void)json_object_set(answer, "bridge", json_object_get(bridge, "bridge"));
        (void)json_array_append_new(purged, answer);
    }
    if (json_array_size(purged) == 0) {
        json_decref(purged);
        return APP_FAILED;
    }
    return ctl_present(ctl, json_pack("{s:o}", "purged", purged), NULL, print_counts);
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
