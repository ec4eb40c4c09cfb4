/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_assert.c - from the asserts of a file to proofs, and from proofs to words.
 */
#include "config/policy/policy_assert.h"

#include "config/policy/policy_yaml.h"
#include "config/value/value.h"
#include "policy/policy_attribute.h"

struct policy_border
policy_assert_border(const struct policy_yaml *loaded, struct wall since)
{
    return (struct policy_border){
        .own = loaded->federation,
        .far = loaded->link_federations,
        .since = since,
    };
}

struct policy_proof *
policy_assert_prove(const struct policy_yaml *loaded, struct wall since, struct arena *arena)
{
    struct policy_border border = policy_assert_border(loaded, since);
    struct policy_proof *proofs = arena_take(arena, loaded->assert_count * sizeof(*proofs));
    for (uint32_t i = 0; proofs != NULL && i < loaded->assert_count; i++) {
        policy_prove(loaded->policy, &loaded->asserts[i].assert, &border, arena, &proofs[i]);
    }
    return proofs;
}

/* ---- Words ---- */

/* What a shell takes as it stands. */
static bool
is_bare(struct span text)
{
    static const char bare[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                               "._-:/@%+,";
    bool right = true;
    for (size_t i = 0; i < text.size && right; i++) {
        right = text.data[i] >= 0x80 || memchr(bare, text.data[i], sizeof(bare) - 1) != NULL;
    }
    return right;
}

static void
write_value(struct buf *out, struct span text)
{
    if (is_bare(text)) {
        buf_add(out, text);
        return;
    }
    buf_add_text(out, "'");
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\'') {
            buf_add_text(out, "'\\''");
        } else {
            buf_add_u8(out, text.data[i]);
        }
    }
    buf_add_text(out, "'");
}

static void
write_text(struct buf *out, const char *key, struct span text)
{
    buf_add_text(out, " ");
    buf_add_text(out, key);
    buf_add_text(out, "=");
    write_value(out, text);
}

static void
write_list(struct buf *out, const char *key, const struct text_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (i == 0) {
            write_text(out, key, list->items[i]);
        } else {
            buf_add_text(out, ",");
            write_value(out, list->items[i]);
        }
    }
}

void
policy_assert_write_example(const struct policy_proof *proof, struct wall since, struct buf *out)
{
    const struct advertisement *in = &proof->in;
    const struct function_identity *identity = &in->identity;
    struct advertisement usual = policy_test_advertisement(identity->name);
    write_text(out, policy_subject_noun(proof->subject), identity->name);
    if (!span_equal(identity->function_id, usual.identity.function_id)) {
        write_text(out, "function_id", identity->function_id);
    }
    for (size_t i = 0; i < POLICY_ATTRIBUTE_COUNT; i++) {
        const struct policy_attribute_row *attribute = &policy_attributes[i];
        struct text_list texts = policy_attribute_get(attribute, in);
        struct text_list defaults = policy_attribute_get(attribute, &usual);
        if (!policy_attribute_is_route(attribute) && !text_list_equal(&texts, &defaults)) {
            write_list(out, attribute->key, &texts);
        }
    }
    if (proof->path_matters) {
        write_list(out, "path", &in->path);
    }
    if (proof->at.ns != since.ns) {
        write_text(out, "at", span_from_text(value_write_time(proof->at).text));
    }
}
