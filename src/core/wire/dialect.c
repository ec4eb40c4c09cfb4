/* SPDX-License-Identifier: Apache-2.0 */
/* dialect.c - the tables of dialect.h, each with one column for each version. */
#include "core/wire/dialect.h"

#include <string.h>

/* clang-format off */
#define TEXT(text_) { (const uint8_t *)(text_), sizeof(text_) - 1 }
/* clang-format on */

static const struct span commands[BUILT_IN_COUNT][DIALECT_COUNT] = {
    [BUILT_IN_ECHO] = { TEXT("echo"), TEXT("mpreg.system.echo") },
    [BUILT_IN_ECHOS] = { TEXT("echos"), TEXT("mpreg.system.echos") },
    [BUILT_IN_LIST_PEERS] = { TEXT("list_peers"), TEXT("mpreg.system.list_peers") },
    [BUILT_IN_CLUSTER_MAP] = { TEXT("cluster_map"), TEXT("mpreg.system.cluster_map") },
    [BUILT_IN_CLUSTER_MAP_V2] = { TEXT("cluster_map_v2"), TEXT("mpreg.system.cluster_map_v2") },
    [BUILT_IN_CATALOG_QUERY] = { TEXT("catalog_query"), TEXT("mpreg.disco.catalog_query") },
    [BUILT_IN_CATALOG_WATCH] = { TEXT("catalog_watch"), TEXT("mpreg.disco.catalog_watch") },
    [BUILT_IN_SUMMARY_QUERY] = { TEXT("summary_query"), TEXT("mpreg.disco.summary_query") },
    [BUILT_IN_SUMMARY_WATCH] = { TEXT("summary_watch"), TEXT("mpreg.disco.summary_watch") },
    [BUILT_IN_RESOLVER_STATS] = { TEXT("resolver_cache_stats"),
        TEXT("mpreg.disco.resolver_cache_stats") },
    [BUILT_IN_RESOLVER_RESYNC] = { TEXT("resolver_resync"), TEXT("mpreg.disco.resolver_resync") },
    [BUILT_IN_ACCESS_AUDIT] = { TEXT("discovery_access_audit"), TEXT("mpreg.disco.access_audit") },
    [BUILT_IN_DNS_REGISTER] = { TEXT("dns_register"), TEXT("mpreg.dns.register") },
    [BUILT_IN_DNS_UNREGISTER] = { TEXT("dns_unregister"), TEXT("mpreg.dns.unregister") },
    [BUILT_IN_DNS_LIST] = { TEXT("dns_list"), TEXT("mpreg.dns.list") },
    [BUILT_IN_DNS_DESCRIBE] = { TEXT("dns_describe"), TEXT("mpreg.dns.describe") },
    [BUILT_IN_RPC_LIST] = { TEXT("rpc_list"), TEXT("mpreg.rpc.list") },
    [BUILT_IN_RPC_DESCRIBE] = { TEXT("rpc_describe"), TEXT("mpreg.rpc.describe") },
    [BUILT_IN_RPC_DESCRIBE_LOCAL] = { TEXT("rpc_describe_local"),
        TEXT("mpreg.rpc.describe_local") },
    [BUILT_IN_RPC_REPORT] = { TEXT("rpc_report"), TEXT("mpreg.rpc.report") },
    [BUILT_IN_NAMESPACE_STATUS] = { TEXT("namespace_status"),
        TEXT("mpreg.policy.namespace_status") },
    [BUILT_IN_POLICY_VALIDATE] = { TEXT("namespace_policy_validate"),
        TEXT("mpreg.policy.namespace_policy_validate") },
    [BUILT_IN_POLICY_APPLY] = { TEXT("namespace_policy_apply"),
        TEXT("mpreg.policy.namespace_policy_apply") },
    [BUILT_IN_POLICY_EXPORT] = { TEXT("namespace_policy_export"),
        TEXT("mpreg.policy.namespace_policy_export") },
    [BUILT_IN_POLICY_AUDIT] = { TEXT("namespace_policy_audit"),
        TEXT("mpreg.policy.namespace_policy_audit") },
};

static const struct {
    uint16_t codes[DIALECT_COUNT];
    bool is_retryable;
} errors[] = {
    [DIALECT_ERROR_FAILED] = { { 1003, 1099 }, false },
    [DIALECT_ERROR_NOT_FOUND] = { { 1001, 1001 }, false },
    [DIALECT_ERROR_NO_VERSION] = { { 1001, 1002 }, false },
    [DIALECT_ERROR_NO_CLUSTER] = { { 1001, 1005 }, true },
    [DIALECT_ERROR_TIMED_OUT] = { { 1004, 1006 }, true },
    [DIALECT_ERROR_INVALID] = { { 1003, 1008 }, false },
    [DIALECT_ERROR_BAD_ROLE] = { { 1004, 1008 }, false },
    [DIALECT_ERROR_UNAVAILABLE] = { { 1003, 1007 }, true },
    [DIALECT_ERROR_REFUSED] = { { 1003, 1004 }, false },
    [DIALECT_ERROR_ACCESS_DENIED] = { { 403, 1101 }, false },
    [DIALECT_ERROR_RATE_LIMITED] = { { 429, 1102 }, true },
};

static const struct {
    const char *name;
    struct dialect_habits habits;
} dialects[DIALECT_COUNT] = {
    [DIALECT_0_1] = { .name = "0.1" },
    [DIALECT_0_3] = { .name = "0.3",
        .habits = { .qualifies_names = true,
            .closes_on_exception = true,
            .extends_responses = true,
            .judges_publications = true } },
};

static_assert(BUILT_IN_COUNT < 32, "a survey has one bit for each command");

const char *
dialect_name(enum dialect dialect)
{
    return dialects[dialect].name;
}

const struct dialect_habits *
dialect_habits(enum dialect dialect)
{
    return &dialects[dialect].habits;
}

struct span
dialect_command(enum dialect dialect, enum built_in command)
{
    CHECK(command < BUILT_IN_COUNT);
    return commands[command][dialect];
}

struct span
dialect_label(enum built_in command)
{
    return dialect_command(DIALECT_0_1, command);
}

const char *
dialect_label_text(enum built_in command)
{
    return (const char *)dialect_label(command).data;
}

bool
dialect_is_reserved(struct span name)
{
    const struct span root = SPAN("mpreg");
    return span_starts_with(name, root) && (name.size == root.size || name.data[root.size] == '.');
}

/* The only dialect in which a command can have this name. */
static enum dialect
dialect_of_name(struct span name)
{
    return dialect_is_reserved(name) ? DIALECT_0_3 : DIALECT_0_1;
}

enum built_in
dialect_find_command(struct span name)
{
    const enum dialect dialect = dialect_of_name(name);
    /* A node looks up each call. Most names have a dot, which no command of 0.1 has. */
    if (dialect == DIALECT_0_1 && span_find(name, '.') < name.size) {
        return BUILT_IN_NONE;
    }
    enum built_in command = 0;
    while (command < BUILT_IN_COUNT && !span_equal(name, commands[command][dialect])) {
        command++;
    }
    return command;
}

bool
dialect_is_built_in(struct span name)
{
    return dialect_is_reserved(name) || dialect_find_command(name) != BUILT_IN_NONE;
}

uint16_t
dialect_code(enum dialect dialect, enum dialect_error error)
{
    return errors[error].codes[dialect];
}

bool
dialect_is_retryable(enum dialect dialect, int64_t code)
{
    for (size_t i = 0; i < COUNT_OF(errors); i++) {
        if (errors[i].codes[dialect] == code) {
            return errors[i].is_retryable;
        }
    }
    return false;
}

void
dialect_survey_add(struct dialect_survey *survey, struct span name)
{
    const enum built_in command = dialect_find_command(name);
    survey->has_names = true;
    survey->has_reserved |= dialect_is_reserved(name);
    if (command != BUILT_IN_NONE) {
        survey->seen[dialect_of_name(name)] |= UINT32_C(1) << command;
    }
}

enum dialect
dialect_survey_result(const struct dialect_survey *survey, bool *fits)
{
    constexpr uint32_t all = (UINT32_C(1) << BUILT_IN_COUNT) - 1;
    /* An application of 0.1 may use reserved names, so the complete old set decides first. */
    bool is_old = survey->seen[DIALECT_0_1] == all ||
                  (!survey->has_reserved && (survey->seen[DIALECT_0_1] != 0 || !survey->has_names));
    const enum dialect dialect = is_old ? DIALECT_0_1 : DIALECT_NEWEST;
    *fits = survey->seen[dialect] == all;
    return dialect;
}
