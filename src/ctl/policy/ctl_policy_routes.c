/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_routes.c - the findings of policy_routes.h in words, for `mpregctl policy prove`. */
#include <stdio.h>

#include "admin/common/admin_json.h"
#include "config/value/value.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/show/ctl_view.h"
#include "policy/prove/policy_routes.h"

#define TEXT_SIZE_MAX ((size_t)16 * 1024)

struct printing {
    const struct ctl *ctl;
    struct wall since;
    struct buf text;
    size_t count;
    bool is_refused;
};

static void
add_text(struct buf *out, const char *before, struct span text)
{
    buf_add_text(out, before);
    buf_add(out, text);
}

/* "directly", "through a, b" */
static void
add_route(struct buf *out, const char *before, const struct policy_chain *route)
{
    buf_add_text(out, before);
    buf_add_text(out, route->federation_count == 2 ? "directly" : "");
    for (uint32_t i = 1; i + 1 < route->federation_count; i++) {
        add_text(out, i == 1 ? "through " : ", ", route->federations[i]);
    }
}

/* "export rule 'x' of hub" */
static void
add_rule(struct buf *out, const struct policy_chain *route, uint32_t step, struct span rule_id)
{
    buf_add_text(out, policy_side_name(POLICY_FUNCTIONS, policy_chain_direction(step)));
    add_text(out, " rule '", rule_id);
    add_text(out, "' of ", route->federations[(step + 1) / 2]);
}

static void
write_difference(struct printing *printing, const struct policy_route_finding *finding)
{
    static const char *const consequences[] = {
        [POLICY_ROUTE_FIRST] = ". That path is used first, so the topic does not arrive",
        [POLICY_ROUTE_EQUAL] = ". Either path may be in use, so the topic may not arrive",
        [POLICY_ROUTE_SPARE] =
            ". The topic stops arriving when that path takes over after a failure",
    };
    const struct policy_difference *difference = finding->difference;
    struct buf *out = &printing->text;
    if (difference->at.ns != printing->since.ns) {
        add_text(out, "at ", span_from_text(value_write_time(difference->at).text));
        buf_add_text(out, ", ");
    }
    add_text(out, "topic ", difference->name);
    add_route(out, " passes ", finding->route);
    if (finding->issue == POLICY_ROUTE_RENAMED) {
        add_text(out, " as ", difference->arrives_as);
        add_route(out, ", but ", finding->other);
        add_text(out, " as ", difference->other_name);
        buf_add_text(out, ". Its name changes with the path");
        return;
    }
    add_route(out, ", but not ", finding->other);
    buf_add_text(out, ", where ");
    add_rule(out, finding->other, difference->step, difference->rule_id);
    buf_add_text(out, " rejects it");
    buf_add_text(out, consequences[finding->use]);
}

static void
write_partial_keep(struct buf *out, const struct policy_route_finding *finding)
{
    const char *separator = ", but keep is on only some hops. It is missing in ";
    add_text(out, "topic ", finding->passage->in.identity.name);
    add_route(out, " passes ", finding->route);
    for (uint32_t i = 0; i < finding->route->step_count; i++) {
        if ((finding->steps_without_keep >> i & 1) != 0) {
            buf_add_text(out, separator);
            add_rule(out, finding->route, i, finding->passage->rule_ids[i]);
            separator = ", ";
        }
    }
    buf_add_text(out, ". A hop keeps publications only if its export and its import have keep");
}

/* Write the text of the finding, and return its name in JSON. */
static const char *
write_finding(struct printing *printing, const struct policy_route_finding *finding)
{
    struct buf *out = &printing->text;
    switch (finding->issue) {
    case POLICY_ROUTE_MISSING:
        write_difference(printing, finding);
        return "does_not_arrive";
    case POLICY_ROUTE_RENAMED:
        write_difference(printing, finding);
        return "renamed";
    case POLICY_ROUTE_UNDECIDED:
        add_route(out, "it is undecided whether all topics that pass ", finding->route);
        add_route(out, " also pass ", finding->other);
        add_text(out, ": ", span_from_text(prove_doubt_text(finding->doubt)));
        return "undecided";
    case POLICY_ROUTE_PINNED:
        add_route(
            out, "keep in an import rule fixes the path, so topics come only ", finding->route);
        add_route(out, ". They do not come ", finding->other);
        buf_add_text(out, ", even while the fixed path is down");
        return "pinned";
    case POLICY_ROUTE_KEEP_CONFLICT:
        add_route(out, "import rules have keep for topics that come ", finding->route);
        add_route(out, " and for those that come ", finding->other);
        buf_add_text(out,
            ". Two backlogs of one origin would deliver publications twice, so keep allows one "
            "path. "
            "Remove keep for one of the two partners, or limit its rule with match.origin");
        return "keep_conflict";
    case POLICY_ROUTE_KEEP_UNUSED:
        add_route(out, "an import rule has keep for topics that come ", finding->route);
        buf_add_text(out, ", but the direct link is used first and has no keep. So nothing is kept "
                          "while the receiver is away. Add keep to the direct link");
        return "keep_unused";
    case POLICY_ROUTE_KEEP_PARTIAL:
        write_partial_keep(out, finding);
        return "keep_partial";
    }
    return "unknown";
}

/* The federations between the ends. null: there is no route. */
static json_t *
describe_through(const struct policy_chain *route)
{
    return route == NULL ? json_null()
                         : admin_texts(&(const struct text_list){
                               &route->federations[1], route->federation_count - 2 });
}

static void
print_finding(void *host, const struct policy_route_finding *finding)
{
    struct printing *printing = host;
    const struct policy_chain *route = finding->route;
    const struct span origin = route->federations[0];
    const struct span destination = route->federations[route->federation_count - 1];
    const bool is_refused = finding->issue == POLICY_ROUTE_KEEP_CONFLICT;
    const struct span topic = finding->difference != NULL ? finding->difference->name
                              : finding->passage != NULL  ? finding->passage->in.identity.name
                                                          : SPAN_NONE;
    buf_reset(&printing->text);
    const char *name = write_finding(printing, finding);
    const char *text = ctl_policy_text(&printing->text);
    if (printing->ctl->json) {
        ctl_print_json(json_pack("{s:s,s:o,s:o,s:o,s:o,s:o,s:s}", "finding", name, "origin",
            admin_text(origin), "federation", admin_text(destination), "topic",
            admin_text_or_null(topic), "way", describe_through(route), "other_way",
            describe_through(finding->other), "text", text));
    } else {
        (void)fputs(printing->count == 0 ? "\n" : "", stdout);
        (void)printf("%s: from %.*s to %.*s, %s.\n", is_refused ? "refused" : "warning",
            SPAN_ARGS(origin), SPAN_ARGS(destination), text);
    }
    printing->count++;
    printing->is_refused = printing->is_refused || is_refused;
}

bool
ctl_policy_print_routes(
    const struct ctl *ctl, const struct policy_files *files, struct arena *arena)
{
    struct printing printing = {
        .ctl = ctl, .since = files->network.since, .text = ctl_buf(TEXT_SIZE_MAX)
    };
    const struct policy_route_check check = { &files->network, arena, print_finding, &printing };
    if (!policy_routes_check(&check)) {
        (void)fprintf(stderr,
            "%s: not all paths of topics were compared, since there are too many; name fewer "
            "files\n",
            ctl->program);
    }
    buf_destroy(&printing.text);
    return !printing.is_refused;
}
