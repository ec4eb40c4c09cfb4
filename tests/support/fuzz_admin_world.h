/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_admin_world.h - the admin interface of the bridge us-1, with a link that is up, policies, blocks, silences and usage.
 * It has no socket, thread or state_dir, so each input gets a fresh one.
 */
#ifndef TESTS_SUPPORT_FUZZ_ADMIN_WORLD_H
#define TESTS_SUPPORT_FUZZ_ADMIN_WORLD_H

#include "admin/store/admin_state.h"
#include "admin/views/admin_bridge.h"
#include "host/loop/runtime_state.h"
#include "tests/support/bridge_peers.h"
#include "tests/support/fuzz_folder.h"

#define WORLD_TOKEN        "secret"
#define WORLD_REQUESTS_MAX 8

/* A stream of events has no end. */
#define WORLD_PIECES_MAX 16

static struct {
    struct rig rig;
    struct runtime runtime; /* without transports */
    struct config_bridge *config;
    struct admin_bridge admin;
    struct mem mem;
    struct buf body;
    struct {
        void *self;
        void (*done)(void *self);
    } jobs[4];
    size_t job_count;
} world;

static inline struct now
world_now(void *owner)
{
    (void)owner;
    return world.rig.now;
}

static inline struct runtime_stats
world_stats(void *owner)
{
    (void)owner;
    return (struct runtime_stats){ .events = 1 };
}

static inline bool
world_run_job(void *owner, void *self, void (*work)(void *self), void (*done)(void *self))
{
    (void)owner;
    CHECK(world.job_count < COUNT_OF(world.jobs));
    world.jobs[world.job_count].self = self;
    world.jobs[world.job_count++].done = done;
    work(self);
    return true;
}

/* A reload takes its settings from files, not from the request, so here it finds none. */
static inline void *
world_load_nothing(void *self, struct yaml_errors *errors)
{
    (void)self;
    (void)errors;
    return NULL;
}

static inline struct config_bridge *
world_load_config(void)
{
    static struct yaml_errors errors;
    (void)fuzz_folder_write("policy.yaml",
        SPAN("policy: p\n"
             "links: eu\n"
             "export: {rules: [{id: out, match: {function: 'us.**'}, action: accept}]}\n"
             "import: {rules: [{id: in, match: {function: 'eu.**'}, action: accept}]}\n"));
    const struct reason path = fuzz_folder_write(
        "bridge.yaml", SPAN("bridge: {name: us-1, federation: us}\n"
                            "cluster: {cluster_id: us, listen: 'ws://127.0.0.1:1'}\n"
                            "tls: {cert_file: unused, key_file: unused, ca_file: unused}\n"
                            "links: [{name: eu, federation: eu, connect: ['127.0.0.1:2']}]\n"
                            "policies: policy.yaml\n"));
    (void)fuzz_folder_write("unused", SPAN_NONE);
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(path.text, CONFIG_LOAD_ALL, &yaml_process_environment, &errors);
    if (config == NULL) {
        yaml_errors_print(&errors, stderr);
    }
    CHECK(config != NULL);
    yaml_errors_destroy(&errors);
    return config;
}

static inline void
world_pass(void)
{
    while (world.job_count > 0) {
        world.job_count--;
        world.jobs[world.job_count].done(world.jobs[world.job_count].self);
    }
    rig_pass(&world.rig, 200 * MS_NS);
    policy_store_notice(world.admin.policies, world.rig.now.wall);
    admin_bridge_note_history(&world.admin, world.rig.now.mono);
    admin_alerts_notice(&world.admin, world.rig.now);
    admin_state_notice(&world.admin, world.rig.now);
}

static inline void
world_open(void)
{
    static const struct policy_rule_source all[] = { RULE_ALL };
    static const struct beside beside = { .run = world_run_job };
    struct policy *policies[RIB_LINKS_MAX] = { NULL };
    struct rig *rig = &world.rig;
    struct admin_bridge *admin = &world.admin;
    struct reason reason;
    json_object_seed(1);
    memset(&world, 0, sizeof(world));
    mem_init(&world.mem, SIZE_MAX);
    buf_init(&world.body, &world.mem, SIBLING_ANSWER_SIZE_MAX);
    world.config = world_load_config();
    policy_set_policies(&world.config->policy_set, policies);
    rig_open(rig);
    (void)rig_add_bridge(rig, "us", &(struct rig_link){ "eu", "eu", policies[0] }, 1);
    (void)rig_add_bridge(
        rig, "eu", &(struct rig_link){ "us", NULL, rig_policy(rig, all, 1, all, 1) }, 1);
    *admin = (struct admin_bridge){
        .admin = { .program = "mpreg-bridge",
            .started = rig->now,
            .log = &rig->log,
            .runtime = &world.runtime,
            .source = { .now = world_now, .stats = world_stats } },
        .bridge = rig->bridges[0].bridge,
        .config = world.config,
        .name = SPAN("us-1"),
        .federation = SPAN("us"),
        .siblings.channel = { .admin = &admin->admin,
            .url = rig->bridges[0].url,
            .serve = admin_bridge_serve,
            .on_news = admin_siblings_on_news,
            .on_blocks = admin_blocks_on_sibling },
    };
    admin_access_set(&admin->admin.access, &(struct config_admin){ .token = WORLD_TOKEN });
    admin_alerts_begin(admin, &world.config->alerts, &beside, &rig->log);
    admin->policies =
        policy_store_create(admin->bridge, world.config, &beside, &rig->log, rig->now.wall);
    admin->admin.reloader = reloader_create(
        &(struct reloader_program){ .load = world_load_nothing }, &beside, &rig->log);
    CHECK(admin_blocks_begin(admin, yaml_doc_name(world.config->doc)));
    CHECK(admin_state_start(admin, world.config, &rig->log, &reason));
    rig_start(rig);
    admin_blocks_poll_start(admin, rig->now.mono);
    rig_peer_offer(
        rig, rig_peer_join(rig, 0, "ws://us-n:1"), (struct rib_facts){ .name = "us.add" });
    rig_peer_offer(
        rig, rig_peer_join(rig, 1, "ws://eu-n:1"), (struct rib_facts){ .name = "eu.render" });
    world_pass();
    CHECK(bridge_link_stats(admin->bridge, 0).state == LINK_UP);
}

/* Read the answer to its end, and check that it is no internal error, and is JSON if it says so. */
static inline void
world_finish(const struct http_response *response)
{
    struct http_stream *stream = response->stream;
    bool has_more = stream != NULL;
    for (int i = 0; has_more && i < WORLD_PIECES_MAX; i++) {
        has_more = stream->next(stream, &world.body);
    }
    if (stream != NULL) {
        stream->release(stream);
    }
    CHECK(response->status != 500);
    if (!has_more && span_is(span_from_text(response->content_type), "application/json")) {
        json_t *answer =
            json_loadb((const char *)world.body.data, world.body.size, JSON_ALLOW_NUL, NULL);
        CHECK(json_is_object(answer));
        json_decref(answer);
    }
    buf_reset(&world.body);
    world_pass();
}

static inline void
world_close(void)
{
    struct admin_bridge *admin = &world.admin;
    while (world.job_count > 0) {
        world_pass();
    }
    admin_state_stop(admin);
    admin_alerts_end(&admin->alerts);
    admin_siblings_end(&admin->siblings);
    admin_history_free(&admin->history);
    CHECK(rig_close(&world.rig));
    admin_blocks_end(&admin->blocks);
    admin_unshares_end(&admin->unshares);
    policy_store_free(admin->policies);
    reloader_free(admin->admin.reloader);
    config_bridge_free(world.config);
    buf_destroy(&world.body);
}

#endif
