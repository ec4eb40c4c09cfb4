/* SPDX-License-Identifier: Apache-2.0 */
/* presence.c - see presence.h. */
#include "core/member/peers/presence.h"

#include "core/member/member.h"

void
presence_remember(struct presence *presence)
{
    if (presence->state == PRESENCE_ABSENT) {
        presence->state = PRESENCE_REMEMBERED;
    }
}

void
presence_connect(struct presence *presence)
{
    presence->state = PRESENCE_CONNECTED;
    presence->departed_until = (struct instant){ 0 };
}

void
presence_disconnect(struct presence *presence, struct now now)
{
    presence->lost_at = now;
    if (presence->state == PRESENCE_CONNECTED) {
        presence->state = PRESENCE_LOST;
    }
}

void
presence_inherit(struct presence *presence, struct now now)
{
    presence->lost_at = now;
    presence->state = PRESENCE_LOST;
}

void
presence_end(struct presence *presence, uint64_t wait_ns, struct instant now)
{
    presence->state = wait_ns > 0 ? PRESENCE_AWAITED : PRESENCE_ABSENT;
    presence->awaited_until = instant_after(now, wait_ns);
}

void
presence_depart(struct presence *presence, const struct peer_text *instance_id, struct instant now)
{
    presence->departed_until = instant_after(now, MEMBER_DEPARTED_NS);
    presence->departed_instance = *instance_id;
}

void
presence_give_up(struct presence *presence)
{
    if (presence_is_hoped_for(presence)) {
        presence->state = PRESENCE_ABSENT;
    }
}

bool
presence_is_departed(const struct presence *presence, struct span instance_id, struct instant now)
{
    return !instant_reached(presence->departed_until, now) &&
           (instance_id.size == 0 ||
               span_equal(instance_id, peer_text_span(&presence->departed_instance)));
}
