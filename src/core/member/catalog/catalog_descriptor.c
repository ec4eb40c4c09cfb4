/* SPDX-License-Identifier: Apache-2.0 */
/* catalog_descriptor.c - see catalog_descriptor.h. */
#include "core/member/catalog/catalog_descriptor.h"

size_t
catalog_descriptor_size(const struct node_descriptor *node)
{
    return node->key.cluster_id.size + node->region.size + node->scope.size +
           node->transport_endpoints.size + text_list_size(&node->endpoint_urls) +
           text_list_size(&node->tags) + text_list_size(&node->resources) +
           text_list_size(&node->capabilities);
}

void
catalog_descriptor_pack(struct catalog_node *node, const struct node_descriptor *from)
{
    struct packer packer = pack_into(node->text, node->text_size - 1);
    struct span *tags = pack_spans(&packer, from->tags.count);
    struct span *resources = pack_spans(&packer, from->resources.count);
    struct span *capabilities = pack_spans(&packer, from->capabilities.count);
    struct span *endpoint_urls = pack_spans(&packer, from->endpoint_urls.count);
    struct span node_id = node->descriptor.key.node_id;

    node->descriptor = *from;
    struct node_descriptor *to = &node->descriptor;
    to->key.node_id = node_id;
    to->tags = text_list_pack(&packer, tags, &from->tags);
    to->resources = text_list_pack(&packer, resources, &from->resources);
    to->capabilities = text_list_pack(&packer, capabilities, &from->capabilities);
    to->key.cluster_id = pack_text(&packer, from->key.cluster_id);
    to->region = pack_text(&packer, from->region);
    to->scope = pack_text(&packer, from->scope);
    to->transport_endpoints = pack_text(&packer, from->transport_endpoints);
    to->endpoint_urls = text_list_pack(&packer, endpoint_urls, &from->endpoint_urls);
    pack_done(&packer);
}

bool
catalog_descriptor_same(const struct node_descriptor *a, const struct node_descriptor *b)
{
    return span_equal(a->key.cluster_id, b->key.cluster_id) && span_equal(a->region, b->region) &&
           span_equal(a->scope, b->scope) && text_list_same(&a->tags, &b->tags) &&
           span_equal(a->transport_endpoints, b->transport_endpoints) &&
           text_list_same(&a->resources, &b->resources) &&
           text_list_same(&a->capabilities, &b->capabilities);
}
