/* SPDX-License-Identifier: Apache-2.0 */
/* admin_silences.c - see admin_silences.h. */
#include "admin/federation/admin_silences.h"

#include "admin/views/admin_bridge.h"
#include "base/printable.h"
#include "core/wire/pubsub.h"

#define DAY_MS INT64_C(86400000)

/* A sibling's clock may be ahead by this much. */
#define CLOCK_SLACK_MS DAY_MS

static const char *const kinds[] = { "partner", "function", "topic", "bridge" };

static int64_t
until_ms_of(const json_t *entry)
{
    return json_integer_value(json_object_get(entry, "until_ms"));
}

static bool
has_ended(const json_t *entry)
{
    return json_is_true(json_object_get(entry, "ended"));
}

static bool
has_expired(const json_t *entry, struct wall now)
{
    return until_ms_of(entry) <= now.ns / (int64_t)MS_NS;
}

void
admin_silences_begin(struct admin_bridge *admin)
{
    admin->alerts.silences = (struct admin_silences){ .set = json_object() };
    admin->siblings.channel.silences = admin->alerts.silences.set;
    admin->siblings.channel.on_silences = admin_silences_merge;
}

void
admin_silences_end(struct admin_silences *silences)
{
    json_decref(silences->set);
    json_decref(silences->active);
    *silences = (struct admin_silences){ .set = NULL };
}

/* ---- What is silenced ---- */

static struct reason
key_of(const char *kind, struct span name)
{
    struct reason key;
    reason_set(&key, "%s %.*s", kind, SPAN_ARGS(name));
    return key;
}

static bool
is_active(const struct admin_silences *silences, const char *kind, struct span name)
{
    return name.size > 0 && json_object_size(silences->active) > 0 &&
           json_object_get(silences->active, key_of(kind, name).text) != NULL;
}

void
admin_silences_update(struct admin_bridge *admin, struct wall now)
{
    struct admin_silences *silences = &admin->alerts.silences;
    const char *id = NULL;
    const json_t *entry = NULL;
    void *next = NULL;
    json_decref(silences->active);
    silences->active = json_object_size(silences->set) == 0 ? NULL : json_object();
    json_object_foreach_safe(silences->set, next, id, entry)
    {
        if (has_expired(entry, now)) {
            (void)json_object_del(silences->set, id);
        } else if (!has_ended(entry)) {
            (void)json_object_set_new(silences->active,
                key_of(admin_get_text(entry, "kind"), admin_get_span(entry, "name")).text,
                json_true());
        }
    }
    for (uint32_t i = 0;
         json_object_size(silences->active) > 0 && admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (is_active(silences, "partner", link.federation)) {
            (void)json_object_set_new(
                silences->active, key_of("link", link.name).text, json_true());
        }
    }
}

/* Whether `pattern` matches all topics of `other`. A "*" must not pass for a match of the other's "#". */
static bool
pattern_covers(struct span pattern, struct span other)
{
    size_t hash_at = span_find(other, '#');
    if (hash_at == other.size) {
        return pubsub_topic_matches(pattern, other, false);
    }
    const struct span head = span_part(other, 0, hash_at > 0 ? hash_at - 1 : 0);
    return span_equal(pattern, other) || (span_find(pattern, '#') == pattern.size - 1 &&
                                             pubsub_topic_matches(pattern, head, false));
}

static bool
covers_topic(const struct admin_silences *silences, struct span topic)
{
    const struct span prefix = SPAN("topic ");
    const char *key = NULL;
    const json_t *value = NULL;
    json_object_foreach(silences->active, key, value)
    {
        const struct span text = span_from_text(key);
        if (span_starts_with(text, prefix) &&
            pattern_covers(span_after(text, prefix.size), topic)) {
            return true;
        }
    }
    return false;
}

bool
admin_silences_cover(const struct admin_bridge *admin, struct silence_subject subject)
{
    const struct admin_silences *silences = &admin->alerts.silences;
    return is_active(
               silences, "bridge", subject.sibling.size > 0 ? subject.sibling : admin->name) ||
           is_active(silences, "link", subject.link) ||
           is_active(silences, "function", subject.function) ||
           (subject.topic.size > 0 && covers_topic(silences, subject.topic));
}

bool
admin_silences_name_function(const struct admin_bridge *admin, struct span name)
{
    return is_active(&admin->alerts.silences, "function", name);
}

/* ---- Entries ---- */

static json_t *
cut_text(const json_t *object, const char *key)
{
    return admin_text_or_null(printable_cut(admin_get_span(object, key), SILENCE_TEXT_SIZE_MAX));
}

bool
admin_silences_insert(struct admin_silences *silences, const struct silence *silence)
{
    json_t *entry = json_pack("{s:s,s:o,s:I,s:o,s:o,s:b}", "kind", silence->kind, "name",
        admin_text(silence->name), "until_ms", (json_int_t)silence->until_ms, "author",
        cut_text(silence->source, "author"), "comment", cut_text(silence->source, "comment"),
        "ended", false);
    return json_object_set_new(silences->set, silence->id, json_memory_keep(entry)) == 0;
}

json_t *
admin_silences_describe(const struct admin_silences *silences, const char *id)
{
    const json_t *entry = json_object_get(silences->set, id);
    return json_pack("{s:s,s:O,s:O,s:o,s:O,s:O}", "id", id, "kind", json_object_get(entry, "kind"),
        "name", json_object_get(entry, "name"), "until",
        admin_time((struct wall){ until_ms_of(entry) * (int64_t)MS_NS }), "author",
        json_object_get(entry, "author"), "comment", json_object_get(entry, "comment"));
}

json_t *
admin_silences_list(const struct admin_silences *silences, struct wall now)
{
    json_t *list = json_array();
    const char *id = NULL;
    const json_t *entry = NULL;
    json_object_foreach(silences->set, id, entry)
    {
        if (!has_ended(entry) && !has_expired(entry, now)) {
            (void)json_array_append_new(list, admin_silences_describe(silences, id));
        }
    }
    return list;
}

json_t *
admin_silences_describe_change(const json_t *silence)
{
    const char *comment = admin_get_text(silence, "comment");
    return json_pack("{s:s++,s:[o]}", "subject", admin_get_text(silence, "kind"), " ",
        admin_get_text(silence, "name"), "difference",
        json_sprintf("silence %s until %s%s%s", admin_get_text(silence, "id"),
            admin_get_text(silence, "until"), comment[0] == '\0' ? "" : ": ", comment));
}

/* The entry is replaced, since the stored state compares itself with a shallow copy of the set. */
bool
admin_silences_cancel(struct admin_silences *silences, const char *id)
{
    json_t *set = silences->set;
    json_t *entry = json_copy(json_object_get(set, id));
    (void)json_object_set_new(entry, "ended", json_true());
    return json_object_set_new(set, id, json_memory_keep(entry)) == 0;
}

/* ---- Silences of siblings ---- */

static bool
is_valid(const char *id, const json_t *entry, struct wall now)
{
    size_t name_size = admin_get_span(entry, "name").size;
    return strlen(id) <= SILENCE_TEXT_SIZE_MAX && name_size > 0 &&
           name_size <= SILENCE_TEXT_SIZE_MAX &&
           span_is_one_of(admin_get_span(entry, "kind"), kinds, COUNT_OF(kinds)) &&
           !has_expired(entry, now) &&
           until_ms_of(entry) <=
               now.ns / (int64_t)MS_NS + SILENCE_DAYS_MAX * DAY_MS + CLOCK_SLACK_MS;
}

static void
report_learned(struct admin_bridge *admin, const char *id, const char *via)
{
    const json_t *entry = json_object_get(admin->alerts.silences.set, id);
    if (via == NULL || admin->blocks.audit == NULL) {
        return;
    }
    json_t *silence = admin_silences_describe(&admin->alerts.silences, id);
    json_t *record = json_pack("{s:s,s:s,s:O?,s:s}", "action",
        has_ended(entry) ? "silences.end" : "silences.add", "outcome", "applied", "author",
        has_ended(entry) ? NULL : json_object_get(entry, "author"), "via", via);
    (void)json_object_update_new(record, admin_silences_describe_change(silence));
    json_decref(silence);
    admin->blocks.audit(admin, record);
}

/* Without memory an entry is left out, and the next round brings it again. */
void
admin_silences_merge(void *self, json_t *other, const char *via)
{
    struct admin_bridge *admin = self;
    json_t *set = admin->alerts.silences.set;
    const char *id = NULL;
    const json_t *theirs = NULL;
    json_object_foreach(other, id, theirs)
    {
        const struct silence silence = { id, admin_get_text(theirs, "kind"),
            admin_get_span(theirs, "name"), until_ms_of(theirs), theirs };
        bool is_new = json_object_get(set, id) == NULL && json_object_size(set) < SILENCES_MAX &&
                      is_valid(id, theirs, admin_now(admin).wall) &&
                      admin_silences_insert(&admin->alerts.silences, &silence);
        const json_t *ours = json_object_get(set, id);
        bool ends = ours != NULL && !has_ended(ours) && has_ended(theirs) &&
                    admin_silences_cancel(&admin->alerts.silences, id);
        /* A silence that had ended before this bridge heard of it has changed nothing here. */
        if (is_new != ends) {
            report_learned(admin, id, via);
        }
    }
}
