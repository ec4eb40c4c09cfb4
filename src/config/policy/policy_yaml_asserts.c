/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_asserts.c - the asserts of a policy file: what makes no sense in them, then their description.
 */
#include "config/policy/policy_yaml_parts.h"
#include "config/yaml/yaml_format.h"

/* An assert in one line, where it has no name. */
#define TEXT_SIZE_MAX ((size_t)1024)

/* ---- Checks ---- */

/* The key `except` serves all subjects, so its table cannot refuse a '#'. */
static void
check_except(struct policy_yaml_loader *loader, const struct yaml_node *node,
    const struct policy_yaml_texts *except)
{
    for (size_t i = 0; i < except->count; i++) {
        if (strchr(except->items[i], '#') != NULL) {
            YAML_FAIL(loader->errors, policy_yaml_text_node(yaml_find(node, "except"), i),
                "except: %s " POLICY_YAML_NO_HASH, value_quote(except->items[i]).text);
        }
    }
}

static void
check_as(struct policy_yaml_loader *loader, const struct policy_yaml_assert *assert,
    const struct policy_yaml_query *query)
{
    const struct yaml_node *as = yaml_find(query->yaml, "as");
    enum policy_subject subject = policy_yaml_subject_of(query->yaml);
    policy_yaml_check_subject(loader, query->yaml, subject);
    policy_yaml_check_subject(loader, as, subject);
    if (subject != POLICY_FUNCTIONS) {
        check_except(loader, query->yaml, &query->except);
        check_except(loader, as, &query->as.except);
    }
    if (as != NULL && assert->claims[POLICY_ALWAYS].yaml != NULL) {
        YAML_FAIL(loader->errors, as->key, "'as' is not allowed in always: rejected %s get no name",
            policy_subject_name(subject));
        yaml_errors_hint(loader->errors, "write never: {..., as: {%s: \"**\", except: ...}}",
            policy_subject_noun(subject));
    } else if (policy_yaml_is_mapping(as) && as->count == 0) {
        YAML_FAIL(loader->errors, as, "'as' is empty");
        yaml_errors_hint(loader->errors, "add function or except, with patterns");
    }
}

static void
check_assert(struct policy_yaml_loader *loader, const struct policy_yaml_assert *assert)
{
    static const char *const kinds[] = { "never", "always", "only" };
    size_t count = 0;
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        count += yaml_find(assert->yaml, kinds[i]) != NULL;
    }
    if (count != 1) {
        YAML_FAIL(loader->errors, assert->yaml,
            count == 0 ? "this assert has none of never, always and only"
                       : "this assert has several of never, always and only");
        yaml_errors_hint(loader->errors, "write one of the three");
    }
    for (int claim = POLICY_NEVER; claim <= POLICY_ALWAYS; claim++) {
        policy_yaml_check_direction(
            loader, assert->claims[claim].yaml, "assert", ": never: {export: {tags: [internal]}}");
        check_as(loader, assert, &assert->claims[claim].queries[POLICY_EXPORT]);
        check_as(loader, assert, &assert->claims[claim].queries[POLICY_IMPORT]);
    }
}

void
policy_yaml_check_asserts(struct policy_yaml_loader *loader)
{
    for (size_t i = 0; i < loader->file.assert_count; i++) {
        if (policy_yaml_is_mapping(loader->file.asserts[i].yaml)) {
            check_assert(loader, &loader->file.asserts[i]);
        }
    }
}

/* ---- The description ---- */

/* false: no memory, as for all of this part. */
static bool
describe_query(struct policy_yaml_loader *loader, const struct policy_yaml_query *query,
    struct policy_query *made)
{
    struct policy_yaml_rule rule = { .yaml = query->yaml, .match = query->match };
    enum policy_subject subject = policy_yaml_subject_of(query->yaml);
    rule.match.yaml = query->yaml;
    rule.match.functions = query->names[subject];
    return policy_yaml_describe_rule(loader, &rule, &made->match) &&
           policy_yaml_describe_texts(loader, &query->except, &made->except) &&
           policy_yaml_describe_texts(loader, &query->as.names[subject], &made->as_functions) &&
           policy_yaml_describe_texts(loader, &query->as.except, &made->as_except);
}

static bool
describe_claim(struct policy_yaml_loader *loader, const struct policy_yaml_assert *assert,
    struct policy_assert *made)
{
    if (assert->only.count > 0) {
        *made = (struct policy_assert){ .claim = POLICY_ONLY, .direction = POLICY_EXPORT };
        return policy_yaml_describe_texts(loader, &assert->only, &made->federations);
    }
    bool always = assert->claims[POLICY_ALWAYS].yaml != NULL;
    const struct policy_yaml_query *queries =
        assert->claims[always ? POLICY_ALWAYS : POLICY_NEVER].queries;
    *made = (struct policy_assert){
        .claim = always ? POLICY_ALWAYS : POLICY_NEVER,
        .direction = queries[POLICY_EXPORT].yaml != NULL ? POLICY_EXPORT : POLICY_IMPORT,
    };
    made->subject = policy_yaml_subject_of(queries[made->direction].yaml);
    return describe_query(loader, &queries[made->direction], &made->query);
}

static bool
describe_name(
    struct policy_yaml_loader *loader, const struct policy_yaml_assert *assert, struct span *name)
{
    struct buf text;
    if (assert->name != NULL) {
        *name = span_from_text(assert->name);
        return true;
    }
    buf_init(&text, &loader->mem, TEXT_SIZE_MAX);
    yaml_format_line(assert->yaml, &policy_yaml_assert_shape, &text);
    *name = SPAN_NONE;
    if (text.size > 2) {
        /* Without the braces around it, of which the last is lost where it is cut. */
        size_t size = text.size - (text.overflowed ? 1 : 2);
        *name = yaml_doc_copy(loader->doc, span_part(buf_span(&text), 1, size));
    }
    buf_destroy(&text);
    return name->data != NULL;
}

bool
policy_yaml_describe_asserts(struct policy_yaml_loader *loader, struct policy_yaml *loaded)
{
    const struct policy_yaml_file *file = &loader->file;

    struct policy_assertion *made = yaml_doc_take(loader->doc, file->assert_count * sizeof(*made));
    if (made == NULL) {
        return false;
    }
    for (size_t i = 0; i < file->assert_count; i++) {
        made[i].place = yaml_place(file->asserts[i].yaml);
        if (!describe_name(loader, &file->asserts[i], &made[i].name) ||
            !describe_claim(loader, &file->asserts[i], &made[i].assert)) {
            return false;
        }
    }
    loaded->asserts = made;
    loaded->assert_count = (uint32_t)file->assert_count;
    return true;
}
