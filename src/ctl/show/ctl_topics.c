/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_topics.c - `mpregctl topics` and `services`: what passes over links, and what does not and why. */
#include <string.h>

#include "core/wire/pubsub.h"
#include "ctl/common/ctl_keys.h"
#include "ctl/show/ctl_view.h"
#include "host/link/link.h"

static const char *const directions[] = { "export", "import" };

/* NULL: not given. */
struct question {
    const char *noun; /* "topic" or "service" */
    const char *link;
    const char *search;
    const char *name;
};

/* ---- Selection ---- */

/* Remove the items whose member `key` is not `wanted`. For a link, `key` is "name" or "link". */
static void
select_link(json_t *list, const char *key, const char *wanted)
{
    for (size_t i = json_array_size(list); wanted != NULL && i-- > 0;) {
        const json_t *item = json_array_get(list, i);
        if (!ctl_is(item, key, wanted) && !span_is(ctl_link_name(item, key), wanted)) {
            (void)json_array_remove(list, i);
        }
    }
}

static bool
is_asked(const struct question *question, const char *name)
{
    return (question->search == NULL || strcasestr(name, question->search) != NULL) &&
           (question->name == NULL || strcmp(name, question->name) == 0);
}

static void
select_names(json_t *list, const struct question *question)
{
    for (size_t i = json_array_size(list); i-- > 0;) {
        const json_t *item = json_array_get(list, i);
        if (!is_asked(question, ctl_text(item, question->noun)) &&
            !is_asked(question, ctl_text(item, "as"))) {
            (void)json_array_remove(list, i);
        }
    }
}

/* `link` is an item of /v1/links or of /v1/topics. */
static int
rank_of(const json_t *link, size_t direction)
{
    const json_t *topics = ctl_at(link, "topics") == NULL ? link : ctl_at(link, "topics");
    return 2 * ctl_flag(topics, direction == 0 ? "partner.carrying" : "carrying") +
           (ctl_is(link, "state", "up"));
}

/* A link with max_bridges is shown once: by the member that carries, else by the first one that is up. */
static bool
is_shown(const json_t *links, size_t index, size_t direction)
{
    const json_t *link = json_array_get(links, index);
    CTL_EACH (other, links) {
        if (span_equal(ctl_link_name(other, "name"), ctl_link_name(link, "name")) &&
            ctl_is(other, "bridge", ctl_text(link, "bridge")) &&
            rank_of(other, direction) + (other_at < index) > rank_of(link, direction)) {
            return false;
        }
    }
    return true;
}

bool
ctl_topics_lack_transit(const json_t *links, bool of_topics)
{
    const char *imports = of_topics ? "topics.import.accepts" : "services.has_rules.import";
    const char *exports = of_topics ? "topics.export.accepts" : "services.has_rules.export";
    CTL_EACH (link, links) {
        if (ctl_flag(link, of_topics ? "topics.transit" : "services.has_rules.transit")) {
            return false;
        }
    }
    CTL_EACH (source, links) {
        CTL_EACH (target, ctl_flag(source, imports) ? links : NULL) {
            if (ctl_flag(target, exports) &&
                !ctl_is(target, "federation", ctl_text(source, "federation"))) {
                return true;
            }
        }
    }
    return false;
}

/* ---- Verdicts on one name ---- */

/* Why a name does not cross a link of /v1/links; empty if it does. */
static const char *
find_obstacle(const json_t *link, size_t direction, const json_t *answer)
{
    const json_t *explanation = json_array_get(ctl_at(answer, "explanations"), 0);
    const char *topic = json_string_value(ctl_at(explanation, "advertisement.topic"));
    const json_t *owner = topic == NULL ? ctl_at(link, "services")
                                        : ctl_at(ctl_at(link, "topics"), directions[direction]);
    const char *reason = ctl_text(owner, "obstacle.reason");
    if (!ctl_is(explanation, "action", "accept")) {
        return ctl_text(explanation, "reason")[0] != '\0' ? ctl_text(explanation, "reason")
                                                          : "the rule rejects it";
    }
    CTL_EACH (note, ctl_at(answer, "notes")) {
        if (ctl_is(note, "id", "blocked_path")) {
            return "its path has a blocked federation";
        }
    }
    bool is_wanted = topic == NULL || direction != 0;
    CTL_EACH (pattern, is_wanted ? NULL : ctl_at(link, "topics.partner.wants")) {
        is_wanted =
            is_wanted || (json_is_string(pattern) &&
                             pubsub_topic_matches(span_from_text(json_string_value(pattern)),
                                 span_from_text(topic), false));
    }
    return reason[0] != '\0' || is_wanted ? reason : "the partner has no subscriber for it";
}

/* Import rules judge the partner's name, but operators know an import by its name here. */
static const char *
far_name(const struct question *question, const json_t *listed, const char *link_name)
{
    const json_t *items = ctl_at(listed, "services");
    CTL_EACH (link, ctl_at(listed, "links")) {
        if (json_array_size(items) == 0 && ctl_is(link, "name", link_name)) {
            items = ctl_at(link, "import.topics");
        }
    }
    CTL_EACH (item, items) {
        bool is_of_link = ctl_at(item, "link") == NULL || ctl_is(item, "link", link_name);
        if (is_of_link && !ctl_is(item, "direction", "export") &&
            ctl_is(item, "as", question->name)) {
            return ctl_text(item, question->noun);
        }
    }
    return question->name;
}

/* The path of a listed import with this name at the partner or here, as /v1/policy/explain takes it for the link. NULL: there is none. */
static json_t *
path_of(const struct question *question, const json_t *listed, const json_t *link, size_t direction)
{
    json_t *imports = json_array();
    json_t *text = NULL;
    CTL_EACH (item, ctl_at(listed, "services")) {
        (void)json_array_append_new(imports, ctl_is(item, "direction", "import")
                                                 ? ctl_keys_watch_copy(json_deep_copy(item), item)
                                                 : NULL);
    }
    CTL_EACH (each, ctl_at(listed, "links")) {
        (void)json_array_extend(imports, ctl_at(each, "import.topics"));
    }
    CTL_EACH (item, imports) {
        const json_t *path = ctl_at(item, "path");
        size_t count = json_array_size(path);
        const char *last = count == 0 ? NULL : json_string_value(json_array_get(path, count - 1));
        bool is_of_link = last != NULL && ctl_is(link, "federation", last);
        if (text != NULL || is_of_link != (direction == 1) ||
            (direction == 0 && !ctl_is(item, "as", question->name))) {
            continue;
        }
        for (size_t i = 0; i + direction < count; i++) {
            json_t *longer = json_sprintf("%s%s%s", i == 0 ? "" : json_string_value(text),
                i == 0 ? "" : ",", json_string_value(json_array_get(path, i)));
            json_decref(text);
            text = longer;
        }
    }
    json_decref(imports);
    return text;
}

/* NULL: reported. */
static json_t *
ask_verdicts(const struct ctl *ctl, const struct question *question, const json_t *links,
    const json_t *listed)
{
    struct ctl own = *ctl;
    json_t *verdicts = json_array();
    own.bridges = NULL;
    for (size_t i = 0; i < 2 * json_array_size(links); i++) {
        const json_t *link = json_array_get(links, i / 2);
        if (!is_shown(links, i / 2, i % 2)) {
            continue;
        }
        json_t *path = path_of(question, listed, link, i % 2);
        const char *const arguments[][2] = {
            { question->noun,
                i % 2 == 0 ? question->name : far_name(question, listed, ctl_text(link, "name")) },
            { "link", ctl_text(link, "name") }, { "direction", directions[i % 2] },
            { "path", json_string_value(path) }
        };
        json_t *answer = ctl_get_query(
            &own, "/v1/policy/explain", arguments, COUNT_OF(arguments), 4096, "NAME is too long");
        json_decref(path);
        const json_t *explanation = json_array_get(ctl_at(answer, "explanations"), 0);
        if (answer == NULL) {
            json_decref(verdicts);
            return NULL;
        }
        (void)json_array_append_new(
            verdicts, json_pack("{s:s,s:s,s:s,s:s,s:O?,s:s}", "link", ctl_text(link, "name"),
                          "direction", directions[i % 2], "action", ctl_text(explanation, "action"),
                          "rule", ctl_text(explanation, "rule"), "as",
                          ctl_at(ctl_at(explanation, "advertisement"), question->noun), "reason",
                          find_obstacle(link, i % 2, answer)));
        json_decref(answer);
    }
    return verdicts;
}

/* ---- Tables ---- */

/* clang-format off */
#define PLACE { "BRIDGE", "bridge", 0 }, { "LINK", "link", 0 }, { "DIRECTION", "direction", 0 }
static const struct ctl_column verdict_columns[] = { PLACE, { "VERDICT", "action", 0 }, { "RULE", "rule", 0 },
    { "AS", "as", 0 }, { "WHY NOT", "reason", 0 }, { 0 } };
static const struct ctl_column side_columns[] = { PLACE, { "CARRIER", "carrier", 4 }, { "PARTNER WANTS", "wants", 1 },
    { "PASSED", "results.passed", 0 }, { "LOST", "lost", 0 }, { "QUEUED", "queued_bytes", 3 },
    { "WHY NOT", "obstacle.reason", 0 }, { 0 } };
static const struct ctl_column stream_columns[] = { { "BRIDGE", "bridge", 0 }, { "LINK", "link", 0 }, { "STREAM", "rule", 0 },
    { "ACCEPTED", "accepted", 0 }, { "DELIVERED", "delivered", 0 }, { "WAITING", "waiting", 0 },
    { "OLDEST", "oldest_seconds", 1 }, { "LOST", "lost", 0 }, { "UNCERTAIN", "uncertain", 0 },
    { "RELEASED", "released", 2 }, { 0 } };
static const struct ctl_column backlog_columns[] = { { "BRIDGE", "bridge", 0 }, { "LINK", "link", 0 }, { "BACKLOG", "rule", 0 },
    { "WAITING", "waiting", 0 }, { "SIZE", "waiting_bytes", 1 }, { "OLDEST", "oldest_seconds", 3 }, { "FOR", "for_seconds", 4 },
    { "USED %", "used_percent", 2 }, { "DONE %", "done_percent", 0 }, { "LEFT", "seconds_left", 0 }, { "STATE", "reason", 0 }, { 0 } };
static const struct ctl_column loss_columns[] = { PLACE, { "LOST", "count", 0 }, { "RESULT", "result", 0 },
    { "REMEDY", "remedy", 0 }, { 0 } };
static const struct ctl_column rule_columns[] = { PLACE, { "RULE", "rule", 0 }, { "ACTION", "action", 2 },
    { "PATTERNS", "patterns", 0 }, { "SUBSCRIBERS", "subscribers", 0 }, { "PASSED", "passed", 0 },
    { "BYTES", "bytes", 3 }, { "DROPPED", "dropped", 1 }, { 0 } };
static const struct ctl_column way_columns[] = { { "BRIDGE", "bridge", 0 }, { "LINK", "link", 0 }, { "ORIGIN", "origin", 0 },
    { "PATH", "path", 1 }, { "WAY", "reason", 0 }, { 0 } };
#define TOPIC_USE { "AS", "as", 4 }, \
    { "RULE", "rule", 0 }, { "PASSED", "passed", 1 }, { "DROPPED", "dropped", 2 }, { "AGO", "seconds_ago", 3 }, \
    { "LAST RESULT", "reason", 0 }
static const struct ctl_column topic_columns[] = { PLACE, { "TOPIC", "topic", 0 }, TOPIC_USE, { 0 } };
static const struct ctl_column transit_columns[] = { PLACE, { "TOPIC", "topic", 0 }, { "ORIGIN", "origin", 1 }, TOPIC_USE, { 0 } };
static const struct ctl_column service_columns[] = { PLACE, { "SERVICE", "service", 0 }, { "AS", "as", 1 },
    { "ORIGIN", "origin", 2 }, { "PATH", "path", 3 }, { "PROTOCOL", "protocol", 4 }, { "PORT", "port", 2 }, { "TARGETS", "targets", 3 }, { "RULE", "rule", 0 },
    { "RESULT", "reason", 0 }, { 0 } };
/* clang-format on */

/* One table of all links and directions. `list` names a list of each direction; NULL: a row for the direction itself. */
static void
print_sides(const json_t *links, const char *list, const struct ctl_column *columns, bool is_below)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < 2 * json_array_size(links); i++) {
        const json_t *link = json_array_get(links, i / 2);
        json_t *side = ctl_at(link, directions[i % 2]);
        json_t *items = list == NULL ? json_pack("[O]", side) : json_incref(ctl_at(side, list));
        /* A bridge lists the losses with one session, which need not be the one that is shown. */
        CTL_EACH (item, columns == loss_columns || is_shown(links, i / 2, i % 2) ? items : NULL) {
            json_t *row = json_pack("{s:O*,s:s,s:s,s:O*,s:O*}", "bridge", ctl_at(link, "bridge"),
                "link", ctl_text(link, "name"), "direction", directions[i % 2], "wants",
                i % 2 == 0 ? ctl_at(link, "partner.wants") : NULL, "carrier",
                i % 2 == 1 ? ctl_at(link, "carrier") : NULL);
            (void)json_object_update(row, json_array_get(items, item_at));
            /* The row stands for the whole link. */
            if (list == NULL) {
                (void)json_object_update(row, ctl_at(side, "link_total"));
            }
            (void)json_array_append_new(rows, ctl_keys_watch_copy(row, item));
        }
        json_decref(items);
    }
    ctl_print_rows(rows, columns, is_below);
    json_decref(rows);
}

static bool
has_stream(const json_t *link, const char *rule_id)
{
    CTL_EACH (rule, ctl_at(link, "export.rules")) {
        if (ctl_is(rule, "rule", rule_id) && json_is_object(ctl_at(rule, "stream"))) {
            return true;
        }
    }
    return false;
}

/* A row for each item of the list that has books. A rule's books include its former backlog. */
static void
add_stream_rows(json_t *rows, const json_t *link, const char *list, bool is_former)
{
    CTL_EACH (rule, ctl_at(link, list)) {
        if (json_is_object(ctl_at(rule, "stream")) &&
            !(is_former && has_stream(link, ctl_text(rule, "rule")))) {
            json_t *row = json_pack("{s:O*,s:s,s:s}", "bridge", ctl_at(link, "bridge"), "link",
                ctl_text(link, "name"), "rule", ctl_text(rule, "rule"));
            (void)json_object_update(row, ctl_at(rule, "stream"));
            (void)json_array_append_new(rows, ctl_keys_watch_copy(row, ctl_at(rule, "stream")));
        }
    }
}

static void
print_gaps(const json_t *link)
{
    CTL_EACH (gap, ctl_at(link, "streams.gaps")) {
        ctl_print_line("%s: %s; publications between %s and %s may be missing",
            ctl_text(link, "name"), ctl_text(gap, "reason"), ctl_text(gap, "from"),
            ctl_text(gap, "until"));
    }
}

/* The books of each export rule that has accepted a publication, those of backlogs without a rule, and the gaps. */
static void
print_streams(const json_t *links)
{
    json_t *rows = json_array();
    CTL_EACH (link, links) {
        if (is_shown(links, link_at, 0)) {
            add_stream_rows(rows, link, "export.rules", false);
            add_stream_rows(rows, link, "streams.backlogs", true);
        }
    }
    ctl_print_rows(rows, stream_columns, true);
    json_decref(rows);
    CTL_EACH (link, links) {
        if (is_shown(links, link_at, 0)) {
            print_gaps(link);
        }
        for (size_t i = 0; i < COUNT_OF(directions); i++) {
            json_int_t count =
                json_integer_value(ctl_at(ctl_at(link, directions[i]), "passed_over"));
            if (count > 0) {
                ctl_print_line("%s: %" JSON_INTEGER_FORMAT
                               " kept publications reached no subscriber %s, while other topics of "
                               "their export rule had one",
                    ctl_text(link, "name"), count, i == 0 ? "there" : "here");
            }
        }
    }
}

static void
print_backlogs(const json_t *links)
{
    json_t *rows = json_array();
    CTL_EACH (link, links) {
        CTL_EACH (backlog, is_shown(links, link_at, 0) ? ctl_at(link, "streams.backlogs") : NULL) {
            json_t *row = ctl_keys_watch_copy(json_deep_copy(backlog), backlog);
            (void)json_object_update_new(
                row, json_pack("{s:O*,s:s}", "bridge", ctl_at(link, "bridge"), "link",
                         ctl_text(link, "name")));
            (void)json_array_append_new(rows, row);
        }
    }
    ctl_print_rows(rows, backlog_columns, true);
    json_decref(rows);
}

static void
print_note(const json_t *answer)
{
    if (ctl_at(answer, "note") != NULL) {
        ctl_print_line("%s", ctl_text(answer, "note"));
    }
}

/* Whether a recent topic has passed a hub. */
static bool
has_transit(const json_t *links)
{
    for (size_t i = 0; i < 2 * json_array_size(links); i++) {
        CTL_EACH (item, ctl_at(ctl_at(json_array_get(links, i / 2), directions[i % 2]), "topics")) {
            if (json_array_size(ctl_at(item, "path")) > 1) {
                return true;
            }
        }
    }
    return false;
}

static void
print_topics(const json_t *answer)
{
    const json_t *links = ctl_at(answer, "links");
    const json_t *verdicts = ctl_at(answer, "verdicts");
    if (verdicts != NULL) {
        ctl_print_rows(verdicts, verdict_columns, false);
    } else if (json_array_size(links) == 0) {
        ctl_print_line(
            "no topics pass: no policy in use has a section topics (docs/concepts/topics.md)");
    } else {
        print_sides(links, NULL, side_columns, false);
    }
    print_sides(links, "losses", loss_columns, true);
    print_streams(links);
    print_backlogs(links);
    print_sides(links, "ways", way_columns, true);
    print_sides(links, "rules", rule_columns, true);
    print_sides(links, "topics", has_transit(links) ? transit_columns : topic_columns, true);
    print_note(answer);
    ctl_print_skipped(answer);
}

/* The members of a link with max_bridges have the same records, which are shown once. */
static void
print_services(const json_t *answer)
{
    const json_t *verdicts = ctl_at(answer, "verdicts");
    json_t *rows = json_array();
    json_t *seen = json_object();
    CTL_EACH (item, ctl_at(answer, "services")) {
        json_t *row = ctl_keys_watch_copy(json_deep_copy(item), item);
        (void)json_object_set_new(
            row, "link", json_sprintf("%.*s", SPAN_ARGS(ctl_link_name(item, "link"))));
        char *key = json_dumps(row, 0);
        if (json_object_get(seen, key) == NULL) {
            (void)json_object_set_new(seen, key, json_true());
            (void)json_array_append(rows, row);
        }
        free(key);
        json_decref(row);
    }
    ctl_print_rows(verdicts == NULL ? rows : verdicts,
        verdicts == NULL ? service_columns : verdict_columns, false);
    ctl_print_rows(verdicts == NULL ? NULL : rows, service_columns, true);
    ctl_print_skipped(answer);
    CTL_EACH (item, ctl_at(answer, "obstacles")) {
        ctl_print_line("%s: %s", ctl_text(item, "link"), ctl_text(item, "reason"));
    }
    print_note(answer);
    json_decref(seen);
    json_decref(rows);
}

/* ---- The verbs ---- */

/* The bridge's answer about the selected `links` and names. NULL: reported. */
static json_t *
ask(const struct ctl *ctl, const struct question *question, const json_t *links, bool of_topics)
{
    json_t *answer = ctl_gather(ctl, of_topics ? "/v1/topics" : "/v1/services", NULL);
    select_link(ctl_at(answer, "links"), "name", question->link);
    select_link(ctl_at(answer, "services"), "link", question->link);
    select_names(ctl_at(answer, "services"), question);
    CTL_EACH (link, ctl_at(answer, "links")) {
        select_names(ctl_at(link, "export.topics"), question);
        select_names(ctl_at(link, "import.topics"), question);
    }
    (void)json_object_set_new(answer, "obstacles", of_topics ? NULL : json_array());
    CTL_EACH (link, of_topics ? NULL : links) {
        json_t *reason =
            is_shown(links, link_at, 0) ? ctl_at(link, "services.obstacle.reason") : NULL;
        (void)json_array_append_new(ctl_at(answer, "obstacles"),
            json_pack("{s:s,s:O}", "link", ctl_text(link, "name"), "reason", reason));
    }
    if (answer != NULL && question->name != NULL &&
        json_object_set_new(answer, "verdicts", ask_verdicts(ctl, question, links, answer)) != 0) {
        json_decref(answer);
        return NULL;
    }
    return answer;
}

static struct reason
list_links(const json_t *links)
{
    struct reason text;
    reason_set(
        &text, "%s", json_array_size(links) == 0 ? "this bridge has none" : "the links are: ");
    CTL_EACH (link, links) {
        if (strchr(ctl_text(link, "name"), '~') == NULL) {
            reason_add(&text, "%s%s", link_at == 0 ? "" : ", ", ctl_text(link, "name"));
        }
    }
    return text;
}

static int
show(struct ctl *ctl, void *owner)
{
    const struct question *question = owner;
    bool of_topics = strcmp(question->noun, "topic") == 0;
    json_t *all = ctl_get(ctl, "/v1/links", NULL);
    json_t *links = ctl_at(all, "links");
    int code = APP_FAILED;
    bool lacks_transit = ctl_topics_lack_transit(links, of_topics);
    const struct reason names = list_links(links);
    select_link(links, "name", question->link);
    if (all != NULL && question->link != NULL && json_array_size(links) == 0) {
        (void)ctl_fail(
            ctl, "there is no link %s; %s", value_quote(question->link).text, names.text);
    } else if (all != NULL) {
        json_t *answer = ask(ctl, question, links, of_topics);
        if (lacks_transit) {
            (void)json_object_set_new(answer, "note", json_string(CTL_NO_TRANSIT_TEXT));
        }
        code = ctl_present_part(ctl, answer, of_topics ? "links" : "services",
            of_topics ? print_topics : print_services,
            of_topics ? "only the last 128 topics of each link and direction are listed" : NULL);
    }
    json_decref(all);
    return code;
}

int
ctl_topics(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    struct question question = { .noun = strcmp(ctl->command->name, "topics") == 0 ? "topic"
                                                                                   : "service",
        .link = ctl_option(ctl, "link"),
        .search = ctl_option(ctl, "search"),
        .name = ctl->argument };
    return ctl_show(ctl, show, &question);
}
