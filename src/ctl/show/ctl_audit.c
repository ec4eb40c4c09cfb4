/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_audit.c - `mpregctl audit` and `mpregctl audit verify`. */
#include "ctl/show/ctl_records.h"

static void
print_member(const json_t *record, const char *label, const char *key)
{
    if (ctl_text(record, key)[0] != '\0') {
        (void)fputs(label, stdout);
        ctl_print_text(ctl_text(record, key));
    }
}

static void
print_record(const json_t *record)
{
    (void)printf("%-4" JSON_INTEGER_FORMAT, ctl_integer(record, "number"));
    print_member(record, " ", "at");
    print_member(record, "  ", "action");
    print_member(record, " ", "subject");
    print_member(record, ": ", "outcome");
    print_member(record, "  token=", "token");
    print_member(record, "  certificate=", "certificate");
    print_member(record, "  address=", "address");
    /* The client chooses the author, who must not pass for one of the members above. */
    print_member(record, "\n     author: ", "author");
    print_member(record, "\n     reason: ", "reason");
    (void)putchar('\n');
    ctl_records_print_lines("     ", json_object_get(record, "difference"));
}

static void
print_verdict(const json_t *answer, bool is_broken)
{
    if (is_broken) {
        print_member(answer, "the audit is not intact: ", "problem");
    } else {
        (void)printf("records %" JSON_INTEGER_FORMAT " to %" JSON_INTEGER_FORMAT " are intact",
            ctl_integer(answer, "first"), ctl_integer(answer, "last"));
        print_member(answer, "; last hash: ", "hash");
    }
    (void)putchar('\n');
}

int
ctl_audit(struct ctl *ctl, int argc, char **argv)
{
    struct ctl_records_query query = { .since = NULL };
    int code = APP_OK;
    if (!ctl_records_read(ctl, argc, argv, &query, &code)) {
        return code;
    }
    json_t *answer =
        ctl_records_get(ctl, query.has_word ? "/v1/audit/verify" : "/v1/audit", &query);
    if (answer == NULL) {
        return APP_FAILED;
    }
    const json_t *records = json_object_get(answer, "records");
    bool is_broken = query.has_word && !json_is_null(json_object_get(answer, "problem"));
    if (query.has_word && ctl->json) {
        ctl_print_json(json_incref(answer));
    } else if (query.has_word) {
        print_verdict(answer, is_broken);
    } else if (ctl->json) {
        ctl_print_answer(ctl, json_incref(answer), "records");
    } else if (json_array_size(records) == 0) {
        (void)puts("no record");
    } else {
        for (size_t i = 0; i < json_array_size(records); i++) {
            print_record(json_array_get(records, i));
        }
    }
    json_decref(answer);
    return is_broken ? APP_DIFFERENT : APP_OK;
}
