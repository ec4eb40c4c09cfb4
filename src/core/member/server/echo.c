/* SPDX-License-Identifier: Apache-2.0 */
/* echo.c - see echo.h. */
#include "core/member/server/echo.h"

#include <inttypes.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/reason.h"
#include "core/member/member_state.h"

/* A request id is one of these, and the echo's number. */
static const char id_prefixes[ECHO_PURPOSE_COUNT][24] = {
    [ECHO_CHECK] = MEMBER_CHECK_ID_PREFIX "echo-",
    [ECHO_BARRIER] = "barrier-",
    [ECHO_FENCE] = MEMBER_CHECK_ID_PREFIX "fence-",
    [ECHO_ORDERING] = MEMBER_CHECK_ID_PREFIX "order-",
    [ECHO_STIMULUS] = MEMBER_CHECK_ID_PREFIX "send-",
};

uint64_t
echo_mark(struct member *member)
{
    return ++member->echo_count;
}

uint64_t
echo_ask(struct member *member, struct conn_id conn, enum echo_purpose purpose)
{
    const struct peer *peer = member_peer(member, conn);
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    uint64_t number = echo_mark(member);
    struct reason id;
    if (node != NULL) {
        node->echoes[purpose].asked = number;
        node->echoes[purpose].asked_at = member->now->mono;
    }
    reason_set(&id, "%s%" PRIu64, id_prefixes[purpose], number);
    member_send_request(member, conn, BUILT_IN_ECHOS, SPAN("[]"), span_from_text(id.text));
    return number;
}

bool
echo_is_of_publications(struct span command, struct span request_id)
{
    return dialect_find_command(command) == BUILT_IN_ECHOS &&
           (span_starts_with(request_id, span_from_text(id_prefixes[ECHO_FENCE])) ||
               span_starts_with(request_id, span_from_text(id_prefixes[ECHO_BARRIER])));
}

bool
echo_receive(
    struct member *member, struct span node_id, struct span request_id, enum echo_purpose *purpose)
{
    for (enum echo_purpose each = 0; each < ECHO_PURPOSE_COUNT; each++) {
        const struct span prefix = span_from_text(id_prefixes[each]);
        struct roster_node *node =
            span_starts_with(request_id, prefix) ? roster_find(&member->roster, node_id) : NULL;
        uint64_t number = 0;
        if (node != NULL && ascii_read_decimal(span_after(request_id, prefix.size),
                                node->echoes[each].asked, &number)) {
            node->echoes[each].answered = max_u64(node->echoes[each].answered, number);
            *purpose = each;
            return true;
        }
    }
    return false;
}
