/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_spokes.c - the far bridges of a hub, all in one process (script/bench links).
 *
 *   bench_spokes PORT FOLDER COUNT
 *       Dials the link port as the federations f0, f1, ..., with the certificates FOLDER/fN-1.pem. Each announces fN.echo,
 *       answers calls with their arguments, and pings as often as the hub does.
 *   bench_spokes PORT FOLDER COUNT FUNCTION DEPTH ARGUMENT_SIZE
 *       Each also keeps DEPTH calls of the hub's FUNCTION open: any reply, also a refusal, is followed by a new call.
 *   bench_spokes PORT FOLDER COUNT GROUP_SIZE SOURCE
 *       Each also exports 10 records and 10 topics, named after its group (script/bench spokes). It wants those of its own group if
 *       SOURCE is `own`, those of the first group with `first`, and none with `none`. A line of JSON says when all have arrived. After
 *       SIGUSR1, f0 changes one record CHANGES times, and another line says what has arrived since.
 */
#include <signal.h>

#include "base/minmax.h"
#include "bridge/protocol/link_codec.h"
#include "host/link/link_piece.h"
#include "tests/bench/ends.h"
#include "tests/support/link_numbered.h"

#define ACK_EVERY 64u

#define EXPORT_COUNT    10u
#define CHANGES         20u
#define CHANGE_PAUSE_NS (250 * MS_NS)

/* Those of today's bridges, without compression. */
#define FEATURES LINK_FEATURES_REQUIRED

struct spoke {
    struct link_table table;
    uint64_t received;
    uint64_t route_id; /* of the function that it calls */
    uint64_t calls;
    uint64_t greeted_ns;
    uint32_t record_count;
    struct buf message; /* the segments so far */
};

/* What all spokes have received together. */
struct arrivals {
    uint64_t records;
    uint64_t frames; /* SERVICES */
    uint64_t bytes;  /* of those */
    uint64_t topic_bytes;
    uint64_t topic_frame_ns; /* of the last INTEREST or WAYS */
};

static struct spoke spokes[ENDS_MAX];
static struct arena arena;
static const char *called; /* or NULL */
static int depth;
static struct buf arguments;

static struct {
    uint32_t spoke_count;
    uint32_t group_size; /* 0: spokes export no records and topics */
    const char *source;
    uint32_t complete_count;
    uint64_t first_link_ns;
    uint64_t last_link_ns;
    uint64_t last_record_ns;
    struct arrivals arrivals;
    struct buf json;
} sharing;

static volatile sig_atomic_t is_asked_to_change;

/* ---- Records and topics ---- */

static uint32_t
source_group(uint32_t index)
{
    return strcmp(sharing.source, "own") == 0 ? index / sharing.group_size : 0;
}

static uint32_t
expected_records(uint32_t index)
{
    bool is_source = index / sharing.group_size == source_group(index);
    return strcmp(sharing.source, "none") == 0 ? 0
                                               : EXPORT_COUNT * (sharing.group_size - is_source);
}

/* The first record has this weight. A change, with a weight above 0, leaves the others out if the hub allows that. */
static void
send_records(struct end *end, uint32_t weight)
{
    struct buf *json = &sharing.json;
    char text[256];
    buf_reset(json);
    buf_add_text(json, "{\"records\":[");
    for (uint32_t i = 0; i < (weight > 0 ? 1 : EXPORT_COUNT); i++) {
        buf_add_text(json, i > 0 ? "," : "");
        snprintf(text, sizeof(text),
            "{\"id\":%u,\"provider\":%u,\"path\":[\"f%u\"],\"hops_left\":5,\"record\":", i, i,
            end->index);
        buf_add_text(json, text);
        snprintf(text, sizeof(text),
            "{\"name\":\"f%u-s%u\",\"namespace\":\"g%u\",\"protocol\":\"tcp\",\"port\":5432,"
            "\"targets\":[\"192.0.2.7\"],\"scope\":\"zone\",\"tags\":[],\"capabilities\":[],"
            "\"metadata\":{},\"priority\":0,\"weight\":%u}",
            end->index, i, end->index / sharing.group_size, i == 0 ? weight : 0);
        buf_add_text(json, text);
        buf_add_text(json, "}");
    }
    buf_add_text(json, "],\"complete\":\"all\"}");
    link_encode_services(&end->out, buf_span(json));
}

/* It subscribes to the topics of one other spoke. */
static void
send_interest(struct end *end)
{
    char texts[EXPORT_COUNT][48];
    struct span patterns[EXPORT_COUNT];
    uint32_t group = source_group(end->index);
    uint32_t source = group * sharing.group_size + (end->index + 1) % sharing.group_size;
    for (uint32_t i = 0; i < EXPORT_COUNT; i++) {
        snprintf(texts[i], sizeof(texts[i]), "g%u.f%u.t%u", group, source, i);
        patterns[i] = span_from_text(texts[i]);
    }
    const struct link_interest interest = { .term = 1,
        .exports = true,
        .imports = true,
        .knows_subscribers = true,
        .patterns = { patterns, EXPORT_COUNT } };
    link_encode_interest(&end->out, &interest);
}

static void
begin_sharing(struct end *end)
{
    struct spoke *spoke = &spokes[end->index];
    spoke->greeted_ns = ends.now_ns;
    buf_init(&spoke->message, &ends.mem, SIZE_MAX);
    send_records(end, 0);
    send_interest(end);
    sharing.complete_count += expected_records(end->index) == 0;
    sharing.first_link_ns = sharing.first_link_ns == 0 ? ends.now_ns : sharing.first_link_ns;
    sharing.last_link_ns = sharing.last_record_ns = ends.now_ns;
}

/* The records are only counted, so that the spokes cost less than the hub. */
static void
count_records(struct end *end, struct span json)
{
    struct spoke *spoke = &spokes[end->index];
    const struct span key = SPAN("\"provider\":");
    sharing.arrivals.frames++;
    sharing.arrivals.bytes += json.size;
    for (const uint8_t *at; (at = memmem(json.data, json.size, key.data, key.size)) != NULL;) {
        json = span_after(json, (size_t)(at - json.data) + key.size);
        sharing.arrivals.records++;
        sharing.complete_count += ++spoke->record_count == expected_records(end->index);
        sharing.last_record_ns = ends.now_ns;
    }
}

static void
take_message(struct end *end, const struct link_frame *frame, size_t size)
{
    if (frame->type == LINK_FRAME_SERVICES) {
        count_records(end, frame->services);
    } else if (frame->type == LINK_FRAME_INTEREST || frame->type == LINK_FRAME_WAYS) {
        sharing.arrivals.topic_bytes += size;
        sharing.arrivals.topic_frame_ns = ends.now_ns;
    }
}

/* All messages of this benchmark have one lane. */
static void
take_segment(struct end *end, const struct link_segment *segment)
{
    struct buf *message = &spokes[end->index].message;
    struct link_frame frame;
    buf_add(message, segment->data);
    if (message->size == segment->message_size) {
        if (link_decode_joined(buf_span(message), &arena, &frame) != LINK_OK) {
            die("the hub sent a message that cannot be read");
        }
        take_message(end, &frame, message->size);
        buf_reset(message);
    }
}

static void
echo(struct end *end, struct link_mark mark)
{
    uint8_t frame[LINK_MARK_SIZE];
    mark.is_echo = true;
    mark.echoed_ns = mark.clock_ns;
    mark.clock_ns = ends.now_ns - spokes[end->index].greeted_ns;
    mark.received = spokes[end->index].received;
    mark.features = (uint8_t)(FEATURES & LINK_FEATURES_OF_MARK);
    link_encode_mark(frame, &mark);
    buf_add(&end->out, span_from(frame, sizeof(frame)));
}

static void
pause_for(uint64_t duration_ns)
{
    for (uint64_t end_ns = ends.now_ns + duration_ns; ends.now_ns < end_ns;) {
        ends_turn(10);
    }
}

static void
report(void)
{
    const struct arrivals *arrivals = &sharing.arrivals;
    printf("{\"links_seconds\": %.2f, \"records_seconds\": %.2f, \"topics_seconds\": %.2f, "
           "\"records\": %" PRIu64 ", \"frames\": %" PRIu64 ", \"bytes\": %" PRIu64
           ", \"topic_bytes\": %" PRIu64 ", \"changes\": %u, \"incomplete\": %u}\n",
        (double)(sharing.last_link_ns - sharing.first_link_ns) / SEC_NS,
        (double)(sharing.last_record_ns - sharing.last_link_ns) / SEC_NS,
        (double)(int64_t)(arrivals->topic_frame_ns - sharing.last_link_ns) / SEC_NS,
        arrivals->records, arrivals->frames, arrivals->bytes, arrivals->topic_bytes, CHANGES,
        sharing.spoke_count - sharing.complete_count);
    (void)fflush(stdout);
    sharing.arrivals = (struct arrivals){ .records = 0 };
}

static void
ask_to_change(int number)
{
    (void)number;
    is_asked_to_change = 1;
}

/* Topics have converged when the hub has sent nothing about them for 2 s. The wait ends 20 s after the last link in any case. */
static bool
is_converging(void)
{
    uint64_t last_ns = max_u64(sharing.arrivals.topic_frame_ns, sharing.last_link_ns);
    return ends.now_ns < sharing.last_link_ns + 20 * SEC_NS &&
           (sharing.complete_count < sharing.spoke_count || ends.now_ns < last_ns + 2 * SEC_NS);
}

static void
measure_sharing(void)
{
    (void)signal(SIGUSR1, ask_to_change);
    while (is_converging()) {
        ends_turn(100);
    }
    report();
    while (is_asked_to_change == 0) {
        ends_turn(10);
    }
    for (uint32_t weight = 1; weight <= CHANGES; weight++) {
        send_records(&ends.list[0], weight);
        end_flush(&ends.list[0]);
        pause_for(CHANGE_PAUSE_NS);
    }
    report();
}

/* ---- Sessions and calls ---- */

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
        .features = FEATURES,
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
take_frame(struct end *end, const struct link_frame *frame, size_t size)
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
        if (sharing.group_size > 0) {
            begin_sharing(end);
        }
    } else if (frame->type == LINK_FRAME_SEGMENT) {
        take_segment(end, &frame->segment);
    } else if (frame->type == LINK_FRAME_MARK && !frame->mark.is_echo) {
        echo(end, frame->mark);
    } else if (frame->type == LINK_FRAME_PING) {
        const struct link_ping ping = {
            .number = frame->ping.number, .has_table = true, .table = spoke->table
        };
        link_encode_pong(&end->out, &(struct link_pong){ .number = ping.number });
        link_encode_ping(&end->out, &ping);
    } else if (frame->type == LINK_FRAME_ERROR) {
        fprintf(stderr, "the hub says: %.*s\n", SPAN_ARGS(frame->error.text));
    } else {
        take_message(end, frame, size);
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
        take_frame(end, &frame, piece.whole.size);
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
    if (argc != 4 && argc != 6 && argc != 7) {
        die("usage: PORT FOLDER COUNT [FUNCTION DEPTH ARGUMENT_SIZE | GROUP_SIZE SOURCE]");
    }
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    ends_open(take);
    arena_init(&arena, &ends.mem);
    if (argc == 6) {
        sharing.spoke_count = (uint32_t)strtol(argv[3], NULL, 10);
        sharing.group_size = (uint32_t)strtol(argv[4], NULL, 10);
        sharing.source = argv[5];
        buf_init(&sharing.json, &ends.mem, SIZE_MAX);
    }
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
    if (sharing.group_size > 0) {
        measure_sharing();
    }
    for (;;) {
        ends_turn(-1);
    }
}
