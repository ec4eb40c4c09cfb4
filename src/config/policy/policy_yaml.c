/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml.c - loads a policy file: reads, checks, describes and compiles it.
 */
#include "config/policy/policy_yaml.h"

#include <string.h>

#include "config/policy/policy_yaml_parts.h"
#include "policy/policy_overlay.h"

/* The file has no fault. NULL: no memory for what it says. */
static struct policy_yaml *
compile(struct policy_yaml_loader *loader, struct mem *mem)
{
    struct policy_yaml *loaded = yaml_doc_take(loader->doc, sizeof(*loaded));
    struct policy_yaml_file *file = yaml_doc_take(loader->doc, sizeof(*file));
    if (loaded == NULL || file == NULL || !policy_yaml_describe_rules(loader, loaded) ||
        !policy_yaml_describe_tests(loader, loaded) ||
        !policy_yaml_describe_asserts(loader, loaded)) {
        policy_yaml_report_memory(loader);
        return NULL;
    }
    struct policy_fault fault;
    *file = loader->file;
    loaded->file = file;
    loaded->doc = loader->doc;
    memcpy(loaded->included, loader->included, sizeof(loaded->included));
    loaded->included_count = loader->included_count;
    loaded->policy = policy_create(&loaded->source, mem, &fault);
    if (loaded->policy == NULL) {
        /* All that can be wrong with a text was looked for above. */
        CHECK(fault.result == POLICY_NO_MEMORY);
        policy_yaml_report_memory(loader);
        return NULL;
    }
    if (!policy_omit_copies(loaded->policy, &loaded->without_copies)) {
        policy_unref(loaded->policy);
        policy_yaml_report_memory(loader);
        return NULL;
    }
    policy_yaml_check_rejects(loader, loaded);
    return loaded;
}

static void
free_docs(struct yaml_doc *doc, struct yaml_doc *const *included, size_t included_count)
{
    for (size_t i = 0; i < included_count; i++) {
        yaml_doc_free(included[i]);
    }
    yaml_doc_free(doc);
}

static void
read_all(struct policy_yaml_loader *loader)
{
    const struct yaml_node *root = yaml_doc_root(loader->doc);
    /* An included file often holds the rejecting rules, so its sections must not vanish silently. */
    static const char *const empty_in_included[] = { "define", "tests", "assert", NULL };
    yaml_prune(loader->doc, policy_yaml_may_be_empty);
    policy_yaml_load_included(loader);
    for (size_t i = 0; i < loader->included_count; i++) {
        yaml_prune(loader->included[i], empty_in_included);
    }
    policy_yaml_check_definitions(loader);
    policy_yaml_put_definitions(loader, loader->doc);
    for (size_t i = 0; i < loader->included_count; i++) {
        policy_yaml_put_definitions(loader, loader->included[i]);
    }
    yaml_read_mapping(root, &policy_yaml_file_shape, loader->errors, &loader->file);
    policy_yaml_read_included(loader);
}

/* `text` NULL: the file is on the disk. `sent` NULL: so are its includes. */
static struct policy_yaml *
load(const char *name, const struct span *text, const struct policy_yaml_sent *sent,
    const struct yaml_environment *environment, struct mem *mem, struct yaml_errors *errors)
{
    size_t error_count = errors->error_count;
    struct policy_yaml_loader *loader = &(struct policy_yaml_loader){
        .doc = text == NULL ? yaml_load_file(name, environment, errors)
                            : yaml_load_text(name, *text, environment, errors),
        .environment = environment,
        .errors = errors,
        .sent = sent,
    };
    if (loader->doc == NULL) {
        return NULL;
    }
    mem_init(&loader->mem, YAML_MEMORY_MAX);
    arena_init(&loader->scratch, &loader->mem);
    read_all(loader);
    policy_yaml_check_rules(loader);
    policy_yaml_check_tests(loader);
    policy_yaml_check_asserts(loader);
    struct policy_yaml *loaded = NULL;
    if (loader->errors->error_count == error_count) {
        loaded = compile(loader, mem);
    }
    for (int subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        map_destroy(&loader->ids[subject][POLICY_EXPORT]);
        map_destroy(&loader->ids[subject][POLICY_IMPORT]);
    }
    map_destroy(&loader->tests);
    arena_destroy(&loader->scratch);
    CHECK(loader->mem.used == 0);
    if (loaded == NULL) {
        free_docs(loader->doc, loader->included, loader->included_count);
    }
    return loaded;
}

struct policy_yaml *
policy_yaml_load_file(const char *path, const struct yaml_environment *environment, struct mem *mem,
    struct yaml_errors *errors)
{
    return load(path, NULL, NULL, environment, mem, errors);
}

struct policy_yaml *
policy_yaml_load_text(const char *name, struct span text,
    const struct yaml_environment *environment, struct mem *mem, struct yaml_errors *errors)
{
    return load(name, &text, NULL, environment, mem, errors);
}

struct policy_yaml *
policy_yaml_load_sent(const struct policy_yaml_sent *sent,
    const struct yaml_environment *environment, struct mem *mem, struct yaml_errors *errors)
{
    return load(sent->name, &sent->text, sent, environment, mem, errors);
}

void
policy_yaml_free(struct policy_yaml *loaded)
{
    if (loaded != NULL) {
        policy_unref(loaded->without_copies);
        policy_unref(loaded->policy);
        free_docs(loaded->doc, loaded->included, loaded->included_count);
    }
}
