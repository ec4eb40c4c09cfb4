/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_path.h - the delay and rate of a link's path, measured with MARK frames, and the window that follows from them.
 *
 * Bytes that have left the scheduler are ahead of every later call, whether they wait in the socket, a proxy or a router.
 * The window limits them to what the path holds, plus a short queue that keeps it busy. Measuring from bridge to bridge
 * covers all of these buffers.
 *
 * Times are nanoseconds on the session's clock. One-way delays include the unknown offset between the two clocks, which
 * cancels out of every difference that is used.
 */
#ifndef BRIDGE_LINK_LINK_PATH_H
#define BRIDGE_LINK_LINK_PATH_H

#include "bridge/protocol/link_codec.h"

#define LINK_WINDOW_MIN ((size_t)32 * 1024)

/* The minimum over this period and the one before. */
struct link_base_delay {
    int64_t current_ns;
    int64_t previous_ns;
};

/* The MARK at the beginning of a stretch of samples. */
struct link_burst {
    uint64_t sent_ns;
    uint64_t arrived_ns; /* on the far side's clock */
    uint64_t delivered;
};

/* The sender's state when an echo arrives. */
struct link_delivered {
    uint64_t total;   /* acknowledged bytes */
    bool had_backlog; /* messages have waited without a break since a round trip before the MARK */
};

struct link_path {
    bool measured;
    bool probing; /* the queue is to be emptied for one MARK, which then sees the base delay */
    struct link_base_delay forward;
    struct link_base_delay backward;
    uint64_t period_end_ns;
    uint64_t round_trip_ns;     /* without queues */
    uint64_t backward_queue_ns; /* smoothed */
    uint64_t rate;              /* bytes a second that the path has been seen to carry */
    uint64_t sampled_ns;        /* when the last echo came */
    struct link_burst burst;
    uint64_t
        burst_rate; /* the fastest that part of a transfer has arrived since the path was last seen full */
    uint64_t round_end_ns;   /* in a round of samples: */
    uint64_t round_rate;     /* the highest rate */
    uint64_t round_queue_ns; /* the shortest forward queue */
    bool round_has_room;     /* the window was the limit, and no queue formed */
    uint64_t queue_ns;       /* the forward queue of the last echo */
    uint32_t queue_steps;    /* echoes in a row that have found it much longer */
    uint64_t slow_echo_ns;   /* since a slowdown, how long the last echo took; 0: that is over */
    uint64_t full_rate;      /* `rate` when the path was last seen full; 0: never */
    uint64_t repair_ns;      /* delay that is put down to retransmissions, not to a queue */
    uint64_t pace;           /* bytes a second to send at most; 0: no limit */
    size_t unpaced;          /* bytes in flight up to which `pace` does not apply */
    size_t window;
    size_t probe_window;  /* replaces it while `probing` */
    size_t probed_window; /* `probe_window` during the last probe */
};

void link_path_init(struct link_path *path);

/* The session has a new connection. Rate and delays stay; if the route differs, samples correct them as after any change of route. */
void link_path_restart(struct link_path *path);

/* An echo has arrived. echo->echoed_ns <= now_ns. */
void link_path_sample(struct link_path *path, const struct link_mark *echo,
    struct link_delivered delivered, uint64_t now_ns);

/* A report of the socket: whether TCP has retransmitted since the last one, and the queue that it sees. */
void link_path_note_socket(struct link_path *path, bool retransmitted, uint64_t queue_ns);

/* Whether the window has not reached what the path holds. */
bool link_path_is_growing(const struct link_path *path);

/* How long ago the far side's clock showed `far_ns`; 0: unknown. */
uint64_t link_path_age_ns(const struct link_path *path, uint64_t far_ns, uint64_t now_ns);

/* The far side is within one site, and not behind a slow line. */
static inline bool
link_path_is_short(const struct link_path *path)
{
    return path->measured && path->round_trip_ns < 4 * MS_NS &&
           (path->full_rate == 0 || path->rate > 1000 * 1000);
}

#endif
