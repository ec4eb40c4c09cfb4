/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_commands.c - see ctl_commands.h; the verbs of `mpregctl policy` are in ctl_commands_policy.c. */
#include "ctl/ctl_commands.h"

#include "ctl/backup/ctl_sync.h"
#include "ctl/common/ctl.h"
#include "ctl/peer/ctl_peer.h"
#include "ctl/share/ctl_share.h"

#define END                                                                                        \
    {                                                                                              \
        .name = NULL                                                                               \
    }

#define CONFIG_OPTION                                                                              \
    {                                                                                              \
        0, "config", "FILE", COMMAND_FILE, NULL,                                                   \
            "the bridge (bridge.yaml in this folder, else in /etc/mpreg)"                          \
    }
#define ADMIN_OPTION                                                                               \
    {                                                                                              \
        'a', "admin", "URL", COMMAND_TEXT, NULL,                                                   \
            "admin interface to ask ($MPREG_ADMIN, else that of --config, else " CTL_ADMIN_DEFAULT \
            ")"                                                                                    \
    }
#define ADMIN_TLS_OPTIONS                                                                          \
    { 0, "admin-ca", "FILE", COMMAND_FILE, NULL,                                                   \
        "authorities for HTTPS ($MPREG_ADMIN_CA, else the system's)" },                            \
        { 0, "admin-cert", "FILE", COMMAND_FILE, NULL,                                             \
            "client certificate for HTTPS ($MPREG_ADMIN_CERT)" },                                  \
    {                                                                                              \
        0, "admin-key", "FILE", COMMAND_FILE, NULL, "the key of --admin-cert ($MPREG_ADMIN_KEY)"   \
    }
#define TOKEN_OPTION                                                                               \
    {                                                                                              \
        'T', "token-file", "FILE", COMMAND_FILE, NULL,                                             \
            "file with the token ($MPREG_TOKEN_FILE, else the token itself in "                    \
            "$MPREG_TOKEN, else that of --config)"                                                 \
    }
#define OUTPUT_OPTION                                                                              \
    {                                                                                              \
        'o', "output", "KIND", COMMAND_WORD, "table|json|lines",                                   \
            "table, json, or lines: JSON with a line for each item of a list (table)"              \
    }
#define WIDE_OPTION                                                                                \
    {                                                                                              \
        0, "wide", NULL, COMMAND_TEXT, NULL, "show all columns, even if the terminal is narrower"  \
    }
#define WATCH_OPTION                                                                               \
    {                                                                                              \
        'w', "watch", NULL, COMMAND_TEXT, NULL, "refresh every 2 s, until Ctrl-C"                  \
    }
#define HELP_OPTION                                                                                \
    {                                                                                              \
        'h', "help", NULL, COMMAND_TEXT, NULL, "print help for the program, or for a verb"         \
    }

const struct command_option ctl_common_options[] = { CONFIG_OPTION, ADMIN_OPTION, ADMIN_TLS_OPTIONS,
    TOKEN_OPTION, OUTPUT_OPTION, WIDE_OPTION, HELP_OPTION, END };

static const struct command_option program_options[] = { CONFIG_OPTION, ADMIN_OPTION,
    ADMIN_TLS_OPTIONS, TOKEN_OPTION, OUTPUT_OPTION, WIDE_OPTION,
    { 0, "version", NULL, COMMAND_TEXT, NULL, "print the version" }, HELP_OPTION, END };

/* ---- A running program ---- */

#define LINK_VERB(verb, takes, what, lines, says)                                                  \
    {                                                                                              \
        .name = (verb), .usage = "NAME", .summary = (what), .text = (says), .options = (takes),    \
        .arguments = { { "NAME", COMMAND_LINK, NULL } }, .run = ctl_link_change,                   \
        .examples = (lines)                                                                        \
    }
#define UNTIL_RESTART                                                                              \
    "\nNAME is a link of mpregctl links. With state_dir, a disabled link stays so after a "        \
    "restart; other changes end with it."

#define BLOCK_ALL_OPTION                                                                           \
    CTL_ALL_OPTION(                                                                                \
        "for the partner on all bridges, also later ones; exit code 2: one has not done it")

static const struct command_option enable_options[] = { BLOCK_ALL_OPTION, END };
static const struct command_option disable_options[] = { BLOCK_ALL_OPTION,
    { 0, "force", NULL, COMMAND_TEXT, NULL,
        "with --all: block the federation NAME although this bridge does not know it" },
    END };

static const struct command_option discard_options[] = {
    { 'r', "rule", "ID", COMMAND_TEXT, NULL, "the export rule whose backlog is discarded" },
    CTL_ALL_OPTION("on all bridges; exit code 2: one has not done it"), END
};

static const struct command link_verbs[] = {
    LINK_VERB("enable", enable_options, "put a link back into service",
        "mpregctl link enable eu\n"
        "# End the block of a partner\n"
        "mpregctl link enable eu --all",
        "Starts the link again, even if import.limits has stopped it." UNTIL_RESTART),
    LINK_VERB("disable", disable_options, "take a link out of service; block a partner",
        "# On this bridge only\n"
        "mpregctl link disable eu\n"
        "# Block the partner on all bridges\n"
        "mpregctl link disable eu --all",
        "Closes the link, ends its calls, removes the imported functions, and refuses "
        "connections. With --all, the partner is blocked until link enable --all, and gets nothing "
        "that is published meanwhile, even with keep. NAME may "
        "then also be a federation behind a hub." UNTIL_RESTART),
    LINK_VERB("drain", NULL, "disable a link when its calls have ended", "mpregctl link drain eu",
        "Removes the imported functions and starts no new call. When the open calls have ended, "
        "the "
        "link is disabled." UNTIL_RESTART),
    LINK_VERB("refresh", NULL, "request all the partner's functions again",
        "mpregctl link refresh eu",
        "Requests all the partner's functions again; the link stays up." UNTIL_RESTART),
    LINK_VERB("forget", NULL, "remove the imported functions", "mpregctl link forget eu",
        "Removes the imported functions, even while the link is down. If it is up, they are "
        "requested again." UNTIL_RESTART),
    { .name = "discard",
        .usage = "NAME --rule ID",
        .summary = "drop the publications that a rule has kept",
        .text = "Drops the backlog of a rule with keep, and counts it as lost. Each exporting "
                "sibling has its own copy, so use --all with several bridges.",
        .examples = "mpregctl link discard eu --rule export-1 --all",
        .options = discard_options,
        .arguments = { { "NAME", COMMAND_LINK, NULL } },
        .run = ctl_link_discard },
    { .name = "agree",
        .usage = "NAME",
        .summary = "compare what both ends accept",
        .text = "Shows how many functions each end accepted, and which rules rejected others.\n"
                "Exit codes: 0 nothing is rejected, 2 something is, 1 failed.",
        .examples = "mpregctl link agree eu",
        .arguments = { { "NAME", COMMAND_LINK, NULL } },
        .run = ctl_link_agreement },
    END,
};

static const struct command cache_verbs[] = {
    { .name = "purge",
        .usage = "NAME",
        .summary = "drop the stored answers of a link, at both ends",
        .text = "Drops the answers that our bridges have stored of the partner, and tells the "
                "partner's bridges to drop those of our functions. It needs the token.\n"
                "Exit codes: 0 done, 2 a sibling has not done it, 1 failed.",
        .examples = "mpregctl cache purge eu",
        .arguments = { { "NAME", COMMAND_LINK, NULL } },
        .run = ctl_cache_purge },
    END,
};

static const struct command_option links_options[] = { CTL_SHOW_ALL_OPTION,
    { 0, "stability", NULL, COMMAND_TEXT, NULL,
        "show availability, flaps, damping, and pruned functions by reason" },
    { 'S', "since", "TIME", COMMAND_TEXT, NULL,
        "with --stability: each outage since then: yesterday, 7d, 2026-12-01" },
    { 0, "until", "TIME", COMMAND_TEXT, NULL, "with --stability: the end of that period (now)" },
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "with --stability: only the outages of this link" },
    { 'f', "function", "NAME", COMMAND_FUNCTION, NULL,
        "with --stability: only this function, by either name" },
    WATCH_OPTION, END };

static const struct command_option status_options[] = { CTL_SHOW_ALL_OPTION,
    { 'F', "forget", "BRIDGE", COMMAND_TEXT, NULL,
        "first forget a sibling that is gone for good; needs the token" },
    WATCH_OPTION, END };

static const struct command_option top_options[] = {
    { 'n', "times", "N", COMMAND_TEXT, NULL, "exit after N refreshes" },
    CTL_SHOW_ALL_OPTION,
    END,
};

static const struct command_option functions_options[] = {
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "only this link" },
    { 's', "side", "SIDE", COMMAND_WORD, "exported|denied|imported|rejected|local|remote",
        "only exported, denied, imported or rejected; on a node: local or remote" },
    { 'S', "search", "TEXT", COMMAND_TEXT, NULL, "only names that contain TEXT" },
    { 'n', "limit", "N", COMMAND_TEXT, NULL, "show at most N (10000)" },
    WATCH_OPTION,
    END,
};

/* Services have all but the first. */
static const struct command_option topics_options[] = { CTL_SHOW_ALL_OPTION,
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "only this link" },
    { 'S', "search", "TEXT", COMMAND_TEXT, NULL, "only names that contain TEXT" }, WATCH_OPTION,
    END };

static const struct command_option events_options[] = {
    CTL_SHOW_ALL_OPTION,
    { 'w', "watch", NULL, COMMAND_TEXT, NULL, "continue with new events, until Ctrl-C" },
    { 'n', "limit", "N", COMMAND_TEXT, NULL, "begin with the last N events (100), at most 20000" },
    { 'k', "kind", "KIND", COMMAND_WORD, "rejected|pruned|returned|link|call|reload|clock",
        "only rejected, pruned, returned, link, call, reload or clock" },
    { 'r', "reason", "REASON", COMMAND_TEXT, NULL,
        "only functions with this reason, such as link_down" },
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "only events of this link" },
    { 'f', "function", "NAME", COMMAND_FUNCTION, NULL,
        "only events about this function, by either name" },
    { 'S', "since", "TIME", COMMAND_TEXT, NULL,
        "all events since then: yesterday, 7d, 2026-12-01" },
    { 0, "until", "TIME", COMMAND_TEXT, NULL, "all events before then" },
    END,
};

static const struct command_option alerts_options[] = {
    CTL_SHOW_ALL_OPTION,
    { 'A', "acknowledge", "ID", COMMAND_TEXT, NULL, "acknowledge this alert; needs the token" },
    { 'r', "resolved", NULL, COMMAND_TEXT, NULL, "include recently resolved alerts" },
    WATCH_OPTION,
    END,
};

static const struct command_option silence_options[] = {
    { 0, "link", "LINK", COMMAND_LINK, NULL, "silence this link's partner" },
    { 0, "function", "NAME", COMMAND_FUNCTION, NULL,
        "silence this function; use its name in the local cluster" },
    { 0, "topic", "PATTERN", COMMAND_TEXT, NULL, "silence these topics; use their local names" },
    { 0, "bridge", "NAME", COMMAND_TEXT, NULL, "silence this bridge of the local federation" },
    { 0, "for", "DURATION", COMMAND_TEXT, NULL, "how long, such as 2h; at most 30d" },
    { 0, "comment", "TEXT", COMMAND_TEXT, NULL, "the reason, for the list and the audit" },
    { 0, "end", "ID", COMMAND_TEXT, NULL, "end this silence now" },
    END,
};

static const struct command_option explain_options[] = {
    { 'e', "export", "LINK", COMMAND_LINK, NULL,
        "explain the export of a local FUNCTION over this link" },
    { 'i', "import", "LINK", COMMAND_LINK, NULL,
        "explain the import of FUNCTION over this link; use its name at the partner" },
    { 't', "topic", "NAME", COMMAND_TEXT, NULL, "explain a topic instead of a function" },
    { 's', "service", "NAME", COMMAND_TEXT, NULL, "explain the service NAME.NAMESPACE instead" },
    { 0, "origin", "FEDERATION", COMMAND_TEXT, NULL,
        "where the topic or service began (the exporting federation)" },
    { 0, "path", "A,B", COMMAND_TEXT, NULL,
        "the federations that it has passed, the origin first" },
    END,
};

static const struct command_option reload_options[] = {
    { 0, "workers", NULL, COMMAND_TEXT, NULL, "replace all workers of a node, to load new code" },
    { 'n', "dry-run", NULL, COMMAND_TEXT, NULL, "only find errors, and show what would change" },
    { 'f', "force", NULL, COMMAND_TEXT, NULL,
        "ignore guard.withdraw_max, and a new worker that does not start" },
    { 'A', "author", "NAME", COMMAND_TEXT, NULL,
        "shown by policy versions and in the log (user@host)" },
    END,
};

#define URL_OPTION                                                                                 \
    {                                                                                              \
        'u', "url", "URL", COMMAND_TEXT, NULL,                                                     \
            "the server or node to ask ($MPREG_URL, else the node or seeds of --config, "          \
            "else " CTL_URL_DEFAULT ")"                                                            \
    }
#define CLIENT_OPTIONS(timeout_help)                                                               \
    { 't', "timeout", "TIME", COMMAND_TEXT, NULL, (timeout_help) },                                \
        { 0, "cluster-token-file", "FILE", COMMAND_FILE, NULL,                                     \
            "the servers' rpc_auth_token (without --url: that of --config)" },                     \
        { 0, "ca", "FILE", COMMAND_FILE, NULL, "with wss://: certificate authorities to trust" },  \
        { 0, "cert", "FILE", COMMAND_FILE, NULL,                                                   \
            "with wss://: client certificate, if the node requires one" },                         \
    {                                                                                              \
        0, "key", "FILE", COMMAND_FILE, NULL, "with wss://: the key of --cert"                     \
    }
#define CALL_OPTIONS                                                                               \
    URL_OPTION, { 'k', "kwargs", "JSON", COMMAND_TEXT, NULL, "named arguments: an object" },       \
        { 'l', "loc", "RESOURCE", COMMAND_TEXT, NULL,                                              \
            "call only a node that has this resource; may be repeated" },                          \
        CLIENT_OPTIONS("for connection and call together (35s)")

static const struct command_option publish_options[] = { URL_OPTION,
    { 'H', "header", "KEY=VALUE", COMMAND_TEXT, NULL, "a header of the message; may be repeated" },
    { 'r', "reply", NULL, COMMAND_TEXT, NULL, "wait for one reply, and print its payload" },
    CLIENT_OPTIONS("for connection, publication and reply together (35s)"), END };

static const struct command_option subscribe_options[] = { URL_OPTION,
    { 'n', "count", "N", COMMAND_TEXT, NULL, "exit after N messages" },
    { 0, "take-backlog", NULL, COMMAND_TEXT, NULL,
        "count as a reader of kept topics, and use up their backlogs" },
    CLIENT_OPTIONS("until the node has confirmed the subscription (35s)"), END };

static const struct command_option call_options[] = { CALL_OPTIONS, END };

static const struct command_option trace_options[] = {
    CTL_SHOW_ALL_OPTION,
    { 0, "id", "TRACE", COMMAND_TEXT, NULL,
        "show a recorded trace instead of calling: 32 hex digits, as in traceparent" },
    CALL_OPTIONS,
    END,
};

/* ---- Certificates ---- */

#define OUT_OPTION(what)                                                                           \
    {                                                                                              \
        0, "out", "PATH", COMMAND_FILE, NULL, (what)                                               \
    }
#define DAYS_OPTION(days)                                                                          \
    {                                                                                              \
        0, "days", "N", COMMAND_TEXT, NULL, "validity (" days ")"                                  \
    }
#define FORCE_OPTION                                                                               \
    {                                                                                              \
        0, "force", NULL, COMMAND_TEXT, NULL, "replace existing files"                             \
    }

static const struct command_option ca_options[] = {
    OUT_OPTION("the folder for ca.pem and ca.key; required"),
    { 0, "name", "NAME", COMMAND_TEXT, NULL, "name of the authority" },
    DAYS_OPTION("3650"),
    FORCE_OPTION,
    END,
};

static const struct command_option issue_options[] = {
    OUT_OPTION("the files are PATH.pem and PATH.key; required"),
    { 0, "ca", "DIR", COMMAND_FOLDER, NULL, "the folder that cert ca made; required" },
    { 0, "federation", "NAME", COMMAND_TEXT, NULL, "for a bridge: its federation" },
    { 0, "bridge", "NAME", COMMAND_TEXT, NULL, "for a bridge: its name" },
    { 0, "name", "NAME", COMMAND_TEXT, NULL, "for a node: its name" },
    { 0, "dns", "NAME", COMMAND_TEXT, NULL, "host name in the certificate; may be repeated" },
    { 0, "ip", "ADDRESS", COMMAND_TEXT, NULL, "IP address in the certificate; may be repeated" },
    { 0, "domain", "D", COMMAND_TEXT, NULL,
        "trust domain of the identity spiffe://D/federation/F/bridge/B (mpreg)" },
    DAYS_OPTION("365"),
    FORCE_OPTION,
    END,
};

static const struct command_option cert_show_options[] = { CTL_SHOW_ALL_OPTION, END };

static const struct command_option renew_options[] = {
    { 0, "ca", "DIR", COMMAND_FOLDER, NULL,
        "the folder that cert ca made (authority, beside the configuration)" },
    { 0, "force", NULL, COMMAND_TEXT, NULL, "also renew certificates that are not due" },
    END,
};

static const struct command cert_verbs[] = {
    { .name = "ca",
        .usage = "--out DIR [OPTION]...",
        .summary = "make a certificate authority",
        .text =
            "Makes a certificate authority: DIR/ca.pem, and DIR/ca.key, which must stay secret.",
        .examples = "mpregctl cert ca --out ca",
        .options = ca_options,
        .run = ctl_cert_make },
    { .name = "issue",
        .usage = "--ca DIR --out PATH [OPTION]...",
        .summary = "make a certificate for a bridge or a node",
        .text =
            "Makes a certificate, PATH.pem, and its key, PATH.key. With --federation and --bridge "
            "it is for a bridge, with --name for a node of a cluster that uses wss://.",
        .examples = "mpregctl cert issue --ca ca --federation us --bridge us-2 --out us-2\n"
                    "mpregctl cert issue --ca ca --name node-1 --dns node-1.example --out node-1",
        .options = issue_options,
        .run = ctl_cert_make },
    { .name = "renew",
        .usage = "[OPTION]...",
        .summary = "renew the certificates of the bridges on this host",
        .text =
            "Renews each certificate that has used two thirds of its lifetime. A running bridge "
            "takes it by itself.\n"
            "The exit code is 2 when another authority has to sign the request that was written.",
        .examples = "mpregctl cert renew\n"
                    "# Also those that are not due\n"
                    "mpregctl cert renew --force",
        .options = renew_options,
        .run = ctl_cert_renew },
    { .name = "show",
        .usage = "[FILE]...",
        .summary = "list certificates and their expiry",
        .text =
            "Lists the certificates, authorities and revocation lists that the program uses now; "
            "or, with FILE, those in PEM files.\n"
            "The exit code is 2 when something has less than 7 days and a tenth of its lifetime "
            "left, after a warning, or when the "
            "program has refused newer files.",
        .examples = "mpregctl cert show\n"
                    "mpregctl cert show /etc/mpreg/us-1.pem",
        .options = cert_show_options,
        .arguments = { { "FILE", COMMAND_FILE, NULL } },
        .run = ctl_cert_show },
    END,
};

/* ---- A first bridge ---- */

static const struct command_option doctor_options[] = {
    { 'U', "user", "NAME", COMMAND_TEXT, NULL,
        "as root: check that this user can read the files (mpreg-bridge, for files under "
        "/etc/mpreg)" },
    { 0, "verbose", NULL, COMMAND_TEXT, NULL,
        "also show the checks that have passed or were skipped" },
    { 0, "passed", NULL, COMMAND_TEXT, NULL, "the same as --verbose" },
    END,
};

static const struct command_option init_options[] = {
    { 0, "federation", "NAME", COMMAND_TEXT, NULL,
        "the local federation, such as us (prompted for)" },
    { 0, "far", "NAME", COMMAND_TEXT, NULL,
        "link to this partner without mpregctl peer, by exchanging authority files" },
    { 0, "connect", "HOST:PORT", COMMAND_TEXT, NULL,
        "address of the partner's bridge; repeatable. Without it, the partner's bridge connects to "
        "this one" },
    { 0, "out", "DIR", COMMAND_FOLDER, NULL,
        "the folder to create (the name of the local federation)" },
    { 0, "authority", "FILE", COMMAND_FILE, NULL,
        "the certificate of your company's authority: write a signing request instead of creating "
        "an authority" },
    { 0, "bridge", "NAME", COMMAND_TEXT, NULL, "name of the bridge (FEDERATION-1)" },
    { 0, "identity", "NAME", COMMAND_TEXT, NULL,
        "DNS name that the certificate has in place of the bridge's name, so that replicas can "
        "share it" },
    { 0, "cluster", "ID", COMMAND_TEXT, NULL,
        "cluster_id of the MPREG servers or nodes (the name of the local federation)" },
    { 0, "address", "IP", COMMAND_TEXT, NULL,
        "address to listen on (127.0.0.1 for the cluster, all addresses for links)" },
    { 0, "seed", "URL", COMMAND_TEXT, NULL,
        "an MPREG server or node of the local cluster; repeatable (port 9101 of this host)" },
    { 0, "cluster-token-file", "FILE", COMMAND_FILE, NULL,
        "a file with the servers' rpc_auth_token" },
    { 0, "gossip-secret-file", "FILE", COMMAND_FILE, NULL,
        "a file with the servers' fabric_gossip_hmac_secret" },
    { 0, "cluster-port", "PORT", COMMAND_TEXT, NULL,
        "where the members of the cluster connect (9100)" },
    { 0, "link-port", "PORT", COMMAND_TEXT, NULL, "where partners connect (9443)" },
    { 0, "admin-port", "PORT", COMMAND_TEXT, NULL, "where mpregctl connects (9180)" },
    FORCE_OPTION,
    END,
};

/* ---- Records; ctl_records_read() knows the codes of these options ---- */

static const struct command_option audit_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL, "only records since then: 7d, 2026-12-01" },
    { 'n', "limit", "N", COMMAND_TEXT, NULL, "the last N records (100), at most 1000" },
    { 'b', "before", "NUMBER", COMMAND_TEXT, NULL, "only records before this one" },
    { 'H', "hash", "HASH", COMMAND_TEXT, NULL,
        "verify: a hash from the log that the chain must contain" },
    END,
};

static const struct command_option usage_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL,
        "calls since then: 7d, 2026-12-01 (24h before the end)" },
    { 0, "until", "TIME", COMMAND_TEXT, NULL, "calls before then: 1d, 2026-12-02 (now)" },
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "only this link" },
    { 'n', "limit", "N", COMMAND_TEXT, NULL, "the N functions with the most calls (1000)" },
    { 0, "recent", NULL, COMMAND_TEXT, NULL, "the last minutes of all siblings, with errors" },
    CTL_SHOW_ALL_OPTION,
    END,
};

/* ---- All of it ---- */

static const struct command verbs[] = {
    { .name = "init",
        .heading = "Set up",
        .usage = "[OPTION]...",
        .summary = "create the files for a new bridge",
        .text = "Creates a folder with the files that a bridge needs: bridge.yaml, an authority, a "
                "certificate and a token for changes. Add partners with mpregctl peer. Existing "
                "files are kept, unless --force is given. --force keeps the authority, and a "
                "numbered copy of each file that it replaces.",
        .examples = "# Write the folder ap, for a bridge beside the server on this host\n"
                    "mpregctl init --federation ap --cluster shop --seed ws://127.0.0.1:9001",
        .options = init_options,
        .run = ctl_init },
    { .name = "peer",
        .usage = "VERB [OPTION]...",
        .summary = "invite, accept, list, update or remove a partner",
        .text = "Links this federation with another in three commands (docs/tasks/partners.md).",
        .examples = "mpregctl peer list",
        .verbs = ctl_peer_verbs },
    { .name = "cert",
        .usage = "VERB [OPTION]...",
        .summary = "issue, renew and list certificates",
        .text = "Runs a small certificate authority, and lists certificates.",
        .examples = "mpregctl cert show",
        .verbs = cert_verbs },
    { .name = "share",
        .heading = "Share",
        .usage = "PARTNER [OPTION]...",
        .summary = "let functions, topics or services cross; list what does",
        .text = "Edits the partner's policy file, proves that only the given names change, runs "
                "its tests and asserts, and reloads the bridge. Without names, lists what crosses, "
                "and what the partner offers.\n"
                "With --cache, --keep or --replies, names that cross already get that option, and "
                "no others begin to cross. "
                "The TIME off removes cache or keep.\n"
                "Exit codes: 0 done, 2 written, but the bridge does not answer or --all has missed "
                "a sibling, 1 nothing was changed.",
        .examples = "mpregctl share eu\n"
                    "mpregctl share eu --export stock.count\n"
                    "mpregctl share eu --import stock.count --prefix eu. --cache 30s\n"
                    "# Show the edit, and change nothing\n"
                    "mpregctl share eu --export-topic 'stock.**' --keep 6h --dry-run",
        .options = ctl_share_options,
        .arguments = { { "PARTNER", COMMAND_LINK, NULL } },
        .run = ctl_share },
    { .name = "unshare",
        .usage = "PARTNER OPTION...",
        .summary = "stop functions, topics or services from crossing",
        .text =
            "The reverse of share. It also holds back a name that a wildcard accepts. It shows "
            "the recent use and asks first, and then silences our alerts about these names.\n"
            "Give an import the name that it has at the partner. The rules stay in the file, and "
            "share with the same names restores them.\n"
            "The exit codes are those of share; 2 also means that a sibling may still share it.",
        .examples = "mpregctl unshare eu --export orders.delete --dry-run\n"
                    "# On all siblings, and without the question\n"
                    "mpregctl unshare eu --export orders.delete --all --yes",
        .options = ctl_unshare_options,
        .arguments = { { "PARTNER", COMMAND_LINK, NULL } },
        .run = ctl_share },
    { .name = "policy",
        .usage = "VERB [ARGUMENT]...",
        .summary = "show, check, compare, apply and roll back policies",
        .text = "Works on policy files, or changes the policies of a running bridge.",
        .examples = "mpregctl policy show",
        .verbs = ctl_policy_verbs },
    { .name = "functions",
        .usage = "[OPTION]...",
        .summary = "exported, imported and rejected functions",
        .text = "Lists a bridge's functions by link and side, or those of a node's cluster.\n"
                "exported\tfunctions of the local cluster, announced to the link\n"
                "denied\tfunctions of the local cluster, not exported\n"
                "imported\tfunctions of the partner, accepted\n"
                "rejected\tfunctions of the partner, not accepted",
        .examples = "mpregctl functions --search math\n"
                    "# What eu does not get from us\n"
                    "mpregctl functions --link eu --side denied",
        .options = functions_options,
        .run = ctl_functions },
    { .name = "topics",
        .usage = "[OPTION]... [NAME]",
        .summary = "which topics pass, and why others do not",
        .text = "Shows the state of each link, its topic rules and its recent topics. With NAME, "
                "shows whether that topic would cross, even if it was never published.",
        .examples = "mpregctl topics\n"
                    "# Would this topic cross?\n"
                    "mpregctl topics orders.created",
        .options = topics_options,
        .arguments = { { "NAME", COMMAND_TEXT, NULL } },
        .run = ctl_topics },
    { .name = "services",
        .usage = "[OPTION]... [NAME]",
        .summary = "which service records pass, and why others do not",
        .text = "Lists the service records of each link. With NAME, such as db.shop, shows whether "
                "that service would cross, even if it is not registered.",
        .examples = "mpregctl services --link eu\n"
                    "# Would this service cross?\n"
                    "mpregctl services db.shop",
        .options = &topics_options[1],
        .arguments = { { "NAME", COMMAND_TEXT, NULL } },
        .run = ctl_topics },
    { .name = "status",
        .heading = "Watch",
        .usage = "",
        .summary = "a bridge or node at a glance",
        .text =
            "Shows a node or bridge at a glance: whether it is ready, and if not why, its cluster "
            "and the nodes of that cluster.",
        .examples = "mpregctl status\n"
                    "mpregctl status --all -o json",
        .options = status_options,
        .run = ctl_status },
    { .name = "links",
        .usage = "",
        .summary = "the links of a bridge",
        .text =
            "Shows the links of a bridge, one in each row. A terminal gets the main columns; "
            "--wide and a pipe get all.\n"
            "STATE\tsuspended: the connection broke; calls go on if it returns in the time shown. "
            "silent: the partner's bridge does not answer\n"
            "UP\tshare of the last 5 minutes, hour and day in which the link was up\n"
            "CLOCK\thow far the partner's clock is ahead (+) or behind (-)\n"
            "DAMPED\tfor how long other links are still preferred, because this one broke too "
            "often\n"
            "STALE\timported functions kept since the link went down, and the time until they are "
            "removed\n"
            "QUEUE ms\tage of the oldest message that waits to be sent\n"
            "COMPRESSION\tbytes before compression for each byte sent\n"
            "RETRANS\tTCP segments sent again\n"
            "REFUSED\tcalls that did not reach their function, or got no answer\n"
            "-o json has more: results of calls, and why functions were pruned or rejected.",
        .examples = "mpregctl links\n"
                    "mpregctl links --stability\n"
                    "mpregctl links --stability --since 2026-12-01 --until 2027-01-01\n"
                    "# All columns, of all siblings\n"
                    "mpregctl links --all --wide",
        .options = links_options,
        .run = ctl_links },
    { .name = "top",
        .usage = "[OPTION]...",
        .summary = "links, calls and busy functions, live",
        .text = "Refreshes every 2 s, until Ctrl-C. For a bridge it shows links with their call "
                "rates, the busiest functions and the latest events; for a node, its request and "
                "call rates.",
        .examples = "mpregctl top\n"
                    "mpregctl top --all --times 1",
        .options = top_options,
        .run = ctl_top },
    { .name = "alerts",
        .usage = "[OPTION]...",
        .summary = "list and acknowledge the alerts of a bridge",
        .text = "Lists the alerts of a bridge that have not been resolved.\n"
                "Exit codes: 2 an unacknowledged alert is firing, 1 failed, 0 otherwise.",
        .examples = "mpregctl alerts\n"
                    "mpregctl alerts --all --resolved",
        .options = alerts_options,
        .run = ctl_alerts },
    { .name = "usage",
        .usage = "[OPTION]...",
        .summary = "calls by link and function, publications by rule",
        .text =
            "Shows calls, failures, bytes and latency from the hourly sums of a bridge with "
            "state_dir. With --recent, shows what callers get now: each function's success rate, "
            "latency and errors, and whether that is usual for it (docs/reference/usage.md).",
        .examples = "mpregctl usage --since 7d --link eu\n"
                    "# One past day, in UTC\n"
                    "mpregctl usage --until 2026-12-02\n"
                    "# What callers get now\n"
                    "mpregctl usage --recent",
        .options = usage_options,
        .run = ctl_usage },
    { .name = "audit",
        .usage = "[OPTION]... [verify]",
        .summary = "who changed what, and who was refused",
        .text =
            "Shows the audit records of a bridge with state_dir (docs/reference/audit.md). With "
            "verify, checks their hash chain.\n"
            "Exit codes: 0 success, 2 the chain is broken, 1 failure.",
        .examples = "mpregctl audit --since 7d\n"
                    "mpregctl audit verify",
        .options = audit_options,
        .arguments = { { "verify", COMMAND_WORD, "verify" } },
        .run = ctl_audit },
    { .name = "doctor",
        .heading = "Find a fault",
        .usage = "[FILE [FUNCTION [ARGUMENT]...]]",
        .summary = "diagnose a bridge or node and suggest fixes",
        .text = "Checks for common problems, in this order: files, ports, host names, clocks, "
                "certificates of both ends, both policies, a call. It works both before the bridge "
                "starts and while it runs.\n"
                "FILE\tthe configuration of the bridge or node (as --config)\n"
                "FUNCTION\ta function of the partner, to be called through the local cluster\n"
                "Exit codes: 0 nothing is wrong, 2 only warnings, 1 something does not work.",
        .examples = "mpregctl doctor\n"
                    "# Also call a function of the partner\n"
                    "mpregctl doctor /etc/mpreg/bridge.yaml eu.text.upper hello",
        .arguments = { { "FILE", COMMAND_FILE, NULL }, { "FUNCTION", COMMAND_FUNCTION, NULL },
            { "ARGUMENT", COMMAND_TEXT, NULL } },
        .options = doctor_options,
        .run = ctl_doctor },
    { .name = "explain",
        .usage = "[OPTION]... FUNCTION|--topic NAME|--service NAME",
        .summary = "why a function passes or does not",
        .text =
            "Shows each rule that was tried, the first condition that failed, the decision, the "
            "resulting function and its state. The function must exist; for others see mpregctl "
            "policy explain. Without --export or --import, it covers both directions of all links.",
        .examples = "mpregctl explain vault.open\n"
                    "mpregctl explain --topic orders.created --export eu",
        .options = explain_options,
        .arguments = { { "FUNCTION", COMMAND_FUNCTION, NULL } },
        .run = ctl_explain },
    { .name = "events",
        .usage = "[OPTION]...",
        .summary = "what happened to functions, links and calls",
        .text =
            "Lists functions that were rejected (never let through), were pruned (lost to their "
            "callers) or have returned, link state changes, refused calls, policy changes and "
            "clock "
            "offsets, newest last. With -w and -o json, each event "
            "is one line.",
        .examples = "mpregctl events --link eu --limit 20\n"
                    "# Which functions were removed, and why\n"
                    "mpregctl events --kind pruned --since yesterday",
        .options = events_options,
        .run = ctl_events },
    { .name = "trace",
        .usage = "[OPTION]... FUNCTION [ARGUMENT]... | --id TRACE",
        .summary = "call a function, and see where its time went",
        .text =
            "Calls a function as call does, and shows the bridges on the way: the rule that let "
            "the call pass, and how long it was in the bridge, on the next link, and in "
            "the node. --url is a node of the cluster, --admin the cluster's bridge.",
        .examples = "mpregctl trace eu.text.upper hello",
        .options = trace_options,
        .arguments = { { "FUNCTION", COMMAND_FUNCTION, NULL }, { "ARGUMENT", COMMAND_TEXT, NULL } },
        .run = ctl_call },
    { .name = "report",
        .usage = "[FILE]",
        .summary = "write an archive for a bug report",
        .text =
            "Writes versions, configuration, findings, events and metrics into a ZIP archive, "
            "without keys, tokens and users' data. FILE is mpreg-report-TIME.zip by default; - is "
            "standard output.\n"
            "Exit code 2: the archive is written, but lacks a part, as when the bridge is down.",
        .examples = "mpregctl report\n"
                    "mpregctl report - >report.zip",
        .arguments = { { "FILE", COMMAND_FILE, NULL } },
        .run = ctl_report },
    { .name = "reload",
        .heading = "Operate",
        .usage = "[OPTION]...",
        .summary = "read the configuration and the policies again",
        .text = "Makes a node or bridge read its whole configuration again, policies included. If "
                "anything is wrong, nothing changes. Shows each key that differs, and whether it "
                "needs a restart.\n"
                "Exit codes: 0 no restart is needed, 2 some keys need a restart, 1 nothing was "
                "changed; with --dry-run 0 no difference, 2 differences, 1 errors.",
        .examples = "mpregctl reload --dry-run\n"
                    "mpregctl reload",
        .options = reload_options,
        .run = ctl_reload },
    { .name = "link",
        .usage = "VERB NAME",
        .summary = "disable, enable or drain a link; block a partner",
        .text =
            "Changes a link of a bridge, or compares its ends. All verbs but agree need the token "
            "of admin.token_file (--token-file).",
        .examples = "mpregctl link agree eu",
        .verbs = link_verbs },
    { .name = "silence",
        .usage = "[OPTION]...",
        .summary = "hold back alerts during planned work",
        .text =
            "Holds back the alerts about a link, function, topic or bridge on all siblings, for a "
            "time (docs/tasks/planned-work.md). Without options, lists the silences.\n"
            "Exit codes: 2 a sibling lacks the change, 1 failed, 0 otherwise.",
        .examples = "mpregctl silence --link eu --for 2h --comment \"eu moves its bridge\"\n"
                    "mpregctl silence --function eu.text.upper --for 30m\n"
                    "# List the silences\n"
                    "mpregctl silence",
        .options = silence_options,
        .run = ctl_silence },
    { .name = "cache",
        .usage = "VERB NAME",
        .summary = "purge the stored answers of a link",
        .text = "Works on the answers that rules with cache have stored (docs/tasks/cache.md).",
        .examples = "mpregctl cache purge eu",
        .verbs = cache_verbs },
    { .name = "sync",
        .usage = "[OPTION]... [SIBLING]",
        .summary = "carry this bridge's files to its siblings, over ssh",
        .text = "Copies the configuration, partners and policies to each sibling, or to one, and "
                "reloads it. It refuses files that this bridge does not use. "
                "It runs your ssh with the sibling's name as the host. With --address, it sets up "
                "a new sibling (docs/tasks/second-bridge.md).\n"
                "Exit codes: 0 done, 2 a sibling still differs or something is left to do, 1 a "
                "sibling has not got the files.",
        .examples = "mpregctl sync\n"
                    "# Where root cannot log in\n"
                    "mpregctl sync --ssh 'ssh -l admin' --remote 'sudo mpregctl'",
        .options = ctl_sync_options,
        .arguments = { { "SIBLING", COMMAND_TEXT, NULL } },
        .run = ctl_sync },
    { .name = "backup",
        .usage = "[OPTION]... FILE",
        .summary = "save a bridge, or write the files for a sibling",
        .text = "Writes configuration, keys, partners, policies and state into FILE, which is "
                "secret; - is standard output. Exit code 2: files outside the folder are left out.",
        .examples = "mpregctl backup us.backup\n"
                    "# The files for a second bridge\n"
                    "mpregctl backup --sibling us-2 us-2.bundle",
        .options = ctl_backup_options,
        .arguments = { { "FILE", COMMAND_FILE, NULL } },
        .run = ctl_peer_run },
    { .name = "restore",
        .usage = "[OPTION]... FILE",
        .summary = "install a backup, or set up or update a sibling",
        .text = "Writes the files of a backup into the folder of --config; - is standard input. "
                "Exit code 2: something is left to do, or a block is lost.",
        .examples = "# Stop the bridge first\n"
                    "mpregctl restore us.backup --force",
        .options = ctl_restore_options,
        .arguments = { { "FILE", COMMAND_FILE, NULL } },
        .run = ctl_peer_run },
    { .name = "call",
        .heading = "Act as a client",
        .usage = "[OPTION]... FUNCTION [ARGUMENT]...",
        .summary = "call a function of a cluster",
        .text =
            "Calls a function as any client of a node does. An ARGUMENT that is valid JSON is sent "
            "as it is, any other as a string: 5 is a number, five is a string.",
        .examples = "mpregctl call eu.text.upper hello\n"
                    "mpregctl call math.add 2 3 --timeout 10s",
        .options = call_options,
        .arguments = { { "FUNCTION", COMMAND_FUNCTION, NULL }, { "ARGUMENT", COMMAND_TEXT, NULL } },
        .run = ctl_call },
    { .name = "publish",
        .usage = "[OPTION]... TOPIC [PAYLOAD]",
        .summary = "publish a message on a topic",
        .text = "A PAYLOAD that is valid JSON is sent as it is, any other as a string. Without "
                "PAYLOAD, one JSON value is read from standard input.",
        .examples = "mpregctl publish orders.created '{\"id\": 7}'",
        .options = publish_options,
        .arguments = { { "TOPIC", COMMAND_TEXT, NULL }, { "PAYLOAD", COMMAND_TEXT, NULL } },
        .run = ctl_pubsub },
    { .name = "subscribe",
        .usage = "[OPTION]... PATTERN...",
        .summary = "print the messages of topics",
        .text = "Prints the topic and payload of each new message, until Ctrl-C; with -o json, the "
                "whole message. In a PATTERN, * is one segment and # is zero or more.",
        .examples = "mpregctl subscribe 'orders.#'\n"
                    "mpregctl subscribe orders.created --count 1 -o json",
        .options = subscribe_options,
        .arguments = { { "PATTERN", COMMAND_TEXT, NULL } },
        .run = ctl_pubsub },
    { .name = "help",
        .heading = "About mpregctl",
        .usage = "[VERB]...",
        .summary = "examples and options of a verb",
        .text = "Prints the same as --help, for mpregctl or for a verb.",
        .examples = "mpregctl help links\n"
                    "mpregctl help peer invite",
        .arguments = { { "VERB", COMMAND_TEXT, NULL } },
        .run = ctl_help },
    { .name = "version",
        .usage = "",
        .summary = "the version of mpregctl",
        .text = "Prints the version of mpregctl. mpregctl status shows that of the bridge.",
        .examples = "mpregctl version",
        .run = ctl_version },
    { .name = "complete",
        .usage = "links|functions|rules",
        .summary = "names for shell completion",
        .text = "Prints names that the running bridge knows, or nothing.",
        .arguments = { { "WHAT", COMMAND_WORD, "links|functions|rules" } },
        .run = ctl_complete,
        .hidden = true },
    END,
};

const struct command ctl_program = {
    .name = "mpregctl",
    .usage = "[OPTION]... VERB [ARGUMENT]...",
    .summary = "the operator's tool for mpreg-bridge and mpreg-node",
    .text =
        "Sets up, inspects and changes a bridge or node, and calls functions as a client. To "
        "begin, read docs/tutorial.md; in trouble, run mpregctl doctor.\n"
        "Exit codes: 0 success, 1 failed, 2 differences or warnings, 64 the command line is wrong.",
    .options = program_options,
    .verbs = verbs,
};
