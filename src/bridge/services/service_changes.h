/* SPDX-License-Identifier: Apache-2.0 */
/* service_changes.h - the JSON object of a SERVICES (docs/internals/link-protocol.md 4.19). */
#ifndef BRIDGE_SERVICES_SERVICE_CHANGES_H
#define BRIDGE_SERVICES_SERVICE_CHANGES_H

#include "bridge/services/service_parts.h"

struct service_changes {
    uint32_t withdrawals[2]; /* tokens of arrays of ids, or 0; [1]: their providers have gone */
    uint32_t records;        /* the token of an array, or 0 */
    struct text_list blocks;
    bool has_blocks;
    enum service_role role; /* SERVICE_ROLE_UNKNOWN: the object does not say */
    enum service_extent extent;
};

/* One item of `records`. */
struct service_change {
    uint64_t id;
    struct service_facts facts; /* only the provider and the way */
    uint32_t record;            /* the token of the record's object */
};

/* The results borrow from the reader's text and arena. false: it is not valid, or there is no memory. */
MUST_CHECK bool service_changes_read(
    const struct message_reader *reader, struct service_changes *changes);
MUST_CHECK bool service_changes_read_record(
    const struct message_reader *reader, uint32_t object, struct service_change *change);
MUST_CHECK bool service_changes_read_id(const struct json_doc *doc, uint32_t token, uint64_t *id);

/* Each writes members of the object. */
void service_changes_put_role(struct json_writer *writer, enum service_role role);
void service_changes_put_blocks(struct json_writer *writer, const struct text_list *blocks);
/* `ids` have commas between them. Nothing is written without one. */
void service_changes_put_withdrawals(struct json_writer *writer, bool is_gone, struct span ids);
/* service_changes_write_record() adds items, and json_end_array() ends them. */
void service_changes_begin_records(struct json_writer *writer);
/* With `hides_avoid`, the record names no blocked federation, and has no hop beyond the receiver. */
void service_changes_write_record(struct json_writer *writer, const struct service_route *route,
    const struct service_verdict *verdict, bool hides_avoid);
void service_changes_put_extent(struct json_writer *writer, enum service_extent extent);

#endif
