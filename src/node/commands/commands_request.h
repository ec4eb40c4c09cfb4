/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands_request.h - the request object of a built-in command, and which entries it wants
 * (cluster-protocol.md 5.3). Private to commands*.c.
 */
#ifndef NODE_COMMANDS_REQUEST_H
#define NODE_COMMANDS_REQUEST_H

#include "base/order.h"
#include "core/member/catalog/catalog.h"
#include "node/commands/commands.h"

/* All fields that any command takes. Empty texts and lists filter nothing. */
struct command_request {
    struct span entry_type;
    struct span namespace_filter; /* `namespace`, or cluster_map_v2's own name for it */
    struct span scope;
    struct span cluster_id;
    struct span node_id;
    struct span function_name;
    struct span function_id;
    struct span version_constraint;
    struct span query;
    struct span page_token;
    struct span service_id;
    struct span viewer_cluster_id;
    struct span viewer_tenant_id;
    struct span mode;
    struct span detail_level;
    struct span ingress_scope;
    struct span queue_name;
    struct span topic; /* one that subscriptions match */
    struct span service_name;
    struct span service_protocol;
    int64_t service_port;
    bool has_service_port;
    struct text_list resources;
    struct text_list capabilities;
    struct text_list tags;
    struct text_list function_names;
    struct text_list function_ids;
    struct text_list spec_digests;
    struct text_list ingress_capabilities;
    struct text_list ingress_tags;
    bool include_ingress;
    bool has_limit;
    int64_t limit;
    bool has_ingress_limit;
    int64_t ingress_limit;
    struct version_constraint constraint;
};

/* The limits of a listing that a scope means (cluster-protocol.md 5.3). */
enum command_scope {
    COMMAND_SCOPE_ANY = 0,
    COMMAND_SCOPE_LOCAL, /* this node */
    COMMAND_SCOPE_ZONE,  /* this cluster */
    COMMAND_SCOPE_REGION,
    COMMAND_SCOPE_GLOBAL,
};

struct json_writer;
struct message_reader;

/* Take what one object of a request says into `into`. */
typedef enum message_result (*command_read)(
    const struct message_reader *reader, uint32_t object, void *into);

/* The first argument, an object, then kwargs, which go over it. false: *failure says what is wrong with them. */
MUST_CHECK bool commands_read(
    const struct command_call *call, command_read read, void *into, struct command_result *failure);

/* The same for all that is asked of the catalog. */
MUST_CHECK bool commands_read_request(const struct command_call *call,
    struct command_request *request, struct command_result *failure);

/* Which entries of the catalog are wanted: read once, asked for each entry. */
struct command_filter {
    const struct command_call *call;
    const struct command_request *request;
    const struct member_config *own;
    enum command_scope scope;
    bool nothing; /* contradicts itself, or is hidden: nothing can match */
    bool hidden;  /* the viewer may not see the namespace */
    struct span cluster_id;
    struct span node_id;
    struct namespace_viewer viewer;
};

MUST_CHECK bool commands_make_filter(const struct command_call *call,
    const struct command_request *request, struct command_filter *filter,
    struct command_result *failure);

/*
 * Whether `command` may be asked by this viewer, about the namespace of its request. Namespaces that it may not see have
 * nothing in them, and that is noted. false: it asks too often, as *failure says.
 */
MUST_CHECK bool commands_may_ask(
    struct command_filter *filter, enum built_in command, struct command_result *failure);

/* Whether what is called so may be seen. */
bool commands_shows(const struct command_filter *filter, struct span name);

/* Whether it is where the filter looks. */
bool commands_fits_place(const struct command_filter *filter, struct span cluster_id,
    struct span node_id, struct span scope);

bool commands_wants_function(
    const struct command_filter *filter, const struct catalog_entry *entry);
bool commands_wants_node(const struct command_filter *filter, const struct catalog_node *known);

/* `namespace` filters: the text itself, or something below it. */
bool commands_in_namespace(struct span wanted, struct span name);

/* Skip `offset` of the sorted items, show `limit`. */
struct command_page {
    size_t offset;
    size_t limit;
    struct order_page sorted; /* the skipped ones too */
};

/* The page that is asked for, without items. */
struct command_page commands_page_of(const struct command_request *request);

/* false: no memory. `most` is how many items there can be. */
MUST_CHECK bool commands_begin_page(
    const struct command_call *call, size_t most, order_compare compare, struct command_page *page);

/* A page of what the filter wants: struct catalog_entry in the order of names, struct catalog_node in
 * that of clusters and ids. false: no memory. */
MUST_CHECK bool commands_page_functions(
    const struct command_filter *filter, struct command_page *page);
/* `head`: the beginning of its id, its cluster, a resource or a capability; empty: any. */
MUST_CHECK bool commands_page_nodes(
    const struct command_filter *filter, struct span head, struct command_page *page);

/* End an answer with next_page_token, when there is more than the page shows. */
struct command_result commands_end_page(
    struct json_writer *writer, const struct command_call *call, const struct command_page *page);

/* {"generated_at":now … to which the caller adds the rest. */
void commands_write_generated_at(struct json_writer *writer, const struct command_call *call);

/* What was written to call->out, in the arena; or a failure when it was too much. */
struct command_result commands_written(const struct command_call *call);

/* An answer that is an object: open it in call->out; close it, and return commands_written(). */
struct json_writer commands_begin_answer(const struct command_call *call);
struct command_result commands_end_answer(
    struct json_writer *writer, const struct command_call *call);

/* Both texts are literals. */
struct command_result commands_failed(const char *error_type, const char *error);

struct command_result commands_no_memory(void);

/* The error is `text` and then `what`. */
struct command_result commands_failed_with(
    const struct command_call *call, const char *error_type, const char *text, struct span what);

/* A failure with an error code of its own, which the client gets instead of the general one. */
struct command_result commands_refused(
    enum dialect_error refusal, struct span message, struct span details);

/* The commands that have files of their own. */
struct command_result commands_catalog_query(struct command_filter *filter);
struct command_result commands_dns_list(const struct command_call *call);
struct command_result commands_dns_register(const struct command_call *call);
struct command_result commands_dns_unregister(const struct command_call *call);
struct command_result commands_namespace_status(struct command_filter *filter);
struct command_result commands_policy_validate(const struct command_call *call);
struct command_result commands_policy_apply(const struct command_call *call);
struct command_result commands_policy_export(const struct command_call *call);
struct command_result commands_policy_audit(const struct command_call *call);
struct command_result commands_access_audit(const struct command_call *call);
struct command_result commands_rpc_list(struct command_filter *filter);
struct command_result commands_rpc_describe(struct command_filter *filter);
struct command_result commands_rpc_describe_local(struct command_filter *filter);
struct command_result commands_rpc_report(struct command_filter *filter);
struct command_result commands_summary_query(struct command_filter *filter);
struct command_result commands_list_peers(struct command_filter *filter);
struct command_result commands_cluster_map(const struct command_call *call);
struct command_result commands_cluster_map_v2(struct command_filter *filter);

#endif
