/* SPDX-License-Identifier: Apache-2.0 */
/* member_secret.c - see member_secret.h. */
#include "core/member/gossip/member_secret.h"

#include "core/member/member_state.h"

void
member_set_gossip_secret(struct member *member, struct span secret)
{
    CHECK(secret.size <= sizeof(member->gossip_secret));
    if (span_equal(secret, member_gossip_secret(member))) {
        return;
    }
    struct packer packer = pack_into(member->gossip_secret, secret.size);
    member->gossip_secret_size = pack_text(&packer, secret).size;
    /* The members may have dropped all that we have told them so far. */
    member_tell_all_again(member);
}

bool
member_believes_gossip(
    struct member *member, const struct peer *peer, const struct envelope *envelope)
{
    enum gossip_signature signature;
    if (!gossip_verify(envelope, member_gossip_secret(member), member->mem, &signature)) {
        member_drop_gossip(
            member, peer, &(struct message_fault){ .result = MESSAGE_TOO_LARGE, .key = "payload" });
        return false;
    }
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    if (node != NULL && node->signature != signature) {
        node->signature = signature;
        LOG_AT(member->log, signature == GOSSIP_SIGNATURE_FITS ? LOG_LEVEL_INFO : LOG_LEVEL_WARN,
            "peer.gossip_signature", LOG_SPAN("peer", peer_text_span(&peer->url)),
            LOG_TEXT("signature", gossip_signature_name(signature)));
    }
    const bool is_believed =
        signature == GOSSIP_SIGNATURE_FITS || signature == GOSSIP_SIGNATURE_UNEXPECTED;
    member->stats.isolation[ISOLATION_BAD_SIGNATURE] += !is_believed;
    return is_believed;
}
