/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gossip_signature.h - the HMAC of gossip in a cluster with fabric_gossip_require_hmac (docs/internals/dialects.md#signed-gossip).
 *
 * A server verifies the text that it would write for the message, not the bytes that it has read.
 */
#ifndef CORE_WIRE_GOSSIP_SIGNATURE_H
#define CORE_WIRE_GOSSIP_SIGNATURE_H

#include "core/wire/envelope.h"

enum gossip_signature : uint8_t {
    GOSSIP_SIGNATURE_FITS = 0,   /* it is right; or there is neither a secret nor a signature */
    GOSSIP_SIGNATURE_UNEXPECTED, /* there is no secret */
    GOSSIP_SIGNATURE_MISSING,
    GOSSIP_SIGNATURE_WRONG,
};
constexpr unsigned GOSSIP_SIGNATURE_COUNT = GOSSIP_SIGNATURE_WRONG + 1;

const char *gossip_signature_name(enum gossip_signature signature);

/* For people: what a member does whose gossip is so. Its name stands before this. */
const char *gossip_signature_text(enum gossip_signature signature);

/* Replace the whole gossip message in `message` by its signed form. An empty secret changes nothing. Without memory it overflows. */
void gossip_sign(struct buf *message, struct span secret, struct mem *mem);

/* Judge the signature of a gossip message. `secret` may be empty. false: no memory, or too many values. */
MUST_CHECK bool gossip_verify(const struct envelope *envelope, struct span secret, struct mem *mem,
    enum gossip_signature *signature);

#endif
