/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_network.c - the ways between federations, as a table or as JSON.
 *
 * For each pair of federations there is at least one row: the ways by which borders lead from one to the other, as long as
 * something comes that far, or that there is none.
 */

#include <stdio.h>

#include "admin/common/admin_json.h"
#include "ctl/common/ctl.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/show/ctl_view.h"

#define TEXT_SIZE_MAX ((size_t)16 * 1024)

struct printing {
    const struct ctl *ctl;
    const struct policy_files *files;
    struct arena *arena;
    struct ctl_table table;
    enum policy_subject subject;
    struct span from;
    bool *reached; /* by member: there was a row for its federation */
};

/* ---- One row ---- */

static json_t *
json_of_steps(const struct policy_chain *chain, const struct policy_passage *passage)
{
    json_t *steps = json_array();
    for (uint32_t i = 0; passage->passing == POLICY_PASSES && i < chain->step_count; i++) {
        struct span where = chain->federations[(i + 1) / 2];
        (void)json_array_append_new(
            steps, json_pack("{s:o,s:s,s:o,s:o}", "federation", admin_text(where), "direction",
                       i % 2 == 0 ? "export" : "import", "rule", admin_text(passage->rule_ids[i]),
                       policy_subject_noun(chain->subject), admin_text(passage->names[i])));
    }
    return steps;
}

static void
print_line(const struct policy_chain *chain, const struct policy_passage *passage, bool is_loop)
{
    uint32_t last = chain->federation_count - 1;
    bool passes = passage->passing == POLICY_PASSES;
    json_t *through = json_array();
    for (uint32_t i = 1; i < last; i++) {
        (void)json_array_append_new(through, admin_text(chain->federations[i]));
    }
    /* null: it is not known. */
    json_t *known =
        passage->passing == POLICY_PASSES_UNDECIDED ? json_null() : json_boolean(passes);
    ctl_print_json(json_pack("{s:s*,s:o,s:o,s:o,s:b,s:o,s:o,s:o,s:s?}", "section",
        chain->subject == POLICY_FUNCTIONS ? NULL : policy_subject_name(chain->subject), "from",
        admin_text(chain->federations[0]), "to", admin_text(chain->federations[last]), "through",
        through, "loop", is_loop, "passes", known, policy_subject_noun(chain->subject),
        passes ? admin_text(passage->in.identity.name) : json_null(), "steps",
        json_of_steps(chain, passage), "why",
        passage->passing == POLICY_PASSES_UNDECIDED ? prove_doubt_text(passage->doubt) : NULL));
}

/* "a.x -> us.a.x by 'out' -> us.a.x by 'in'". */
static void
write_steps(const struct policy_chain *chain, const struct policy_passage *passage, struct buf *out)
{
    if (passage->passing == POLICY_PASSES_UNDECIDED) {
        buf_add_text(out, prove_doubt_text(passage->doubt));
    }
    if (passage->passing != POLICY_PASSES) {
        return;
    }
    buf_add(out, passage->in.identity.name);
    for (uint32_t i = 0; i < chain->step_count; i++) {
        buf_add_text(out, " -> ");
        buf_add(out, passage->names[i]);
        buf_add_text(out, " by '");
        buf_add(out, passage->rule_ids[i]);
        buf_add_text(out, "'");
    }
}

static void
add_row(struct printing *printing, const struct policy_chain *chain,
    const struct policy_passage *passage, bool is_loop)
{
    struct buf parts[4]; /* from, to, through, steps */
    uint32_t last = chain->federation_count - 1;
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_init(&parts[i], printing->arena->mem, TEXT_SIZE_MAX);
    }
    buf_add(&parts[0], chain->federations[0]);
    buf_add(&parts[1], chain->federations[last]);
    for (uint32_t i = 1; i < last; i++) {
        buf_add_text(&parts[2], i > 1 ? ", " : "");
        buf_add(&parts[2], chain->federations[i]);
    }
    write_steps(chain, passage, &parts[3]);
    const char *result = is_loop && passage->passing == POLICY_PASSES
                             ? "loop"
                             : policy_passing_name(passage->passing);
    CTL_ROW(&printing->table, ctl_policy_text(&parts[0]), ctl_policy_text(&parts[1]),
        ctl_policy_text(&parts[2]), result, ctl_policy_text(&parts[3]));
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_destroy(&parts[i]);
    }
}

static void
print_way(void *host, const struct policy_chain *chain, const struct policy_passage *passage,
    bool is_loop)
{
    struct printing *printing = host;
    const struct policy_network *network = &printing->files->network;
    struct span last = chain->federations[chain->federation_count - 1];
    /* That nothing comes back is as it should be. */
    if (is_loop && passage->passing == POLICY_PASSES_NOTHING) {
        return;
    }
    for (uint32_t i = 0; i < network->member_count; i++) {
        if (span_equal(network->members[i].federation, last)) {
            printing->reached[i] = true;
        }
    }
    if (printing->ctl->json) {
        print_line(chain, passage, is_loop);
    } else {
        add_row(printing, chain, passage, is_loop);
    }
}

/* ---- All of them ---- */

/* Federations to which no border led that anything crosses. */
static void
print_unreached(struct printing *printing)
{
    const struct policy_network *network = &printing->files->network;
    const struct policy_passage nothing = { .passing = POLICY_PASSES_NOTHING };
    for (uint32_t i = 0; i < network->member_count; i++) {
        struct span to = network->members[i].federation;
        struct policy_chain chain = { .subject = printing->subject,
            .federations = { printing->from, to },
            .federation_count = 2 };
        if (policy_network_is_first(network, i) && !printing->reached[i] &&
            !span_equal(to, printing->from)) {
            print_way(printing, &chain, &nothing, false);
        }
    }
}

static void
print_subject(const struct ctl *ctl, const struct policy_files *files, enum policy_subject subject,
    struct arena *arena)
{
    static const char *const example_titles[] = { "EXAMPLE", "EXAMPLE OF A TOPIC",
        "EXAMPLE OF A SERVICE" };
    const struct policy_network *network = &files->network;
    struct printing printing = { .ctl = ctl, .files = files, .arena = arena, .subject = subject };
    struct policy_tour tour = { .network = network,
        .subject = subject,
        .arena = arena,
        .first_member = POLICY_ANY_MEMBER,
        .visit = print_way,
        .host = &printing };
    CTL_TABLE(&printing.table, "FROM", "TO", "THROUGH", "RESULT", example_titles[subject]);
    bool whole = true;
    for (uint32_t i = 0; i < network->member_count && whole; i++) {
        printing.from = network->members[i].federation;
        printing.reached = arena_take(arena, network->member_count * sizeof(bool));
        if (policy_network_is_first(network, i) && printing.reached != NULL) {
            whole = policy_network_tour(&tour, printing.from);
            if (whole) {
                print_unreached(&printing);
            }
        }
    }
    ctl_table_show_below(&printing.table);
    if (!whole) {
        (void)fprintf(stderr,
            "%s: these are the first %u chains between federations; name fewer files to see "
            "others\n",
            ctl->program, POLICY_CHAINS_MAX);
    }
}

void
ctl_policy_print_network(
    const struct ctl *ctl, const struct policy_files *files, struct arena *arena)
{
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        bool is_used = subject == POLICY_FUNCTIONS;
        for (uint32_t i = 0; i < files->network.member_count; i++) {
            is_used = is_used || policy_section(files->network.members[i].policy, subject) != NULL;
        }
        if (is_used) {
            print_subject(ctl, files, subject, arena);
        }
    }
}
