/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_include.c - rules, tests and definitions that several policies share, in files of their own.
 */
#include <string.h>

#include "config/policy/policy_yaml_parts.h"
#include "config/yaml/yaml_load.h"

static size_t
size_of_folder(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? 0 : (size_t)(slash - path) + 1;
}

struct policy_yaml_sent
policy_yaml_texts(
    const struct policy_yaml *loaded, struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX])
{
    const char *name = yaml_doc_name(loaded->doc);
    for (size_t i = 0; i < loaded->included_count; i++) {
        parts[i].path = &yaml_doc_name(loaded->included[i])[size_of_folder(name)];
        parts[i].text = yaml_doc_text(loaded->included[i]);
    }
    return (
        struct policy_yaml_sent){ name, yaml_doc_text(loaded->doc), parts, loaded->included_count };
}

/* The text that was sent for an included file. */
static struct yaml_doc *
load_sent(struct policy_yaml_loader *loader, const char *name, const char *path)
{
    const struct policy_yaml_sent *sent = loader->sent;
    for (size_t i = 0; i < sent->include_count; i++) {
        if (strcmp(sent->includes[i].path, name) == 0) {
            return yaml_load_text(
                path, sent->includes[i].text, loader->environment, loader->errors);
        }
    }
    YAML_FAIL(loader->errors, yaml_find(yaml_doc_root(loader->doc), "include"),
        "the included file %s was not sent", value_quote(name).text);
    return NULL;
}

static void
load_one(struct policy_yaml_loader *loader, const char *name)
{
    const char *own = yaml_doc_name(loader->doc);
    const struct span folder = span_from(own, size_of_folder(own));
    const char *path =
        (const char *)ARENA_JOIN(&loader->doc->arena, folder, span_from(name, strlen(name) + 1))
            .data;
    if (path == NULL) {
        policy_yaml_report_memory(loader);
        return;
    }
    struct yaml_doc *doc = loader->sent != NULL
                               ? load_sent(loader, name, path)
                               : yaml_load_file(path, loader->environment, loader->errors);
    if (doc != NULL) {
        loader->included[loader->included_count] = doc;
        loader->included_count++;
    }
}

void
policy_yaml_load_included(struct policy_yaml_loader *loader)
{
    /* Only this key: what else is wrong is said when all is read, with its definitions in place. */
    struct yaml_errors silent;
    struct policy_yaml_file file;
    const struct yaml_node *node = yaml_find(yaml_doc_root(loader->doc), "include");
    if (node == NULL) {
        return;
    }
    yaml_errors_init(&silent);
    yaml_read_mapping(yaml_doc_root(loader->doc), &policy_yaml_includes_shape, &silent, &file);
    yaml_errors_destroy(&silent);
    for (size_t i = 0; i < file.includes.count; i++) {
        size_t first = 0;
        while (strcmp(file.includes.items[first], file.includes.items[i]) != 0) {
            first++;
        }
        if (first == i) {
            load_one(loader, file.includes.items[i]);
        } else {
            YAML_FAIL(loader->errors, policy_yaml_text_node(node, i), "%s is included twice",
                value_quote(file.includes.items[i]).text);
        }
    }
}

/* Put the items of `before` in front of the *count items of `size` bytes. Without memory the list stays as it is. */
static void *
prepend(struct policy_yaml_loader *loader, const void *before, size_t before_count, void *items,
    size_t *count, size_t size)
{
    size_t total = (before_count + *count) * size;
    void *both = yaml_doc_take(loader->doc, total);
    if (both == NULL) {
        policy_yaml_report_memory(loader);
        return items;
    }
    struct packer packer = pack_into(both, total);
    (void)pack_text(&packer, span_from(before, before_count * size));
    (void)pack_text(&packer, span_from(items, *count * size));
    *count += before_count;
    return both;
}

void
policy_yaml_read_included(struct policy_yaml_loader *loader)
{
    struct policy_yaml_file *file = &loader->file;
    /* From the last to the first, since each goes to the front. */
    for (size_t i = loader->included_count; i-- > 0;) {
        struct policy_yaml_file part;
        const struct yaml_node *root = yaml_doc_root(loader->included[i]);
        yaml_read_mapping(root, &policy_yaml_included_shape, loader->errors, &part);
        for (int subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
            for (int direction = POLICY_EXPORT; direction <= POLICY_IMPORT; direction++) {
                const struct policy_yaml_side *before = &part.sections[subject].sides[direction];
                struct policy_yaml_side *side = &file->sections[subject].sides[direction];
                side->rules = prepend(loader, before->rules, before->rule_count, side->rules,
                    &side->rule_count, sizeof(*side->rules));
            }
        }
        file->tests = prepend(loader, part.tests, part.test_count, file->tests, &file->test_count,
            sizeof(*file->tests));
        file->asserts = prepend(loader, part.asserts, part.assert_count, file->asserts,
            &file->assert_count, sizeof(*file->asserts));
    }
}
