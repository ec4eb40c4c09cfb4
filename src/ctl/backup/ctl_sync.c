/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_sync.c - a sibling gets what `backup --sibling` writes, so one of an earlier release can restore it too. */
#include "ctl/backup/ctl_sync.h"

#include <errno.h>
#include <string.h>

#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/common/admin_json.h"
#include "base/printable.h"
#include "base/shell_quote.h"
#include "ctl/backup/ctl_bundle.h"
#include "ctl/backup/ctl_in_use.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/ctl_commands.h"
#include "ctl/init/ctl_init.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_list.h"

/* The exit codes of a shell that does not find a command, and of ssh that does not get as far as the command. */
#define EXIT_NOT_FOUND 127
#define EXIT_OF_SSH    255
/* In place of an exit code: the remote command has reached another bridge than the sibling. */
#define RAN_ELSEWHERE 256

struct sync {
    const struct peering *peer;
    const char *only; /* this sibling; NULL: all */
    bool replaces_edits;
    bool is_verbose; /* the verb is `sync`, which prints all that siblings say and compares them */
    json_t *results;
    const char *words; /* for mpregctl there, in place of `restore`; or NULL */
    FILE *out;         /* for people */
};

static void
add_option(struct buf *line, const char *option, const char *value)
{
    if (value != NULL) {
        buf_add_text(line, option);
        buf_add_text(line, shell_quote(value).text);
    }
}

/* The line for the sibling's shell, with a NUL. */
static void
write_remote_line(const struct sync *sync, struct buf *line)
{
    const struct peering *peer = sync->peer;
    const char *program = ctl_setting(ctl_option(peer->ctl, "remote"), "MPREG_REMOTE");
    program = program == NULL ? "mpregctl" : program;
    buf_add_text(line, program);
    if (sync->words != NULL) {
        buf_add_u8(line, ' ');
        buf_add(line, span_from(sync->words, strlen(sync->words) + 1));
        return;
    }
    buf_add_text(line, peer->is_dry ? " restore - --dry-run" : " restore -");
    add_option(line, " --address ", peer->host);
    add_option(line, " --seed ", peer->seed);
    buf_add_text(line, sync->replaces_edits ? " --force" : "");
    buf_add_text(line, peer->files_only || peer->ignores_guard ? " --files-only" : "");
    /* The reload of `restore` cannot pass a guard. */
    if (peer->ignores_guard) {
        buf_add_text(line, " && ");
        buf_add_text(line, program);
        buf_add_text(line, " reload --force");
    }
    buf_add_u8(line, '\0');
}

/* Run a shell with `count` files as its descriptors from 0 on. Returns its exit code, or -1 with errno. */
static int
run_shell(char *const *arguments, const int *files, int count)
{
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int status = 0;
    (void)fflush(NULL);
    CHECK(posix_spawn_file_actions_init(&actions) == 0);
    for (int i = 0; i < count; i++) {
        CHECK(posix_spawn_file_actions_adddup2(&actions, files[i], i) == 0);
    }
    int error = posix_spawn(&child, "/bin/sh", &actions, NULL, arguments, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    errno = error;
    if (error != 0 || waitpid(child, &status, 0) != child) {
        return -1;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_OF_SSH;
}

static void
print_line(FILE *out, const char *prefix, struct span text)
{
    struct buf line = ctl_buf(SIZE_MAX);
    printable_add(&line, text, 0);
    (void)fprintf(out, "%s%.*s\n", prefix, SPAN_ARGS(buf_span(&line)));
    buf_destroy(&line);
}

/* Print a sibling's standard error under its name, since the lines would read as this command's own. */
static void
print_errors(const struct sync *sync, const char *sibling, int file)
{
    struct buf errors = ctl_buf(CTL_HTTP_BODY_MAX);
    if (lseek(file, 0, SEEK_SET) != 0 || !whole_file_read_from(file, &errors)) {
        ctl_warn(sync->peer->ctl, "cannot read the errors of ssh: %s", strerror(errno));
    }
    for (struct span rest = buf_span(&errors); rest.size > 0;) {
        struct span text = span_take_until(&rest, '\n');
        /* ssh ends its own messages with CR LF. */
        text.size -= text.size > 0 && text.data[text.size - 1] == '\r';
        print_line(sync->peer->sibling_errors, ctl_path("%s: ", sibling).text, text);
    }
    buf_destroy(&errors);
}

/* Returns the exit code of ssh. The bundle holds keys, so its file exists only in memory. */
static int
run_ssh(const struct sync *sync, const char *sibling, struct span bundle, struct buf *said)
{
    const char *ssh = ctl_setting(ctl_option(sync->peer->ctl, "ssh"), "MPREG_SSH");
    struct ctl_path script = ctl_path("%s \"$@\"", ssh == NULL ? "ssh" : ssh);
    struct ctl_path host = ctl_path("%s", sibling);
    struct buf line = ctl_buf(SIZE_MAX);
    char shell[] = "sh";
    char option[] = "-c";
    write_remote_line(sync, &line);
    char *const arguments[] = { shell, option, script.text, shell, host.text, (char *)line.data,
        NULL };
    const int files[] = { memfd_create("bundle", MFD_CLOEXEC), memfd_create("output", MFD_CLOEXEC),
        memfd_create("errors", MFD_CLOEXEC) };
    bool is_ready = script.text[0] != '\0' && !line.overflowed && files[0] >= 0 && files[1] >= 0 &&
                    files[2] >= 0 && whole_file_write_to(files[0], bundle) &&
                    lseek(files[0], 0, SEEK_SET) == 0;
    bool keeps_errors = sync->peer->sibling_errors != NULL;
    int code = is_ready ? run_shell(arguments, files, keeps_errors ? 3 : 2) : -1;
    if (code < 0 || lseek(files[1], 0, SEEK_SET) != 0 || !whole_file_read_from(files[1], said)) {
        ctl_warn(sync->peer->ctl, "cannot run ssh, or read its output: %s", strerror(errno));
    }
    if (is_ready && keeps_errors) {
        print_errors(sync, sibling, files[2]);
    }
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        if (files[i] >= 0) {
            (void)close(files[i]);
        }
    }
    buf_destroy(&line);
    return code;
}

/* Whether a sibling gets this file: it is in the configuration's folder, but not in `authority`. */
static bool
is_sent(const struct peering *source, const char *path)
{
    const struct ctl_path folder =
        ctl_path("%s/", config_folder(source->config->doc, source->config_file));
    if (path == NULL || !span_starts_with(span_from_text(path), span_from_text(folder.text))) {
        return false;
    }
    struct ctl_path rest = ctl_path("%s", &path[strlen(folder.text)]);
    char *next = NULL;
    int depth = 0;
    for (char *part = strtok_r(rest.text, "/", &next); part != NULL;
         part = strtok_r(NULL, "/", &next)) {
        depth += strcmp(part, "..") == 0 ? -1 : strcmp(part, ".") != 0;
        if (depth < 0 || (depth == 1 && strcmp(part, "authority") == 0)) {
            return false;
        }
    }
    return true;
}

/* Whether those of the two files that are sent can be used. A `ca_file` that stays here serves to check the lists, if it can. */
static bool
are_whole_if_sent(
    const struct peering *source, const char *ca_file, const char *crl_file, struct reason *why)
{
    struct reason ignored;
    bool takes_ca_file =
        is_sent(source, ca_file) ||
        (is_sent(source, crl_file) && tls_list_check_trust_files(ca_file, NULL, &ignored));
    return tls_list_check_trust_files(
        takes_ca_file ? ca_file : NULL, is_sent(source, crl_file) ? crl_file : NULL, why);
}

/* Whether no `ca_file` or `crl_file` that is sent is damaged. It would take down the sibling's link too, which carries the traffic meanwhile. */
static bool
has_whole_trust(const struct peering *source, struct reason *why)
{
    const struct config_bridge *config = source->config;
    bool is_whole = are_whole_if_sent(source, config->tls.ca_file, config->tls.crl_file, why);
    for (size_t i = 0; is_whole && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        is_whole =
            !link->enabled || (link->ca_file == NULL && link->crl_file == NULL) ||
            are_whole_if_sent(source, link->ca_file != NULL ? link->ca_file : config->tls.ca_file,
                link->crl_file, why);
    }
    if (!is_whole) {
        reason_add(why, "; sync --force sends it all the same");
    }
    return is_whole;
}

/* Only the verb `sync` may end a sibling's rollback, since it shows what changes there. */
static bool
check_in_use(const struct sync *sync, const struct peering *source, const char *applied_link)
{
    struct reason why = { "" };
    /* On a stopped bridge, --all has ruled out other drafts than the edit that it has just made. */
    bool is_in_use = (!sync->is_verbose || ctl_in_use_check_stopped(source, &why)) &&
                     ctl_in_use_check(source, false, &why) &&
                     (sync->replaces_edits || has_whole_trust(source, &why));
    if (is_in_use && applied_link[0] != '\0') {
        reason_set(&why,
            "its link %s has an applied or rolled back policy, which a changed file replaces",
            applied_link);
        is_in_use = sync->is_verbose;
        if (is_in_use) {
            ctl_warn(source->ctl, "sibling %s: %s", source->sibling, why.text);
        }
    }
    if (!is_in_use && why.text[0] != '\0') {
        (void)fprintf(sync->is_verbose ? stderr : sync->out, "No files are sent to %s: %s.\n",
            source->sibling, why.text);
    }
    return is_in_use;
}

/* Write the sibling's bundle, and have it restored there. Returns the worse exit code of the two. */
static int
send_files(const struct sync *sync, const char *sibling, struct buf *said)
{
    /* A failure concerns only this sibling, so it must not become the JSON output of the command. */
    struct ctl plain = *sync->peer->ctl;
    struct peering source = { .ctl = &plain,
        .config_file = sync->peer->config_file,
        .authority = sync->peer->authority,
        .sibling = sibling,
        .is_dry = sync->peer->is_dry,
        .has_bundle = true,
        .changes = { .ctl = &plain } };
    plain.json = false;
    mem_init(&source.mem, SIZE_MAX);
    buf_init(&source.text, &source.mem, BUNDLE_SIZE_MAX);
    /* The sibling may be slow, so it is asked without the lock. */
    source.config = sync->peer->config;
    const struct reason applied = ctl_in_use_find_applied(&source);
    peering_lock(&source);
    source.config = peering_load_config(&source);
    int made = source.config != NULL && check_in_use(sync, &source, applied.text)
                   ? bundle_backup(&source)
                   : APP_FAILED;
    peering_unlock();
    int code = made == APP_FAILED ? made : run_ssh(sync, sibling, buf_span(&source.text), said);
    config_bridge_free(source.config);
    buf_destroy(&source.text);
    return code == APP_OK ? made : code;
}

static const char *
describe_result(const struct sync *sync, int code)
{
    bool has_run = code == APP_OK || code == APP_DIFFERENT;
    if (sync->words != NULL) {
        return has_run ? "has run the same command"
               : code == RAN_ELSEWHERE
                   ? "was not reached: the command ran on another bridge; see --ssh and --remote"
               : code == APP_FAILED ? "could not run the same command; see the error above"
                                    : "could not run the same command; see --ssh and --remote";
    }
    if (sync->peer->is_dry) {
        return has_run             ? "was only compared"
               : code == APP_USAGE ? "cannot be compared: --dry-run needs 0.8.0 there"
                                   : "cannot be compared";
    }
    return code == APP_OK          ? "has the files"
           : code == APP_DIFFERENT ? "was reached, but something is left to do"
           : code == EXIT_OF_SSH ? "lacks the files: ssh cannot log in to a host of that name; see "
                                   "--ssh, and run mpregctl sync again"
           : code == EXIT_NOT_FOUND
               ? "lacks the files: ssh is missing here, or mpregctl there; see --ssh and --remote"
               : "lacks the files; correct the error above, and run mpregctl sync again";
}

json_t *
ctl_sync_find_result(const json_t *results, const char *sibling)
{
    CTL_EACH (item, results) {
        if (ctl_is(item, "bridge", sibling)) {
            return json_array_get(results, item_at);
        }
    }
    return NULL;
}

/*
 * Whether --all shows this line of a sibling's output. The files may bring earlier changes, so it
 * shows names that begin to cross. Without a reload here, it also shows those that stop.
 */
static bool
is_news(const struct sync *sync, struct span line)
{
    static const char *const marks[] = { " appears ", " vanishes ", " crosses " };
    size_t count = json_object_size(sync->peer->effect) == 0 ? COUNT_OF(marks) : 1;
    for (size_t i = 0; i < count; i++) {
        if (memmem(line.data, line.size, marks[i], strlen(marks[i])) != NULL) {
            return true;
        }
    }
    return false;
}

/* Print and record how ssh has ended. Returns APP_OK, APP_DIFFERENT or APP_FAILED. */
static int
report(const struct sync *sync, const char *sibling, int code, struct span said)
{
    /* A repeated command exits with 2 while further siblings lack it. The caller checks the result. */
    code = sync->words != NULL && code == APP_DIFFERENT ? APP_OK : code;
    int result = code == APP_OK || code == APP_DIFFERENT ? code : APP_FAILED;
    (void)fprintf(sync->out, "Sibling %s %s.\n", sibling, describe_result(sync, code));
    bool is_shown = sync->is_verbose || code != APP_OK;
    for (struct span rest = said; !sync->peer->ctl->json && rest.size > 0;) {
        const struct span text = span_take_until(&rest, '\n');
        if (is_shown || is_news(sync, text)) {
            print_line(sync->out, "    ", text);
        }
    }
    json_t *earlier = ctl_sync_find_result(sync->results, sibling);
    json_t *item = json_pack("{s:s,s:s,s:o}", "bridge", sibling, "result",
        result == APP_OK       ? "done"
        : result == APP_FAILED ? "failed"
                               : "incomplete",
        "output", admin_text(said));
    (void)(earlier == NULL ? json_array_append_new(sync->results, item)
                           : json_object_update_new(earlier, item));
    return result;
}

/* Returns APP_OK, APP_DIFFERENT or APP_FAILED. */
static int
carry_to(const struct sync *sync, const char *sibling)
{
    const struct ctl_path history =
        ctl_path_beside(sync->peer->config_file, ctl_path(SIBLINGS_FOLDER "/%s", sibling).text);
    bool is_new = access(history.text, F_OK) != 0;
    struct buf said = ctl_buf(CTL_HTTP_BODY_MAX);
    int code = send_files(sync, sibling, &said);
    int result = report(sync, sibling, code, buf_span(&said));
    /* The bridge would otherwise wait for a sibling that was never set up. */
    if (is_new && result == APP_FAILED) {
        (void)unlink(history.text);
    }
    buf_destroy(&said);
    return result;
}

/* The command's output with `-o json`; or NULL. */
static json_t *
ask_there(const struct peering *peer, const char *sibling, const char *words)
{
    struct buf line = ctl_buf(SIZE_MAX);
    struct buf said = ctl_buf(CTL_HTTP_BODY_MAX);
    buf_add_text(&line, words);
    buf_add_text(&line, " -o json 2>/dev/null");
    buf_add_u8(&line, '\0');
    CHECK(!line.overflowed);
    (void)run_ssh(
        &(struct sync){ .peer = peer, .words = (const char *)line.data }, sibling, SPAN(""), &said);
    /* The sibling's shell may print a greeting first. */
    struct span rest = buf_span(&said);
    while (rest.size > 0 && rest.data[0] != '{') {
        (void)span_take_until(&rest, '\n');
    }
    json_t *answer = json_loadb((const char *)rest.data, rest.size, 0, NULL);
    buf_destroy(&line);
    buf_destroy(&said);
    return answer;
}

int
ctl_sync_run_there(const struct peering *peer, const char *sibling, const char *words,
    json_t *results, FILE *out, json_t **again)
{
    const struct sync sync = { .peer = peer, .results = results, .words = words, .out = out };
    struct buf said = ctl_buf(CTL_HTTP_BODY_MAX);
    /* A valid name cannot be an option of ssh. */
    int code = ctl_init_check_name(sibling) == NULL ? run_ssh(&sync, sibling, SPAN(""), &said)
                                                    : APP_FAILED;
    if (again != NULL) {
        *again = code == APP_DIFFERENT ? ask_there(peer, sibling, words) : NULL;
        /* A bridge does not list itself among the siblings that lack the change. */
        code = ctl_sync_find_result(ctl_at(*again, "siblings"), sibling) != NULL ? RAN_ELSEWHERE
                                                                                 : code;
    }
    (void)report(&sync, sibling, code, buf_span(&said));
    buf_destroy(&said);
    return code;
}

/* A bridge rereads a changed certificate file after a second. So often, and at this interval, a difference is checked again. */
#define RECHECKS_MAX        8
#define RECHECK_INTERVAL_NS (250 * MS_NS)

/* Whether `differing` has a sibling that answers and has just got the files. */
static bool
has_fresh_difference(const struct sync *sync, const json_t *differing)
{
    CTL_EACH (result, sync->results) {
        if (ctl_is(result, "result", "done") &&
            json_is_true(json_object_get(differing, ctl_text(result, "bridge")))) {
            return true;
        }
    }
    return false;
}

/* The result of ctl_carry_find_differing(), once this bridge has had time to reread the files that it has sent. */
static json_t *
await_differing(const struct sync *sync, const struct ctl *bridge)
{
    enum ctl_carry_parts parts = sync->peer->files_only ? CTL_CARRY_POLICIES : CTL_CARRY_ALL;
    json_t *differing = ctl_carry_find_differing(bridge, parts);
    for (int i = 0;
         i < RECHECKS_MAX && parts == CTL_CARRY_ALL && has_fresh_difference(sync, differing); i++) {
        json_decref(differing);
        ctl_sleep(RECHECK_INTERVAL_NS);
        differing = ctl_carry_find_differing(bridge, parts);
    }
    return differing;
}

/* Name the siblings that differ although they have got the files, and those that get none from here. Returns their number. */
static size_t
name_remaining(const struct sync *sync, json_t *expected)
{
    const struct peering *peer = sync->peer;
    struct ctl_local local;
    json_t *running = peering_get(peer, "/v1/siblings", "bridges", false);
    json_t *differing = running != NULL && ctl_local_init(&local, peer->ctl, &peer->config->admin)
                            ? await_differing(sync, &local.ctl)
                            : json_incref(expected);
    json_t *others = json_object();
    const char *name = NULL;
    json_t *is_known = NULL;
    size_t count = 0;
    json_object_foreach(differing, name, is_known)
    {
        json_t *result = ctl_sync_find_result(sync->results, name);
        bool differs = running != NULL && json_is_true(is_known);
        if (differs && ctl_is(result, "result", "done")) {
            (void)fprintf(peer->ctl->json ? stderr : stdout,
                "Sibling %s still differs: it has an edited file, an applied policy, other "
                "values of variables, or another list in place of one that is not valid yet. To "
                "see what --force would replace: mpregctl sync --force --dry-run\n"
                "An applied policy stays while its file is unchanged. To use the files, run on %s: "
                "mpregctl policy reload\n"
                "Authorities and revocation lists outside the configuration's folder are not "
                "copied.\n",
                name, name);
            (void)json_object_set_new(result, "result", json_string("differs"));
            count++;
        } else if (result == NULL && sync->only == NULL &&
                   (differs || json_object_get(expected, name) != NULL)) {
            (void)json_object_set_new(others, name, json_boolean(differs));
            (void)json_array_append_new(sync->results,
                json_pack("{s:s,s:s,s:s}", "bridge", name, "result", "differs", "output", ""));
            count++;
        }
    }
    ctl_carry_print_differing(peer->ctl, peer->config_file, others);
    json_decref(others);
    json_decref(differing);
    json_decref(running);
    return count;
}

static int
carry(const struct sync *sync)
{
    const struct peering *peer = sync->peer;
    json_t *expected = expected_siblings_read(peer->config_file);
    const char *name = NULL;
    const json_t *value = NULL;
    int code = sync->only == NULL ? APP_OK : carry_to(sync, sync->only);
    (void)json_object_del(expected, peer->config->bridge.name);
    json_object_foreach(expected, name, value)
    {
        /* A valid name cannot be an option of ssh. */
        if (sync->only == NULL && ctl_init_check_name(name) == NULL &&
            ctl_carry_is_source(peer->config_file, name)) {
            int result = carry_to(sync, name);
            code = code == APP_FAILED || result == APP_OK ? code : result;
        }
    }
    size_t remaining = sync->is_verbose && !peer->is_dry ? name_remaining(sync, expected) : 0;
    json_decref(expected);
    return code == APP_OK && remaining > 0 ? APP_DIFFERENT : code;
}

void
ctl_sync_all(const struct peering *peer, json_t *results, FILE *out)
{
    (void)carry(&(struct sync){ .peer = peer, .results = results, .out = out });
}

/* APP_OK, or the exit code. */
static int
check_sibling(const struct peering *peer, const char *sibling)
{
    const struct ctl *ctl = peer->ctl;
    if (sibling == NULL) {
        return peer->host == NULL && peer->seed == NULL
                   ? APP_OK
                   : options_fault(&ctl->line, "--address and --seed need the name of one SIBLING");
    }
    const char *fault = ctl_init_check_name(sibling);
    if (fault != NULL) {
        return options_fault(&ctl->line, "%s %s", value_quote(sibling).text, fault);
    }
    if (peer->is_dry && !ctl_carry_is_source(peer->config_file, sibling)) {
        return ctl_fail(
            ctl, "%s was not set up from here, so --dry-run has nothing to compare", sibling);
    }
    return peer->host != NULL || ctl_carry_is_source(peer->config_file, sibling)
               ? APP_OK
               : ctl_fail(ctl,
                     "%s does not get its files from here; to set it up, add --address with the "
                     "IP address of its host",
                     sibling);
}

int
ctl_sync(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    struct peering peer = { .ctl = ctl,
        .config_file = ctl_local_config_file(ctl),
        .authority = ctl_option(ctl, "authority"),
        .host = ctl_option(ctl, "address"),
        .seed = ctl_option(ctl, "seed"),
        .is_dry = ctl_option(ctl, "dry-run") != NULL,
        .has_bundle = true };
    int code = ctl_local_check_owner(ctl) ? check_sibling(&peer, ctl->argument) : APP_FAILED;
    if (code != APP_OK) {
        return code;
    }
    /* A bundle needs the keys and tokens, so the configuration is loaded as without --files-only. */
    peer.config = peering_load_config(&peer);
    peer.files_only = ctl_option(ctl, "files-only") != NULL;
    if (peer.config == NULL) {
        return APP_FAILED;
    }
    const struct sync sync = { .peer = &peer,
        .only = ctl->argument,
        .replaces_edits = ctl_option(ctl, "force") != NULL,
        .is_verbose = true,
        .out = ctl->json ? stderr : stdout,
        .results = json_array() };
    code = carry(&sync);
    if (ctl->json) {
        ctl_print_json(json_pack("{s:b,s:O}", "ok", code != APP_FAILED, "siblings", sync.results));
    } else if (json_array_size(sync.results) == 0) {
        (void)puts("No sibling gets its files from this bridge.");
    }
    json_decref(sync.results);
    config_bridge_free(peer.config);
    return code;
}

const struct command_option ctl_sync_options[] = {
    CTL_SSH_OPTIONS,
    { 'n', "dry-run", NULL, COMMAND_TEXT, NULL, "show what would change at each sibling" },
    { 0, "force", NULL, COMMAND_TEXT, NULL,
        "replace files that were edited there, and keep numbered copies; send a damaged trust "
        "file" },
    { 0, "files-only", NULL, COMMAND_TEXT, NULL,
        "write the files, and do not reload the siblings" },
    { 0, "address", "IP", COMMAND_TEXT, NULL, "for a new SIBLING: the address of its host" },
    { 0, "seed", "URL", COMMAND_TEXT, NULL,
        "for a new SIBLING: a server, in place of the first seed" },
    { 0, "authority", "FILE", COMMAND_FILE, NULL,
        "the issuer of this bridge's certificate (that of init)" },
    { .name = NULL },
};
