/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_spokes.c - the far bridges of a hub, all in one process (script/bench links).
 *
 *   bench_spokes PORT FOLDER COUNT
 *       Dials the link port as the federations f0, f1, ..., with the certificates FOLDER/fN-1.pem. Each announces fN.echo,
 *       answers calls with their arguments, and pings as often as the hub does.
 *   bench_spokes PORT FOLDER COUNT FUNCTION DEPTH ARGUMENT_SIZE
 *       Each also keeps DEPTH calls of the hub's FUNCTION open: any reply, also a refusal, is followed by a new call.
 */
#include "bridge/protocol/link_codec.h"
#include "host/link/link_piece.h"
#include "tests/bench/ends.h"
#include "tests/support/link_numbered.h"

#define ACK_EVERY 64u

struct spoke {
    struct link_table table;
    uint64_t received;
    uint64_t route_id; /* of the function that it calls */
    uint64_t calls;
};

static struct spoke spokes[ENDS_MAX];
static struct arena arena;
static const char *called; /* or NULL */
static int depth;
static struct buf arguments;

static void
greet(struct end *end, uint64_t keepalive_ns)
{
    char names[3][32];
    snprintf(names[0], sizeof(names[0]), "f%u", end->index);
    snprintf(names[1], sizeof(names[1]), "f%u-1", end->index);
    snprintf(names[2], sizeof(names[2]), "f%u.echo", end->index);
    const struct link_hello hello = {
        .version_min = LINK_VERSION,
        .version_max = LINK_VERSION,
        .federation = span_from_text(names[0]),
        .bridge = span_from_text(names[1]),
        .session = ends.now_ns,
        .boot = ends.now_ns,
        .keepalive_ns = keepalive_ns,
    };
    const struct link_route route = {
        .route_id = 1,
        .advertisement = {
            .identity = {
                .name = span_from_text(names[2]),
                .function_id = span_from_text(names[2]),
                .version = { .major = 1 },
                .version_text = SPAN("1.0.0"),
            },
            .origin = hello.federation,
            .path = { .items = &hello.federation, .count = 1 },
            .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
            .ttl_ns = 3600 * SEC_NS,
        },
    };
    const struct link_announce announce = { .sequence = 1, .routes = &route, .route_count = 1 };
    uint64_t digest = 0;
    link_encode_hello(&end->out, &hello);
    link_encode_announce(&end->out, &announce, &digest);
    link_encode_end_of_sync(&end->out, &(struct link_end_of_sync){ .sequence = 2 });
    link_table_add(&spokes[end->index].table, digest);
}

static void
call(struct end *end)
{
    struct spoke *spoke = &spokes[end->index];
    char name[32];
    snprintf(name, sizeof(name), "f%u", end->index);
    const struct span federation = span_from_text(name);
    const struct link_call head = {
        .call_id = ++spoke->calls,
        .route_id = spoke->route_id,
        .timeout_ms = 30000,
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
        .path = { .items = &federation, .count = 1 },
        .args = buf_span(&arguments),
        .kwargs = SPAN("{}"),
    };
    link_encode_call_head(&end->out, &head);
    buf_add(&end->out, head.args);
    buf_add(&end->out, head.kwargs);
}

static void
begin_calls(struct end *end, const struct link_announce *announce)
{
    struct spoke *spoke = &spokes[end->index];
    for (uint32_t i = 0; i < announce->route_count && spoke->calls == 0; i++) {
        if (span_is(announce->routes[i].advertisement.identity.name, called)) {
            spoke->route_id = announce->routes[i].route_id;
            for (int open = 0; open < depth; open++) {
                call(end);
            }
        }
    }
}

static void
take_frame(struct end *end, const struct link_frame *frame)
{
    struct spoke *spoke = &spokes[end->index];
    if (link_frame_is_numbered(frame->type) && ++spoke->received % ACK_EVERY == 0) {
        link_encode_ack(&end->out, spoke->received);
    }
    if (frame->type == LINK_FRAME_CALL) {
        const struct link_reply reply = { .call_id = frame->call.call_id,
            .body = frame->call.args };
        link_encode_reply_head(&end->out, &reply);
        buf_add(&end->out, reply.body);
    } else if (frame->type == LINK_FRAME_REPLY) {
        call(end);
    } else if (frame->type == LINK_FRAME_ANNOUNCE && called != NULL) {
        begin_calls(end, &frame->announce);
    } else if (frame->type == LINK_FRAME_HELLO) {
        greet(end, frame->hello.keepalive_ns);
    } else if (frame->type == LINK_FRAME_PING) {
        const struct link_ping ping = {
            .number = frame->ping.number, .has_table = true, .table = spoke->table
        };
        link_encode_pong(&end->out, &(struct link_pong){ .number = ping.number });
        link_encode_ping(&end->out, &ping);
    } else if (frame->type == LINK_FRAME_ERROR) {
        fprintf(stderr, "the hub says: %.*s\n", SPAN_ARGS(frame->error.text));
    }
}

static size_t
take(struct end *end, uint8_t *data, size_t size)
{
    struct link_piece piece;
    struct link_frame frame;
    if (link_piece_split(span_from(data, size), LINK_FRAME_SIZE_MAX, &piece) != LINK_PIECE_OK) {
        return 0;
    }
    arena_reset(&arena);
    if (piece.type == LINK_FRAME_READY) {
        buf_add(&end->out, piece.whole);
    } else if (link_decode(piece.whole, &arena, &frame) == LINK_OK) {
        take_frame(end, &frame);
    } else {
        die("the hub sent a frame that cannot be read");
    }
    return piece.whole.size;
}

static void
dial(SSL_CTX *context, int port, const char *folder)
{
    static const uint8_t protocol[] = "\x0cmpreg-link/1";
    char files[2][512];
    snprintf(files[0], sizeof(files[0]), "%s/f%u-1.pem", folder, ends.count);
    snprintf(files[1], sizeof(files[1]), "%s/f%u-1.key", folder, ends.count);
    SSL *ssl = SSL_new(context);
    if (ssl == NULL || SSL_use_certificate_chain_file(ssl, files[0]) != 1 ||
        SSL_use_PrivateKey_file(ssl, files[1], SSL_FILETYPE_PEM) != 1 ||
        SSL_set_alpn_protos(ssl, protocol, sizeof(protocol) - 1) != 0) {
        die("cannot read a certificate");
    }
    (void)SSL_set_mode(ssl, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    (void)ends_connect(port, ssl);
}

int
main(int argc, char **argv)
{
    if (argc != 4 && argc != 7) {
        die("usage: PORT FOLDER COUNT [FUNCTION DEPTH ARGUMENT_SIZE]");
    }
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    ends_open(take);
    arena_init(&arena, &ends.mem);
    if (argc == 7) {
        called = argv[4];
        depth = (int)strtol(argv[5], NULL, 10);
        buf_init(&arguments, &ends.mem, SIZE_MAX);
        buf_add_text(&arguments, "[\"");
        for (int i = (int)strtol(argv[6], NULL, 10); i > 0; i--) {
            buf_add_u8(&arguments, 'x');
        }
        buf_add_text(&arguments, "\"]");
    }
    for (int i = 0; i < (int)strtol(argv[3], NULL, 10); i++) {
        dial(context, (int)strtol(argv[1], NULL, 10), argv[2]);
        ends_turn(0);
    }
    for (;;) {
        ends_turn(-1);
    }
}
