/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_mtu.c - connections that stall, and the TCP segment size (MSS) of the next dial.
 *
 * A path that silently drops large packets (an MTU black hole) passes the greeting, and stops at the first large frame. Each
 * resume sends that frame again. So a stall is a connection that follows a silent one, and falls silent itself before it has
 * made progress. An outage causes no stall, since no connection opens while it lasts.
 *
 * A hole may also stop the TLS handshake, but so does a frozen far bridge. The smallest size is then only tried. If that
 * connection opens, dials of the larger sizes follow in turn: either one stalls too, or the session moves to the usual size.
 */
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_session_parts.h"

#define STALLS_BEFORE_GUESS 2u

/* A MARK that leaves this long after the greeting is behind the frames that either side has sent again. */
#define PROGRESS_AFTER_NS (100 * MS_NS)

/* After a connection of this age the path may have changed, so the usual size is tried again. */
#define GUESS_LIFETIME_NS (3600 * SEC_NS)

/* The size to try when `mss` has failed. After the smallest comes 0, since the cause may be another one. */
static uint32_t
next_size(uint32_t mss)
{
    return mss == 0 || mss > LINK_MSS_TUNNEL ? LINK_MSS_TUNNEL
           : mss > LINK_MSS_LEAST            ? LINK_MSS_LEAST
                                             : 0;
}

/* 0 stands for no limit. */
static uint32_t
smaller_size(uint32_t a, uint32_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* The greeted connection ends or is to be replaced, as the last of `stalls` in a row. */
static void
update_guess(struct link_session *session, uint64_t stalls, struct instant now)
{
    if (instant_between(session->stats.up_since, now) >= GUESS_LIFETIME_NS) {
        session->mtu.guess = 0;
    } else if (stalls >= STALLS_BEFORE_GUESS && session->dialed) {
        session->mtu.guess = next_size(session->stats.mss);
    }
}

static void
report_black_hole(struct link_session *session)
{
    session->stats.mss_guessed = true;
    LOG_WARN(session->log, "link.mtu", LOG_SPAN("link", session->config.name),
        LOG_U64("mss", session->stats.mss),
        LOG_TEXT("advice", "the path seems to drop large packets: correct its MTU, or set "
                           "links[].mss to this size"));
}

uint32_t
link_session_choose_mss(struct link_session *session, struct instant now)
{
    struct link_mtu *mtu = &session->mtu;
    if (link_session_is_greeted(session)) {
        update_guess(
            session, link_flow_is_overdue(session, now) ? session->stats.stalls + 1 : 0, now);
    }
    mtu->dialed = smaller_size(session->config.mss, smaller_size(mtu->guess, mtu->trial));
    return mtu->dialed;
}

void
link_session_note_stalled_dial(struct link_session *session, struct instant now)
{
    struct link_mtu *mtu = &session->mtu;
    if (!link_session_is_greeted(session) || link_flow_is_overdue(session, now)) {
        mtu->trial = next_size(mtu->dialed) == 0 ? 0 : LINK_MSS_LEAST;
    } else if (smaller_size(session->stats.mss, mtu->dialed) != mtu->dialed) {
        /* The far bridge answers on a connection with smaller segments. */
        mtu->guess = session->stats.mss;
        mtu->trial = 0;
        report_black_hole(session);
    }
}

void
link_session_note_greeting(struct link_session *session)
{
    struct link_mtu *mtu = &session->mtu;
    uint32_t usual = smaller_size(session->config.mss, mtu->guess);
    mtu->needs_check = mtu->trial != 0 && smaller_size(session->stats.mss, usual) != usual;
    mtu->trial = mtu->needs_check && session->stats.mss < LINK_MSS_TUNNEL &&
                         smaller_size(usual, LINK_MSS_TUNNEL) != usual
                     ? LINK_MSS_TUNNEL
                     : 0;
    if (session->stats.mss == mtu->guess && usual != session->config.mss) {
        report_black_hole(session);
    }
    if (mtu->follows_silence) {
        session->sender.flow.watch_until = session->silent_at;
    }
}

void
link_session_clear_stalls(struct link_session *session)
{
    session->mtu.follows_silence = false;
    session->stats.stalls = 0;
}

void
link_session_note_echo(struct link_session *session, uint64_t echoed_ns)
{
    uint64_t greeted_ns = instant_between(session->sender.began_at, session->stats.up_since);
    if (echoed_ns >= greeted_ns + PROGRESS_AFTER_NS) {
        link_session_clear_stalls(session);
    }
}

bool
link_session_count_stall(struct link_session *session, struct instant now)
{
    bool silent =
        link_flow_is_overdue(session, now) || session->stats.last_error == LINK_ERROR_SILENT;
    bool stalled = silent && session->mtu.follows_silence;
    session->mtu.follows_silence = session->mtu.follows_silence || silent;
    if (stalled) {
        session->stats.stalls++;
        LOG_WARN(session->log, "link.stalled", LOG_SPAN("link", session->config.name),
            LOG_U64("stalls", session->stats.stalls), LOG_TEXT("advice", LINK_STALL_ADVICE));
    }
    update_guess(session, stalled ? session->stats.stalls : 0, now);
    return stalled;
}
