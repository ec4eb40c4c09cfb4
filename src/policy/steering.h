/* SPDX-License-Identifier: Apache-2.0 */
/*
 * steering.h - the preferences and weights that the hubs on a path have given a class of providers.
 *
 * A hub announces them with the class, so that its callers can choose as it would (bridge/rib/rib_steering.c).
 * A *trail* has the keys of each hub that has written any. A class's steering is a list of trails, in the format of the link
 * protocol: it has several if a rule has made one class of several. Empty steering stands for one trail without keys.
 */
#ifndef POLICY_STEERING_H
#define POLICY_STEERING_H

#include "base/arena.h"
#include "base/span.h"

constexpr size_t STEERING_SIZE_MAX = 1024;

constexpr uint16_t STEERING_NO_RULE = UINT16_MAX;

/* What one hub's import rule has set. */
struct steering_keys {
    uint32_t preference;
    uint16_t weight;
    uint16_t rule; /* its number; the classes of one link, version and rule share the weight */
    bool has_weight;
};

/* Whether each trail speaks only for the hubs of a path with this many federations, the nearest first, and for each once. */
bool steering_is_valid(struct span steering, uint32_t path_count);

/* Take the next trail off valid steering. Empty steering gives an empty trail. */
struct span steering_take_trail(struct span *steering);

/* The keys of the hub at this index of the path; the defaults if it has written none. Any bytes may be given as a trail. */
struct steering_keys steering_keys_at(struct span trail, uint32_t place);

/* Whether some hub has set a weight, or a preference other than the default. */
bool steering_has_keys(struct span steering);

/* Whether some hub has set a weight of 0 in each trail. */
bool steering_holds_back(struct span steering);

/* Add a hub's keys to each trail. Without room, only its keys remain. Empty: no memory. */
struct span steering_add(
    struct span steering, uint32_t place, struct steering_keys keys, struct arena *arena);

/* The trails of both. Returns `first` if they are equal, or if there is no room or memory. */
struct span steering_join(struct span first, struct span second, struct arena *arena);

#endif
