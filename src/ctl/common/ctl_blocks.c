/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_blocks.c - see ctl_blocks.h. Siblings would learn of a block by themselves. Each gets the verb all the same, so that it
 * confirms storing it and audits the operator.
 */
#include "ctl/common/ctl_blocks.h"

#include <string.h>

#include <strings.h>

#include "base/shell_quote.h"
#include "ctl/common/ctl_siblings.h"

/* NULL: no memory. */
static json_t *
describe_author(void)
{
    char author[128];
    ctl_write_author(author, sizeof(author));
    return json_pack("{s:s*}", "author", author);
}

json_t *
ctl_post_link_verb(const struct ctl *ctl, const char *link, const char *verb)
{
    struct reason path;
    reason_set(&path, "/v1/links/%s/%s", link, verb);
    return ctl_post(ctl, path.text, describe_author());
}

static bool
disables(const struct ctl_block *block)
{
    return strcmp(block->verb, "disable") == 0;
}

static bool
has_error(const json_t *bridge)
{
    return ctl_at(bridge, "error") != NULL;
}

static bool
is_resolved(const struct ctl_block *block)
{
    return block->federation.text[0] != '\0';
}

/* The name to use on a sibling, which may have another name for the link. */
static const char *
shared_name(const struct ctl_block *block)
{
    return is_resolved(block) ? block->federation.text : block->link;
}

static json_t *
partner_on(const json_t *bridge, const struct ctl_block *block)
{
    return json_object_get(ctl_at(bridge, "partners"), block->federation.text);
}

/* ---- Changes ---- */

/* The name of a link counts before that of a federation. NULL: no bridge has or has blocked such a partner. */
static const char *
find_federation(const json_t *bridges, const char *name)
{
    const char *found = NULL;
    CTL_EACH (bridge, bridges) {
        const char *federation = NULL;
        const json_t *partner = NULL;
        json_object_foreach(ctl_at(bridge, "partners"), federation, partner)
        {
            if (json_object_get(ctl_at(partner, "links"), name) != NULL) {
                return federation;
            }
            found = strcmp(federation, name) == 0 ? name : found;
        }
        found = json_object_get(ctl_at(bridge, "blocks"), name) != NULL ? name : found;
    }
    return found;
}

/* The search for a name that no bridge has as a link, partner or block. */
struct name_search {
    const char *name;
    bool is_own;           /* that of our federation, in any case */
    bool is_on_a_path;     /* a hub announces a route of this federation, or one through it */
    struct reason similar; /* a known name that differs only in case; empty: none */
};

static void
note_similar(struct name_search *search, const char *known)
{
    if (strcasecmp(known, search->name) == 0) {
        reason_set(&search->similar, "%s", known);
    }
}

static void
search_partners(struct name_search *search, const json_t *bridge)
{
    const char *federation = NULL;
    const json_t *partner = NULL;
    json_object_foreach(ctl_at(bridge, "partners"), federation, partner)
    {
        const char *link = NULL;
        const json_t *value = NULL;
        json_object_foreach(ctl_at(partner, "links"), link, value)
        {
            note_similar(search, link);
        }
        note_similar(search, federation);
    }
}

static struct name_search
search_name(const struct ctl *ctl, const struct ctl_block *block)
{
    struct name_search search = { .name = block->link };
    struct ctl asking = *ctl;
    asking.quiet = true;
    json_t *answer = ctl_get(&asking, "/v1/paths", NULL);
    search.is_own = strcasecmp(ctl_text(answer, "federation"), search.name) == 0;
    CTL_EACH (path, ctl_at(answer, "paths")) {
        CTL_EACH (item, path) {
            const char *known = json_is_string(item) ? json_string_value(item) : "";
            search.is_on_a_path = search.is_on_a_path || strcmp(known, search.name) == 0;
            note_similar(&search, known);
        }
    }
    json_decref(answer);
    CTL_EACH (bridge, block->bridges) {
        search_partners(&search, bridge);
    }
    return search;
}

/* Refuse a block that would protect nothing. false: reported. */
static bool
check_name(const struct ctl *ctl, const struct name_search *search)
{
    if (search->is_own) {
        (void)ctl_fail(
            ctl, "'%s' is this bridge's own federation, so it cannot be blocked", search->name);
    } else if (search->similar.text[0] != '\0') {
        (void)ctl_fail(ctl,
            "'%s' differs from '%s' only in case, and would not block it; run mpregctl link "
            "disable %s --all",
            search->name, search->similar.text, shell_quote(search->similar.text).text);
    }
    return !search->is_own && search->similar.text[0] == '\0';
}

/* POST the verb for the partner to one bridge, and note the outcome in `bridge`. */
static void
change_bridge(const struct ctl *ctl, const struct ctl_block *block, json_t *bridge)
{
    struct reason path;
    reason_set(&path, "/v1/partners/%s/%s", block->federation.text, block->verb);
    json_t *answer = ctl_siblings_post(ctl, bridge, path.text, describe_author());
    const json_t *serves = ctl_at(answer, "serves");
    (void)json_object_set(bridge, "stored", ctl_at(answer, "stored"));
    (void)json_object_set(bridge, "not_stored", ctl_at(answer, "not_stored"));
    (void)json_object_set_new(partner_on(bridge, block), "blocked",
        json_boolean(serves == NULL ? disables(block) : json_is_false(serves)));
    json_decref(answer);
}

/* The federation stays empty if only an unreachable sibling may have the link: a typo must not become a block. false: reported. */
static bool
resolve_federation(const struct ctl *ctl, struct ctl_block *block)
{
    const char *found = find_federation(block->bridges, block->link);
    bool is_complete = true;
    CTL_EACH (bridge, block->bridges) {
        is_complete = is_complete && !has_error(bridge);
    }
    if (is_resolved(block)) {
        return true;
    }
    const struct name_search search = ctl->all && found == NULL
                                          ? search_name(ctl, block)
                                          : (struct name_search){ .name = block->link };
    if (disables(block) && !search.is_on_a_path && !check_name(ctl, &search)) {
        return false;
    }
    if (found != NULL || block->may_be_absent || search.is_on_a_path) {
        reason_set(&block->federation, "%s", found == NULL ? block->link : found);
    } else if (ctl->all && is_complete) {
        (void)ctl_fail(ctl, "no bridge has a link or partner '%s'; see mpregctl links --all%s",
            block->link,
            disables(block) ? ". To block a federation that only calls through a hub, or that is "
                              "on a path which a hub does not announce, add --force"
                            : "");
        return false;
    } else if (ctl->all) {
        ctl_warn(ctl, "nothing was changed: no bridge that answers has a link or partner '%s'",
            block->link);
    }
    return true;
}

/* A block begins here at once, since listing may wait for a stuck sibling. Returns this bridge with its outcome; NULL: reported. */
static json_t *
block_here(const struct ctl *ctl, const struct ctl_block *block)
{
    json_t *bridge = ctl_get(ctl, "/v1/partners", NULL);
    change_bridge(ctl, block, bridge);
    if (has_error(bridge)) {
        json_decref(bridge);
        return NULL;
    }
    return bridge;
}

void
ctl_block_warn_unconfirmed(const struct ctl *ctl, const struct ctl_block *block)
{
    ctl_warn(ctl,
        "no bridge has confirmed a block, so %s may still be served; if this bridge is down, run "
        "mpregctl link disable %s --all on a sibling%s",
        shared_name(block), shell_quote(shared_name(block)).text,
        is_resolved(block) ? ""
                           : ", with the partner's federation if its link has another name there");
}

bool
ctl_block_apply(const struct ctl *ctl, struct ctl_block *block)
{
    struct ctl asking = *ctl;
    asking.quiet = !ctl->all; /* without --all, the list only adds a hint */
    bool begins_here = ctl->all && disables(block) && is_resolved(block);
    json_t *here = begins_here ? block_here(ctl, block) : NULL;
    bool is_blocked_here = here != NULL;
    block->bridges = begins_here && here == NULL ? NULL : ctl_siblings_list(&asking);
    bool is_done = (block->bridges != NULL || !ctl->all) && resolve_federation(ctl, block);
    bool changes = ctl->all && is_resolved(block);
    if (here != NULL) {
        (void)json_array_set_new(block->bridges, 0, here);
    }
    for (size_t i = begins_here; is_done && changes && i < json_array_size(block->bridges); i++) {
        change_bridge(ctl, block, json_array_get(block->bridges, i));
        is_done = !has_error(json_array_get(block->bridges, 0));
    }
    if (is_blocked_here && block->bridges == NULL) {
        ctl_warn(ctl,
            "%s is blocked on this bridge, but its siblings were not asked and may still serve it; "
            "run mpregctl link disable %s --all, on a sibling if this bridge is down",
            block->federation.text, shell_quote(block->federation.text).text);
    } else if (ctl->all && disables(block) &&
               (block->bridges == NULL || has_error(json_array_get(block->bridges, 0)))) {
        ctl_block_warn_unconfirmed(ctl, block);
    }
    if (!is_done) {
        json_decref(block->bridges);
    }
    return is_done;
}

/* ---- Outcomes ---- */

static void
print_failure(const struct ctl *ctl, const struct ctl_block *block, const json_t *bridge)
{
    ctl_print_line("sibling %s cannot be asked, and may %s %s: %s", ctl_text(bridge, "bridge"),
        disables(block) ? "still serve" : "still block", shared_name(block),
        ctl_text(bridge, "error"));
    if (!ctl->all || !is_resolved(block)) {
        return;
    }
    if (ctl_flag(bridge, "distrusted")) {
        ctl_print_line("    Siblings that cannot verify each other exchange no blocks. Run this "
                       "command on that bridge too.");
    } else {
        ctl_print_line("    It learns of this from its siblings once it can ask them.");
    }
}

static void
print_change(const struct ctl_block *block, const json_t *bridge)
{
    const char *name = ctl_text(bridge, "bridge");
    const char *federation = block->federation.text;
    bool is_served = ctl_flag(bridge, "serves");
    if (partner_on(bridge, block) == NULL && !disables(block)) {
        ctl_print_line("sibling %s does not block %s any more", name, federation);
    } else if (!is_served && !disables(block)) {
        ctl_print_line("sibling %s still blocks %s: its link has enabled: false", name, federation);
    } else {
        ctl_print_line("sibling %s %s %s%s", name, is_served ? "allows" : "blocks", federation,
            ctl_at(bridge, "not_stored") != NULL ? ", but has not stored the change:"
            : is_served || ctl_at(bridge, "stored") != NULL
                ? ""
                : "; it has no state_dir, so after a restart it depends on its siblings");
    }
    if (ctl_at(bridge, "not_stored") != NULL) {
        ctl_print_line("    %s", ctl_text(bridge, "not_stored"));
    }
}

/* The name to use on this bridge: that of the link, unless the link has been removed. */
static const char *
local_name(const struct ctl_block *block)
{
    const json_t *links = ctl_at(partner_on(json_array_get(block->bridges, 0), block), "links");
    return json_object_get(links, block->link) != NULL ? block->link : shared_name(block);
}

static void
print_sibling(const struct ctl *ctl, const struct ctl_block *block, const json_t *bridge)
{
    const char *name = ctl_text(bridge, "bridge");
    const char *federation = block->federation.text;
    struct reason deed;
    if (ctl_flag(bridge, "serves")) {
        reason_set(&deed, "allows %s", federation);
    } else if (ctl_flag(partner_on(bridge, block), "in_maintenance")) {
        reason_set(&deed, "has its link to %s disabled", federation);
    } else {
        reason_set(&deed, "blocks %s", federation);
    }
    if (has_error(bridge)) {
        print_failure(ctl, block, bridge);
    } else if (ctl->all && is_resolved(block)) {
        print_change(block, bridge);
    } else if (partner_on(bridge, block) != NULL && ctl_flag(bridge, "serves") == disables(block)) {
        ctl_print_line("sibling %s still %s; for all bridges: mpregctl link %s %s --all", name,
            deed.text, block->verb, local_name(block));
    } else if (partner_on(bridge, block) != NULL) {
        ctl_print_line("sibling %s %s", name, deed.text);
    }
}

static void
warn_if_not_stored(const struct ctl *ctl, const struct ctl_block *block)
{
    CTL_EACH (bridge, block->bridges) {
        if (ctl_at(bridge, "stored") != NULL || ctl_at(bridge, "not_stored") != NULL) {
            return;
        }
    }
    ctl_warn(ctl,
        "no bridge that answers has a state_dir, so the block of %s ends when all bridges are down "
        "at the same time, as in the restart of an only bridge; set state_dir",
        block->federation.text);
}

int
ctl_block_report(const struct ctl *ctl, struct ctl_block *block, json_t *output)
{
    json_t *siblings = json_array();
    bool is_complete = true;
    if (ctl->all && disables(block) && is_resolved(block)) {
        warn_if_not_stored(ctl, block);
        (void)json_object_set_new(output, "open_in_transit", json_array()); /* always empty */
    }
    for (size_t i = 0; i < json_array_size(block->bridges); i++) {
        json_t *bridge = json_array_get(block->bridges, i);
        const json_t *partner = partner_on(bridge, block);
        bool is_served = json_is_false(ctl_at(partner, "blocked"));
        (void)json_object_set_new(
            bridge, "serves", has_error(bridge) ? json_null() : json_boolean(is_served));
        if (i > 0 && !ctl->json) {
            print_sibling(ctl, block, bridge);
        }
        is_complete = is_complete && !has_error(bridge) && ctl_at(bridge, "not_stored") == NULL &&
                      (partner == NULL || is_served != disables(block));
        if (i > 0) {
            ctl_siblings_trim(bridge);
            (void)json_array_append(siblings, bridge);
        }
    }
    if (ctl->all) {
        (void)json_object_set_new(output, "shares_blocks", json_true());
    }
    if (json_array_size(siblings) > 0) {
        (void)json_object_set(output, "siblings", siblings);
    }
    json_decref(siblings);
    json_decref(block->bridges);
    return ctl->all && !is_complete ? APP_DIFFERENT : APP_OK;
}
