/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_main.c - mpreg-sim: worlds by their seeds.
 *
 *   mpreg-sim --seed N [--trace]      one world; --trace prints what its engines log
 *   mpreg-sim --seed N --hash         print only the hash of its trace
 *   mpreg-sim --seconds S [--seed N]  worlds for S seconds of CPU time, from seed N (1) on:
 *                                     drawn ones and all scenarios
 *   mpreg-sim --count C [--seed N]    the worlds of C seeds, from N (1) on
 *   mpreg-sim --seeds FILE            the worlds of a file: one seed a line, `#` comments
 *   mpreg-sim --scenario NAME …       only this scenario (sim_scenario.h); in a file, NAME stands before the seed
 *
 * Two phases a world: safety (clients call, things break) and liveness (all is healed; links, tables and
 * calls must come right within a bound). Every fourth seed has a second, small world without bridges (sim_fabric.h).
 * Exit 0 when every world passed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_clients.h"
#include "tests/sim/sim_damping.h"
#include "tests/sim/sim_fabric.h"
#include "tests/sim/sim_probes.h"
#include "tests/sim/sim_reload.h"
#include "tests/sim/sim_renewal.h"
#include "tests/sim/sim_reports.h"
#include "tests/sim/sim_rest.h"
#include "tests/sim/sim_scenario.h"
#include "tests/sim/sim_settings.h"
#include "tests/support/check_failed.h"

#define SAFETY_NS (60 * SEC_NS)
#define TURN_NS   (250 * MS_NS)

/* A dial may just have failed, with the longest pause, when the world is healed. */
#define LINKS_WITHIN_NS (45 * SEC_NS)

/* What a dead process advertised is believed until its TTL. */
#define TABLES_WITHIN_NS (150 * SEC_NS)

static const struct sim_scenario_kind scenarios[] = {
    { "drawn", NULL },
    { "wan", sim_wan_run },
    { "border", sim_border_run },
    { "servers", sim_servers_run },
    { "failover", sim_failover_run },
    { "liveness", sim_liveness_run },
    { "hole", sim_hole_run },
    { "topics", sim_topics_run },
    { "churn", sim_churn_run },
    { "blocks", sim_blocks_run },
    { "siblings", sim_siblings_run },
    { "carriers", sim_carriers_run },
    { "streams", sim_streams_run },
    { "keep", sim_keep_run },
    { "cache", sim_cache_run },
    { "hubs", sim_hubs_run },
    { "transit", sim_transit_run },
    { "limits", sim_limits_run },
    { "guards", sim_guards_run },
};

/* The last ones are measurements, of which some seeds miss their goal. They run only by name. */
#define MEASUREMENT_COUNT 1u

struct outcome {
    bool passed;
    uint64_t hash;
    uint64_t steps;
    uint64_t simulated_ns;
    uint32_t calls;
    uint32_t limited;
    uint32_t passed_on;
    uint32_t reloads[RELOAD_NO_MEMORY + 1];
    struct sim_excuses excuses;
};

static void
start_everybody(struct sim_world *world)
{
    for (uint32_t i = 0; i < world->host_count; i++) {
        sim_world_start(world, &world->hosts[i]);
    }
}

static void
run_safety(struct sim_world *world, struct sim_clients *clients)
{
    while (world->now_ns < SAFETY_NS && !world->failed) {
        sim_world_run(world, world->now_ns + TURN_NS);
        sim_clients_act(clients);
        sim_clients_act(clients);
        sim_world_break_something(world);
        sim_reload_act(world);
        sim_settings_act(world);
        sim_renewal_act(world);
        sim_check_safety(world);
    }
}

static void
run_liveness(struct sim_world *world, struct sim_clients *clients)
{
    sim_world_heal(world);
    sim_settings_settle(world);
    sim_reload_settle(world);
    uint64_t healed_at = world->now_ns;
    sim_world_run(world, healed_at + LINKS_WITHIN_NS);
    sim_check_links(world);
    sim_world_run(world, healed_at + TABLES_WITHIN_NS + sim_world_patience(world));
    sim_damping_check_over(world);
    sim_check_tables(world);
    struct sim_account before;
    sim_renewal_begin(world, &before);
    uint32_t first = sim_clients_call_everything(clients);
    sim_world_run(world, world->now_ns + 40 * SEC_NS);
    sim_clients_check(clients, first);
    sim_renewal_check(world, &before);
    sim_rest_check_calls(world);
    sim_rest_check_changes(world);
    sim_rest_check_doubts(world);
    sim_check_tables(world);
    sim_probes_check(world);
    sim_reports_check(world);
}

static struct outcome
run_drawn(uint64_t seed, bool trace, bool print)
{
    struct sim_world *world = malloc(sizeof(*world));
    struct sim_clients *clients = malloc(sizeof(*clients));
    CHECK(world != NULL);
    CHECK(clients != NULL);
    sim_world_init(world, seed, trace);
    if (print) {
        sim_world_print(world, stdout);
    }
    sim_clients_init(clients, world);
    start_everybody(world);
    run_safety(world, clients);
    if (!world->failed) {
        run_liveness(world, clients);
    }
    struct outcome outcome = {
        .passed = !world->failed,
        .hash = world->hash,
        .steps = world->steps,
        .simulated_ns = world->now_ns,
        .calls = clients->call_count,
        .limited = sim_clients_limited(clients),
        .passed_on = sim_clients_passed(clients),
    };
    if (outcome.passed && seed % 4 == 1) {
        outcome.passed = sim_fabric_run(seed, trace, &outcome.hash);
    }
    if (!outcome.passed) {
        fprintf(stderr, "seed %llu FAILED; --trace tells more\n", (unsigned long long)seed);
    }
    memcpy(outcome.reloads, world->reloads, sizeof(outcome.reloads));
    if (world->failed && trace) {
        sim_check_describe(world);
    }
    sim_world_destroy(world);
    free(world);
    free(clients);
    return outcome;
}

/* NULL: there is none of this name. */
static const struct sim_scenario_kind *
find_scenario(struct span name)
{
    for (size_t i = 0; i < COUNT_OF(scenarios); i++) {
        if (span_is(name, scenarios[i].name)) {
            return &scenarios[i];
        }
    }
    return NULL;
}

/* Without a scenario, the whole world is drawn. */
static struct outcome
run_seed(const struct sim_scenario_kind *kind, uint64_t seed, bool trace, bool print)
{
    if (kind == NULL || kind->run == NULL) {
        return run_drawn(seed, trace, print);
    }
    struct sim_scenario *scenario = sim_scenario_create(kind->name, seed, trace);
    scenario->prints_figures = print;
    kind->run(scenario);
    const struct outcome outcome = {
        .passed = !scenario->world.failed,
        .hash = scenario->world.hash,
        .steps = scenario->world.steps,
        .simulated_ns = scenario->world.now_ns,
        .calls = scenario->request_count,
        .excuses = scenario->world.excuses,
    };
    if (!outcome.passed) {
        fprintf(stderr, "seed %llu FAILED; --scenario %s --trace tells more\n",
            (unsigned long long)seed, kind->name);
    }
    sim_scenario_free(scenario);
    return outcome;
}

/* A busy machine gets through as many worlds as an idle one. */
static double
cpu_seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

struct tally {
    uint64_t passed;
    uint64_t failed;
    uint64_t steps;
    uint64_t calls;
    uint64_t limited;
    uint64_t passed_on;
    uint64_t reloads[RELOAD_NO_MEMORY + 1];
    struct sim_excuses excuses;
    double simulated_seconds;
};

static void
count(struct tally *tally, const struct outcome *outcome)
{
    tally->passed += outcome->passed;
    tally->failed += !outcome->passed;
    tally->steps += outcome->steps;
    tally->calls += outcome->calls;
    tally->limited += outcome->limited;
    tally->passed_on += outcome->passed_on;
    for (uint32_t i = 0; i < COUNT_OF(tally->reloads); i++) {
        tally->reloads[i] += outcome->reloads[i];
    }
    sim_excuses_add(&tally->excuses, &outcome->excuses);
    tally->simulated_seconds += (double)outcome->simulated_ns / 1e9;
}

static int
conclude(const struct tally *tally)
{
    printf("%llu steps, %llu calls (%llu reached limits, %llu passed on), %.1f simulated hours\n",
        (unsigned long long)tally->steps, (unsigned long long)tally->calls,
        (unsigned long long)tally->limited, (unsigned long long)tally->passed_on,
        tally->simulated_seconds / 3600);
    printf("reloads:");
    for (uint32_t i = RELOAD_COMPARED; i < COUNT_OF(tally->reloads); i++) {
        printf(" %llu %s", (unsigned long long)tally->reloads[i],
            reload_outcome_name((enum reload_outcome)i));
    }
    putchar('\n');
    sim_excuses_print(&tally->excuses);
    printf("%llu passed, %llu failed\n", (unsigned long long)tally->passed,
        (unsigned long long)tally->failed);
    return tally->failed == 0 && tally->passed > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* Without `only`, drawn worlds get half of the time, and the scenarios share the rest. */
static int
run_for(const struct sim_scenario_kind *only, uint64_t first, double seconds, bool fail_fast)
{
    const size_t scenario_count = COUNT_OF(scenarios) - MEASUREMENT_COUNT - 1;
    struct tally tally = { .passed = 0 };
    double spent[COUNT_OF(scenarios)] = { 0 };
    uint64_t runs[COUNT_OF(scenarios)] = { 0 };
    double end = cpu_seconds() + seconds;
    while (cpu_seconds() < end && (tally.failed == 0 || !fail_fast)) {
        size_t next = only == NULL ? 0 : (size_t)(only - scenarios);
        for (size_t i = 1; only == NULL && i <= scenario_count; i++) {
            next = spent[i] < spent[next] ? i : next;
        }
        double began = cpu_seconds();
        struct outcome outcome = run_seed(&scenarios[next], first + runs[next]++, false, false);
        spent[next] += (cpu_seconds() - began) * (next == 0 ? 1 : (double)scenario_count);
        count(&tally, &outcome);
    }
    return conclude(&tally);
}

static int
run_range(const struct sim_scenario_kind *kind, uint64_t first, uint64_t seed_count)
{
    struct tally tally = { .passed = 0 };
    for (uint64_t seed = first; seed < first + seed_count; seed++) {
        struct outcome outcome = run_seed(kind, seed, false, true);
        count(&tally, &outcome);
    }
    return conclude(&tally);
}

static int
run_file(const char *path, bool fail_fast)
{
    struct tally tally = { .passed = 0 };
    FILE *file = fopen(path, "r");
    char line[256];
    if (file == NULL) {
        perror(path);
        return EXIT_FAILURE;
    }
    while (fgets(line, sizeof(line), file) != NULL && (tally.failed == 0 || !fail_fast)) {
        char *end;
        size_t name_size = strspn(line, "abcdefghijklmnopqrstuvwxyz");
        const struct sim_scenario_kind *kind = find_scenario(span_from(line, name_size));
        CHECK(kind != NULL || name_size == 0);
        unsigned long long seed = strtoull(&line[name_size], &end, 10);
        if (end != &line[name_size]) {
            struct outcome outcome = run_seed(kind, seed, false, false);
            count(&tally, &outcome);
        }
    }
    fclose(file);
    return conclude(&tally);
}

static int
usage(void)
{
    fprintf(stderr, "usage: mpreg-sim [--scenario NAME] --seed N [--trace | --hash]\n"
                    "       mpreg-sim [--scenario NAME] --seconds S [--seed N] [--fail-fast]\n"
                    "       mpreg-sim [--scenario NAME] --count C [--seed N]\n"
                    "       mpreg-sim --seeds FILE [--fail-fast]\n"
                    "scenarios:");
    for (size_t i = 0; i < COUNT_OF(scenarios); i++) {
        fprintf(stderr, " %s", scenarios[i].name);
    }
    fputc('\n', stderr);
    return 64;
}

int
main(int argc, char **argv)
{
    uint64_t seed = 1;
    uint64_t seed_count = 0;
    double seconds = 0;
    const char *file = NULL;
    const struct sim_scenario_kind *kind = NULL;
    bool trace = false;
    bool hash = false;
    bool fail_fast = false;
    for (int i = 1; i < argc; i++) {
        bool more = i + 1 < argc;
        if (strcmp(argv[i], "--trace") == 0) {
            trace = true;
        } else if (strcmp(argv[i], "--hash") == 0) {
            hash = true;
        } else if (strcmp(argv[i], "--fail-fast") == 0) {
            fail_fast = true;
        } else if (strcmp(argv[i], "--seed") == 0 && more) {
            seed = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--count") == 0 && more) {
            seed_count = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--seconds") == 0 && more) {
            seconds = strtod(argv[++i], NULL);
        } else if (strcmp(argv[i], "--seeds") == 0 && more) {
            file = argv[++i];
        } else if (strcmp(argv[i], "--scenario") == 0 && more) {
            kind = find_scenario(span_from_text(argv[++i]));
            if (kind == NULL) {
                return usage();
            }
        } else {
            return usage();
        }
    }
    if (file != NULL) {
        return run_file(file, fail_fast);
    }
    if (seed_count > 0) {
        return run_range(kind, seed, seed_count);
    }
    if (seconds > 0) {
        return run_for(kind, seed, seconds, fail_fast);
    }
    struct outcome outcome = run_seed(kind, seed, trace, !hash);
    if (hash) {
        printf("%016llx\n", (unsigned long long)outcome.hash);
    } else {
        sim_excuses_print(&outcome.excuses);
        printf("seed %llu: %s, hash %016llx, %llu steps, %u calls\n", (unsigned long long)seed,
            outcome.passed ? "passed" : "FAILED", (unsigned long long)outcome.hash,
            (unsigned long long)outcome.steps, outcome.calls);
    }
    return outcome.passed ? EXIT_SUCCESS : EXIT_FAILURE;
}
