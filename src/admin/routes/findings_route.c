/* SPDX-License-Identifier: Apache-2.0 */
/* findings_route.c - /v1/findings: the findings of the federation, and their verdict. */
#include "admin/common/admin_stream.h"
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

struct waiting {
    struct admin_stream stream;
    struct admin_bridge *admin;
    struct admin_token token; /* zeroed: anonymous */
    uint64_t round;           /* whose end the client waits for */
};

/* A step runs one slice of a round, so that calls do not wait for the whole round. */
static bool
step(void *state)
{
    struct waiting *waiting = state;
    struct admin_bridge *admin = waiting->admin;
    struct admin_stream *stream = &waiting->stream;
    if (admin->alerts.rounds_ended < waiting->round) {
        admin_alerts_advance(admin, stream->now);
    }
    if (admin->alerts.rounds_ended < waiting->round) {
        return true;
    }
    json_t *all = findings_encode_all(admin);
    admin_stream_add(
        stream, json_pack("{s:o,s:o}", "findings", all, "verdict",
                    findings_describe_verdict(admin, &waiting->token, stream->now.wall)));
    buf_add_u8(stream->json.buf, '\n');
    return false;
}

void
findings_serve(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    uint64_t fresh = 0;
    struct waiting *waiting = admin_query_number(call, "fresh", 1, &fresh)
                                  ? admin_stream_create(admin, call, sizeof(*waiting), step)
                                  : NULL;
    if (waiting == NULL) {
        return;
    }
    waiting->admin = admin;
    if (call->token != NULL) {
        waiting->token = *call->token;
    }
    if (fresh == 1) {
        /* An open round has old results, so a fresh one must follow it. */
        waiting->round = admin->alerts.rounds_ended + (admin->alerts.is_round_open ? 2 : 1);
    }
}
