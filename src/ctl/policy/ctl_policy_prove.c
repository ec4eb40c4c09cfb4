/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_prove.c - `mpregctl policy prove`: the asserts of policy files, proved without data.
 */
#include <inttypes.h>
#include <stdio.h>

#include "admin/common/admin_json.h"
#include "config/policy/policy_files.h"
#include "ctl/common/ctl_json.h"
#include "ctl/common/ctl_table.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_network.h"
#include "host/loop/log_sink.h"

#define TEXT_SIZE_MAX ((size_t)16 * 1024)

struct proving {
    struct ctl *ctl;
    struct wall now;
    struct ctl_policy_files files;
    struct policy_proof **proofs; /* by file and assert */
    size_t counts[PROVE_UNDECIDED + 1];
    struct policy_files together;
};

/* ---- Words ---- */

/* "export function=a.b"; empty: there is no example. */
static void
write_example(const struct proving *proving, const struct policy_assertion *assertion,
    const struct policy_proof *proof, struct buf *out)
{
    buf_reset(out);
    if (proof->result == PROVE_BROKEN) {
        buf_add_text(out, policy_side_name(POLICY_FUNCTIONS, assertion->assert.direction));
        policy_assert_write_example(proof, proving->now, out);
    }
}

/* "accepted by rule 'all' as us.x". */
static void
write_reason(const struct policy_proof *proof, struct buf *out)
{
    buf_reset(out);
    if (proof->result == PROVE_UNDECIDED) {
        buf_add_text(out, prove_doubt_text(proof->doubt));
    }
    if (proof->result != PROVE_BROKEN) {
        return;
    }
    bool accepted = proof->action == POLICY_ACCEPT;
    buf_add_text(out, accepted ? "accepted by rule '" : "rejected by rule '");
    buf_add(out, proof->rule_id);
    buf_add_text(out, "'");
    if (accepted && !span_equal(proof->becomes, proof->in.identity.name)) {
        buf_add_text(out, " as ");
        buf_add(out, proof->becomes);
    }
    if (proof->reaches.size > 0) {
        buf_add_text(out, ", reaches ");
        buf_add(out, proof->reaches);
    }
    for (uint32_t i = 0; i < proof->through.count; i++) {
        buf_add_text(out, i == 0 ? " through " : ", ");
        buf_add(out, proof->through.items[i]);
    }
}

typedef void (*visit_proof)(struct proving *proving, const struct policy_assertion *assertion,
    const struct policy_proof *proof, void *host);

static void
each_proof(struct proving *proving, visit_proof visit, void *host)
{
    for (size_t i = 0; i < proving->files.count; i++) {
        const struct policy_yaml *loaded = proving->files.loaded[i];
        for (uint32_t j = 0; j < loaded->assert_count; j++) {
            visit(proving, &loaded->asserts[j], &proving->proofs[i][j], host);
        }
    }
}

/* ---- The table ---- */

static void
add_row(struct proving *proving, const struct policy_assertion *assertion,
    const struct policy_proof *proof, void *host)
{
    struct buf parts[4]; /* place, assert, example, reason */
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_init(&parts[i], &proving->files.mem, TEXT_SIZE_MAX);
    }
    buf_add_text(&parts[0], assertion->place.file);
    buf_add_text(&parts[0], ":");
    buf_add_decimal(&parts[0], assertion->place.line);
    buf_add(&parts[1], assertion->name);
    write_example(proving, assertion, proof, &parts[2]);
    write_reason(proof, &parts[3]);
    const char *row[] = { prove_result_name(proof->result), ctl_policy_text(&parts[0]),
        ctl_policy_text(&parts[1]), ctl_policy_text(&parts[2]), ctl_policy_text(&parts[3]) };
    ctl_table_add(host, row);
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_destroy(&parts[i]);
    }
}

static void
print_table(struct proving *proving)
{
    static const char *const heads[] = { "RESULT", "WHERE", "ASSERT", "EXAMPLE", "WHY" };
    struct ctl_table table;
    ctl_table_init(&table, heads, COUNT_OF(heads));
    each_proof(proving, add_row, &table);
    if (table.row_count > 0) {
        ctl_table_print(&table, stdout);
    }
    ctl_table_destroy(&table);
    (void)printf("%zu hold, %zu broken, %zu undecided\n", proving->counts[PROVE_HOLDS],
        proving->counts[PROVE_BROKEN], proving->counts[PROVE_UNDECIDED]);
}

/* ---- JSON ---- */

static json_t *
json_of(struct buf *buf)
{
    return buf->size == 0 || buf->overflowed ? json_null() : admin_text(buf_span(buf));
}

static void
print_line(struct proving *proving, const struct policy_assertion *assertion,
    const struct policy_proof *proof, void *host)
{
    struct buf example;
    struct buf reason;
    (void)host;
    buf_init(&example, &proving->files.mem, TEXT_SIZE_MAX);
    buf_init(&reason, &proving->files.mem, TEXT_SIZE_MAX);
    write_example(proving, assertion, proof, &example);
    write_reason(proof, &reason);
    /* null: it is not known. */
    json_t *holds =
        proof->result == PROVE_UNDECIDED ? json_null() : json_boolean(proof->result == PROVE_HOLDS);
    ctl_print_json(json_pack("{s:o,s:o,s:o,s:s,s:i,s:o}", "holds", holds, "assert",
        admin_text(assertion->name), "counterexample", json_of(&example), "file",
        assertion->place.file, "line", (int)assertion->place.line, "why", json_of(&reason)));
    buf_destroy(&example);
    buf_destroy(&reason);
}

/* ---- The verb ---- */

/* Files that cannot take part in the view of all federations. */
static void
tell_left_out(const struct proving *proving)
{
    for (size_t i = 0; i < proving->files.count; i++) {
        const struct policy_yaml *loaded = proving->files.loaded[i];
        if (loaded->federation.size == 0) {
            (void)fprintf(stderr,
                "%s: %s does not name its federation, and is left out of the network; add "
                "federation: NAME\n",
                proving->ctl->program, yaml_place(yaml_doc_root(loaded->doc)).file);
        }
    }
}

/* false: no memory. */
static bool
prove_all(struct proving *proving)
{
    struct ctl_policy_files *files = &proving->files;
    proving->proofs = arena_take(&files->arena, files->count * sizeof(struct policy_proof *));
    if (proving->proofs == NULL || !policy_files_init(&proving->together, files->loaded,
                                       files->count, proving->now, &files->arena)) {
        return false;
    }
    for (size_t i = 0; i < files->count; i++) {
        const struct policy_yaml *loaded = files->loaded[i];
        struct policy_proof *proofs = policy_assert_prove(loaded, proving->now, &files->arena);
        if (proofs == NULL) {
            return false;
        }
        proving->proofs[i] = proofs;
        for (uint32_t j = 0; j < loaded->assert_count; j++) {
            /* Whom an export reaches, the other files say as well. */
            if (loaded->asserts[j].assert.claim == POLICY_ONLY) {
                policy_files_prove_only(
                    &proving->together, loaded, &loaded->asserts[j], &files->arena, &proofs[j]);
            }
            proving->counts[proofs[j].result]++;
        }
    }
    return true;
}

static int
prove(struct proving *proving)
{
    if (proving->files.errors.error_count > 0) {
        return ctl_policy_refuse(proving->ctl, &proving->files.errors);
    }
    if (!prove_all(proving)) {
        return ctl_fail(proving->ctl, "the asserts need too much memory");
    }
    if (proving->ctl->json) {
        each_proof(proving, print_line, NULL);
    } else {
        print_table(proving);
    }
    if (proving->files.count > 1) {
        tell_left_out(proving);
        ctl_policy_print_network(proving->ctl, &proving->together, &proving->files.arena);
    }
    bool all = proving->counts[PROVE_BROKEN] + proving->counts[PROVE_UNDECIDED] == 0;
    return all ? APP_OK : APP_FAILED;
}

int
ctl_policy_prove(struct ctl *ctl, int argc, char **argv)
{
    static struct proving proving;
    struct options line = ctl_read(ctl, argc, argv);
    proving = (struct proving){ .ctl = ctl, .now = log_sink_now().wall };
    int code = 0;
    ctl_policy_files_init(&proving.files, (size_t)argc);
    while (ctl_next_option(ctl, &line, &code)) {
        (void)ctl_policy_files_load(&proving.files, line.value);
    }
    if (code == OPTIONS_END) {
        code = proving.files.tried_count == 0 ? options_fault(&line, "FILE is missing")
                                              : prove(&proving);
    }
    ctl_policy_files_destroy(&proving.files);
    return code;
}
