/* SPDX-License-Identifier: Apache-2.0 */
/* record.c - the subjects of the record. They get half of its size, and their marks the other. */
#include "admin/stability/record.h"

#include <stdlib.h>

#include "admin/stability/record_parts.h"
#include "base/pack.h"
#include "core/limits.h"

/* Removed links keep their past. */
#define LINKS_MAX ((size_t)4 * RIB_LINKS_MAX)

/* How many of the longest-gone functions an eviction searches for one that was never called. */
#define EVICTION_SEARCH 16

/* The most versions recorded for one import and link: enough for 13 months of daily deployment. */
#define VERSIONS_MAX 512u

const char *
record_reason_name(uint32_t reason)
{
    static const char *const names[] = { "up", "stalled", "unreachable", "partner_stopped",
        "partner_closed", "cut_off", "bridge_down", "unknown", "absent", "retired" };
    CHECK(reason < RECORD_UP + COUNT_OF(names));
    return reason < RECORD_UP ? prune_reason_name((enum prune_reason)reason)
                              : names[reason - RECORD_UP];
}

const char *
record_party_name(uint32_t party)
{
    static const char *const names[RECORD_PARTY_COUNT] = { NULL, "cluster", "bridge", "path",
        "partner_bridge", "partner_cluster" };
    return party < RECORD_PARTY_COUNT ? names[party] : NULL;
}

/* ---- Finding ---- */

static uint64_t
hash_function(const struct hash_key *hash_key, const struct record_key *key)
{
    uint64_t hash = hash_fold(hash_key, key->kind, key->name);
    return key->version.size == 0 ? hash : hash_fold(hash_key, hash, key->version);
}

uint64_t
record_subject_id(const struct record_key *key)
{
    return hash_fold(RECORD_OPEN_KEY, hash_function(RECORD_OPEN_KEY, key), key->link);
}

static bool
is_same_function(const void *item, const void *key)
{
    const struct record_key *a = &((const struct record_subject *)item)->key;
    const struct record_key *b = key;
    return a->kind == b->kind && span_equal(a->name, b->name) && span_equal(a->version, b->version);
}

struct record_link *
record_find_link(const struct record *record, struct span name)
{
    return record == NULL
               ? NULL
               : map_find(&record->links_by_name, hash_bytes(&record->hash_key, name), &name);
}

struct record_subject *
record_find(const struct record *record, const struct record_key *key)
{
    const struct record_link *link = record_find_link(record, key->link);
    if (link == NULL) {
        return NULL;
    }
    return key->kind == RECORD_LINK
               ? link->subject
               : map_find(&link->functions, hash_function(&record->hash_key, key), key);
}

struct record_subject *
record_find_import(const struct record *record, struct span name)
{
    return map_find(&record->imports, hash_bytes(&record->hash_key, name), &name);
}

struct record_subject *
record_find_source(const struct record *record, struct span link, struct span source)
{
    const struct record_link *found = record_find_link(record, link);
    return found == NULL
               ? NULL
               : map_find(&found->sources, hash_bytes(&record->hash_key, source), &source);
}

/* ---- Changes ---- */

void
record_note_change(struct record *record, struct record_subject *subject)
{
    subject->revision = ++record->revision;
    list_move(&record->revisions, &subject->in_revisions);
    list_move(&record->unreported, &subject->in_unreported);
    if (subject->key.kind == RECORD_LINK) {
        record->segments_of = NULL;
        list_move_all(&record->unreported, &subject->link->undecided);
    }
}

void
record_note_removal(struct record *record, uint64_t id)
{
    if (record->is_stored) {
        buf_add(&record->removed, span_from(&id, sizeof(id)));
    }
}

void
record_note_loss(struct record *record, struct record_subject *subject, struct window time)
{
    if (time.since_ms < time.until_ms && !window_includes(subject->lost, time)) {
        subject->lost = window_join(subject->lost, time);
        record_note_change(record, subject);
    }
}

void
record_note_overflow(struct record *record, struct record_link *link, int64_t at_ms)
{
    record->dropped++;
    if (link != NULL) {
        record_note_loss(record, link->subject, (struct window){ at_ms, at_ms + 1 });
    }
}

struct window
record_dropped_time(const struct record_subject *subject)
{
    return subject->fold_count == 0
               ? subject->lost
               : window_join(subject->lost,
                     (struct window){ subject->folds[0].time.since_ms, subject->floor_ms });
}

static void
account(struct record *record, struct record_link *link, size_t old_size, size_t size)
{
    link->size = link->size - old_size + size;
    record->subjects_size = record->subjects_size - old_size + size;
}

static int64_t
last_change_ms(const struct record_subject *subject)
{
    return subject->mark_count == 0 ? INT64_MAX : subject->marks[subject->mark_count - 1].at_ms;
}

static void
index_source(struct record *record, struct record_subject *subject)
{
    struct map *sources = &subject->link->sources;
    uint64_t hash = hash_bytes(&record->hash_key, subject->source);
    const struct record_subject *other = map_find(sources, hash, &subject->source);
    if (other == NULL) {
        record->dropped += !map_insert(sources, hash, subject);
    } else if (last_change_ms(other) <= last_change_ms(subject)) {
        (void)map_replace(sources, hash, &subject->source, subject);
    }
}

void
record_set_text(
    struct record *record, struct record_subject *subject, struct span *member, struct span text)
{
    if (span_equal(*member, text)) {
        return;
    }
    bool fits = text.size <= NAME_SIZE_MAX &&
                record->subjects_size - member->size + text.size <= record->size_max / 2;
    const struct span copy = mem_copy(&record->mem, fits ? text : SPAN_NONE);
    account(record, subject->link, member->size, copy.size);
    bool is_indexed = member == &subject->source && subject->key.kind == RECORD_IMPORT &&
                      subject->key.version.size == 0;
    struct map *sources = &subject->link->sources;
    if (is_indexed && record_find_source(record, subject->key.link, *member) == subject) {
        (void)map_remove(sources, hash_bytes(&record->hash_key, *member), member);
    }
    mem_give_copy(&record->mem, *member);
    *member = copy;
    if (is_indexed && copy.size > 0) {
        index_source(record, subject);
    }
}

void
record_note_use(struct record *record, struct record_subject *subject, uint32_t day)
{
    if (day > subject->last_used_day || (day > 0 && day < subject->first_used_day)) {
        subject->first_used_day = subject->first_used_day == 0 || day < subject->first_used_day
                                      ? day
                                      : subject->first_used_day;
        subject->last_used_day = day > subject->last_used_day ? day : subject->last_used_day;
        record_note_change(record, subject);
    }
}

/* ---- Adding and removing ---- */

static size_t
size_of(const struct record_key *key)
{
    return sizeof(struct record_subject) + key->name.size + key->version.size;
}

static struct record_subject *
create_subject(struct record *record, struct record_link *link, const struct record_key *key)
{
    struct record_subject *subject = mem_take(&record->mem, size_of(key));
    if (subject == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(subject + 1, key->name.size + key->version.size);
    subject->key = (struct record_key){ .kind = key->kind, .link = link->name };
    subject->key.name = pack_text(&packer, key->name);
    subject->key.version = pack_text(&packer, key->version);
    subject->link = link;
    list_init(&subject->in_revisions);
    list_init(&subject->in_gone);
    list_init(&subject->in_unreported);
    list_init(&subject->namesakes);
    list_init(&subject->in_touched);
    account(record, link, 0, size_of(key));
    record_note_change(record, subject);
    return subject;
}

static void
free_subject(struct record *record, struct record_subject *subject)
{
    record_set_text(record, subject, &subject->source, SPAN_NONE);
    record_set_text(record, subject, &subject->rule, SPAN_NONE);
    record_set_text(record, subject, &subject->renamed_to, SPAN_NONE);
    record_set_text(record, subject, &subject->arrivals, SPAN_NONE);
    record->fold_count -= subject->fold_count;
    mem_give(&record->mem, subject->folds, subject->fold_count * sizeof(*subject->folds));
    list_remove(&subject->in_revisions);
    list_remove(&subject->in_gone);
    list_remove(&subject->in_unreported);
    list_remove(&subject->namesakes);
    list_remove(&subject->in_touched);
    record->mark_count -= subject->mark_count;
    account(record, subject->link, size_of(&subject->key), 0);
    mem_give(&record->mem, subject->marks, subject->mark_capacity * sizeof(*subject->marks));
    mem_give(&record->mem, subject, size_of(&subject->key));
}

void
record_remove_function(struct record *record, struct record_subject *subject)
{
    const struct record_key *key = &subject->key;
    uint64_t hash = hash_bytes(&record->hash_key, key->name);
    if (record_find_import(record, key->name) == subject) {
        (void)(list_empty(&subject->namesakes) ? map_remove(&record->imports, hash, &key->name)
                                               : map_replace(&record->imports, hash, &key->name,
                                                     record_next_namesake(subject)));
    }
    (void)map_remove(&subject->link->functions, hash_function(&record->hash_key, key), key);
    record_note_removal(record, record_subject_id(key));
    free_subject(record, subject);
}

static struct record_link *
ensure_link(struct record *record, struct span name)
{
    struct record_link *link = record_find_link(record, name);
    if (link != NULL || record->links_by_name.count == LINKS_MAX) {
        return link;
    }
    uint64_t hash = hash_bytes(&record->hash_key, name);
    link = map_insert_new(&record->links_by_name, hash, sizeof(*link), name);
    if (link == NULL) {
        return NULL;
    }
    list_init(&link->undecided);
    link->subject = create_subject(record, link, &(struct record_key){ .kind = RECORD_LINK });
    if (link->subject == NULL) {
        mem_give(&record->mem, map_remove(&record->links_by_name, hash, &name),
            sizeof(*link) + name.size);
        return NULL;
    }
    map_init(&link->functions, &record->mem, is_same_function);
    map_init_by_text(&link->sources, &record->mem, offsetof(struct record_subject, source));
    list_init(&link->gone);
    list_push(&record->links, &link->in_all);
    return link;
}

/* The last quarter of the subjects' size is divided equally, so that no link can take all of it. */
static bool
has_capacity(const struct record *record, const struct record_link *link, size_t size)
{
    size_t quarter = record->size_max / 8;
    bool is_within_share = link->size + size <= quarter / record->links_by_name.count;
    return record->subjects_size + size <= (is_within_share ? 4 : 3) * quarter;
}

/* The totals of its link lose what it has counted. */
static void
displace(struct record *record, struct record_subject *subject)
{
    struct window time = record_dropped_time(subject);
    if (subject->mark_count > 0) {
        time = window_join(
            time, (struct window){ subject->marks[0].at_ms, last_change_ms(subject) + 1 });
    }
    record_note_loss(record, subject->link->subject, time);
    record_remove_function(record, subject);
}

/* false: the link has no function that is gone and has been reported. */
static bool
evict(struct record *record, const struct record_link *link)
{
    struct record_subject *victim = NULL;
    int searched = 0;
    LIST_EACH (struct record_subject, subject, &link->gone, in_gone) {
        if (list_empty(&subject->in_touched) && list_empty(&subject->in_unreported) &&
            (victim == NULL || subject->last_used_day < victim->last_used_day)) {
            victim = subject;
        }
        if (++searched == EVICTION_SEARCH) {
            break;
        }
    }
    if (victim != NULL) {
        displace(record, victim);
    }
    return victim != NULL;
}

/* Each change of an import visits its past versions, so the oldest one goes at their limit. */
static void
limit_versions(struct record *record, const struct record_link *link, struct span name)
{
    struct record_subject *first = record_find_import(record, name);
    struct record_subject *oldest = NULL;
    uint32_t count = 0;
    for (struct record_subject *each = first; each != NULL;) {
        if (each->link == link && each->key.version.size > 0) {
            oldest = count++ == 0 || last_change_ms(each) < last_change_ms(oldest) ? each : oldest;
        }
        each = record_next_namesake(each) == first ? NULL : record_next_namesake(each);
    }
    if (count >= VERSIONS_MAX) {
        displace(record, oldest);
    }
}

static struct record_subject *
add_function(struct record *record, struct record_link *link, const struct record_key *key)
{
    if (key->kind == RECORD_IMPORT && key->version.size > 0) {
        limit_versions(record, link, key->name);
    }
    while (!has_capacity(record, link, size_of(key))) {
        if (!evict(record, link)) {
            return NULL;
        }
    }
    struct record_subject *subject = create_subject(record, link, key);
    if (subject == NULL) {
        return NULL;
    }
    list_push(&link->gone, &subject->in_gone);
    bool is_indexed = map_insert(&link->functions, hash_function(&record->hash_key, key), subject);
    if (is_indexed && key->kind == RECORD_IMPORT) {
        struct record_subject *namesake = record_find_import(record, key->name);
        if (namesake != NULL) {
            list_push(&namesake->namesakes, &subject->namesakes);
        } else {
            is_indexed =
                map_insert(&record->imports, hash_bytes(&record->hash_key, key->name), subject);
        }
    }
    if (!is_indexed) {
        record_remove_function(record, subject);
    }
    return is_indexed ? subject : NULL;
}

struct record_subject *
record_ensure(struct record *record, const struct record_key *key)
{
    struct record_subject *subject = record_find(record, key);
    struct record_link *link = subject == NULL ? ensure_link(record, key->link) : NULL;
    if (link != NULL) {
        subject = key->kind == RECORD_LINK ? link->subject : add_function(record, link, key);
    }
    if (subject == NULL) {
        record_note_overflow(record, link, record->now_ms);
        if (link != NULL) {
            link->has_overflowed = true;
        }
    }
    return subject;
}

struct record *
record_create(struct span bridge, size_t size_max, struct hash_key hash_key)
{
    struct record *record = calloc(1, sizeof(*record));
    if (record == NULL) {
        return NULL;
    }
    record->hash_key = hash_key;
    record->size_max = size_max;
    record->name_hash = hash_bytes(RECORD_OPEN_KEY, bridge);
    record->self = RECORD_WITNESSES_MAX;
    mem_init(&record->mem, SIZE_MAX);
    map_init_by_text(&record->links_by_name, &record->mem, offsetof(struct record_link, name));
    map_init_by_text(&record->imports, &record->mem, offsetof(struct record_subject, key.name));
    list_init(&record->links);
    list_init(&record->revisions);
    list_init(&record->unreported);
    buf_init(&record->removed, &record->mem, SIZE_MAX / 2);
    buf_init(&record->edges, &record->mem, SIZE_MAX / 2);
    buf_init(&record->segments, &record->mem, SIZE_MAX / 2);
    return record;
}

void
record_free(struct record *record)
{
    if (record == NULL) {
        return;
    }
    LIST_EACH (struct record_subject, subject, &record->revisions, in_revisions) {
        free_subject(record, subject);
    }
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        map_destroy(&link->functions);
        map_destroy(&link->sources);
        mem_give(&record->mem, link, sizeof(*link) + link->name.size);
    }
    map_destroy(&record->links_by_name);
    map_destroy(&record->imports);
    buf_destroy(&record->removed);
    buf_destroy(&record->edges);
    buf_destroy(&record->segments);
    free(record);
}
