/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_report.c - `mpregctl report`: collects the files of a bug report into one archive. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "admin/common/admin_json.h"
#include "admin/common/policy_json.h"
#include "base/build_info.h"
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/common/ctl_table.h"
#include "ctl/report/ctl_redact.h"
#include "ctl/report/ctl_zip.h"
#include "host/system/whole_file.h"

struct report {
    struct ctl ctl; /* prints its errors on stderr, also with -o json */
    struct ctl_zip zip;
    json_t *missing; /* names of files */
};

/* `text` NULL: the file is missing. */
static void
add_file(struct report *report, const char *name, const char *text)
{
    if (text == NULL) {
        (void)json_array_append_new(report->missing, json_string(name));
    } else {
        ctl_zip_add(&report->zip, name, span_from_text(text));
    }
}

/* Takes `json`, which may be NULL. */
static void
add_json(struct report *report, const char *name, json_t *json)
{
    char *text = json == NULL ? NULL : json_dumps(json, JSON_INDENT(1) | JSON_REAL_PRECISION(14));
    add_file(report, name, text);
    free(text);
    json_decref(json);
}

/* ---- From the files ---- */

/* The rules of a policy file, or null if it has errors. */
static json_t *
describe_policy(const char *path, struct yaml_errors *errors)
{
    struct mem mem;
    struct arena arena;
    mem_init(&mem, POLICY_FILE_MEMORY_MAX);
    arena_init(&arena, &mem);
    struct policy_yaml *loaded =
        policy_yaml_load_file(path, &yaml_process_environment, &mem, errors);
    json_t *json = json_null();
    if (loaded != NULL) {
        json_t *rules = json_array();
        for (const struct policy_rule_summary *rule = policy_yaml_summarize(loaded, &arena);
             rule != NULL; rule = rule->next) {
            (void)json_array_append_new(rules, policy_json_rule(rule));
        }
        json = json_pack(
            "{s:o,s:o}", "links", admin_texts(&loaded->links), "rules", ctl_redact_answer(rules));
    }
    policy_yaml_free(loaded);
    arena_destroy(&arena);
    return json;
}

/* An error's message may quote a secret, so the report has only its place. */
static json_t *
list_error_places(const struct yaml_errors *errors)
{
    json_t *places = json_array();
    for (size_t i = 0; i < errors->count; i++) {
        const struct yaml_place *place = &errors->list[i].place;
        if (errors->list[i].severity == YAML_ERROR) {
            (void)json_array_append_new(places,
                admin_string(ctl_problems_place(place->file, place->line, place->column).text));
        }
    }
    return places;
}

/* NULL: --admin names a bridge without its configuration, or the file cannot be read. */
static json_t *
describe_configuration(const struct ctl *ctl)
{
    const char *path = ctl_local_config_file(ctl);
    bool is_remote = ctl->config_file == NULL && ctl_setting(ctl->admin, "MPREG_ADMIN") != NULL;
    if (is_remote || access(path, R_OK) != 0 || !ctl_local_check_owner(ctl)) {
        return NULL;
    }
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(path, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    json_t *peers = json_array();
    json_t *policies = json_array();
    for (size_t i = 0; config != NULL && i < config->peers.count; i++) {
        (void)json_array_append_new(
            peers, ctl_redact_config(yaml_doc_root(config->peers.docs[i]), &config_link_shape));
    }
    for (size_t i = 0; config != NULL && i < config->policy_count; i++) {
        (void)json_array_append_new(policies, describe_policy(config->policies[i], &errors));
    }
    json_t *json = json_pack("{s:o?,s:o,s:o,s:o}", "bridge",
        config == NULL ? NULL : ctl_redact_config(yaml_doc_root(config->doc), &config_bridge_shape),
        "peers", peers, "policies", policies, "errors", list_error_places(&errors));
    yaml_errors_destroy(&errors);
    config_bridge_free(config);
    return json;
}

/* ---- From the running bridge ---- */

/* `status` is NULL if the bridge does not answer. */
static json_t *
describe_versions(const json_t *status)
{
    struct utsname host = { .sysname = "" };
    (void)uname(&host);
    return json_pack("{s:s,s:s?,s:s,s:s,s:s,s:s}", "mpregctl", BUILD_INFO_VERSION, "bridge",
        status == NULL ? NULL : ctl_text(status, "version"), "compiler", BUILD_INFO_COMPILER,
        "libraries", curl_version(), "kernel", host.release, "machine", host.machine);
}

static void
add_metrics(struct report *report, bool is_running)
{
    json_t *metrics = is_running ? ctl_get_text(&report->ctl, "/metrics") : NULL;
    struct buf text = ctl_buf(CTL_HTTP_BODY_MAX);
    if (json_is_string(metrics)) {
        ctl_redact_urls(&text, json_string_value(metrics));
        buf_add_u8(&text, '\0');
    }
    add_file(
        report, "metrics.txt", text.size == 0 || text.overflowed ? NULL : (const char *)text.data);
    buf_destroy(&text);
    json_decref(metrics);
}

static void
collect(struct report *report)
{
    static const struct {
        const char *file;
        const char *path;
        const char *query;
    } answers[] = {
        { "links.json", "/v1/links", NULL },
        { "findings.json", "/v1/findings", "fresh=1" },
        { "events.json", "/v1/events", "limit=5000" },
    };
    json_t *status = ctl_get(&report->ctl, "/v1/status", NULL);
    bool is_running = status != NULL;
    add_json(report, "versions.json", describe_versions(status));
    add_json(report, "configuration.json", describe_configuration(&report->ctl));
    add_json(report, "status.json", ctl_redact_answer(status));
    for (size_t i = 0; i < COUNT_OF(answers); i++) {
        json_t *answer =
            is_running ? ctl_get(&report->ctl, answers[i].path, answers[i].query) : NULL;
        add_json(report, answers[i].file, ctl_redact_answer(answer));
    }
    add_metrics(report, is_running);
}

/* ---- The archive ---- */

static int
save(const struct ctl *ctl, struct report *report, const char *path)
{
    bool is_piped = strcmp(path, "-") == 0;
    if (!ctl_zip_finish(&report->zip)) {
        return ctl_fail(ctl, "no memory for the report");
    }
    const struct span bytes = buf_span(&report->zip.bytes);
    if (is_piped ? fwrite(bytes.data, 1, bytes.size, stdout) != bytes.size || fflush(stdout) != 0
                 : !whole_file_write(path, bytes, 0600, false)) {
        return ctl_fail(ctl, "cannot write %s: %s; name another FILE", path, strerror(errno));
    }
    struct reason missing = { "" };
    CTL_EACH (name, report->missing) {
        reason_add(&missing, "%s%s", name_at == 0 ? "" : ", ", json_string_value(name));
    }
    if (missing.text[0] != '\0') {
        ctl_warn(ctl, "the report lacks %s", missing.text);
    }
    if (ctl->json) {
        ctl_print_json(json_pack(
            "{s:b,s:o,s:O}", "ok", true, "file", admin_string(path), "missing", report->missing));
    } else if (!is_piped) {
        ctl_print_wrapped(0,
            "Wrote %s. It names hosts, partners, functions and topics, so read it before you "
            "publish it.",
            path);
    }
    return missing.text[0] == '\0' ? APP_OK : APP_DIFFERENT;
}

int
ctl_report(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    char dated_name[64];
    struct tm now;
    (void)gmtime_r(&(time_t){ time(NULL) }, &now);
    (void)strftime(dated_name, sizeof(dated_name), "mpreg-report-%Y%m%d-%H%M%S.zip", &now);
    const char *path = ctl->argument != NULL ? ctl->argument : dated_name;
    if (strcmp(path, "-") == 0 && (ctl->json || ctl_screen_of(stdout).is_terminal)) {
        return options_fault(&ctl->line, "- needs a pipe or a file as standard output, and no -o");
    }
    struct report report = { .ctl = *ctl, .missing = json_array() };
    report.ctl.json = false;
    ctl_zip_init(&report.zip, &now);
    collect(&report);
    int code = save(ctl, &report, path);
    ctl_zip_destroy(&report.zip);
    json_decref(report.missing);
    return code;
}
