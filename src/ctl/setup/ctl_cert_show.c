/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_cert_show.c - see ctl_cert_show.h. */
#include "ctl/setup/ctl_cert_show.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/common/certificate_json.h"
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_table.h"
#include "host/loop/log_sink.h"

#define FILES_MAX 64
#define SOON_DAYS 7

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
    return json_pack("{s:o,s:[]}", "certificates", listing.certificates, "refused");
}

static void
add_row(struct ctl_table *table, const json_t *item)
{
    char days[32] = "-";
    const json_t *left = json_object_get(item, "days_left");
    const char *names = ctl_text(item, "names");
    const char *subject = ctl_text(item, "subject");
    const char *issuer = ctl_text(item, "issuer");
    const char *file = ctl_text(item, "file");
    if (json_is_integer(left)) {
        (void)snprintf(days, sizeof(days), "%" JSON_INTEGER_FORMAT, json_integer_value(left));
    }
    const char *const row[] = { file[0] == '\0' ? ctl_text(item, "use") : file,
        ctl_text(item, "kind"), subject[0] == '\0' ? "-" : subject, issuer,
        ctl_text(item, "serial"), days, ctl_text(item, "not_after"), names };
    ctl_table_add(table, row);
}

static void
print_table(const json_t *answer)
{
    static const char *const heads[] = { "IN", "KIND", "SUBJECT", "ISSUER", "SERIAL", "DAYS",
        "ENDS", "NAMES" };
    static const uint8_t ranks[COUNT_OF(heads)] = { 0, 0, 0, 3, 4, 0, 1, 2 };
    struct ctl_table table;
    size_t index = 0;
    json_t *item = NULL;
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.ranks = ranks;
    json_array_foreach(json_object_get(answer, "certificates"), index, item)
    {
        add_row(&table, item);
    }
    ctl_table_print(&table, stdout);
    ctl_table_destroy(&table);
    json_array_foreach(json_object_get(answer, "refused"), index, item)
    {
        (void)printf("newer files of %s are not in use: ", ctl_text(item, "use"));
        ctl_print_text(ctl_text(item, "reason"));
        (void)putchar('\n');
    }
}

static bool
needs_somebody(const json_t *answer)
{
    size_t index = 0;
    const json_t *item = NULL;
    json_array_foreach(json_object_get(answer, "certificates"), index, item)
    {
        const json_t *left = json_object_get(item, "days_left");
        if (json_is_integer(left) && json_integer_value(left) < SOON_DAYS) {
            return true;
        }
    }
    return json_array_size(json_object_get(answer, "refused")) > 0;
}

/* Takes the answer. */
static int
show(const struct ctl *ctl, json_t *answer)
{
    if (answer == NULL) {
        return APP_FAILED;
    }
    int code = needs_somebody(answer) ? APP_DIFFERENT : APP_OK;
    if (ctl->json) {
        ctl_print_json(answer);
        return code;
    }
    print_table(answer);
    json_decref(answer);
    return code;
}

int
ctl_cert_show(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    const char *files[FILES_MAX];
    size_t count = 0;
    int code = 0;
    while ((code = options_next(&line)) != OPTIONS_END) {
        enum ctl_common common = CTL_COMMON_TAKEN;
        if (code != OPTIONS_ARGUMENT) {
            common = ctl_take_common(ctl, &line, code);
        } else if (count == FILES_MAX) {
            return options_fault(&line, "more than %d files", FILES_MAX);
        } else {
            files[count++] = line.value;
        }
        if (common == CTL_COMMON_HELP) {
            return APP_OK;
        }
        if (common == CTL_COMMON_WRONG) {
            return APP_USAGE;
        }
    }
    return show(
        ctl, count == 0 ? ctl_get(ctl, "/v1/certificates", NULL) : read_files(ctl, files, count));
}
