/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_stability.c - a generated month of three siblings, compared with a table of what callers
 * could use in each minute.
 *
 * Bridges crash, return from their stored data, and are replaced by new ones without any. Links
 * break, providers come and go, and the clock is set forward. The table knows nothing of marks.
 */
#include "admin/stability/record_codec.h"
#include "admin/stability/timeline.h"
#include "base/prng.h"
#include "tests/support/property.h"

#define BRIDGES   3
#define FUNCTIONS 4
#define MINUTES   (31 * 1440)
#define MINUTE_MS INT64_C(60000)
#define START_MS  INT64_C(1796083200000)

/* One subject in one minute. */
struct cell {
    bool counts;
    bool is_up;
    bool returns;
    int pruned_for; /* a reason, or -1 */
};

struct sibling {
    struct record *record; /* NULL: it does not run */
    json_t *disk;
    char name[16];
    bool has_link;
    uint64_t saved;
    uint64_t received[BRIDGES];
};

static struct {
    struct prng prng;
    struct now now;
    struct sibling bridges[BRIDGES];
    uint32_t names;
    int gone_for[FUNCTIONS]; /* at the provider: a reason, or -1 */
    bool is_missed[FUNCTIONS];
    struct cell table[FUNCTIONS + 1][MINUTES]; /* the link is last */
} world;

/* ---- The model ---- */

static void
fill_minute(int minute, bool exists)
{
    bool has_link = false;
    for (int b = 0; b < BRIDGES; b++) {
        has_link |= exists && world.bridges[b].record != NULL && world.bridges[b].has_link;
    }
    world.table[FUNCTIONS][minute] = (struct cell){ exists, has_link, false, -1 };
    for (int f = 0; f < FUNCTIONS; f++) {
        bool was_missed = world.is_missed[f];
        bool is_missed = has_link ? world.gone_for[f] >= 0 : was_missed;
        world.table[f][minute] = (struct cell){ exists || is_missed, has_link && !is_missed,
            was_missed && !is_missed, is_missed && !was_missed ? world.gone_for[f] : -1 };
        world.is_missed[f] = is_missed;
    }
}

static struct timeline_sums
sum_table(const struct cell *cells, int since, int until)
{
    struct timeline_sums sums = { .outages = 0 };
    bool was_down = false;
    for (int minute = since; minute < until; minute++) {
        bool is_down = cells[minute].counts && !cells[minute].is_up;
        sums.recorded_ms += cells[minute].counts * MINUTE_MS;
        sums.down_ms += is_down * MINUTE_MS;
        sums.outages += is_down && !was_down;
        sums.returns += cells[minute].returns;
        if (cells[minute].pruned_for >= 0) {
            sums.prunes[cells[minute].pruned_for]++;
        }
        was_down = is_down;
    }
    return sums;
}

/* ---- The bridges ---- */

static struct record_subject *
subject_of(struct record *record, int index)
{
    static const char *const names[FUNCTIONS + 1] = { "a", "b", "c", "d", "" };
    return record_ensure(
        record, &(struct record_key){ .kind = index == FUNCTIONS ? RECORD_LINK : RECORD_IMPORT,
                    .link = SPAN("eu"),
                    .name = span_from_text(names[index]) });
}

static void
write_item(void *disk, uint64_t id, struct span item)
{
    char key[24];
    snprintf(key, sizeof(key), "%" PRIu64, id);
    json_object_set_new(disk, key, admin_parse(item));
}

static void
send_item(void *record, uint64_t id, struct span item)
{
    (void)id;
    json_t *json = admin_parse(item);
    struct record_subject *subject;
    CHECK(record_merge_item(record, json, &subject));
    json_decref(json);
}

static void
exchange(void)
{
    for (int pair = 0; pair < BRIDGES * BRIDGES; pair++) {
        struct sibling *to = &world.bridges[pair / BRIDGES];
        struct record *from = world.bridges[pair % BRIDGES].record;
        uint64_t *after = &to->received[pair % BRIDGES];
        while (
            from != NULL && to->record != NULL && from != to->record && *after < from->revision) {
            *after = record_encode_changes(from, *after, 500, send_item, to->record);
        }
    }
}

static void
start(int index)
{
    struct sibling *bridge = &world.bridges[index];
    if (bridge->disk == NULL) {
        bridge->disk = json_object();
        snprintf(bridge->name, sizeof(bridge->name), "us-%u", world.names++);
    }
    bridge->record =
        record_create(span_from_text(bridge->name), 1 << 22, (struct hash_key){ 1, 2 });
    for (void *at = json_object_iter(bridge->disk); at != NULL;
         at = json_object_iter_next(bridge->disk, at)) {
        struct record_subject *subject;
        CHECK(record_merge_item(bridge->record, json_object_iter_value(at), &subject));
    }
    bridge->saved = bridge->record->revision;
    bridge->has_link = true;
    record_set_time(bridge->record, world.now);
    for (int b = 0; b < BRIDGES; b++) {
        world.bridges[b].received[index] = bridge->received[b] = 0;
    }
}

static void
stop(struct sibling *bridge, bool is_for_good)
{
    (void)record_encode_changes(bridge->record, bridge->saved, SIZE_MAX, write_item, bridge->disk);
    record_free(bridge->record);
    bridge->record = NULL;
    if (is_for_good) {
        json_decref(bridge->disk);
        bridge->disk = NULL;
    }
}

static bool
once_in(uint64_t minutes)
{
    return prng_below(&world.prng, minutes) == 0;
}

static void
disturb(void)
{
    for (int b = 0; b < BRIDGES; b++) {
        struct sibling *bridge = &world.bridges[b];
        bridge->has_link ^= once_in(400);
        if (bridge->record == NULL && once_in(1000)) {
            start(b);
        } else if (bridge->record != NULL && once_in(1500)) {
            exchange();
            stop(bridge, world.bridges[(b + 1) % BRIDGES].record != NULL && once_in(4));
        }
    }
    for (int f = 0; f < FUNCTIONS; f++) {
        if (once_in(300u << (2 * f))) {
            world.gone_for[f] = world.gone_for[f] >= 0 ? -1
                                : once_in(2)           ? PRUNE_NODE_DEAD
                                                       : PRUNE_WITHDRAWN;
        }
    }
}

static void
observe(struct record *record, bool has_link)
{
    const struct record_state up = RECORD_STATE(RECORD_UP, NONE);
    record_note(record, subject_of(record, FUNCTIONS),
        has_link ? up : RECORD_STATE(PRUNE_LINK_DOWN, PATH), record->now_ms);
    for (int f = 0; has_link && f < FUNCTIONS; f++) {
        const struct record_state gone = { (uint8_t)world.gone_for[f], RECORD_PARTY_PARTNER_CLUSTER,
            true };
        record_note(
            record, subject_of(record, f), world.gone_for[f] < 0 ? up : gone, record->now_ms);
    }
}

static void
advance(int64_t mono_ms, int64_t wall_ms)
{
    world.now.mono.ns += (uint64_t)mono_ms * MS_NS;
    world.now.wall.ns += wall_ms * (int64_t)MS_NS;
    for (int b = 0; b < BRIDGES; b++) {
        if (world.bridges[b].record != NULL) {
            record_set_time(world.bridges[b].record, world.now);
        }
    }
}

static void
live_month(void)
{
    for (int minute = 0; minute < MINUTES; minute++) {
        if (minute > 0 && minute < MINUTES - 100 && world.bridges[0].record != NULL &&
            once_in(5000)) {
            for (int i = 0; i < 90; i++) {
                fill_minute(minute++, false);
            }
            advance(0, 90 * MINUTE_MS);
        } else if (minute > 0) {
            disturb();
        }
        fill_minute(minute, true);
        for (int b = 0; b < BRIDGES; b++) {
            if (world.bridges[b].record != NULL) {
                observe(world.bridges[b].record, world.bridges[b].has_link);
            }
        }
        for (int i = 0; i < 24; i++) {
            advance(MINUTE_MS / 24, MINUTE_MS / 24);
        }
    }
}

struct own_outages {
    struct window window;
    int64_t digest;
};

static void
digest_own_outage(void *owner, const struct period *period)
{
    struct own_outages *own = owner;
    if (!period->is_of_link && window_has_outage(own->window, period)) {
        own->digest += period->since_ms + 3 * period->until_ms + period->state.reason;
    }
}

/* Whether a walk of the sums' `own` finds the same own outages as one of the whole window. */
static bool
has_own_outages(struct record *record, int index, struct window window, struct window own)
{
    struct own_outages whole = { .window = window };
    struct own_outages part = whole;
    timeline_walk(record, subject_of(record, index), window, digest_own_outage, &whole);
    timeline_walk(record, subject_of(record, index), own, digest_own_outage, &part);
    return part.digest == whole.digest;
}

static bool
agrees(struct record *record, int index, int since, int until)
{
    const struct timeline_sums want = sum_table(world.table[index], since, until);
    const struct window window = { START_MS + since * MINUTE_MS, START_MS + until * MINUTE_MS };
    const struct timeline_sums got = timeline_sum(record, subject_of(record, index), window);
    bool same = got.recorded_ms == want.recorded_ms && got.down_ms == want.down_ms &&
                got.outages == want.outages && got.returns == want.returns &&
                memcmp(got.prunes, want.prunes, sizeof(got.prunes)) == 0 &&
                has_own_outages(record, index, window, got.own);
    if (!same) {
        printf("subject %d, minutes %d to %d: down %" PRId64 " for %" PRId64
               " ms, %u for %u outages, %u for %u returns\n",
            index, since, until, got.down_ms, want.down_ms, got.outages, want.outages, got.returns,
            want.returns);
    }
    return same;
}

static bool
each_sibling_reports_what_callers_could_use(uint64_t seed)
{
    memset(&world, 0, sizeof(world));
    memset(world.gone_for, -1, sizeof(world.gone_for));
    world.prng.state = seed;
    advance(1, START_MS);
    start(0);
    live_month();
    for (int b = 0; b < BRIDGES; b++) {
        if (world.bridges[b].record == NULL) {
            start(b);
        }
    }
    exchange();
    bool holds = true;
    for (int i = 0; holds && i < 300; i++) {
        int since = i < 15 ? 0 : (int)prng_below(&world.prng, MINUTES);
        int until = i < 15 ? MINUTES
                           : since + 1 + (int)prng_below(&world.prng, (uint64_t)(MINUTES - since));
        holds = agrees(world.bridges[i % BRIDGES].record, i % (FUNCTIONS + 1), since, until);
    }
    for (int b = 0; b < BRIDGES; b++) {
        stop(&world.bridges[b], true);
    }
    return holds;
}

int
main(int argc, char **argv)
{
    static const struct property properties[] = {
        { "each_sibling_reports_what_callers_could_use",
            each_sibling_reports_what_callers_could_use },
    };
    return property_main(argc, argv, properties, COUNT_OF(properties), 4);
}
