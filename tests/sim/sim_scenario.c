/* SPDX-License-Identifier: Apache-2.0 */
/* sim_scenario.c - setup of a scenario, and the account of its calls. */
#include "tests/sim/sim_scenario.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "config/policy/policy_yaml.h"
#include "tests/sim/sim_pubsub.h"

#define MIB ((size_t)1024 * 1024)

/* A client gets some answer within this time, whatever happens behind its node. */
#define ANSWER_WITHIN_NS (SIM_CALL_TIMEOUT_NS + 5 * SEC_NS)

struct span
sim_text_after(struct span bytes, const char *text)
{
    const uint8_t *at = bytes.size == 0 ? NULL : memmem(bytes.data, bytes.size, text, strlen(text));
    return at == NULL ? (struct span){ .data = NULL }
                      : span_after(bytes, (size_t)(at - bytes.data) + strlen(text));
}

void
sim_scenario_fail(
    struct sim_scenario *scenario, const struct sim_request *request, const char *format, ...)
{
    char text[640];
    va_list arguments;
    if (scenario->world.failed) {
        return;
    }
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (request == NULL) {
        sim_world_fail(&scenario->world, "%s: %s", scenario->phase, text);
    } else {
        sim_world_fail(&scenario->world,
            "%s: %s (call %u of %s from %s at %.3f s, %zu + %zu bytes)", request->phase, text,
            request->id, request->function, request->from->name, (double)request->sent_at / 1e9,
            request->args_size, request->result_size);
    }
}

/* Payloads. */

/* A JSON string that differs from call to call, and from place to place. */
static void
write_payload(struct buf *out, const struct sim_request *request, size_t size)
{
    const uint64_t each_byte = UINT64_C(0x0101010101010101);
    struct prng prng = { .state = request->id };
    uint64_t word = 0;
    buf_add_u8(out, '"');
    uint8_t *place = buf_reserve(out, size + sizeof(word));
    CHECK(place != NULL);
    for (size_t at = 0; at < size; at += sizeof(word)) {
        if (!request->compressible || at % 64 == 0) {
            /* 64 characters that need no escape: 0x23 to 0x42, and 0x5d to 0x7c. */
            uint64_t bits = prng_next(&prng);
            word = (bits & 0x1f * each_byte) + 0x23 * each_byte + (bits >> 5 & each_byte) * 0x3a;
        }
        memcpy(&place[at], &word, sizeof(word));
    }
    buf_commit(out, size);
    buf_add_u8(out, '"');
}

void
sim_request_write_args(struct buf *out, const struct sim_request *request)
{
    buf_add_u8(out, '[');
    buf_add_decimal(out, request->id);
    buf_add_u8(out, ',');
    write_payload(out, request, request->args_size);
    buf_add_u8(out, ']');
}

#define RESULT_HEAD "{\"call\":"

static struct span
result_of(struct sim_scenario *scenario, const struct sim_request *request)
{
    struct buf *out = &scenario->text;
    buf_reset(out);
    buf_add_text(out, RESULT_HEAD);
    buf_add_decimal(out, request->id);
    buf_add_text(out, ",\"data\":");
    write_payload(out, request, request->result_size);
    buf_add_u8(out, '}');
    return buf_span(out);
}

/* The request whose id `text` begins with; or NULL. */
static struct sim_request *
find_request(struct sim_scenario *scenario, struct span text)
{
    uint64_t id = 0;
    size_t at = 0;
    for (; at < text.size && text.data[at] >= '0' && text.data[at] <= '9'; at++) {
        id = id * 10 + (uint64_t)(text.data[at] - '0');
    }
    return at > 0 && id < scenario->request_count ? &scenario->requests[id] : NULL;
}

struct sim_request *
sim_scenario_result_in(struct sim_scenario *scenario, struct span bytes)
{
    return find_request(scenario, sim_text_after(bytes, RESULT_HEAD));
}

/* Events of the world. */

static struct sim_result
on_work(void *owner, const struct sim_host *host, const struct action *action)
{
    struct sim_scenario *scenario = owner;
    if (span_is(action->args, SIM_PROBE_ARGS)) {
        return (struct sim_result){ .json = SPAN("true") };
    }
    struct sim_request *request = find_request(scenario, sim_text_after(action->args, "["));
    CHECK(request != NULL);
    buf_reset(&scenario->text);
    sim_request_write_args(&scenario->text, request);
    if (!span_equal(action->args, buf_span(&scenario->text))) {
        sim_scenario_fail(scenario, request, "the arguments changed on the way");
    }
    request->ran_on = host;
    if (++request->executions > 1 && !request->idempotent) {
        sim_scenario_fail(scenario, request, "an ordinary call runs again, on %s", host->name);
    }
    if (scenario->events.executes != NULL) {
        scenario->events.executes(scenario->events.owner, request, host, action);
    }
    return (struct sim_result){ result_of(scenario, request), request->fails, request->work_ns,
        request->error_type };
}

static void
check_answer(struct sim_scenario *scenario, struct sim_request *request, struct span bytes)
{
    struct span result = sim_text_after(bytes, RESULT_HEAD);
    uint64_t took_ns = scenario->world.now_ns - request->sent_at;
    request->answered = true;
    request->succeeded = result.data != NULL;
    if (scenario->events.answered != NULL) {
        scenario->events.answered(scenario->events.owner, request, bytes);
    }
    if (request->succeeded &&
        !span_starts_with(result, span_after(result_of(scenario, request), strlen(RESULT_HEAD)))) {
        sim_scenario_fail(scenario, request, "the result is not that of this call");
    } else if (request->within_ns > 0 && !request->succeeded) {
        sim_scenario_fail(scenario, request, "a call failed: %.*s", SPAN_ARGS(bytes));
    } else if (request->within_ns > 0 && took_ns > request->within_ns) {
        sim_scenario_fail(scenario, request, "a call took %.3f s, the limit is %.3f s",
            (double)took_ns / 1e9, (double)request->within_ns / 1e9);
    }
}

static void
on_message(void *owner, uint32_t client, struct span bytes)
{
    struct sim_scenario *scenario = owner;
    if (client > SIM_OTHER_CLIENT) {
        if (scenario->pubsub != NULL) {
            sim_pubsub_message(scenario->pubsub, client, bytes);
        }
        return;
    }
    if (client == SIM_OTHER_CLIENT) {
        scenario->events.message(scenario->events.owner, bytes);
        return;
    }
    struct sim_request *request = find_request(scenario, sim_text_after(bytes, "\"u\":\"call-"));
    if (request == NULL || request->answered || request->client != client) {
        sim_scenario_fail(scenario, request, "an unexpected answer: %.*s", SPAN_ARGS(bytes));
    } else {
        check_answer(scenario, request, bytes);
    }
}

static void
on_closed(void *owner, uint32_t client)
{
    struct sim_scenario *scenario = owner;
    if (client > SIM_OTHER_CLIENT) {
        if (scenario->pubsub != NULL) {
            sim_pubsub_closed(scenario->pubsub, client);
        }
        return;
    }
    if (client == SIM_OTHER_CLIENT) {
        scenario->events.closed(scenario->events.owner);
        return;
    }
    scenario->clients[client] = NULL;
    for (uint32_t i = scenario->settled; i < scenario->request_count; i++) {
        struct sim_request *request = &scenario->requests[i];
        if (request->client == client && !request->answered) {
            check_answer(scenario, request, SPAN("the client's connection closed"));
        }
    }
}

static void
on_sent(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    const struct sim_scenario *scenario = owner;
    if (scenario->pubsub != NULL) {
        sim_pubsub_sent(scenario->pubsub, stream, to, bytes);
    }
    if (scenario->events.sent != NULL) {
        scenario->events.sent(scenario->events.owner, stream, to, bytes);
    }
}

/* Setup. */

struct sim_scenario *
sim_scenario_create(const char *name, uint64_t seed, bool trace)
{
    struct sim_scenario *scenario = calloc(1, sizeof(*scenario));
    CHECK(scenario != NULL);
    struct sim_world *world = &scenario->world;
    sim_world_init_empty(world, seed, trace);
    for (uint32_t i = 0; i < SIM_FEDERATIONS_MAX; i++) {
        snprintf(world->federations[i].name, SIM_TEXT_MAX, "%s", sim_federation_names[i]);
    }
    world->scenario = name;
    world->faults.delay_max_ns = MS_NS;
    world->path =
        (struct sim_path){ .rate = 125000000, .delay_ns = 10 * MS_NS, .buffer_size = MIB };
    world->congested_above[PORT_CLUSTER] = 4 * MIB;
    world->congested_above[PORT_LINK] = 16 * MIB;
    world->stale_time_ns = 120 * SEC_NS;
    world->resume_window_ns = 30 * SEC_NS;
    world->clients = (struct sim_client_events){
        .owner = scenario,
        .message = on_message,
        .closed = on_closed,
        .works = on_work,
        .sent = on_sent,
    };
    scenario->phase = "start";
    buf_init(&scenario->text, &world->mem, SIZE_MAX);
    return scenario;
}

void
sim_scenario_free(struct sim_scenario *scenario)
{
    sim_pubsub_free(scenario->pubsub);
    buf_destroy(&scenario->text);
    sim_world_destroy(&scenario->world);
    free(scenario);
}

static struct text_list
list_of(const char *const texts[2], struct span items[2])
{
    struct text_list list = { .items = items };
    for (; list.count < 2 && texts[list.count] != NULL; list.count++) {
        items[list.count] = span_from_text(texts[list.count]);
    }
    return list;
}

void
sim_scenario_offer(struct sim_host *node, const struct sim_offer *offer)
{
    uint32_t at = node->node_config.function_count++;
    CHECK(at < SIM_FUNCTIONS_MAX);
    struct node_function *function = &node->node_functions[at];
    function->identity = (struct function_identity){
        .name = span_from_text(offer->name),
        .function_id = span_from_text(offer->name),
        .version_text = offer->second_version ? SPAN("2.0.0") : SPAN("1.0.0"),
        .version = { .major = offer->second_version ? 2 : 1 },
    };
    function->tags = list_of(offer->tags, node->tags[at]);
    function->resources = list_of(offer->resources, node->resources[at]);
    function->worker = at;
    node->node_config.functions = node->node_functions;
}

static struct policy *
load_policy(struct sim_scenario *scenario, const char *rules)
{
    static const struct yaml_environment no_variables = { .lookup = NULL };
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    buf_reset(&scenario->text);
    buf_add_text(&scenario->text, "policy: sim\nlinks: far\n");
    buf_add_text(&scenario->text, rules);
    struct policy_yaml *loaded = policy_yaml_load_text(scenario->world.scenario,
        buf_span(&scenario->text), &no_variables, &scenario->world.mem, &errors);
    if (loaded == NULL) {
        yaml_errors_print(&errors, stderr);
    }
    CHECK(loaded != NULL);
    struct policy *policy = policy_ref(loaded->policy);
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    return policy;
}

void
sim_scenario_reload_policy(
    struct sim_scenario *scenario, struct sim_host *bridge, uint32_t federation, const char *rules)
{
    struct policy *policy = load_policy(scenario, rules);
    for (uint32_t i = 0; i < bridge->bridge_config.link_count; i++) {
        if (bridge->link_far[i] == federation) {
            policy_unref(bridge->policies[i]);
            bridge->links[i].policy = bridge->policies[i] = policy_ref(policy);
        }
    }
    policy_unref(policy);
    if (!bridge->alive) {
        return;
    }
    const struct reload_request request = { .policies = bridge->policies, .apply = true };
    bool begun = bridge_reload_begin(bridge->bridge, &request);
    CHECK(begun);
    sim_world_wake(&scenario->world, bridge);
}

struct link_session_config *
sim_scenario_link(struct sim_scenario *scenario, struct sim_host *bridge,
    const struct sim_host *far, const char *rules)
{
    static const struct span capabilities[] = {
        { (const uint8_t *)"rpc", 3 },
        { (const uint8_t *)BRIDGE_CAPABILITY, sizeof(BRIDGE_CAPABILITY) - 1 },
    };
    uint32_t at = sim_world_add_link(&scenario->world, bridge, far);
    struct link_session_config *session = &bridge->links[at].session;
    bridge->policies[at] = load_policy(scenario, rules);
    bridge->links[at].policy = bridge->policies[at];
    bridge->bridge_config.live.breaker =
        (struct breakers_config){ .failures = 5, .open_ns = 10 * SEC_NS };
    bridge->bridge_config.member.capabilities =
        (struct text_list){ capabilities, COUNT_OF(capabilities) };
    bridge->bridge_config.live.memory_max = 1024 * MIB;
    session->retry.base_ns = 250 * MS_NS;
    session->retry.cap_ns = 10 * SEC_NS;
    session->segment_size = LINK_SEGMENT_SIZE;
    return session;
}

void
sim_scenario_start(struct sim_scenario *scenario, const struct sim_host *absent)
{
    struct sim_world *world = &scenario->world;
    for (uint32_t i = 0; i < world->host_count; i++) {
        /* Servers need clocks that agree within their cluster. Between clusters, clocks differ by minutes. */
        world->hosts[i].skew_ns = world->hosts[i].skew_ns % (int64_t)(100 * MS_NS) +
                                  world->hosts[i].federation * SIM_WRONG_NS;
        if (&world->hosts[i] != absent) {
            world->hosts[i].node_config.live.memory_max = 1024 * MIB;
            sim_world_start(world, &world->hosts[i]);
        }
    }
    sim_scenario_wait(scenario, 15 * SEC_NS + prng_below(&world->prng, 5 * SEC_NS));
}

/* The script. */

void
sim_scenario_phase(struct sim_scenario *scenario, const char *phase)
{
    const struct sim_world *world = &scenario->world;
    scenario->phase = phase;
    if (world->trace) {
        printf("%.3f s: %s; %llu bytes/s, delay %llu ms, buffer %zu bytes\n",
            (double)world->now_ns / 1e9, phase, (unsigned long long)world->path.rate,
            (unsigned long long)(world->path.delay_ns / MS_NS), world->path.buffer_size);
    }
}

void
sim_scenario_wait(struct sim_scenario *scenario, uint64_t duration_ns)
{
    sim_world_run(&scenario->world, scenario->world.now_ns + duration_ns);
}

uint64_t
sim_scenario_draw(struct sim_scenario *scenario, uint64_t least, uint64_t most)
{
    CHECK(least > 0 && least <= most);
    uint64_t doublings = 1;
    while (least << doublings < most) {
        doublings++;
    }
    uint64_t base = least << prng_below(&scenario->world.prng, doublings);
    uint64_t value = base + prng_below(&scenario->world.prng, base);
    return value < most ? value : most;
}

bool
sim_scenario_one_in(struct sim_scenario *scenario, uint64_t count)
{
    return prng_below(&scenario->world.prng, count) == 0;
}

struct sim_request *
sim_scenario_record(struct sim_scenario *scenario, const struct sim_request *request)
{
    CHECK(scenario->request_count < SIM_REQUESTS_MAX);
    struct sim_request *made = &scenario->requests[scenario->request_count];
    *made = *request;
    made->id = scenario->request_count++;
    made->client = made->from->index * SIM_CLIENTS_A_NODE + made->id % SIM_CLIENTS_A_NODE;
    made->phase = scenario->phase;
    made->sent_at = scenario->world.now_ns;
    return made;
}

struct sim_request *
sim_scenario_call(struct sim_scenario *scenario, const struct sim_request *request)
{
    struct sim_world *world = &scenario->world;
    struct sim_request *made = sim_scenario_record(scenario, request);
    struct buf *out = &scenario->text;
    struct sim_stream **stream = &scenario->clients[made->client];
    if (*stream == NULL) {
        *stream = sim_world_connect(world, made->client, &world->hosts[made->from->index]);
        CHECK(*stream != NULL);
    }
    buf_reset(out);
    buf_add_text(out, "{\"role\":\"rpc\",\"cmds\":[{\"name\":\"the result\",\"fun\":\"");
    buf_add_text(out, made->function);
    buf_add_text(out, "\",\"args\":");
    sim_request_write_args(out, made);
    buf_add_text(out, made->options == NULL ? "" : made->options);
    buf_add_text(out, "}],\"u\":\"call-");
    buf_add_decimal(out, made->id);
    buf_add_text(out, "\"}");
    sim_world_client_send(world, *stream, buf_span(out));
    return made;
}

void
sim_scenario_settle(struct sim_scenario *scenario)
{
    while (scenario->settled < scenario->request_count && !scenario->world.failed) {
        const struct sim_request *request = &scenario->requests[scenario->settled];
        if (request->answered || request->from->is_bridge) {
            scenario->settled++;
        } else if (scenario->world.now_ns > request->sent_at + ANSWER_WITHIN_NS) {
            sim_scenario_fail(scenario, request, "a call was never answered");
        } else {
            sim_scenario_wait(scenario, 50 * MS_NS);
        }
    }
}
