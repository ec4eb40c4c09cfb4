/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_ask.h - one call of a function, as any client of a node makes it, and what came back.
 *
 * Values are not interpreted on the way: they are byte for byte what the node sent.
 */
#ifndef CTL_CTL_ASK_H
#define CTL_CTL_ASK_H

#include "base/arena.h"
#include "base/reason.h"
#include "config/config_common.h"
#include "config/value/value.h"
#include "core/json/json_scan.h"
#include "core/json/json_write.h"
#include "core/limits.h"
#include "core/wire/dialect.h"
#include "core/wire/traceparent.h"
#include "ctl/call/client.h"
#include "ctl/common/ctl.h"
#include "host/ws/ws.h"

/* How a call failed. Absent texts are empty. */
struct ctl_ask_failure {
    int64_t code; /* 0: none */
    struct span type;
    struct span message;
    struct span details; /* raw JSON */
};

struct ctl_ask {
    /* The question. After ctl_ask_init() no argument, and 35 s. */
    const char *function;
    const char *url_text;
    struct value_url url;               /* the same, read */
    const struct value_url *spare_urls; /* dialed in turn while nobody answers */
    size_t spare_count;
    struct ws_tls tls;                     /* for wss:// */
    char token[CONFIG_TOKEN_SIZE_MAX + 1]; /* of the cluster; "": none */
    struct buf args;                       /* an array */
    struct buf kwargs;                     /* an object, or empty */
    struct span resources[LIST_COUNT_MAX];
    uint32_t resource_count;
    uint64_t timeout_ns; /* for all of it */
    bool traced;         /* `mpregctl trace` tells its way afterwards, by: */
    char trace_id[TRACE_ID_SIZE + 1];
    /* The answer, until ctl_ask_destroy(). */
    enum dialect dialect;
    struct span value;
    struct ctl_ask_failure failure;
    struct reason reason;
    bool is_distrusted;  /* a node runs, but one end has refused the other in the TLS handshake */
    bool is_turned_away; /* see MEMBER_DIAL_TURNED_AWAY */
    /* Memory. */
    struct mem mem;
    struct arena arena;
    struct json_tape tape;
    struct buf message;
    struct buf answer;
    char u[33]; /* the id of the message */
};

enum ctl_ask_result {
    CTL_ASK_VALUE = 0,     /* `value` */
    CTL_ASK_FAILURE,       /* the node says why, in `failure` */
    CTL_ASK_NOT_CONNECTED, /* nobody answers there: `reason` is the address and why */
    CTL_ASK_TIMED_OUT,     /* `reason` */
    CTL_ASK_NO_ANSWER,     /* another `reason` */
};

void ctl_ask_init(struct ctl_ask *ask);
void ctl_ask_destroy(struct ctl_ask *ask);

/* Use the certificates and the token of this configuration, where no option has named others. */
void ctl_ask_take_credentials(struct ctl_ask *ask, const struct config_cluster *cluster);

/* JSON goes as it is, anything else as a text. `args` writes into ask->args. */
void ctl_ask_add_argument(struct ctl_ask *ask, struct json_writer *args, const char *text);

/* Blocks until the answer is there, or the time is over. A built-in command may have its name of any dialect. */
MUST_CHECK enum ctl_ask_result ctl_ask(struct ctl_ask *ask);

/* client_ask() at ask->url, then at each spare URL while no connection opens. Sets ask->url to the last, and ask->reason. */
MUST_CHECK enum client_result ctl_ask_any(
    struct ctl_ask *ask, struct client_question question, struct buf *answer);

/* ---- For verbs that are clients of a node ---- */

/* Takes --url, --timeout, --ca, --cert, --key or --cluster-token-file. APP_OK, or the exit code. */
int ctl_ask_take_option(struct ctl_ask *ask, const struct options *line);

/* After the last option: sets ask->url and ask->tls. APP_OK, or the exit code. */
int ctl_ask_choose_node(struct ctl *ctl, struct ctl_ask *ask, const struct options *line);

/* Reports ask->reason, with advice. Returns APP_FAILED. */
int ctl_ask_fail_to_reach(const struct ctl *ctl, const struct ctl_ask *ask);

#endif
