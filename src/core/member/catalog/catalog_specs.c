/* SPDX-License-Identifier: Apache-2.0 */
/* catalog_specs.c - specs that a node tells when it is asked. The contract is in catalog.h. */
#include "core/member/catalog/catalog.h"
#include "core/wire/message_fields.h"

/* One of the items: the spec of what the node offers under this identity. Whether it was news. */
static bool
take_item(struct catalog *catalog, struct span node_id, const struct message_reader *reader,
    uint32_t item)
{
    struct span spec = SPAN_NONE;
    struct span digest = SPAN_NONE;
    struct span name = SPAN_NONE;
    const struct field identity_fields[] = { { FIELD_TEXT("name", &name), FIELD_REQUIRED } };
    const struct field fields[] = {
        { FIELD_GROUP("identity", identity_fields), FIELD_REQUIRED },
        { FIELD_NAME("spec_digest", &digest), FIELD_REQUIRED },
        { FIELD_RAW_OBJECT("spec", &spec), FIELD_REQUIRED },
    };
    if (message_read(reader, item, "items", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        return false;
    }
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(catalog, name, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        if (span_equal(endpoint.key.node_id, node_id) && endpoint.rpc_spec.size == 0 &&
            span_equal(endpoint.spec_digest, digest)) {
            return catalog_learn_spec(catalog, &endpoint.key, spec) == CATALOG_OK;
        }
    }
    return false;
}

bool
catalog_learn_specs(struct catalog *catalog, struct span node_id, struct span answer,
    struct message_scratch *scratch)
{
    static const struct span opaque[] = { { (const uint8_t *)"spec", 4 } };
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { .doc = &doc, .arena = scratch->arena, .fault = &fault };
    uint32_t items = 0;
    bool news = false;
    const struct field fields[] = { { FIELD_ARRAY("items", &items, DELTA_COUNT_MAX) } };
    if (json_scan(answer, opaque, COUNT_OF(opaque), scratch->tape, &doc, NULL) != JSON_OK ||
        message_read(&reader, 0, "result", fields, COUNT_OF(fields)) != MESSAGE_OK || items == 0) {
        return false;
    }
    JSON_EACH_ITEM (&doc, items, item) {
        news = take_item(catalog, node_id, &reader, item) || news;
    }
    return news;
}
