/* SPDX-License-Identifier: Apache-2.0 */
/* discovery.c - what the watch and the summaries share, and the owners of namespaces. */
#include "node/discovery/discovery.h"

#include "core/json/json_put.h"
#include "node/node_state.h"

bool
discovery_configure(struct node *node)
{
    const struct discovery_config *config = &node->config.discovery;
    struct message_scratch scratch = node_scratch(node);
    struct namespace_change policy = config->policy;
    struct namespace_verdict verdict;
    policy.configured = true;
    node->namespaces.tenants = config->tenants;
    node->namespaces.asks_count = config->rate_limit.count;
    node->namespaces.asks_period_ns = config->rate_limit.period_ns;
    return policy.rules.size == 0 || (namespaces_change(&node->namespaces, &policy, true,
                                          node->now.wall, &scratch, &verdict) == MESSAGE_OK &&
                                         verdict.valid);
}

/* Owners. */

static bool
names_of_patterns(struct node *node, const struct catalog_item *item, struct text_list *names)
{
    struct message_scratch scratch = node_scratch(node);
    struct text_list patterns;
    if (!item_read_list(item, "patterns", &scratch, &patterns)) {
        return false;
    }
    struct span *prefixes = arena_take(&node->arena, patterns.count * sizeof(*prefixes));
    for (uint32_t i = 0; prefixes != NULL && i < patterns.count; i++) {
        struct span prefix = pubsub_pattern_prefix(patterns.items[i]);
        if (prefix.size > 0 && !span_starts_with(prefix, SPAN("mpreg.discovery."))) {
            prefixes[names->count++] = prefix;
        }
    }
    names->items = prefixes;
    return prefixes != NULL;
}

bool
discovery_names_of(struct node *node, const struct catalog_item *item, struct text_list *names)
{
    *names = (struct text_list){ .count = 0 };
    switch (item->key.kind) {
    case ITEM_TOPIC:
        return names_of_patterns(node, item, names);
    case ITEM_QUEUE:
        *names = (struct text_list){ &item->key.name, 1 };
        break;
    case ITEM_SERVICE:
        *names = (struct text_list){ &item->key.namespace, 1 };
        break;
    case ITEM_CACHE:
    case ITEM_CACHE_PROFILE:
        break;
    }
    return true;
}

static bool
owns_everything(const struct node *node, struct span cluster_id)
{
    return !namespaces_are_enabled(&node->namespaces) ||
           span_equal(cluster_id, node->config.member.cluster_id);
}

bool
discovery_admits_function(void *owner, const struct function_key *key)
{
    const struct node *node = owner;
    return owns_everything(node, key->cluster_id) ||
           namespaces_decide_source(&node->namespaces, key->identity.name, key->cluster_id).allowed;
}

bool
discovery_admits_item(void *owner, const struct catalog_item *item)
{
    struct node *node = owner;
    struct text_list names;
    if (owns_everything(node, item->cluster_id)) {
        return true;
    }
    bool admitted = discovery_names_of(node, item, &names);
    for (uint32_t i = 0; admitted && i < names.count; i++) {
        admitted =
            namespaces_decide_source(&node->namespaces, names.items[i], item->cluster_id).allowed;
    }
    return admitted;
}

/* Messages. */

struct json_writer
discovery_begin_message(
    struct node *node, struct span topic, struct span event, struct pubsub_publish *published)
{
    const struct member_config *own = &node->config.member;
    *published = (struct pubsub_publish){
        .topic = topic,
        .message_id = member_unique(node->member, &node->arena),
        .publisher = own->url,
        .timestamp = node->now.wall,
        .portable = topic.size > 0 && topic.size <= NAME_SIZE_MAX,
    };
    struct json_writer writer = json_write_anew(&node->out);
    json_begin_object(&writer);
    json_put_string(&writer, "topic", topic);
    json_put_seconds(&writer, "timestamp", node->now.wall.ns);
    json_put_string(&writer, "message_id", published->message_id);
    json_put_string(&writer, "publisher", own->url);
    json_put_object(&writer, "headers");
    json_put_string(&writer, "event", event);
    json_put_string(&writer, "cluster_id", own->cluster_id);
    json_end_object(&writer);
    json_put_object(&writer, "payload");
    return writer;
}

bool
discovery_end_message(
    struct node *node, struct json_writer *writer, struct pubsub_publish *published)
{
    json_put_string(writer, "source_node", node->config.member.url);
    json_put_string(writer, "source_cluster", node->config.member.cluster_id);
    json_put_seconds(writer, "published_at", node->now.wall.ns);
    json_end_object(writer);
    json_end_object(writer);
    published->message = node_composed(node);
    return published->message.data != NULL;
}
