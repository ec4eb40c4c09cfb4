/* SPDX-License-Identifier: Apache-2.0 */
/* prunes.h - turns the record's prunes and returns into events and counters, each once. */
#ifndef ADMIN_STABILITY_PRUNES_H
#define ADMIN_STABILITY_PRUNES_H

#include "admin/stability/timeline.h"
#include "bridge/bridge.h"

/* The prune or the return of an outage, without its number. It borrows from the subject. */
struct rib_event prunes_describe(
    const struct record_subject *subject, const struct period *outage, enum rib_event_kind kind);

/* Report what is new in a subject of record.unreported, which leaves that list. */
void prunes_report(struct record *record, struct record_subject *subject, struct bridge *bridge);

/*
 * The federation's prunes of a link in the window that ends now, by enum prune_reason.
 * They are counted again only after a report, or when one of them leaves the window.
 */
const uint64_t *prunes_count_recent(
    struct record *record, struct record_link *link, enum link_window window);

#endif
