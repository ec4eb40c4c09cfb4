/* SPDX-License-Identifier: Apache-2.0 */
/*
 * namespaces.h - who may see what of the catalog, by namespace (cluster-protocol.md 5.3), and how often one may ask.
 *
 * A rule is about one namespace and all below it; the one with the longest name counts. Rules say what discovery shows,
 * not who may call: whoever knows a name may call it, unless its cluster may not tell of the namespace.
 *
 * Off by default, as in the reference: then all is shown.
 */
#ifndef NODE_NAMESPACES_H
#define NODE_NAMESPACES_H

#include "base/arena.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/token_bucket.h"
#include "core/wire/message.h"
#include "node/topics/backlog.h"

/* Rules of one policy, and windows of one rule. */
#define NAMESPACE_RULES_MAX   4096u
#define NAMESPACE_WINDOWS_MAX 64u

/* Askers whose rate is kept. One more takes the place of the one who asked least lately. */
#define NAMESPACE_ASKERS_MAX 2000u

/* A journal has the last events of one kind, each as a JSON object: as many as the reference keeps, and at most so many bytes. */
#define JOURNAL_COUNT_MAX 500u
#define JOURNAL_SIZE_MAX  ((size_t)1024 * 1024)

/* A time in which summaries may leave the cluster. */
struct namespace_window {
    struct wall starts_at;
    struct wall ends_at; /* has_end */
    bool has_end;
    struct text_list export_scopes;
    bool allow_summaries;
    bool has_allow_summaries; /* else the rule's own */
};

struct namespace_rule {
    struct span namespace;
    struct text_list owners;     /* clusters that may tell of it; none: all may */
    struct text_list visibility; /* clusters that may see it; with no tenants either: all may */
    struct text_list visibility_tenants;
    struct text_list export_scopes;
    bool allow_summaries;
    struct namespace_window *windows;
    uint32_t window_count;
    struct span policy_version; /* or empty */
};

enum namespace_reason {
    NAMESPACE_POLICY_DISABLED = 0,
    NAMESPACE_NO_POLICY, /* as default_allow says */
    NAMESPACE_VISIBILITY_UNRESTRICTED,
    NAMESPACE_TENANT_ALLOWED,
    NAMESPACE_VIEWER_ALLOWED,
    NAMESPACE_VIEWER_DENIED,
    NAMESPACE_OWNERS_UNRESTRICTED,
    NAMESPACE_OWNER_ALLOWED,
    NAMESPACE_OWNER_DENIED,
};

const char *namespace_reason_name(enum namespace_reason reason);

struct namespace_decision {
    bool allowed;
    enum namespace_reason reason;
    const struct namespace_rule *rule; /* or NULL; until the policy changes */
};

struct namespace_viewer {
    struct span cluster_id;
    struct span tenant_id; /* or empty */
};

/* Who asks as which tenant. Off: nobody is one. */
struct namespace_tenants {
    bool enabled;
    bool by_request;       /* whoever asks may say who they are */
    struct span tenant_id; /* else, and without a word: this one; or empty */
};

struct namespace_policy;

struct namespaces {
    struct mem *mem;
    struct hash_key hash_key;
    struct namespace_policy *policy; /* NULL: none was ever set */
    struct backlog changes;          /* of the policy, and what was only tried */
    struct backlog refusals;         /* of viewers */
    struct namespace_tenants tenants;
    uint64_t asks_count; /* 0: as often as one likes */
    uint64_t asks_period_ns;
    struct map askers;
    struct list latest; /* of them, the one who asked least lately first */
};

void namespaces_init(struct namespaces *namespaces, struct mem *mem, struct hash_key hash_key);
void namespaces_destroy(struct namespaces *namespaces);

/* Who asks, if they come from this cluster and call themselves this tenant. */
struct namespace_viewer namespaces_viewer(
    const struct namespaces *namespaces, struct span cluster_id, struct span tenant_id);

/* May this viewer see the namespace? `name` may be a function, too: it is below its own. */
struct namespace_decision namespaces_decide(
    const struct namespaces *namespaces, struct span name, const struct namespace_viewer *viewer);

/* May this cluster tell of what is called so? */
struct namespace_decision namespaces_decide_source(
    const struct namespaces *namespaces, struct span name, struct span cluster_id);

/* May this cluster export summaries of the namespace with this scope now? */
bool namespaces_may_export(const struct namespaces *namespaces, struct span name,
    struct span cluster_id, struct span scope, struct wall now);

bool namespaces_are_enabled(const struct namespaces *namespaces);

/* What is to change; what is absent stays as it is. */
struct namespace_change {
    struct span rules; /* a JSON array, or the object of one rule; or empty */
    bool enabled;
    bool has_enabled;
    bool default_allow;
    bool has_default_allow;
    struct span actor; /* who says so, for the journal; or empty */
    bool configured;   /* the policy at the start, which the journal leaves out */
};

struct namespace_verdict {
    bool valid;
    uint32_t rule_count;
    struct span errors;         /* a JSON array of texts, in the arena */
    struct message_fault fault; /* of a rule that cannot be read */
};

/*
 * Judge a change, apply it if `applies` and it is valid, and note it in the journal. MESSAGE_OK: *verdict says more.
 * Otherwise a rule cannot be read, as verdict->fault says, and nothing was changed.
 */
MUST_CHECK enum message_result namespaces_change(struct namespaces *namespaces,
    const struct namespace_change *change, bool applies, struct wall now,
    struct message_scratch *scratch, struct namespace_verdict *verdict);

/* One more request of this viewer for `command` about `name`. false: too many; it is noted. */
bool namespaces_ask(struct namespaces *namespaces, const char *command, struct span name,
    const struct namespace_viewer *viewer, struct now now);

/* Note that somebody was not shown something. */
void namespaces_note_refusal(struct namespaces *namespaces, const char *command, struct span name,
    const struct namespace_viewer *viewer, const char *reason, struct wall now);

/* "enabled", "default_allow", "rule_count" and "rules" as members of the object that is being written. */
void namespaces_write_policy(const struct namespaces *namespaces, struct json_writer *writer);
/* An array of the last `limit` entries. */
void namespaces_write_journal(
    const struct backlog *journal, uint64_t limit, struct json_writer *writer);

/* The same, and the last entries of both journals. */
void namespaces_write_status(const struct namespaces *namespaces, struct json_writer *writer);
void namespace_rule_write(struct json_writer *writer, const struct namespace_rule *rule);

#endif
