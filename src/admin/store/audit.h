/* SPDX-License-Identifier: Apache-2.0 */
/* audit.h - the chain of audit records. A record's hash is SHA-256 over the previous hash and the record's JSON text. */
#ifndef ADMIN_STORE_AUDIT_H
#define ADMIN_STORE_AUDIT_H

#include <jansson.h>

#include "base/log.h"
#include "base/sha256.h"
#include "base/token_bucket.h"
#include "config/config_diff.h"
#include "config/policy/policy_set.h"
#include "state/state.h"

struct audit_hash {
    char text[SHA256_TEXT_SIZE + 1]; /* empty: there is no record yet */
};

#define AUDIT_SOURCES_MAX  2048u
#define AUDIT_RESERVES_MAX 1024u /* as many as a bridge has links */

/* Records of new sources that only one link can use, so that another cannot crowd it out. */
struct audit_reserve {
    uint64_t link; /* a hash of its name */
    struct token_bucket records;
};

/* Limits the records of accepted connections. A source is a certificate with an IP address. */
struct audit_connections {
    uint64_t sources[AUDIT_SOURCES_MAX]; /* a ring of the hashes of those that have a record */
    size_t source_count;
    struct token_bucket of_new_sources;
    struct token_bucket of_known_sources;
    struct audit_reserve reserves[AUDIT_RESERVES_MAX]; /* a ring */
    size_t reserve_count;
    uint64_t unlisted;
    struct instant summary_at; /* while some are unlisted */
};

struct audit {
    struct log *log;
    uint64_t number; /* of the newest record */
    struct audit_hash newest;
    struct audit_hash submitted;
    struct audit_hash stored;
    json_t *unsaved; /* [[text, hash]], up to the newest */
    size_t unsaved_size;
    uint64_t
        lost; /* records that did not fit into `unsaved`, and are not yet accounted for in the chain */
    struct token_bucket refusals;
    uint64_t unlisted; /* refused requests beyond that rate, likewise */
    struct audit_connections connections;
};

/* Continues the stored chain. */
void audit_init(struct audit *audit, struct state *disk, struct log *log);
void audit_destroy(struct audit *audit);

/* Add a record with these members; those that it lacks are null. */
void audit_take(struct audit *audit, json_t *members, struct now now);

/* Whether a request without the right to change gets a record. Otherwise it is counted: a flood must not displace the rest. */
bool audit_admits_refusal(struct audit *audit, struct instant now);

/* Likewise for a connection. A partner that keeps reconnecting cannot hide a new source. */
bool audit_admits_connection(
    struct audit *audit, uint64_t link, uint64_t source, struct instant now);

/* Add records for what was only counted, as far as the limits allow; with `is_final` regardless of the rate. */
void audit_summarize(struct audit *audit, bool is_final, struct now now);

/* The unsaved records go into a batch; the disk takes it. */
void audit_save(const struct audit *audit, struct state_batch *batch);
void audit_note_submitted(struct audit *audit);

/* ---- audit_difference.c: the "difference" of a record, a JSON array of lines as in a diff without context ---- */

/* After so many lines, one more says that the rest is left out. */
#define AUDIT_LINES_MAX 200u

void audit_difference_of_texts(json_t *lines, struct span before, struct span after);

/* Returns the names of the links that differ, as a text; NULL: none. */
json_t *audit_difference_of_policies(
    json_t *lines, const struct policy_set *before, const struct policy_set *after);

void audit_difference_of_keys(json_t *lines, const struct config_changes *changes);

#endif
