/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_cert_show.c - `mpregctl cert show`: the certificates in use, or those in files, and when they end. */

#include "admin/common/admin_json.h"
#include "config/value/value.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"
#include "host/tls/tls_expiry.h"
#include "host/tls/tls_verdict.h"

#define FILES_MAX 64
#define SOON_NS   (UINT64_C(7) * 86400 * SEC_NS)

struct files {
    const char *paths[FILES_MAX];
    size_t count;
};

struct listing {
    json_t *certificates;
    const char *file;
    struct wall now;
};

static void
add(void *owner, const struct tls_item *item)
{
    const struct listing *listing = owner;
    json_t *json = certificate_json(item, listing->now);
    (void)json_object_set_new(json, "file", json_string(listing->file));
    (void)json_array_append_new(listing->certificates, json);
}

/* In the shape of the page. NULL: reported. */
static json_t *
read_files(const struct ctl *ctl, const char *const *files, size_t count)
{
    struct listing listing = { .certificates = json_array(), .now = log_sink_now().wall };
    struct reason reason;
    for (size_t i = 0; i < count; i++) {
        listing.file = files[i];
        if (!tls_list_file(files[i], add, &listing, &reason)) {
            (void)ctl_fail(ctl, "%s", reason.text);
            json_decref(listing.certificates);
            return NULL;
        }
    }
    json_t *answer = json_pack("{s:o,s:[]}", "certificates", listing.certificates, "refused");
    json_t *warnings = json_array();
    for (size_t i = 0; i < count; i++) {
        if (!tls_verdict_is_read_whole(files[i], &reason)) {
            (void)json_array_append_new(warnings, json_string_nocheck(reason.text));
        }
    }
    if (json_array_size(warnings) > 0) {
        (void)json_object_set(answer, "warnings", warnings);
    }
    json_decref(warnings);
    return answer;
}

/* The item's file, link or use. With --all, its bridge comes first. */
static struct reason
place_of(const json_t *item)
{
    struct reason place;
    const char *link = ctl_text(item, "link");
    const char *bridge = ctl_text(item, "bridge");
    reason_set(
        &place, "%s%s", reason_escape(span_from_text(bridge)).text, bridge[0] == '\0' ? "" : " ");
    if (link[0] != '\0') {
        reason_add(&place, "link %s", reason_escape(span_from_text(link)).text);
    } else {
        reason_add(&place, "%s%s", ctl_text(item, "file"), ctl_text(item, "use"));
    }
    return place;
}

static void
print_table(const json_t *answer)
{
    static const char *const heads[] = { "IN", "KIND", "SUBJECT", "ISSUER", "SERIAL", "DAYS",
        "ENDS", "NAMES" };
    static const uint8_t ranks[COUNT_OF(heads)] = { 0, 0, 0, 3, 4, 0, 1, 2 };
    static const struct ctl_column far_columns[] = { { "BRIDGE", "bridge", 0 },
        { "LINK", "link", 0 }, { "PARTNER BRIDGE", "far_bridge", 0 },
        { "USES AUTHORITY", "authority", 0 }, { "SERIAL", "serial", 0 }, { 0 } };
    struct ctl_table table;
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.ranks = ranks;
    CTL_EACH (item, ctl_at(answer, "certificates")) {
        bool has_days = json_is_integer(ctl_at(item, "days_left"));
        CTL_ROW(&table, place_of(item).text,
            ctl_flag(item, "superseded") ? "unused copy" : ctl_text(item, "kind"),
            ctl_text(item, "subject"), ctl_text(item, "issuer"), ctl_text(item, "serial"),
            has_days ? ctl_count(item, "days_left").text : "", ctl_text(item, "not_after"),
            ctl_text(item, "names"));
    }
    ctl_table_show(&table);
    ctl_print_rows(ctl_at(answer, "far_bridges"), far_columns, true);
    CTL_EACH (item, ctl_at(answer, "far_bridges")) {
        if (ctl_flag(item, "outdated")) {
            ctl_print_line("%s: the connection with %s still has our previous certificate or "
                           "chain; unless it is replaced, it breaks when that expires",
                place_of(item).text, ctl_text(item, "far_bridge"));
        }
    }
    CTL_EACH (item, ctl_at(answer, "ending")) {
        struct wall end;
        bool has_expired = value_read_time(ctl_text(item, "not_after"), &end) == VALUE_OK &&
                           end.ns <= log_sink_now().wall.ns;
        ctl_print_line("%s: %s %s %s at %s", place_of(item).text, ctl_text(item, "kind"),
            ctl_text(item, "name"), has_expired ? "expired" : "expires",
            ctl_text(item, "not_after"));
    }
    CTL_EACH (item, ctl_at(answer, "refused")) {
        ctl_print_line(
            "a file of %s is refused: %s", place_of(item).text, ctl_text(item, "reason"));
    }
    CTL_EACH (warning, ctl_at(answer, "warnings")) {
        ctl_print_line("warning: %s", json_string_value(warning));
    }
}

static bool
needs_somebody(const json_t *answer)
{
    /* A running program knows which of them are in use. */
    const json_t *ending = ctl_at(answer, "ending");
    CTL_EACH (item, ending != NULL ? ending : ctl_at(answer, "certificates")) {
        struct wall start;
        struct wall end;
        if (!ctl_flag(item, "superseded") &&
            value_read_time(ctl_text(item, "not_before"), &start) == VALUE_OK &&
            value_read_time(ctl_text(item, "not_after"), &end) == VALUE_OK &&
            tls_ends_soon(start, end, log_sink_now().wall, SOON_NS)) {
            return true;
        }
    }
    return json_array_size(ctl_at(answer, "refused")) > 0 ||
           json_array_size(ctl_at(answer, "warnings")) > 0;
}

/* Takes the answer. */
static int
show(const struct ctl *ctl, json_t *answer)
{
    int code = needs_somebody(answer) ? APP_DIFFERENT : APP_OK;
    bool has_more = ctl_flag(answer, "more");
    code = ctl_present(ctl, answer, NULL, print_table) == APP_OK ? code : APP_FAILED;
    if (has_more) {
        ctl_say_incomplete(ctl, "further certificates expire soon; the alerts have all");
    }
    return code;
}

/* `config` may be that of a node. An error may leave keys unset that the links' context needs. */
static void
check_files(json_t *warnings, const struct config_bridge *config, bool has_errors)
{
    struct reason ignored;
    struct config_check check = { config, .kinds = CTL_PROBLEMS_WARNINGS };
    struct config_cluster node;
    struct tls_context *tls = NULL;
    if (ctl_local_is_node(config->doc)) {
        node = ctl_local_read_node(config->doc);
        check =
            (struct config_check){ .node = &node, .admin = &config->admin, .kinds = check.kinds };
    } else if (!has_errors && config->tls.yaml != NULL) {
        check.tls = tls = config_bridge_read_tls(config, &config->bridge, &ignored);
    }
    ctl_problems_add(warnings, check);
    tls_context_unref(tls);
}

/* Add doctor's warnings about the local files. With --admin, they may be those of another bridge. */
static void
add_warnings(const struct ctl *ctl, json_t *answer)
{
    static struct yaml_errors errors;
    if (answer == NULL || ctl->admin != NULL) {
        return;
    }
    json_t *warnings = json_array();
    yaml_errors_init(&errors);
    struct config_bridge *config = config_bridge_load(
        ctl_local_config_file(ctl), CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    if (config != NULL) {
        check_files(warnings, config, errors.error_count > 0);
    }
    if (json_array_size(warnings) > 0) {
        (void)json_object_set(answer, "warnings", warnings);
    }
    json_decref(warnings);
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
}

static int
show_in_use(struct ctl *ctl, void *owner)
{
    (void)owner;
    json_t *answer = ctl_gather(ctl, "/v1/certificates", NULL);
    add_warnings(ctl, answer);
    return show(ctl, answer);
}

static int
take_file(void *owner, const struct options *line)
{
    struct files *files = owner;
    if (files->count == FILES_MAX) {
        return options_fault(line, "more than %d files", FILES_MAX);
    }
    files->paths[files->count++] = line->value;
    return APP_OK;
}

int
ctl_cert_show(struct ctl *ctl)
{
    struct files files = { .count = 0 };
    if (!ctl_read(ctl, take_file, &files)) {
        return ctl->exit_code;
    }
    if (files.count > 0 && ctl->all) {
        return options_fault(&ctl->line, "--all takes no FILE");
    }
    return files.count == 0 ? ctl_siblings_show(ctl, show_in_use, NULL)
                            : show(ctl, read_files(ctl, files.paths, files.count));
}
