/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer.c - `mpregctl peer`, `backup` and `restore`: their part of the table of commands, and their command line. */
#include "ctl/peer/ctl_peer.h"

#include <string.h>

#include <unistd.h>

#include "config/policy/policy_edit.h"
#include "ctl/backup/ctl_bundle.h"
#include "ctl/ctl_commands.h"
#include "ctl/init/ctl_init.h"

/* Longer than the default retry.cap, after which the far bridge dials again. */
#define WAIT_NS    (15 * SEC_NS)
#define EXPIRES_NS (SEC_NS * 14 * 24 * 3600)
/* With captures for its wildcards, a pattern still fits a policy. */
#define PATTERN_TEXT_MAX 200u

static int
take_term(struct peering *peer, const struct options *line, const char *key)
{
    const char *text = line->value;
    bool is_prefix = strcmp(key, "prefix") == 0;
    if (strchr(key, '-') != NULL && strchr(text, '#') != NULL) {
        return options_fault(line, "--%s has a '#'; write ** for any number of segments", key);
    }
    json_t *value = json_string(text);
    if (value == NULL || text[0] == '\0' || strlen(text) > PATTERN_TEXT_MAX ||
        config_check_label(text) != NULL || strpbrk(text, is_prefix ? "{}, *" : "{}, ") != NULL ||
        strstr(text, "***") != NULL) {
        json_decref(value);
        return options_fault(line, "--%s takes %s", key,
            is_prefix ? "the start of a name, such as eu."
                      : "one name or pattern, such as 'math.*'; repeat it for more");
    }
    /* A key is absent without its option, as in the records of older partners. */
    (void)json_object_update_missing_new(peer->terms, json_pack("{s:[]}", key));
    (void)(is_prefix ? json_object_set_new(peer->terms, key, value)
                     : json_array_append_new(json_object_get(peer->terms, key), value));
    return APP_OK;
}

static int
check_name(const struct options *line)
{
    const char *fault = ctl_init_check_name(line->value);
    return fault == NULL ? APP_OK
                         : options_fault(line, "%s %s", value_quote(line->value).text, fault);
}

/* APP_OK, or the exit code. */
static int
take_argument(struct peering *peer, const struct options *line)
{
    int code = ctl_take_argument(line, &peer->argument);
    return code != APP_OK || peer->ctl->command->arguments[0].kind == COMMAND_FILE
               ? code
               : check_name(line);
}

/* restore takes the host's own IP address; the other verbs take HOST:PORT, several times. */
static int
parse_address(struct peering *peer, const struct options *line)
{
    if (peer->ctl->command->options == ctl_restore_options) {
        peer->host = line->value;
        return config_is_numeric(line->value)
                   ? APP_OK
                   : options_fault(
                         line, "--address %s is not an IP address", value_quote(line->value).text);
    }
    struct value_address address;
    enum value_result result = value_read_link_address(line->value, &address);
    (void)json_array_append_new(peer->addresses, json_string(line->value));
    return result == VALUE_OK ? APP_OK : ctl_value_fault(line, VALUE_ADDRESS, result, line->value);
}

/* The seed is checked later, with the configuration that it becomes a part of. */
static void
parse_seed(struct peering *peer, const struct options *line)
{
    if (peer->seed != NULL) {
        ctl_warn(peer->ctl,
            "--seed replaces one seed, so %s is not used; add it to cluster.seeds in bridge.yaml",
            peer->seed);
    }
    peer->seed_url = ctl_init_trim_seed(line->value);
    peer->seed = peer->seed_url.text;
}

static int
parse_duration(const struct options *line, uint64_t *duration_ns)
{
    enum value_result result = value_read_duration(line->value, duration_ns);
    return result == VALUE_OK ? APP_OK : ctl_value_fault(line, VALUE_DURATION, result, line->value);
}

/* Store --keep or --cache among the terms. Only `share` meets existing rules, so only it can turn them off. */
static int
parse_term_time(struct peering *peer, const struct options *line, uint64_t min_ns, uint64_t max_ns)
{
    uint64_t for_ns = 0;
    if (strcmp(peer->ctl->command->name, "share") == 0 &&
        strcmp(line->value, POLICY_EDIT_OFF) == 0) {
        (void)json_object_set_new(peer->terms, line->name, json_string(line->value));
        return APP_OK;
    }
    int code = parse_duration(line, &for_ns);
    if (code == APP_OK && (for_ns < min_ns || for_ns > max_ns)) {
        return options_fault(line, "--%s takes a time from %s to %s", line->name,
            value_write(VALUE_DURATION, min_ns).text, value_write(VALUE_DURATION, max_ns).text);
    }
    (void)json_object_set_new(
        peer->terms, line->name, json_string(value_write(VALUE_DURATION, for_ns).text));
    return code;
}

/* The option is stored among the terms under its own name. */
static bool
is_term(const struct options *line)
{
    return options_is(line, "export") || options_is(line, "import") ||
           options_is(line, "export-topic") || options_is(line, "import-topic") ||
           options_is(line, "export-service") || options_is(line, "import-service") ||
           options_is(line, "prefix");
}

/* APP_OK, or the exit code. */
static int
take_option(void *owner, const struct options *line)
{
    struct peering *peer = owner;
    if (line->name == NULL) {
        return take_argument(peer, line);
    }
    if (is_term(line)) {
        return take_term(peer, line, line->name);
    }
    if (options_is(line, "transit")) {
        return check_name(line) == APP_OK ? take_term(peer, line, line->name) : APP_USAGE;
    }
    if (options_is(line, "address")) {
        return parse_address(peer, line);
    }
    if (options_is(line, "seed")) {
        parse_seed(peer, line);
    }
    if (options_is(line, "expires")) {
        return parse_duration(line, &peer->expires_ns);
    }
    if (options_is(line, "wait")) {
        return parse_duration(line, &peer->wait_ns);
    }
    if (options_is(line, "sibling")) {
        peer->sibling = line->value;
        return check_name(line);
    }
    if (options_is(line, "keep")) {
        return parse_term_time(peer, line, POLICY_KEEP_FOR_MIN_NS, POLICY_KEEP_FOR_MAX_NS);
    }
    if (options_is(line, "cache")) {
        return parse_term_time(peer, line, 0, POLICY_CACHE_TIME_MAX_NS);
    }
    if (options_is(line, "replies")) {
        (void)json_object_set_new(peer->terms, "replies", json_true());
    }
    return APP_OK;
}

/* false: end with ctl->exit_code. */
static bool
read_options(struct peering *peer)
{
    struct ctl *ctl = peer->ctl;
    const char *wanted = ctl->command->arguments[0].name;
    if (!ctl_read(ctl, take_option, peer)) {
        return false;
    }
    peer->authority = ctl_option(ctl, "authority");
    peer->code = ctl_option(ctl, "code");
    peer->out = ctl_option(ctl, "out");
    peer->only_dials = ctl_option(ctl, "dial") != NULL;
    peer->files_only = ctl_option(ctl, "files-only") != NULL;
    peer->is_dry = ctl_option(ctl, "dry-run") != NULL;
    peer->force = ctl_option(ctl, "force") != NULL;
    if (peer->files_only && ctl->all) {
        ctl->exit_code =
            options_fault(&ctl->line, "--all needs the running bridge; leave out --files-only");
    } else if (wanted != NULL && peer->argument == NULL) {
        ctl->exit_code = options_fault(&ctl->line, "%s is missing", wanted);
    } else if (!ctl_check_rereadable(ctl, "--authority", peer->authority)) {
        ctl->exit_code = APP_FAILED;
    }
    return ctl->exit_code == OPTIONS_END;
}

int
peering_check_transit(const struct peering *peer)
{
    const char *own = peer->config->bridge.federation;
    return peering_has_text(ctl_at(peer->terms, "transit"), own)
               ? options_fault(&peer->ctl->line,
                     "--transit %s names this bridge's own federation; use --export for its "
                     "functions",
                     own)
               : APP_OK;
}

static int
run_verb(struct peering *peer)
{
    const char *verb = peer->ctl->command->name;
    if (strcmp(verb, "restore") == 0) {
        return bundle_restore(peer);
    }
    peer->config = peering_load_config(peer);
    if (peer->config == NULL) {
        return APP_FAILED;
    }
    if (strcmp(verb, "backup") == 0) {
        return bundle_backup(peer);
    }
    if (strcmp(verb, "list") == 0) {
        return peering_list(peer);
    }
    if (peer->config->tls.yaml == NULL) {
        return ctl_fail(peer->ctl,
            "%s has no certificate; make a bridge with mpregctl init, or name one with --config",
            peer->config_file);
    }
    if (peer->config->peers_dir == NULL) {
        return ctl_fail(peer->ctl,
            "%s has no folder for partners; add the line 'peers_dir: peers' to it",
            peer->config_file);
    }
    if (peering_check_transit(peer) != APP_OK) {
        return APP_USAGE;
    }
    return strcmp(verb, "invite") == 0   ? peering_invite(peer)
           : strcmp(verb, "update") == 0 ? peering_update(peer)
           : strcmp(verb, "accept") == 0 ? peering_accept(peer)
                                         : peering_remove(peer);
}

int
peering_run(struct ctl *ctl, int (*verb)(struct peering *peer))
{
    struct peering peer = { .ctl = ctl,
        .wait_ns = WAIT_NS,
        .expires_ns = EXPIRES_NS,
        .addresses = json_array(),
        .changes = { .ctl = ctl, .log = json_array() },
        .kept = json_array(),
        .effect = json_object(),
        .terms = json_pack("{s:[],s:[]}", "export", "import") };
    peer.has_bundle =
        ctl->command->options == ctl_backup_options || ctl->command->options == ctl_restore_options;
    size_t size_max = peer.has_bundle ? BUNDLE_SIZE_MAX : PEERING_TEXT_SIZE_MAX;
    mem_init(&peer.mem, peer.has_bundle ? SIZE_MAX : YAML_MEMORY_MAX);
    buf_init(&peer.text, &peer.mem, size_max);
    if (read_options(&peer)) {
        peering_terms_warn(&peer);
        peer.config_file = ctl_local_config_file(ctl);
        ctl->exit_code = ctl_local_check_owner(ctl) ? verb(&peer) : APP_FAILED;
    }
    buf_destroy(&peer.text);
    json_decref(peer.addresses);
    json_decref(peer.terms);
    json_decref(peer.own);
    json_decref(peer.far);
    json_decref(peer.pending);
    json_decref(peer.record);
    json_decref(peer.changes.log);
    json_decref(peer.kept);
    json_decref(peer.effect);
    config_bridge_free(peer.config);
    return ctl->exit_code;
}

int
ctl_peer_run(struct ctl *ctl)
{
    for (int i = 1; strcmp(ctl->command->name, "update") == 0 && i < ctl->line.argc; i++) {
        const struct span word = span_from_text(ctl->line.argv[i]);
        if (span_starts_with(word, SPAN("--export")) || span_starts_with(word, SPAN("--import")) ||
            span_starts_with(word, SPAN("--transit"))) {
            return options_fault(&ctl->line,
                "unknown option %s (mpregctl share and unshare change what crosses)",
                value_quote(ctl->line.argv[i]).text);
        }
    }
    return peering_run(ctl, run_verb);
}

/* clang-format off */
#define CONFIG_OPTION \
    { 0, "config", "FILE", COMMAND_FILE, NULL, \
        "the bridge (bridge.yaml in this folder, else in " CTL_LOCAL_CONFIG_FOLDER ")" }
#define FILES_ONLY_OPTION \
    { 0, "files-only", NULL, COMMAND_TEXT, NULL, \
        "work on the files, and do not contact the bridge" }
#define EXCHANGE_OPTIONS \
    CTL_TERM_OPTIONS, \
    { 0, "address", "HOST:PORT", COMMAND_TEXT, NULL, \
        "where the partner dials this bridge, or wss://HOST/PATH; repeatable" }, \
    { 0, "authority", "FILE", COMMAND_FILE, NULL, \
        "the authority that has issued this bridge's certificate (that of init)" }, \
    { 0, "out", "FILE", COMMAND_FILE, NULL, \
        "the file for the partner (OWN-to-PARTNER.invitation or .reply)" }
/* clang-format on */

static const struct command_option invite_options[] = {
    EXCHANGE_OPTIONS,
    { 0, "dial", NULL, COMMAND_TEXT, NULL, "this bridge dials the partner, and cannot be dialed" },
    { 0, "expires", "TIME", COMMAND_TEXT, NULL,
        "how long a new invitation and its reply can be accepted (14d)" },
    FILES_ONLY_OPTION,
    CONFIG_OPTION,
    { .name = NULL },
};

static const struct command_option accept_options[] = {
    EXCHANGE_OPTIONS,
    { 0, "code", "CODE", COMMAND_TEXT, NULL,
        "change nothing unless this is the code that the partner sees" },
    { 0, "force", NULL, COMMAND_TEXT, NULL,
        "accept an update that ends the trust in a connected bridge" },
    { 0, "wait", "TIME", COMMAND_TEXT, NULL, "how long to wait for the link after a reply (15s)" },
    FILES_ONLY_OPTION,
    CONFIG_OPTION,
    { .name = NULL },
};

static const struct command_option update_options[] = {
    { 0, "address", "HOST:PORT", COMMAND_TEXT, NULL,
        "where the partner dials this bridge from now on, or wss://HOST/PATH; repeatable" },
    { 0, "authority", "FILE", COMMAND_FILE, NULL,
        "an authority to trust; the only one, once it has issued this bridge's certificate" },
    { 0, "out", "FILE", COMMAND_FILE, NULL, "the file for the partner (OWN-to-PARTNER.update)" },
    { 0, "expires", "TIME", COMMAND_TEXT, NULL, "how long a new update can be accepted (14d)" },
    FILES_ONLY_OPTION,
    CONFIG_OPTION,
    { .name = NULL },
};

static const struct command_option config_options[] = {
    FILES_ONLY_OPTION,
    CONFIG_OPTION,
    { .name = NULL },
};

const struct command_option ctl_backup_options[] = {
    { 0, "sibling", "NAME", COMMAND_TEXT, NULL,
        "write the files for this further bridge of the federation" },
    { 0, "authority", "FILE", COMMAND_FILE, NULL,
        "with --sibling: the issuer of this bridge's certificate (that of init)" },
    { 0, "force", NULL, COMMAND_TEXT, NULL, "replace FILE" },
    { .name = NULL },
};

const struct command_option ctl_restore_options[] = {
    { 0, "address", "IP", COMMAND_TEXT, NULL, "the address of this host, if it is another one" },
    { 0, "seed", "URL", COMMAND_TEXT, NULL, "a node of the cluster, in place of the first seed" },
    { 0, "force", NULL, COMMAND_TEXT, NULL, "replace files that differ, and keep numbered copies" },
    { 'n', "dry-run", NULL, COMMAND_TEXT, NULL, "show what would change, and change nothing" },
    FILES_ONLY_OPTION,
    { .name = NULL },
};

static const struct command_option remove_options[] = {
    CTL_ALL_OPTION("also block the partner on all bridges; exit code 2: one has not done it"),
    FILES_ONLY_OPTION,
    CONFIG_OPTION,
    { .name = NULL },
};

const struct command ctl_peer_verbs[] = {
    { .name = "invite",
        .usage = "[OPTION]... FEDERATION",
        .summary = "write an invitation for a new partner",
        .text = "Writes a file with the name, address and authority of this federation, and no "
                "secret. Its operator answers "
                "with mpregctl peer accept. Nothing is trusted until you accept that reply.",
        .examples = "mpregctl peer invite ap --address us.example:9443 --export 'math.*'",
        .options = invite_options,
        .arguments = { { "FEDERATION", COMMAND_TEXT, NULL } },
        .run = ctl_peer_run },
    { .name = "accept",
        .usage = "[OPTION]... FILE",
        .summary = "accept an invitation, a reply or an update",
        .text = "Writes the link with its own authority and policy into peers_dir, reloads the "
                "bridge, and prints what is shared and a code to "
                "compare with the partner. For an invitation it also writes the reply. To change "
                "what is shared, use mpregctl share and unshare.\n"
                "Exit codes: 0 done, 2 written, but the bridge does not answer or the link has not "
                "come up, 1 not accepted.",
        .examples = "mpregctl peer accept ap-to-us.reply --import 'text.*' --prefix ap.",
        .options = accept_options,
        .arguments = { { "FILE", COMMAND_FILE, NULL } },
        .run = ctl_peer_run },
    { .name = "update",
        .usage = "[OPTION]... NAME",
        .summary = "write a new address or authority for a partner",
        .text = "Writes a file and prints its code. The partner runs mpregctl peer accept FILE "
                "--code CODE, which changes nothing else of the link.",
        .examples = "mpregctl peer update ap --address new.us.example:9443",
        .options = update_options,
        .arguments = { { "NAME", COMMAND_LINK, NULL } },
        .run = ctl_peer_run },
    { .name = "list",
        .usage = "[OPTION]...",
        .summary = "partners and open invitations",
        .text = "Shows each link with its state and its file, and the invitations that wait for a "
                "reply.",
        .examples = "mpregctl peer list",
        .options = config_options,
        .run = ctl_peer_run },
    { .name = "remove",
        .usage = "[OPTION]... NAME",
        .summary = "end a partnership, or withdraw an invitation",
        .text =
            "Takes the link out of peers_dir and reloads the bridge. Its files are kept in NAME.d.",
        .examples = "mpregctl peer remove ap",
        .options = remove_options,
        .arguments = { { "NAME", COMMAND_LINK, NULL } },
        .run = ctl_peer_run },
    { .name = NULL },
};
