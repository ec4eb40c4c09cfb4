/* SPDX-License-Identifier: Apache-2.0 */
/*
 * refused_dials.h - the last dial of each link that has failed over a certificate, as the listening bridge saw it.
 *
 * Anybody can name a link in a handshake. So these records only explain a link that is down, and the engine never reads them.
 */
#ifndef ADMIN_VIEWS_REFUSED_DIALS_H
#define ADMIN_VIEWS_REFUSED_DIALS_H

#include "base/instant.h"
#include "base/reason.h"
#include "base/span.h"
#include "core/conn_cause.h"

/* A further link takes the place of the oldest record. */
#define REFUSED_DIALS_MAX 32u

/* A dialer that is still there has tried again within this time. */
#define REFUSED_DIAL_RECENT_NS (60 * SEC_NS)

struct refused_dial {
    struct reason link;
    struct reason reason;
    enum conn_cause cause;
    bool is_by_peer;   /* the dialer has refused our certificate */
    struct instant at; /* .ns 0: the record is free */
};

struct refused_dials {
    struct refused_dial items[REFUSED_DIALS_MAX];
};

void refused_dials_note(struct refused_dials *dials, const struct refused_dial *dial);

/* NULL: the link has no recent record from `since` on. */
const struct refused_dial *refused_dials_find(
    const struct refused_dials *dials, struct span link, struct instant since, struct instant now);

#endif
