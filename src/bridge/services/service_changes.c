/* SPDX-License-Identifier: Apache-2.0 */
/* service_changes.c - see service_changes.h. */
#include "bridge/services/service_changes.h"

#include "policy/pattern.h"

static const char withdrawal_keys[2][16] = { "withdrawn", "gone" };

/* ---- Reading ---- */

/* Each name must fit into the tag of an origin. */
static bool
are_federations(const struct text_list *names)
{
    bool valid = true;
    for (uint32_t i = 0; i < names->count && valid; i++) {
        const struct span name = names->items[i];
        valid = name.size > 0 && name.size + SPAN(ADVERTISEMENT_TAG_ORIGIN).size <= NAME_SIZE_MAX &&
                pattern_is_plain(name);
    }
    return valid;
}

bool
service_changes_read(const struct message_reader *reader, struct service_changes *changes)
{
    struct span complete = SPAN_NONE;
    bool passes_on = false;
    bool has_role = false;
    *changes = (struct service_changes){ .extent = SERVICE_EXTENT_NONE };
    const struct field fields[] = {
        { FIELD_ARRAY(withdrawal_keys[0], &changes->withdrawals[0], UINT32_MAX) },
        { FIELD_ARRAY(withdrawal_keys[1], &changes->withdrawals[1], UINT32_MAX) },
        { FIELD_ARRAY("records", &changes->records, UINT32_MAX) },
        { FIELD_TEXTS("blocks", &changes->blocks, LINK_CALL_AVOID_MAX + 1),
            FIELD_SEEN(&changes->has_blocks) },
        { FIELD_TEXT("complete", &complete) },
        { FIELD_FLAG("passes_on", &passes_on), FIELD_SEEN(&has_role) },
    };
    if (message_read(reader, 0, "changes", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        return false;
    }
    if (span_is(complete, "all") || span_is(complete, "own")) {
        changes->extent = span_is(complete, "all") ? SERVICE_EXTENT_ALL : SERVICE_EXTENT_OWN;
    }
    if (has_role) {
        changes->role = passes_on ? SERVICE_ROLE_HUB : SERVICE_ROLE_SPOKE;
    }
    return are_federations(&changes->blocks);
}

static bool
is_id(int64_t number)
{
    return number >= 0 && (uint64_t)number < SERVICE_ID_LIMIT;
}

bool
service_changes_read_record(
    const struct message_reader *reader, uint32_t object, struct service_change *change)
{
    struct service_facts *facts = &change->facts;
    int64_t id = 0;
    int64_t provider = 0;
    int64_t hops_left = 0;
    *change = (struct service_change){ .id = 0 };
    const struct field fields[] = {
        { FIELD_INTEGER("id", &id), FIELD_REQUIRED },
        { FIELD_INTEGER("provider", &provider), FIELD_REQUIRED },
        { FIELD_TEXTS("path", &facts->path, PATH_COUNT_MAX), FIELD_REQUIRED },
        { FIELD_INTEGER("hops_left", &hops_left), FIELD_REQUIRED },
        { FIELD_TEXTS("avoid", &facts->avoid, LINK_CALL_AVOID_MAX) },
        { FIELD_FLAG("lost", &facts->is_lost) },
        { FIELD_OBJECT("record", &change->record), FIELD_REQUIRED },
    };
    if (message_read(reader, object, "change", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        return false;
    }
    change->id = (uint64_t)id;
    facts->provider = (uint64_t)provider;
    facts->hops_left = (uint32_t)hops_left;
    return is_id(id) && is_id(provider) && hops_left >= 0 && hops_left <= UINT8_MAX &&
           facts->path.count > 0 && are_federations(&facts->path) && are_federations(&facts->avoid);
}

bool
service_changes_read_id(const struct json_doc *doc, uint32_t token, uint64_t *id)
{
    int64_t number = 0;
    bool is_valid = json_read_integer(doc, token, &number) && is_id(number);
    *id = (uint64_t)number;
    return is_valid;
}

/* ---- Writing ---- */

void
service_changes_put_role(struct json_writer *writer, enum service_role role)
{
    json_put_bool(writer, "passes_on", role == SERVICE_ROLE_HUB);
}

void
service_changes_put_blocks(struct json_writer *writer, const struct text_list *blocks)
{
    message_write_list(writer, "blocks", blocks);
}

void
service_changes_put_withdrawals(struct json_writer *writer, bool is_gone, struct span ids)
{
    if (ids.size > 0) {
        json_put_array(writer, withdrawal_keys[is_gone]);
        json_write_part(writer, ids, true);
        json_end_array(writer);
    }
}

void
service_changes_begin_records(struct json_writer *writer)
{
    json_put_array(writer, "records");
}

void
service_changes_write_record(struct json_writer *writer, const struct service_route *route,
    const struct service_verdict *verdict, bool hides_avoid)
{
    const struct service_facts *facts = route->facts;
    json_begin_object(writer);
    json_put_u64(writer, "id", route->id);
    json_put_u64(writer, "provider", facts->provider);
    message_write_list(writer, "path", &facts->path);
    json_put_u64(writer, "hops_left", hides_avoid ? 1 : facts->hops_left);
    if (facts->avoid.count > 0 && !hides_avoid) {
        message_write_list(writer, "avoid", &facts->avoid);
    }
    if (facts->is_lost) {
        json_put_bool(writer, "lost", true);
    }
    json_write_key(writer, "record");
    service_write_export(writer, facts, verdict);
    json_end_object(writer);
}

void
service_changes_put_extent(struct json_writer *writer, enum service_extent extent)
{
    json_put_text(writer, "complete", extent == SERVICE_EXTENT_ALL ? "all" : "own");
}
