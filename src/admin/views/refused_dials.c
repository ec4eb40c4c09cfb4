/* SPDX-License-Identifier: Apache-2.0 */
/* refused_dials.c - see refused_dials.h. */
#include "admin/views/refused_dials.h"

#include <string.h>

void
refused_dials_note(struct refused_dials *dials, const struct refused_dial *dial)
{
    struct refused_dial *place = &dials->items[0];
    for (size_t i = 0; i < REFUSED_DIALS_MAX; i++) {
        struct refused_dial *item = &dials->items[i];
        if (strcmp(item->link.text, dial->link.text) == 0) {
            place = item;
            break;
        }
        place = item->at.ns < place->at.ns ? item : place;
    }
    *place = *dial;
}

const struct refused_dial *
refused_dials_find(
    const struct refused_dials *dials, struct span link, struct instant since, struct instant now)
{
    for (size_t i = 0; i < REFUSED_DIALS_MAX; i++) {
        const struct refused_dial *item = &dials->items[i];
        if (item->at.ns != 0 && item->at.ns >= since.ns && span_is(link, item->link.text) &&
            instant_between(item->at, now) < REFUSED_DIAL_RECENT_NS) {
            return item;
        }
    }
    return NULL;
}
