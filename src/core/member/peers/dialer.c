/* SPDX-License-Identifier: Apache-2.0 */
/* dialer.c - see dialer.h. */
#include "core/member/peers/dialer.h"

#include "base/minmax.h"
#include "core/member/member.h"

#define OVERTAKEN_DIAL_NS SEC_NS

struct instant
dialer_deadline(const struct dialer *dialer, bool is_wanted)
{
    switch (dialer->state) {
    case DIALER_WAITING:
        return is_wanted ? dialer->at : INSTANT_NEVER;
    case DIALER_OVERTAKEN:
        return instant_after(dialer->at, OVERTAKEN_DIAL_NS);
    case DIALER_CONNECTING:
    case DIALER_GREETING:
    case DIALER_REJECTED:
    case DIALER_CONNECTED:
        break;
    }
    return INSTANT_NEVER;
}

bool
dialer_is_due(const struct dialer *dialer, struct instant now)
{
    return dialer->state == DIALER_WAITING && instant_reached(dialer->at, now);
}

bool
dialer_is_stalled(const struct dialer *dialer, struct instant now)
{
    return dialer->state == DIALER_OVERTAKEN && instant_reached(dialer_deadline(dialer, true), now);
}

void
dialer_begin(struct dialer *dialer, uint64_t ticket, struct span address, struct instant now)
{
    CHECK(dialer->state == DIALER_WAITING && ticket != 0);
    dialer->state = DIALER_CONNECTING;
    dialer->ticket = ticket;
    dialer->at = now;
    peer_text_set_cut(&dialer->address, address);
}

void
dialer_share(struct dialer *dialer, const struct dialer *other)
{
    dialer_begin(dialer, other->ticket, peer_text_span(&other->address), other->at);
    dialer->state = other->state;
    dialer->error = other->state == DIALER_REJECTED ? other->error : dialer->error;
}

void
dialer_overtake(struct dialer *dialer)
{
    if (dialer->state == DIALER_CONNECTING) {
        dialer->state = DIALER_OVERTAKEN;
    }
}

void
dialer_open(struct dialer *dialer)
{
    CHECK(dialer->ticket != 0);
    dialer->state = DIALER_GREETING;
}

void
dialer_reject(struct dialer *dialer, struct span error)
{
    CHECK(dialer->ticket != 0);
    dialer->state = DIALER_REJECTED;
    peer_text_set_cut(&dialer->error, error);
}

void
dialer_connect(struct dialer *dialer)
{
    dialer->state = DIALER_CONNECTED;
    dialer->ticket = 0;
    dialer->failures = 0;
    dialer->pause_ns = 0;
}

void
dialer_note_error(struct dialer *dialer, struct span error)
{
    if (dialer->state != DIALER_REJECTED) {
        peer_text_set_cut(&dialer->error, error);
    }
}

void
dialer_retry(struct dialer *dialer, struct instant at)
{
    dialer->state = DIALER_WAITING;
    dialer->ticket = 0;
    dialer->at = at;
}

bool
dialer_has_met_silence(const struct dialer *dialer, struct instant now)
{
    return instant_between(dialer->at, now) > SEC_NS;
}

void
dialer_fail(struct dialer *dialer, uint64_t cap_ns, struct prng *prng, struct instant now)
{
    uint64_t most_ns = 3 * max_u64(dialer->pause_ns, MEMBER_DIAL_BASE_NS);
    dialer->pause_ns =
        min_u64(MEMBER_DIAL_BASE_NS + prng_below(prng, most_ns - MEMBER_DIAL_BASE_NS), cap_ns);
    dialer->failures++;
    dialer_retry(dialer, instant_after(now, dialer->pause_ns));
}

/* The first two short connections may be restarts. */
static uint64_t
short_connection_pause_ns(const struct dialer *dialer)
{
    uint64_t excess = dialer->short_connections > 2 ? dialer->short_connections - 2 : 0;
    return min_u64(excess * 4 * MEMBER_DIAL_BASE_NS, MEMBER_DIAL_SHORT_NS);
}

void
dialer_disconnect(struct dialer *dialer, uint64_t lifetime_ns, struct instant now)
{
    dialer->short_connections =
        lifetime_ns < MEMBER_DIAL_SHORT_NS ? dialer->short_connections + 1 : 0;
    if (dialer->ticket == 0) {
        dialer_retry(dialer, instant_after(now, short_connection_pause_ns(dialer)));
    }
}

void
dialer_hurry(struct dialer *dialer, struct prng *prng, struct instant now)
{
    if (dialer->state == DIALER_WAITING) {
        dialer->at = instant_after(
            now, short_connection_pause_ns(dialer) + prng_below(prng, MEMBER_DIAL_BASE_NS));
    }
}

void
dialer_reset(struct dialer *dialer, struct instant now)
{
    dialer->failures = 0;
    dialer->pause_ns = 0;
    if (dialer->state == DIALER_WAITING) {
        dialer->at = instant_earlier(dialer->at, now);
    }
}

void
dialer_recheck(struct dialer *dialer, uint64_t pause_ns, struct instant now)
{
    if (dialer->ticket == 0 && instant_reached(dialer->recheck_after, now)) {
        dialer->recheck_after = instant_after(now, pause_ns);
        dialer_retry(dialer, now);
    }
}

void
dialer_allow_recheck(struct dialer *dialer)
{
    dialer->recheck_after = (struct instant){ 0 };
}
