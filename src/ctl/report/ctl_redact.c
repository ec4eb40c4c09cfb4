/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_redact.c - see ctl_redact.h. */
#include "ctl/report/ctl_redact.h"

#include <string.h>

#include "admin/common/admin_json.h"
#include "base/redact.h"

#define HIDDEN        "***"
#define TEXT_SIZE_MAX ((size_t)1024 * 1024)

/* Keys that name files are not listed, since people paste a key or a token there by mistake. */
static const char *const config_names[] = { "name", "federation", "bridge", "cluster_id", "region",
    "resources", "tags", "identity", "server_name", "proxy_protocol_from", "resume_buffer",
    "bandwidth", "congestion_control", "function", "functions", "links", "limit", "window",
    "reasons", "severity", NULL };

static const char *const config_addresses[] = { "listen", "link_listen", "advertise", "seeds",
    "connect", "proxy", NULL };

/* clang-format off */
static const char *const answer_keys[] = {
    /* Names. */
    "program", "version", "bridge", "far_bridge", "also_on", "hop", "federation", "party_federation", "origin",
    "cluster_id", "url", "connect", "name", "link", "party_link", "function", "renamed_to", "topic", "subject", "error_type",
    /* Rules. */
    "rule", "section", "direction", "action", "match", "rename", "options",
    /* Words of closed lists. */
    "id", "finding", "explained_by", "group", "severity", "party", "state", "kind", "by", "result", "blocked_by",
    "link_closed", "rtt_band", "congestion_control", "runbook",
    /* Times. */
    "at", "since", "started_at", "status_at", "lost_at", "far_certificate_ends_at",
    /* Why a connection has ended. */
    "last_error", "last_reason", "last_cause",
    NULL
};

/* These texts are kept only beside a `selector` with one of these values. Elsewhere they can quote a file, or a provider's answer. */
static const struct {
    const char *key;
    const char *selector;
    const char *values[10]; /* ends with NULL */
} conditional_keys[] = {
    { "reason", "kind", { "rejected", "pruned", "returned", "link", "call", "reload", "clock" } },
    { "text", "kind", { "link", "clock" } },
    { "cause", "group", { "network", "ports", "topics", "siblings", "clocks", "calls", "state", "certificates" } },
    { "cause", "id", { "bridge-crashing", "partner-unreachable", "table-diverged", "function-lost", "function-failing",
        "function-slow", "calls-refused", "import-displaced", "import-conflicts" } },
};
/* clang-format on */

/* `list` ends with NULL. */
static bool
is_listed(const char *const *list, const char *word)
{
    while (*list != NULL && strcmp(*list, word) != 0) {
        list++;
    }
    return *list != NULL;
}

/* ---- Texts ---- */

void
ctl_redact_urls(struct buf *out, const char *text)
{
    for (const char *mark; (mark = strstr(text, "://")) != NULL;) {
        size_t size = strcspn(mark, " \"\n");
        while (strchr(".,;:)'", mark[size - 1]) != NULL) {
            size--;
        }
        /* The part of a URL that fits may end within its password. */
        struct reason url;
        reason_set(&url, "%.*s", (int)size, mark);
        buf_add(out, span_from(text, (size_t)(mark - text)));
        buf_add_text(out, size < sizeof(url.text) ? redact_url(url.text).text : "://" HIDDEN);
        text = mark + size;
    }
    buf_add_text(out, text);
}

static json_t *
without_url_secrets(const char *text)
{
    struct buf out = ctl_buf(TEXT_SIZE_MAX);
    ctl_redact_urls(&out, text);
    json_t *json = admin_text(buf_span(&out));
    buf_destroy(&out);
    return json;
}

/* ---- Configuration ---- */

/* Whether a scalar is a valid flag, number, quantity or choice of its key. */
static bool
is_setting(const struct yaml_node *node, const struct yaml_key *key)
{
    union {
        uint64_t number;
        struct rate rate;
    } value;
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    bool is_valid = (key->type <= YAML_TYPE_TIME || key->type == YAML_TYPE_CHOICE) &&
                    key->size <= sizeof(value) && yaml_read_value(node, key, &errors, &value);
    yaml_errors_destroy(&errors);
    return is_valid;
}

static json_t *
redact_value(const struct yaml_node *node, const struct yaml_key *key)
{
    if (node->kind == YAML_SEQUENCE) {
        json_t *list = json_array();
        for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
            (void)json_array_append_new(list, redact_value(item, key));
        }
        return list;
    }
    if (key->shape != NULL) {
        return ctl_redact_config(node, key->shape);
    }
    if (node->kind == YAML_SCALAR && is_listed(config_addresses, key->name)) {
        return admin_string(redact_url(node->text).text);
    }
    bool is_kept =
        node->kind == YAML_SCALAR && (is_listed(config_names, key->name) || is_setting(node, key));
    return is_kept ? without_url_secrets(node->text) : json_string(HIDDEN);
}

json_t *
ctl_redact_config(const struct yaml_node *mapping, const struct yaml_shape *shape)
{
    if (mapping->kind != YAML_MAPPING) {
        return shape->shorthand == NULL ? json_string(HIDDEN)
                                        : redact_value(mapping, shape->shorthand);
    }
    json_t *json = json_object();
    for (const struct yaml_node *item = mapping->first; item != NULL; item = item->next) {
        size_t at = 0;
        while (at < shape->key_count && strcmp(shape->keys[at].name, item->key->text) != 0) {
            at++;
        }
        if (at < shape->key_count) {
            (void)json_object_set_new(json, item->key->text, redact_value(item, &shape->keys[at]));
        } else {
            struct reason name;
            reason_set(&name, "unknown key in line %u", (unsigned)item->key->line);
            (void)json_object_set_new(json, name.text, json_string(HIDDEN));
        }
    }
    return json;
}

/* ---- Answers ---- */

static bool
keeps_text(const json_t *object, const char *key)
{
    for (size_t i = 0; i < COUNT_OF(conditional_keys); i++) {
        if (strcmp(conditional_keys[i].key, key) == 0 &&
            is_listed(
                conditional_keys[i].values, admin_get_text(object, conditional_keys[i].selector))) {
            return true;
        }
    }
    return is_listed(answer_keys, key);
}

static json_t *
redact_json(json_t *json, bool is_text_kept)
{
    if (json_is_string(json)) {
        return is_text_kept ? without_url_secrets(json_string_value(json)) : json_string(HIDDEN);
    }
    json_t *copy = json_is_object(json)  ? json_object()
                   : json_is_array(json) ? json_array()
                                         : json_incref(json);
    const char *key = NULL;
    json_t *member = NULL;
    json_object_foreach(json, key, member)
    {
        (void)json_object_set_new(copy, key, redact_json(member, keeps_text(json, key)));
    }
    for (size_t i = 0; i < json_array_size(json); i++) {
        (void)json_array_append_new(copy, redact_json(json_array_get(json, i), is_text_kept));
    }
    return copy;
}

json_t *
ctl_redact_answer(json_t *answer)
{
    json_t *copy = redact_json(answer, false);
    json_decref(answer);
    return copy;
}
