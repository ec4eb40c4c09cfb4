/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_assert.c - from the asserts of a file to proofs, and from proofs to words.
 */
#include "config/policy/policy_assert.h"

#include "config/policy/policy_yaml.h"
#include "config/value/value.h"
#include "policy/policy_attribute.h"
#include "policy/prove/prove_qualified.h"

struct policy_border
policy_assert_border(const struct policy_yaml *loaded, struct wall since)
{
    return (struct policy_border){
        .own = loaded->federation,
        .far = loaded->link_federations,
        .since = since,
    };
}

/* false: no memory. */
static bool
prove_for(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, struct policy_cluster cluster, struct arena *arena,
    struct policy_proof *proof)
{
    if (cluster.names == POLICY_NAMES_QUALIFIED) {
        policy_prove_qualified(policy, assert, border, cluster.namespace, arena, proof);
        return true;
    }
    policy_prove(policy, assert, border, arena, proof);
    if (!policy_cluster_may_qualify(cluster) || !policy_assert_has_spellings(assert)) {
        return true;
    }
    struct policy_proof *other = arena_take(arena, sizeof(*other));
    if (other == NULL) {
        return false;
    }
    policy_prove_qualified(policy, assert, border, cluster.namespace, arena, other);
    if ((proof->result == PROVE_HOLDS) != (other->result == PROVE_HOLDS)) {
        const enum dialect failed = proof->result == PROVE_HOLDS ? DIALECT_0_3 : DIALECT_0_1;
        *other = failed == DIALECT_0_3 ? *other : *proof;
        *proof = (struct policy_proof){ .failed = other, .failed_dialect = failed };
    }
    return true;
}

struct policy_proof *
policy_assert_prove(const struct policy_yaml *loaded, struct policy_cluster cluster,
    struct wall since, struct arena *arena)
{
    struct policy_border border = policy_assert_border(loaded, since);
    struct policy_proof *proofs = arena_take(arena, loaded->assert_count * sizeof(*proofs));
    for (uint32_t i = 0; proofs != NULL && i < loaded->assert_count; i++) {
        if (!prove_for(policy_yaml_judged(loaded), &loaded->asserts[i].assert, &border, cluster,
                arena, &proofs[i])) {
            return NULL;
        }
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
