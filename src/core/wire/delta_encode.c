/* SPDX-License-Identifier: Apache-2.0 */
/*
 * delta_encode.c - writing RoutingCatalogDelta: the reference's fields in the reference's order. The contracts are in delta.h.
 */
#include <inttypes.h>
#include <string.h>

#include "base/reason.h"
#include "core/json/json_write.h"
#include "core/wire/delta.h"
#include "core/wire/message_fields.h"
#include "core/wire/rpc.h"

/* advertised_at and ttl_seconds. */
static void
encode_life(struct json_writer *writer, struct wall advertised_at, uint64_t ttl_ns)
{
    json_put_seconds(writer, "advertised_at", advertised_at.ns);
    json_put_seconds(writer, "ttl_seconds", ttl_ns > INT64_MAX ? INT64_MAX : (int64_t)ttl_ns);
}

void
function_identity_encode(struct json_writer *writer, const struct function_identity *identity)
{
    json_begin_object(writer);
    json_put_string(writer, "name", identity->name);
    json_put_string(writer, "function_id", identity->function_id);
    json_put_string(writer, "version", identity->version_text);
    json_end_object(writer);
}

void
function_endpoint_encode(struct json_writer *writer, const struct function_endpoint *endpoint)
{
    json_begin_object(writer);
    json_write_key(writer, "identity");
    function_identity_encode(writer, &endpoint->key.identity);
    message_write_list(writer, "resources", &endpoint->key.resources);
    json_put_string(writer, "node_id", endpoint->key.node_id);
    json_put_string(writer, "cluster_id", endpoint->key.cluster_id);
    json_put_string(writer, "scope", endpoint->scope);
    message_write_list(writer, "tags", &endpoint->tags);
    encode_life(writer, endpoint->advertised_at, endpoint->ttl_ns);
    if (endpoint->rpc_summary.size > 0) {
        json_put_raw(writer, "rpc_summary", endpoint->rpc_summary);
    }
    if (endpoint->rpc_spec.size > 0) {
        json_put_raw(writer, "rpc_spec", endpoint->rpc_spec);
    }
    json_put_nonempty(writer, "spec_digest", endpoint->spec_digest);
    json_end_object(writer);
}

void
node_descriptor_encode(struct json_writer *writer, const struct node_descriptor *node)
{
    json_begin_object(writer);
    json_put_string(writer, "node_id", node->key.node_id);
    json_put_string(writer, "cluster_id", node->key.cluster_id);
    json_put_string(writer, "scope", node->scope);
    message_write_list(writer, "resources", &node->resources);
    message_write_list(writer, "capabilities", &node->capabilities);
    json_put_raw(writer, "transport_endpoints",
        node->transport_endpoints.size == 0 ? SPAN("[]") : node->transport_endpoints);
    message_write_list(writer, "tags", &node->tags);
    encode_life(writer, node->advertised_at, node->ttl_ns);
    json_put_nonempty(writer, "region", node->region);
    json_end_object(writer);
}

void
function_key_encode(struct json_writer *writer, const struct function_key *key)
{
    json_begin_object(writer);
    json_put_string(writer, "cluster_id", key->cluster_id);
    json_put_string(writer, "node_id", key->node_id);
    json_write_key(writer, "identity");
    function_identity_encode(writer, &key->identity);
    message_write_list(writer, "resources", &key->resources);
    json_end_object(writer);
}

void
node_key_encode(struct json_writer *writer, const struct node_key *key)
{
    json_begin_object(writer);
    json_put_string(writer, "cluster_id", key->cluster_id);
    json_put_string(writer, "node_id", key->node_id);
    json_end_object(writer);
}

static void
encode_functions(struct json_writer *writer, const struct delta *delta)
{
    json_put_array(writer, "functions");
    for (uint32_t i = 0; i < delta->function_count; i++) {
        struct function_endpoint endpoint = delta->functions[i];
        if (delta->for_servers && endpoint.spec_digest.size > 0) {
            endpoint.rpc_spec = SPAN_NONE;
        }
        function_endpoint_encode(writer, &endpoint);
    }
    json_end_array(writer);
    json_put_array(writer, "function_removals");
    for (uint32_t i = 0; i < delta->function_removal_count; i++) {
        function_key_encode(writer, &delta->function_removals[i]);
    }
    json_end_array(writer);
}

static bool
is_bridge_entry(const struct delta *delta, const struct node_descriptor *node)
{
    return delta->for_servers && node->key.node_id.size <= NAME_SIZE_MAX &&
           text_list_has(&node->capabilities, SPAN(NODE_CAPABILITY_BRIDGE));
}

static void
encode_bridge_entry(struct json_writer *writer, const struct node_descriptor *node)
{
    const struct span prefix = SPAN(BRIDGE_ENTRY_PREFIX);
    uint8_t id[sizeof(BRIDGE_ENTRY_PREFIX) + NAME_SIZE_MAX];
    memcpy(id, prefix.data, prefix.size);
    memcpy(&id[prefix.size], node->key.node_id.data, node->key.node_id.size);
    json_begin_object(writer);
    json_put_string(writer, "subscription_id", span_from(id, prefix.size + node->key.node_id.size));
    json_put_string(writer, "node_id", node->key.node_id);
    json_put_string(writer, "cluster_id", node->key.cluster_id);
    json_put_raw(writer, "patterns", SPAN("[]"));
    json_put_string(writer, "scope", node->scope);
    message_write_list(writer, "tags", &node->capabilities);
    encode_life(writer, node->advertised_at, node->ttl_ns);
    json_end_object(writer);
}

void
bridge_query_encode(struct buf *out, enum dialect dialect, struct span u, uint64_t nonce)
{
    /* function_name filters no topics, but is part of the key of a discovery resolver's query cache. */
    struct reason args;
    reason_set(&args,
        "[{\"entry_type\":\"topics\",\"tags\":[\"" NODE_CAPABILITY_BRIDGE
        "\"],\"function_name\":\"%" PRIu64 "\"}]",
        nonce);
    const struct rpc_command command = {
        .name = dialect_label(BUILT_IN_CATALOG_QUERY),
        .function = dialect_command(dialect, BUILT_IN_CATALOG_QUERY),
        .args = span_from_text(args.text),
    };
    rpc_encode(out, &command, u, SPAN_NONE);
}

static void
encode_nodes(struct json_writer *writer, const struct delta *delta)
{
    json_put_array(writer, "nodes");
    for (uint32_t i = 0; i < delta->node_count; i++) {
        if (!is_bridge_entry(delta, &delta->nodes[i])) {
            node_descriptor_encode(writer, &delta->nodes[i]);
        }
    }
    json_end_array(writer);
    json_put_array(writer, "node_removals");
    for (uint32_t i = 0; i < delta->node_removal_count; i++) {
        node_key_encode(writer, &delta->node_removals[i]);
    }
    json_end_array(writer);
}

static void
encode_items(struct json_writer *writer, const struct delta *delta, enum item_kind kind)
{
    json_put_array(writer, item_kind_key(kind));
    for (uint32_t i = 0; i < delta->item_count; i++) {
        if (delta->items[i].key.kind == kind) {
            json_write_raw(writer, delta->items[i].json);
        }
    }
    for (uint32_t i = 0; kind == ITEM_TOPIC && i < delta->node_count; i++) {
        if (is_bridge_entry(delta, &delta->nodes[i])) {
            encode_bridge_entry(writer, &delta->nodes[i]);
        }
    }
    json_end_array(writer);
    json_put_array(writer, item_kind_removal_key(kind));
    for (uint32_t i = 0; i < delta->item_removal_count; i++) {
        if (delta->item_removals[i].kind == kind) {
            item_key_encode(writer, &delta->item_removals[i], delta->cluster_id);
        }
    }
    json_end_array(writer);
}

void
delta_encode(struct buf *out, const struct delta *delta)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_string(&writer, "update_id", delta->update_id);
    json_put_string(&writer, "cluster_id", delta->cluster_id);
    json_put_seconds(&writer, "sent_at", delta->sent_at.ns);
    encode_functions(&writer, delta);
    for (enum item_kind kind = ITEM_TOPIC; kind < ITEM_KIND_COUNT; kind++) {
        encode_items(&writer, delta, kind);
    }
    encode_nodes(&writer, delta);
    json_end_object(&writer);
}

struct span
function_description_namespace(const struct function_endpoint *endpoint, struct arena *arena)
{
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, arena->mem);
    bool is_object = endpoint->rpc_summary.size > 0 &&
                     json_scan(endpoint->rpc_summary, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                     json_kind_of(&doc, 0) == JSON_KIND_OBJECT;
    uint32_t value = is_object ? json_member(&doc, 0, SPAN("namespace")) : 0;
    struct span namespace = value != 0 && json_kind_of(&doc, value) == JSON_KIND_STRING
                                ? json_read_text(&doc, value, arena)
                                : SPAN_NONE;
    json_tape_destroy(&tape);
    return namespace.size > 0 ? namespace : function_namespace(endpoint->key.identity.name);
}

void
function_description_encode(struct json_writer *writer, const struct function_endpoint *endpoint,
    bool with_spec, struct arena *arena)
{
    json_begin_object(writer);
    json_write_key(writer, "identity");
    function_identity_encode(writer, &endpoint->key.identity);
    json_put_nonempty(writer, "namespace", function_description_namespace(endpoint, arena));
    json_put_string(writer, "node_id", endpoint->key.node_id);
    json_put_string(writer, "cluster_id", endpoint->key.cluster_id);
    message_write_list(writer, "resources", &endpoint->key.resources);
    message_write_list(writer, "tags", &endpoint->tags);
    json_put_string(writer, "scope", endpoint->scope);
    if (endpoint->rpc_summary.size > 0) {
        json_put_raw(writer, "summary", endpoint->rpc_summary);
    }
    if (with_spec && endpoint->rpc_spec.size > 0) {
        json_put_raw(writer, "spec", endpoint->rpc_spec);
    }
    json_put_nonempty(writer, "spec_digest", endpoint->spec_digest);
    json_end_object(writer);
}
