/* SPDX-License-Identifier: Apache-2.0 */
/* block_set.c - see block_set.h. A change is made on a copy of the partner's entry, which then replaces it. */
#include "admin/federation/block_set.h"

#include <string.h>

#include "admin/admin.h"

/* Leaves room for the next decision's counter. */
#define COUNTER_MAX (INT64_C(1) << 53)

/* `item` is an active block or an ended one. */
static json_int_t
counter_of(const json_t *item)
{
    json_int_t counter =
        json_integer_value(json_is_object(item) ? json_object_get(item, "counter") : item);
    return counter < 0 ? 0 : counter > COUNTER_MAX ? COUNTER_MAX : counter;
}

/* The id with the highest counter, or with the lowest; ties go by id. NULL: there are no items. */
static const char *
find_extreme(json_t *items, bool is_highest)
{
    const char *found = NULL;
    json_int_t found_counter = 0;
    const char *id = NULL;
    const json_t *item = NULL;
    json_object_foreach(items, id, item)
    {
        json_int_t counter = counter_of(item);
        if (found == NULL || is_highest == (counter == found_counter ? strcmp(id, found) > 0
                                                                     : counter > found_counter)) {
            found = id;
            found_counter = counter;
        }
    }
    return found;
}

static const json_t *
find_newest(json_t *items)
{
    return json_object_get(items, find_extreme(items, true));
}

const json_t *
block_set_find(const json_t *set, struct span federation)
{
    const json_t *entry = json_object_getn(set, (const char *)federation.data, federation.size);
    return find_newest(json_object_get(entry, "active"));
}

/* NULL: no memory. */
static json_t *
copy_entry(const json_t *set, const char *federation)
{
    const json_t *entry = json_object_get(set, federation);
    return entry == NULL ? json_pack("{s:{},s:{}}", "active", "ended") : json_deep_copy(entry);
}

/* Takes `entry`. */
static bool
commit_entry(json_t *set, const char *federation, json_t *entry, bool is_complete)
{
    json_t *ended = json_object_get(entry, "ended");
    while (json_object_size(ended) > BLOCK_SET_ENDED_MAX) {
        (void)json_object_del(ended, find_extreme(ended, false));
    }
    bool is_empty =
        json_object_size(ended) + json_object_size(json_object_get(entry, "active")) == 0;
    bool is_done = is_complete && (is_empty || json_object_set(set, federation, entry) == 0);
    json_decref(entry);
    return is_done;
}

/* false: no memory. */
static bool
end_block(json_t *entry, const char *id, json_int_t counter)
{
    json_t *ended = json_object_get(entry, "ended");
    const json_t *known = json_object_get(ended, id);
    if ((known == NULL || counter_of(known) < counter) &&
        json_object_set_new(ended, id, json_integer(counter)) != 0) {
        return false;
    }
    (void)json_object_del(json_object_get(entry, "active"), id);
    return true;
}

/* End all active blocks by a new decision. Returns its counter; 0: no memory. */
static json_int_t
supersede(json_t *entry)
{
    json_t *active = json_object_get(entry, "active");
    json_int_t newest_active = counter_of(find_newest(active));
    json_int_t newest_ended = counter_of(find_newest(json_object_get(entry, "ended")));
    json_int_t counter = 1 + (newest_active > newest_ended ? newest_active : newest_ended);
    while (json_object_size(active) > 0) {
        if (!end_block(entry, json_object_iter_key(json_object_iter(active)), counter)) {
            return 0;
        }
    }
    return entry == NULL ? 0 : counter;
}

static bool
add_block(json_t *entry, struct block_origin origin, json_int_t counter)
{
    return json_object_set_new(json_object_get(entry, "active"), origin.id,
               json_pack("{s:I,s:o,s:o}", "counter", counter, "bridge", admin_text(origin.bridge),
                   "author", admin_text_or_null(origin.author))) == 0;
}

bool
block_set_block(json_t *set, const char *federation, struct block_origin origin)
{
    json_t *entry = copy_entry(set, federation);
    json_int_t counter = supersede(entry);
    return commit_entry(set, federation, entry, counter > 0 && add_block(entry, origin, counter));
}

bool
block_set_unblock(json_t *set, const char *federation)
{
    json_t *entry = copy_entry(set, federation);
    return commit_entry(set, federation, entry, supersede(entry) > 0);
}

bool
block_set_merge(json_t *set, const char *federation, const json_t *other)
{
    const json_t *theirs = json_object_get(other, federation);
    json_t *entry = copy_entry(set, federation);
    bool is_complete = entry != NULL;
    const char *id = NULL;
    const json_t *item = NULL;
    json_object_foreach(json_object_get(theirs, "ended"), id, item)
    {
        is_complete =
            is_complete && (!json_is_integer(item) || end_block(entry, id, counter_of(item)));
    }
    json_object_foreach(json_object_get(theirs, "active"), id, item)
    {
        const struct block_origin origin = { .id = id,
            .bridge = admin_get_span(item, "bridge"),
            .author = admin_get_span(item, "author") };
        bool is_known = json_object_get(json_object_get(entry, "ended"), id) != NULL ||
                        json_object_get(json_object_get(entry, "active"), id) != NULL;
        is_complete = is_complete && (is_known || !json_is_object(item) ||
                                         add_block(entry, origin, counter_of(item)));
    }
    return commit_entry(set, federation, entry, is_complete);
}
