/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reporting.h - REPORT frames, by which each bridge shows the other what became of its functions.
 *
 *     sending:    DUE --sent--> SENT --the imports change, or the connection does--> DUE
 *     receiving:  UNKNOWN --REPORT--> KNOWN --the session ends--> UNKNOWN
 *
 * Changes are sent at most once in a keepalive, and only as far as the import policy allows.
 */
#ifndef BRIDGE_CONTROL_SESSION_REPORTING_H
#define BRIDGE_CONTROL_SESSION_REPORTING_H

#include "base/arena.h"
#include "bridge/protocol/link_codec.h"

struct bridge;
struct session;

struct reporting {
    bool is_sent;
    uint64_t sent_version; /* rib_report_version() */
    struct instant next_at;
    bool is_received;
    struct link_report received;
    struct arena received_memory;
    struct instant received_at;
};

void reporting_init(struct reporting *reporting, struct mem *mem);
void reporting_destroy(struct reporting *reporting);

/* Send a report if one is due. */
void reporting_flush(struct bridge *bridge, struct session *session);
struct instant reporting_deadline(const struct bridge *bridge, const struct session *session);
/* The session has a new connection, and the last report may have been lost with the old one. */
void reporting_resend(struct reporting *reporting);

void reporting_receive(
    struct reporting *reporting, const struct link_report *report, struct instant now);
/* The received report is out of date. */
void reporting_clear(struct reporting *reporting);

#endif
