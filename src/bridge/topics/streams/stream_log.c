/* SPDX-License-Identifier: Apache-2.0 */
/* stream_log.c - see stream_log.h. */
#include "bridge/topics/streams/stream_log.h"

#include "base/minmax.h"
#include "base/pack.h"

/* ---- Publications ---- */

struct publication *
publication_copy(struct mem *mem, const struct publication *original)
{
    size_t text_size = original->way.size + original->topic.size + original->node_id.size +
                       original->reply_to.size + original->message_id.size +
                       original->publisher.size + publication_size(original);
    struct publication *copy = mem_resize(mem, NULL, 0, sizeof(*copy) + text_size); /* not zeroed */
    if (copy == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(copy + 1, text_size);
    *copy = *original;
    copy->references = 1;
    copy->lender = NULL;
    copy->text_size = text_size;
    copy->way = pack_text(&packer, original->way);
    copy->topic = pack_text(&packer, original->topic);
    copy->node_id = pack_text(&packer, original->node_id);
    copy->reply_to = pack_text(&packer, original->reply_to);
    copy->message_id = pack_text(&packer, original->message_id);
    copy->publisher = pack_text(&packer, original->publisher);
    copy->headers = pack_text(&packer, original->headers);
    copy->payload = pack_text(&packer, original->payload);
    return copy;
}

struct publication *
publication_borrow(struct mem *mem, const struct publication *original, struct publication *lender)
{
    struct publication *copy = mem_take(mem, sizeof(*copy));
    if (copy != NULL) {
        *copy = *original;
        copy->references = 1;
        copy->text_size = lender->text_size;
        copy->lender = lender->lender != NULL ? lender->lender : lender;
        copy->lender->references++;
    }
    return copy;
}

void
publication_release(struct mem *mem, struct publication *publication)
{
    while (publication != NULL && --publication->references == 0) {
        struct publication *lender = publication->lender;
        mem_give(
            mem, publication, sizeof(*publication) + (lender == NULL ? publication->text_size : 0));
        publication = lender;
    }
}

/* ---- The log and its streams ---- */

void
stream_log_init(struct stream_log *log, struct mem *mem)
{
    *log = (struct stream_log){ .mem = mem, .start_stamp = UINT64_MAX };
    list_init(&log->entries);
    list_init(&log->streams);
    list_init(&log->busy);
}

void
stream_log_destroy(struct stream_log *log)
{
    LIST_EACH (struct stream_entry, entry, &log->entries, in_log) {
        stream_log_remove(log, entry);
    }
    LIST_EACH (struct stream, stream, &log->streams, in_all) {
        list_remove(&stream->in_all);
        mem_give_copy(log->mem, stream->rule_id);
        mem_give(log->mem, stream, sizeof(*stream));
    }
    mem_give(log->mem, log->found, log->positions.count * sizeof(*log->found));
    positions_destroy(&log->positions, log->mem);
    stream_log_init(log, log->mem);
}

struct stream *
stream_log_ensure_stream(struct stream_log *log, uint64_t id)
{
    LIST_EACH (struct stream, stream, &log->streams, in_all) {
        if (stream->id == id) {
            return stream;
        }
    }
    struct stream *stream = mem_take(log->mem, sizeof(*stream));
    if (stream != NULL) {
        stream->id = id;
        list_init(&stream->in_busy);
        list_init(&stream->entries);
        list_push(&log->streams, &stream->in_all);
    }
    return stream;
}

/* ---- Entries ---- */

#define EACH_READER(readers_, reader_)                                                             \
    for (uint32_t rest_ = (readers_), reader_;                                                     \
         rest_ != 0 && ((reader_) = (uint32_t)__builtin_ctz(rest_), true); rest_ &= rest_ - 1)

static size_t
size_of(const struct stream_entry *entry)
{
    return stream_entry_size(entry->publication, entry->name);
}

struct stream_entry *
stream_log_append(struct stream_log *log, struct stream *stream, struct publication *publication,
    struct span name)
{
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    struct stream_entry *entry = mem_resize(log->mem, NULL, 0, sizeof(*entry) + name.size);
    if (entry == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(entry + 1, name.size);
    *entry = (struct stream_entry){
        .stream = stream,
        .publication = publication,
        .digest = hash_fold(&open_key, publication->digest, name),
        .name = pack_text(&packer, name),
    };
    publication->references++;
    if (list_empty(&stream->entries)) {
        list_push(&log->busy, &stream->in_busy);
    }
    list_push(&log->entries, &entry->in_log);
    list_push(&stream->entries, &entry->in_stream);
    stream->size += size_of(entry);
    log->size += size_of(entry);
    EACH_READER (log->readers, reader) {
        stream->cursors[reader] = stream->cursors[reader] == NULL ? entry : stream->cursors[reader];
    }
    return entry;
}

void
stream_log_remove(struct stream_log *log, struct stream_entry *entry)
{
    struct stream *stream = entry->stream;
    EACH_READER (log->readers, reader) {
        if (stream->cursors[reader] == entry) {
            stream_log_advance(entry, reader);
        }
    }
    stream_log_mark_sent(log, entry, false);
    stream->size -= size_of(entry);
    log->size -= size_of(entry);
    list_remove(&entry->in_log);
    list_remove(&entry->in_stream);
    if (list_empty(&stream->entries)) {
        list_remove(&stream->in_busy);
    }
    publication_release(log->mem, entry->publication);
    mem_give(log->mem, entry, sizeof(*entry) + entry->name.size);
}

void
stream_log_mark_sent(struct stream_log *log, struct stream_entry *entry, bool is_sent)
{
    log->sent_size -= entry->is_sent ? size_of(entry) : 0;
    log->sent_size += is_sent ? size_of(entry) : 0;
    entry->is_sent = is_sent;
}

/* The oldest entry that no reader has passed; NULL: there is none. */
static struct stream_entry *
first_unread(const struct stream_log *log, const struct stream *stream)
{
    struct stream_entry *first = LIST_FIRST(struct stream_entry, &stream->entries, in_stream);
    EACH_READER (log->readers, reader) {
        struct stream_entry *cursor = stream->cursors[reader];
        if (cursor == NULL) {
            return NULL;
        }
        first = cursor->publication->stamp > first->publication->stamp ? cursor : first;
    }
    return first;
}

struct stream_entry *
stream_log_victim(const struct stream_log *log)
{
    struct stream *longest = NULL;
    LIST_EACH (struct stream, stream, &log->busy, in_busy) {
        longest = longest == NULL || stream->size > longest->size ? stream : longest;
    }
    if (longest == NULL) {
        return NULL;
    }
    struct stream_entry *unread =
        log->sent_size > log->size / 2 ? NULL : first_unread(log, longest);
    return unread != NULL ? unread : LIST_FIRST(struct stream_entry, &longest->entries, in_stream);
}

/* ---- Readers ---- */

void
stream_log_add_reader(struct stream_log *log, uint32_t reader)
{
    log->readers |= 1u << reader;
    LIST_EACH (struct stream, stream, &log->streams, in_all) {
        stream->cursors[reader] = LIST_FIRST(struct stream_entry, &stream->entries, in_stream);
    }
}

void
stream_log_remove_reader(struct stream_log *log, uint32_t reader)
{
    log->readers &= ~(1u << reader);
    LIST_EACH (struct stream, stream, &log->streams, in_all) {
        stream->cursors[reader] = NULL;
    }
}

void
stream_log_advance(struct stream_entry *entry, uint32_t reader)
{
    entry->stream->cursors[reader] =
        LIST_NEXT(struct stream_entry, entry, &entry->stream->entries, in_stream);
}

bool
stream_log_is_unread(const struct stream_entry *entry, uint32_t readers)
{
    EACH_READER (readers, reader) {
        const struct stream_entry *cursor = entry->stream->cursors[reader];
        if (cursor != NULL && cursor->publication->stamp <= entry->publication->stamp) {
            return true;
        }
    }
    return false;
}

/* ---- Positions ---- */

#define EACH_POSITION_OF_SOURCE(positions_, source_, index_)                                       \
    for (uint32_t index_ = positions_seek(positions_, source_, LINK_ALL_STREAMS);                  \
         (index_) < (positions_)->count && (positions_)->items[index_].source == (source_);        \
         (index_)++)

/* The index of the same position in the log's former set; or the count of that set. */
static uint32_t
find_former(const struct stream_log *log, const struct link_position *position)
{
    uint32_t index = positions_seek(&log->positions, position->source, position->stream);
    return index < log->positions.count &&
                   memcmp(&log->positions.items[index], position, sizeof(*position)) == 0
               ? index
               : log->positions.count;
}

static uint64_t
distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

/* A search for the positions that are new. */
struct search {
    const struct positions *positions;
    uint64_t *found;
    bool is_open[LINK_POSITIONS_MAX]; /* a later entry may match it better */
    uint32_t open_count;
    bool needs_own_stamp;
};

static void
search_entry(struct search *search, const struct stream_entry *entry)
{
    uint64_t stamp = entry->publication->stamp;
    bool needs_own_stamp = search->needs_own_stamp && !entry->publication->is_unique;
    EACH_POSITION_OF_SOURCE (search->positions, entry->publication->source, i) {
        const struct link_position *position = &search->positions->items[i];
        uint64_t *found = &search->found[i];
        if (!search->is_open[i]) {
            continue;
        }
        if (position->digest == entry->digest && (!needs_own_stamp || stamp == position->stamp) &&
            (*found == 0 || distance(stamp, position->stamp) < distance(*found, position->stamp))) {
            *found = stamp;
        }
        if (stamp >= position->stamp && (*found != 0 || needs_own_stamp)) {
            search->is_open[i] = false;
            search->open_count--;
        }
    }
}

bool
stream_log_locate(struct stream_log *log, const struct positions *positions, bool needs_own_stamp,
    size_t *visited)
{
    uint32_t former_count = log->positions.count;
    size_t found_size = positions->count * sizeof(*log->found);
    struct search search = {
        .positions = positions,
        .found = found_size == 0 ? NULL : mem_take(log->mem, found_size),
        .needs_own_stamp = needs_own_stamp,
    };
    *visited = 0;
    if (found_size > 0 && search.found == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < positions->count; i++) {
        uint32_t former = find_former(log, &positions->items[i]);
        search.found[i] = former < former_count ? log->found[former] : 0;
        search.is_open[i] = former == former_count;
        search.open_count += search.is_open[i];
    }
    if (!positions_assign(&log->positions, log->mem, positions->items, positions->count)) {
        mem_give(log->mem, search.found, found_size);
        return false;
    }
    LIST_EACH (const struct stream_entry, entry, &log->entries, in_log) {
        if (search.open_count == 0) {
            break;
        }
        search_entry(&search, entry);
        ++*visited;
    }
    mem_give(log->mem, log->found, former_count * sizeof(*log->found));
    log->found = search.found;
    log->missing_count = 0;
    for (uint32_t i = 0; i < positions->count; i++) {
        log->missing_count += log->found[i] == 0;
    }
    return true;
}

void
stream_log_locate_late(struct stream_log *log, const struct stream_entry *entry)
{
    EACH_POSITION_OF_SOURCE (&log->positions, entry->publication->source, i) {
        if (log->found[i] == 0 && log->positions.items[i].digest == entry->digest) {
            log->found[i] = entry->publication->stamp;
            log->missing_count--;
        }
    }
}

uint64_t
stream_log_newest_found(const struct stream_log *log)
{
    uint64_t newest = 0;
    for (uint32_t i = 0; i < log->positions.count; i++) {
        newest = max_u64(newest, log->found[i]);
    }
    return newest;
}

enum stream_coverage
stream_log_coverage(const struct stream_log *log, const struct stream_entry *entry)
{
    enum stream_coverage coverage = STREAM_NOT_COVERED;
    uint64_t stamp = entry->publication->stamp;
    EACH_POSITION_OF_SOURCE (&log->positions, entry->publication->source, i) {
        const struct link_position *position = &log->positions.items[i];
        if (position->stream != LINK_ALL_STREAMS && position->stream != entry->stream->id) {
            continue;
        }
        if (stamp <= log->found[i]) {
            return STREAM_COVERED;
        }
        if (log->found[i] == 0 && coverage != STREAM_SEEMS_COVERED) {
            /* A position from before the start is missing for a plain reason, and needs no margin. */
            uint64_t margin_ns = position->stamp > log->start_stamp ? STAMP_MARGIN_NS : 0;
            coverage = stamp - min_u64(stamp, margin_ns) <= position->stamp ? STREAM_SEEMS_COVERED
                                                                            : STREAM_SEEMS_NEWER;
        }
    }
    return coverage;
}
