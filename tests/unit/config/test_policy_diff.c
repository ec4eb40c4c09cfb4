/* SPDX-License-Identifier: Apache-2.0 */
/* test_policy_diff.c - each key of the policies' table is reported when it comes, changes or goes. */
#include "config/policy_diff.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/policy/policy_yaml_keys.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define DIGEST(digit_) digit_ "000000000000000000000000000000000000000000000000000000000000000"

struct text {
    char text[512];
};

/* The YAML around a key, and its name in a change. */
struct place {
    struct text open;
    struct text close;
    struct text path;
};

static const char *const samples[][9] = {
    [YAML_TYPE_TEXT] = { "a", "b", "1.0.0", "2.0.0", "zone", "region", DIGEST("1"), DIGEST("2") },
    [YAML_TYPE_BOOLEAN] = { "true", "false" },
    [YAML_TYPE_NUMBER] = { "0", "2", "3" },
    [YAML_TYPE_DURATION] = { "1m", "2m" },
    [YAML_TYPE_SIZE] = { "1B", "2B", "1MiB", "2MiB" },
    [YAML_TYPE_RATE] = { "1/h", "1/s" },
    [YAML_TYPE_PERCENT] = { "0%", "1%" },
    [YAML_TYPE_TIME] = { "2026-01-01", "2027-01-01" },
    [YAML_TYPE_PAIR] = { "{a: b}", "{a: c}" },
    [YAML_TYPE_NODE] = { "{a: b}", "{a: [c]}" },
};

/* The n-th value that the key takes; NULL: there are fewer. */
static const char *
sample(const struct yaml_key *key, size_t n)
{
    if (key->type == YAML_TYPE_CHOICE) {
        return key->choices[n].name;
    }
    for (const char *const *value = samples[key->type]; *value != NULL; value++) {
        bool is_valid =
            (key->check == NULL || key->check(*value) == NULL) &&
            (key->zero == NULL || strcmp(*value, "0") != 0) &&
            (key->type != YAML_TYPE_SIZE || key->min <= 1 || strstr(*value, "MiB") != NULL);
        if (is_valid && n-- == 0) {
            return *value;
        }
    }
    return NULL;
}

/* Required keys may be missing, so that each key is tried alone. */
static struct yaml_doc *
read_key(
    const struct place *place, const char *name, const char *value, struct policy_yaml_file *file)
{
    char text[2048];
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    (void)snprintf(text, sizeof(text), "%s{%s%s%s}%s", place->open.text, value == NULL ? "" : name,
        value == NULL ? "" : ": ", value == NULL ? "" : value, place->close.text);
    struct yaml_doc *doc = yaml_load_text("p.yaml", span_from_text(text), NULL, &errors);
    ck_assert_msg(doc != NULL, "%s", text);
    yaml_read_mapping(yaml_doc_root(doc), &policy_yaml_file_shape, &errors, file);
    yaml_errors_destroy(&errors);
    return doc;
}

static void
expect_change(
    const struct place *place, const struct yaml_key *key, const char *before, const char *after)
{
    struct policy_yaml_file files[2];
    struct config_changes changes;
    char path[1024];
    struct yaml_doc *docs[] = { read_key(place, key->name, before, &files[0]),
        read_key(place, key->name, after, &files[1]) };
    changes = (struct config_changes){ .count = 0 };
    config_diff(&policy_yaml_file_shape, &files[0], &files[0], YAML_UNSAID, &changes);
    ck_assert_uint_eq(changes.count, 0);
    config_diff(&policy_yaml_file_shape, &files[0], &files[1], YAML_UNSAID, &changes);
    (void)snprintf(path, sizeof(path), "%s%s", place->path.text, key->name);
    /* An item with another name is one that goes and one that comes. */
    ck_assert_msg(changes.count == 1u + key->names_item, "%s: %s to %s makes %zu changes", path,
        before, after, changes.count);
    if (!key->names_item) {
        ck_assert_str_eq(changes.items[0].key, path);
        ck_assert_pstr_ne(changes.items[0].before, changes.items[0].after);
    }
    config_changes_destroy(&changes);
    yaml_doc_free(docs[0]);
    yaml_doc_free(docs[1]);
}

static struct text
join(const char *a, const char *b, const char *c, const char *d)
{
    struct text joined;
    ck_assert_int_lt(snprintf(joined.text, sizeof(joined.text), "%s%s%s%s", a, b, c, d), 512);
    return joined;
}

/* Returns the number of keys. */
static size_t
walk(const struct yaml_shape *shape, const struct place *place)
{
    size_t count = 0;
    for (const struct yaml_key *key = shape->keys; key < &shape->keys[shape->key_count]; key++) {
        if (key->type == YAML_TYPE_MAPPING) {
            const struct place inner = {
                join(place->open.text, "{", key->name, key->is_list ? ": [" : ": "),
                join(key->is_list ? "]" : "", "}", place->close.text, ""),
                join(place->path.text, key->name, key->is_list ? "[]" : "", "."),
            };
            count += walk(key->shape, &inner);
            continue;
        }
        ck_assert_msg(sample(key, 0) != NULL, "%s needs samples", key->name);
        bool is_default = key->fallback != NULL && strcmp(key->fallback, sample(key, 0)) == 0;
        expect_change(place, key, NULL, sample(key, is_default));
        expect_change(place, key, sample(key, is_default), NULL);
        if (sample(key, 1) != NULL) {
            expect_change(place, key, sample(key, 0), sample(key, 1));
        }
        count++;
    }
    return count;
}

TEST(each_key_is_reported)
{
    ck_assert_uint_gt(walk(&policy_yaml_file_shape, &(struct place){ .path.text = "" }), 150);
}
