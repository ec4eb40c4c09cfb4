/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_service.c - the file has one line: when the reload began (monotonic ns), its outcome, and the reason. */
#include "app/daemon_service.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/reason.h"
#include "config/options.h"
#include "host/loop/log_sink.h"

/* A node's new workers may take hang_time to start, which is at most a day. */
#define WAIT_MAX_NS (87000 * SEC_NS)
#define POLL_MS     20

bool
daemon_service_has_journal(void)
{
    struct stat status;
    struct reason own;
    const char *journal = getenv("JOURNAL_STREAM");
    if (journal == NULL || fstat(STDERR_FILENO, &status) != 0) {
        return false;
    }
    reason_set(&own, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
    return strcmp(own.text, journal) == 0;
}

struct reason
daemon_service_runtime_folder(void)
{
    struct reason folder = { "" };
    const char *folders = getenv("RUNTIME_DIRECTORY");
    if (folders != NULL && folders[0] == '/') {
        reason_set(&folder, "%.*s", (int)strcspn(folders, ":"), folders);
    }
    return folder;
}

static FILE *
open_outcome(const char *mode)
{
    struct reason path = daemon_service_runtime_folder();
    if (path.text[0] == '\0') {
        return NULL;
    }
    reason_add(&path, "/reload");
    return fopen(path.text, mode);
}

void
daemon_service_note_reload(void *reloader)
{
    FILE *file = open_outcome("we");
    const struct reloader_status *status = reloader_status(reloader);
    if (file != NULL) {
        (void)fprintf(file, "%" PRIu64 " %s: %s\n", status->began_at.ns,
            reloader_outcome_name(status->outcome),
            status->reason[0] == '\0' ? "see the log" : status->reason);
        (void)fclose(file);
    }
}

/* The rest of the line, if it is complete and of a reload that began after `since`; else NULL. */
static const char *
read_outcome(struct instant since, struct reason *line)
{
    char *rest = NULL;
    FILE *file = open_outcome("re");
    if (file == NULL) {
        return NULL;
    }
    bool is_whole =
        fgets(line->text, sizeof(line->text), file) != NULL && strchr(line->text, '\n') != NULL;
    (void)fclose(file);
    return is_whole && strtoull(line->text, &rest, 10) >= since.ns ? rest : NULL;
}

int
daemon_service_reload(const char *program, const char *pid_text)
{
    struct reason line;
    uint64_t pid = 0;
    const struct instant since = log_sink_now().mono;
    if (value_read_number(pid_text, &pid) != VALUE_OK || pid == 0 || pid > INT32_MAX ||
        getenv("RUNTIME_DIRECTORY") == NULL) {
        (void)fprintf(stderr,
            "%s: --reload needs a process id and that process's $RUNTIME_DIRECTORY\n", program);
        return APP_USAGE;
    }
    for (int number = SIGHUP; kill((pid_t)pid, number) == 0; number = 0) {
        const char *outcome = read_outcome(since, &line);
        if (span_starts_with(span_from_text(outcome), SPAN(" applied"))) {
            return APP_OK;
        }
        if (outcome != NULL || instant_between(since, log_sink_now().mono) > WAIT_MAX_NS) {
            (void)fprintf(stderr, "%s: reload%s", program,
                outcome == NULL ? " has not ended in time\n" : outcome);
            return APP_FAILED;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    (void)fprintf(stderr, "%s: process %s: %s\n", program, pid_text, strerror(errno));
    return APP_FAILED;
}
