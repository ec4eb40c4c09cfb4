/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_prove.c - `mpregctl policy prove`: the asserts of policy files, proved without data.
 */
#include <stdio.h>

#include "admin/common/admin_json.h"
#include "config/policy/policy_file.h"
#include "config/policy/policy_files.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_table.h"
#include "ctl/policy/ctl_policy.h"
#include "host/loop/log_sink.h"

#define TEXT_SIZE_MAX ((size_t)16 * 1024)

struct proving {
    struct ctl *ctl;
    struct wall now;
    struct ctl_policy_files *files;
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
    if (proof->result == PROVE_BROKEN) {
        buf_add_text(out, policy_side_name(POLICY_FUNCTIONS, assertion->assert.direction));
        policy_assert_write_example(proof, proving->now, out);
    }
}

/* "accepted by rule 'all' as us.x". */
static void
write_reason(const struct policy_proof *proof, struct buf *out)
{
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

/* ---- The table, and JSON ---- */

static json_t *
json_of(struct buf *buf)
{
    return buf->size == 0 || buf->overflowed ? json_null() : admin_text(buf_span(buf));
}

/* A row of the table, or with -o json a line. */
static void
tell_proof(const struct proving *proving, const struct policy_assertion *assertion,
    const struct policy_proof *proof, struct ctl_table *table)
{
    struct buf example = ctl_buf(TEXT_SIZE_MAX);
    struct buf reason = ctl_buf(TEXT_SIZE_MAX);
    write_example(proving, assertion, proof, &example);
    write_reason(proof, &reason);
    if (proving->ctl->json) {
        /* null: it is not known. */
        json_t *holds = proof->result == PROVE_UNDECIDED
                            ? json_null()
                            : json_boolean(proof->result == PROVE_HOLDS);
        ctl_print_json(json_pack("{s:o,s:o,s:o,s:s,s:i,s:o}", "holds", holds, "assert",
            admin_text(assertion->name), "counterexample", json_of(&example), "file",
            assertion->place.file, "line", (int)assertion->place.line, "why", json_of(&reason)));
    } else {
        CTL_ROW(table, prove_result_name(proof->result),
            ctl_path("%s:%u", assertion->place.file, assertion->place.line).text,
            ctl_path("%.*s", SPAN_ARGS(assertion->name)).text, ctl_policy_text(&example),
            ctl_policy_text(&reason));
    }
    buf_destroy(&example);
    buf_destroy(&reason);
}

static void
tell_proofs(const struct proving *proving)
{
    struct ctl_table table;
    CTL_TABLE(&table, "RESULT", "WHERE", "ASSERT", "EXAMPLE", "WHY");
    for (size_t i = 0; i < proving->files->count; i++) {
        const struct policy_yaml *loaded = proving->files->loaded[i];
        for (uint32_t j = 0; j < loaded->assert_count; j++) {
            tell_proof(proving, &loaded->asserts[j], &proving->proofs[i][j], &table);
        }
    }
    ctl_table_show_rows(&table);
    if (!proving->ctl->json) {
        (void)printf("%zu hold, %zu broken, %zu undecided\n", proving->counts[PROVE_HOLDS],
            proving->counts[PROVE_BROKEN], proving->counts[PROVE_UNDECIDED]);
    }
}

/* ---- The verb ---- */

/* Files that cannot take part in the view of all federations. */
static void
tell_left_out(const struct proving *proving)
{
    for (size_t i = 0; i < proving->files->count; i++) {
        const struct policy_yaml *loaded = proving->files->loaded[i];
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
    struct ctl_policy_files *files = proving->files;
    proving->proofs = arena_take(&files->arena, files->count * sizeof(struct policy_proof *));
    if (proving->proofs == NULL || !policy_files_init(&proving->together, files->loaded,
                                       files->count, proving->now, &files->arena)) {
        return false;
    }
    for (size_t i = 0; i < files->count; i++) {
        const struct policy_yaml *loaded = files->loaded[i];
        struct policy_proof *proofs =
            policy_assert_prove(loaded, files->cluster, proving->now, &files->arena);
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
            policy_file_report_difference(
                &loaded->asserts[j], &proofs[j], proving->now, &files->errors);
        }
    }
    return true;
}

static int
load_file(void *files, const struct options *line)
{
    if (line->name != NULL) {
        return ctl_policy_take_cluster(files, line);
    }
    (void)ctl_policy_files_load(files, line->value);
    return APP_OK;
}

static int
prove(struct ctl *ctl, struct ctl_policy_files *files)
{
    struct proving proving = { .ctl = ctl, .now = log_sink_now().wall, .files = files };
    if (!ctl_read(ctl, load_file, files)) {
        return ctl->exit_code;
    }
    if (files->tried_count == 0) {
        return options_fault(&ctl->line, "FILE is missing");
    }
    if (files->errors.error_count > 0) {
        return ctl_policy_refuse(ctl, &files->errors);
    }
    yaml_errors_destroy(&files->errors); /* their warnings are for `policy check` */
    if (!prove_all(&proving)) {
        return ctl_fail(ctl, "the asserts need too much memory");
    }
    tell_proofs(&proving);
    (void)fflush(stdout);
    yaml_errors_print(&files->errors, stderr);
    bool is_sound = proving.counts[PROVE_BROKEN] + proving.counts[PROVE_UNDECIDED] == 0;
    if (files->count > 1) {
        tell_left_out(&proving);
        ctl_policy_print_network(ctl, &proving.together, &files->arena);
        is_sound = ctl_policy_print_routes(ctl, &proving.together, &files->arena) && is_sound;
    }
    return is_sound ? APP_OK : APP_FAILED;
}

int
ctl_policy_prove(struct ctl *ctl)
{
    return ctl_policy_with_files(ctl, prove);
}
