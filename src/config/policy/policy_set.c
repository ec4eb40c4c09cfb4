/* SPDX-License-Identifier: Apache-2.0 */
/* policy_set.c - which file each link of a bridge obeys, and what speaks against it. */
#include "config/policy/policy_set.h"

#include <stdio.h>
#include <string.h>

#include "config/value/suggest.h"

void
policy_set_init(struct policy_set *set, const struct policy_set_bridge *bridge)
{
    CHECK(bridge->link_count <= RIB_LINKS_MAX);
    *set = (struct policy_set){ .bridge = bridge };
}

static void
hold(struct policy_set *set, struct policy_file *file)
{
    CHECK(set->file_count < RIB_LINKS_MAX);
    file->holders++;
    set->files[set->file_count] = file;
    set->file_count++;
}

void
policy_set_destroy(struct policy_set *set)
{
    for (size_t i = 0; i < set->file_count; i++) {
        CHECK(set->files[i]->holders > 0);
        set->files[i]->holders--;
    }
    set->file_count = 0;
}

void
policy_set_copy(struct policy_set *set, const struct policy_set *from)
{
    policy_set_init(set, from->bridge);
    policy_set_inherit(set, from);
}

/* ---- Checks against the bridge ---- */

static size_t
find_link(const struct policy_set_bridge *bridge, struct span name)
{
    size_t i = 0;
    while (i < bridge->link_count &&
           (bridge->links[i].name == NULL || !span_is(name, bridge->links[i].name))) {
        i++;
    }
    return i;
}

static void
report_unknown_link(const struct policy_set_bridge *bridge, struct yaml_place place,
    struct span name, struct yaml_errors *errors)
{
    char text[SUGGEST_SIZE_MAX + 1];
    struct suggest suggest;
    (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARGS(name));
    yaml_errors_add(
        errors, YAML_ERROR, place, "%s has no link '%.*s'", bridge->file, SPAN_ARGS(name));
    suggest_init(&suggest, text);
    for (size_t i = 0; i < bridge->link_count; i++) {
        if (bridge->links[i].name != NULL) {
            suggest_offer(&suggest, bridge->links[i].name);
        }
    }
    if (suggest.best != NULL) {
        yaml_errors_hint(errors, "did you mean '%s'?", suggest.best);
    }
}

/* Whose policy it is, where the file says so. */
static void
check_federation(const struct policy_set_bridge *bridge, const struct policy_yaml *loaded,
    struct yaml_errors *errors)
{
    const char *own = bridge->federation;
    if (own != NULL && loaded->federation_place.line > 0 && !span_is(loaded->federation, own)) {
        yaml_errors_add(errors, YAML_ERROR, loaded->federation_place,
            "this is a policy of federation '%.*s', but %s is a bridge of '%s'",
            SPAN_ARGS(loaded->federation), bridge->file, own);
        yaml_errors_hint(errors, "use a policy of '%s'", own);
    }
}

/* What the rules say of federations holds only if the link leads where the policy has it. */
static void
check_link(const struct policy_set *set, const struct policy_yaml *loaded, uint32_t index,
    size_t link, struct yaml_errors *errors)
{
    const struct policy_set_link *own = &set->bridge->links[link];
    struct span there = loaded->link_federations.items[index];
    struct yaml_place said = loaded->link_federation_places[index];
    const char *home = set->bridge->federation;
    /* A link that leads back to us is a fault of the configuration, which was said. */
    bool leads_home = home != NULL && own->federation != NULL && strcmp(home, own->federation) == 0;
    if (own->federation == NULL || leads_home || span_is(there, own->federation)) {
        return;
    }
    if (said.line > 0) {
        yaml_errors_add(errors, YAML_ERROR, said,
            "link '%s' leads to '%.*s' by this policy, but in %s it leads to '%s'", own->name,
            SPAN_ARGS(there), set->bridge->file, own->federation);
        yaml_errors_hint(errors, "correct one of the two");
        return;
    }
    yaml_errors_add(errors, YAML_WARNING, loaded->link_places[index],
        "link '%s' leads to federation '%s', which this policy does not say", own->name,
        own->federation);
    yaml_errors_hint(errors, "add link_federations: {%s: %s}", own->name, own->federation);
}

static void
assign(struct policy_set *set, struct policy_file *file, struct yaml_errors *errors)
{
    const struct policy_yaml *loaded = file->loaded;
    for (uint32_t i = 0; i < loaded->links.count; i++) {
        struct yaml_place place = loaded->link_places[i];
        size_t link = find_link(set->bridge, loaded->links.items[i]);
        if (link == set->bridge->link_count) {
            report_unknown_link(set->bridge, place, loaded->links.items[i], errors);
            continue;
        }
        check_link(set, loaded, i, link, errors);
        if (set->of_link[link] != NULL) {
            struct yaml_place before = set->places[link];
            yaml_errors_add(errors, YAML_ERROR, place,
                "link '%s' already has a policy, at %s:%u:%u", set->bridge->links[link].name,
                before.file, before.line, before.column);
            yaml_errors_hint(errors, "a link has one policy; put the rules into one file");
            continue;
        }
        set->of_link[link] = file;
        set->places[link] = place;
    }
}

/* ---- Putting it together ---- */

void
policy_set_add(struct policy_set *set, struct policy_file *file, struct yaml_errors *errors)
{
    if (set->file_count == RIB_LINKS_MAX) {
        yaml_errors_add(errors, YAML_ERROR,
            (struct yaml_place){ .file = yaml_doc_name(file->loaded->doc) },
            "there are more policy files than a bridge may have links");
        return;
    }
    hold(set, file);
    check_federation(set->bridge, file->loaded, errors);
    assign(set, file, errors);
}

static bool
holds(const struct policy_set *set, const struct policy_file *file)
{
    for (size_t i = 0; i < set->file_count; i++) {
        if (set->files[i] == file) {
            return true;
        }
    }
    return false;
}

bool
policy_set_find(const struct policy_set *set, const struct policy_set_bridge *bridge, size_t link,
    struct policy_file **file)
{
    const struct policy_set_link *wanted = &bridge->links[link];
    size_t count = wanted->name == NULL ? 0 : set->bridge->link_count;
    *file = NULL;
    /* Most links keep their index, so the search begins there. */
    for (size_t i = 0; i < count; i++) {
        const struct policy_set_link *own = &set->bridge->links[(link + i) % count];
        if (own->name != NULL && strcmp(own->name, wanted->name) == 0) {
            bool is_same = strcmp(own->federation, wanted->federation) == 0;
            *file = is_same ? set->of_link[(link + i) % count] : NULL;
            return is_same;
        }
    }
    return false;
}

bool
policy_set_agrees(const struct policy_set *other, const struct policy_set *set, size_t link)
{
    struct policy_file *file = NULL;
    return set->bridge->links[link].name == NULL ||
           (policy_set_find(other, set->bridge, link, &file) &&
               strcmp(policy_digest(file), policy_digest(set->of_link[link])) == 0);
}

size_t
policy_set_size(const struct policy_set *set)
{
    size_t size = 0;
    for (size_t i = 0; i < set->file_count; i++) {
        size += set->files[i]->size;
    }
    return size;
}

void
policy_set_assign(struct policy_set *set, size_t link, struct policy_file *file)
{
    if (file != NULL && !holds(set, file)) {
        /* There is room: each file that is not taken over has a link here that it does not have any more. */
        hold(set, file);
    }
    set->of_link[link] = file;
}

void
policy_set_inherit(struct policy_set *set, const struct policy_set *other)
{
    for (size_t i = 0; i < set->bridge->link_count; i++) {
        struct policy_file *file = NULL;
        if (set->of_link[i] == NULL && policy_set_find(other, set->bridge, i, &file)) {
            policy_set_assign(set, i, file);
        }
    }
}

void
policy_set_restore(
    struct policy_set *set, const struct policy_set *old, const struct policy_set *current)
{
    policy_set_init(set, current->bridge);
    for (size_t i = 0; i < set->bridge->link_count; i++) {
        struct policy_file *file = NULL;
        bool is_known = policy_set_find(old, set->bridge, i, &file);
        policy_set_assign(set, i, is_known ? file : current->of_link[i]);
    }
}

void
policy_set_policies(const struct policy_set *set, struct policy **policies)
{
    for (size_t i = 0; i < set->bridge->link_count; i++) {
        const struct policy_file *file = set->of_link[i];
        policies[i] = file == NULL ? NULL : file->loaded->policy;
    }
}

/* The file of `before` as it is on disk, if that has the text of `wanted`; else NULL. */
static struct policy_file *
load_if_equal(
    const struct policy_file *before, const struct policy_file *wanted, struct list *files)
{
    struct yaml_errors ignored;
    yaml_errors_init(&ignored);
    struct policy_file *file = policy_file_load(
        yaml_doc_name(before->loaded->doc), NULL, &yaml_process_environment, files, &ignored);
    yaml_errors_destroy(&ignored);
    policy_file_compact(file, POLICY_FILE_COMPACT_MAX);
    return strcmp(policy_digest(file), policy_digest(wanted)) == 0 ? file : NULL;
}

void
policy_set_reread(struct policy_set *result, const struct policy_set *known,
    const struct policy_set *wanted, struct list *files)
{
    const size_t count = known->bridge->link_count;
    struct policy_file *sent[RIB_LINKS_MAX] = { NULL };
    struct policy_file *fresh[RIB_LINKS_MAX] = { NULL };
    bool has_any = false;
    for (size_t i = 0; i < count; i++) {
        if (known->of_link[i] == NULL || policy_set_agrees(wanted, known, i) ||
            !policy_set_find(wanted, known->bridge, i, &sent[i]) || sent[i] == NULL) {
            continue;
        }
        /* Links that share a file load it once. */
        size_t first = 0;
        while (known->of_link[first] != known->of_link[i] || sent[first] != sent[i]) {
            first++;
        }
        fresh[i] = first < i ? fresh[first] : load_if_equal(known->of_link[i], sent[i], files);
        has_any = has_any || fresh[i] != NULL;
    }
    if (!has_any) {
        return;
    }
    policy_set_init(result, known->bridge);
    for (size_t i = 0; i < count; i++) {
        policy_set_assign(result, i, fresh[i] != NULL ? fresh[i] : known->of_link[i]);
    }
}
