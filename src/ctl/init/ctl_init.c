/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_init.c - `mpregctl init`: two questions, or their answers as options; ctl_init_make.c does the rest.
 */
#include "ctl/init/ctl_init.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include <arpa/inet.h>
#include <unistd.h>

#include "config/config_common.h"
#include "config/config_link.h"
#include "ctl/common/ctl_local.h"
#include "ctl/ctl_commands.h"
#include "ctl/init/ctl_init_input.h"

#define ANSWER_SIZE CTL_INIT_LINE_SIZE

struct asking {
    struct ctl_path token_file;
    struct ctl_path secret_file;
    struct ctl_init init;
    char own[ANSWER_SIZE];
    char far[ANSWER_SIZE];
    char bridge[CTL_INIT_NAME_MAX + 16];
    struct reason
        seeds[CTL_INIT_LIST_MAX + 1]; /* the texts of init.seeds, and the one that is being read */
};

/* ---- Questions ---- */

static void
trim(char *answer)
{
    size_t size = strlen(answer);
    while (size > 0 && isspace((unsigned char)answer[size - 1])) {
        answer[--size] = '\0';
    }
    memmove(answer, &answer[strspn(answer, " \t")], size + 1 - strspn(answer, " \t"));
}

/* What somebody writes, without white space around it. false: nothing. */
static bool
ask(const char *question, char answer[ANSWER_SIZE])
{
    bool is_terminal = isatty(STDIN_FILENO) == 1;
    (void)fputs(is_terminal ? question : "", stderr);
    if (fgets(answer, ANSWER_SIZE, stdin) == NULL) {
        (void)fputs(is_terminal ? "\n" : "", stderr);
        return false;
    }
    trim(answer);
    return answer[0] != '\0';
}

/* "eu eu.example:9443": the name, and where its bridge is. */
static void
split_far(struct asking *asking)
{
    size_t name = strcspn(asking->far, " \t");
    asking->init.far = asking->far;
    if (asking->far[name] != '\0') {
        asking->far[name] = '\0';
        const char *address = &asking->far[name + 1 + strspn(&asking->far[name + 1], " \t")];
        asking->init.connect = (struct ctl_init_list){ .items = { address }, .count = 1 };
    }
}

/*
 * Take the first line of a script's input if it names a partner. A command of the script itself can have the same form, such as `ls` or
 * `curl host:80`. So the line stays unread if there is more than one reason to doubt it.
 */
static void
take_piped_partner(const struct ctl *ctl, struct asking *asking)
{
    const struct ctl_init_input input = ctl_init_input_peek();
    const struct ctl_init before = asking->init;
    const struct ctl_init *init = &asking->init;
    struct value_address address;
    memcpy(asking->far, input.line, sizeof(asking->far));
    trim(asking->far);
    split_far(asking);
    bool lacks_address = init->connect.count == 0;
    bool has_form =
        ctl_init_check_name(init->far) == NULL &&
        (lacks_address || value_read_link_address(init->connect.items[0], &address) == VALUE_OK);
    int doubt_count = lacks_address + input.has_more + input.is_shared;
    if (has_form && doubt_count <= 1 && ctl_init_input_consume(&input)) {
        if (input.is_shared) {
            ctl_warn(ctl,
                "took the partner %s from standard input; if that line was for the calling script, "
                "add </dev/null",
                value_quote(init->far).text);
        }
        return;
    }
    if (has_form || (init->far[0] != '\0' && !input.has_more && !input.is_shared)) {
        ctl_warn(ctl,
            "%s on standard input stays unread; if it is a partner, use --far NAME and --connect "
            "HOST:PORT",
            value_quote(init->far).text);
    } else if (input.is_idle) {
        ctl_warn(ctl,
            "standard input named no partner within %d s; to skip this wait, add </dev/null or "
            "--far NAME",
            CTL_INIT_INPUT_WAIT_S);
    }
    asking->init = before;
}

/* APP_OK, or the exit code. */
static int
ask_questions(const struct ctl *ctl, struct asking *asking)
{
    const struct options *line = &ctl->line;
    struct ctl_init *init = &asking->init;
    bool reads_answers = init->own == NULL || isatty(STDIN_FILENO) == 1;
    if (init->own == NULL) {
        if (!ask("Your own federation, such as us: ", asking->own)) {
            return options_fault(
                line, "the local federation is missing: answer, or write --federation NAME");
        }
        init->own = asking->own;
    }
    bool wants_partner = init->far == NULL && init->identity == NULL;
    if (wants_partner && !reads_answers) {
        take_piped_partner(ctl, asking);
    } else if (wants_partner && ask("A first partner, such as eu, or eu eu.example:9443 if this "
                                    "bridge connects to it.\n"
                                    "Press Enter to add partners later, with mpregctl peer: ",
                                    asking->far)) {
        split_far(asking);
    }
    if (init->far == NULL && init->connect.count > 0) {
        return options_fault(line, "the partner is missing: answer, or write --far NAME");
    }
    return APP_OK;
}

/* ---- Answers ---- */

static int
check_name(const struct options *line, const char *what, const char *name)
{
    const char *fault = ctl_init_check_name(name);
    return fault == NULL ? APP_OK
                         : options_fault(line, "%s %s %s", what, value_quote(name).text, fault);
}

static bool
is_wildcard(const char *address)
{
    static const struct in6_addr zeros;
    struct in6_addr parsed = zeros;
    return inet_pton(strchr(address, ':') == NULL ? AF_INET : AF_INET6, address, &parsed) == 1 &&
           memcmp(&parsed, &zeros, sizeof(zeros)) == 0;
}

static int
check_addresses(const struct ctl_init *init, const struct options *line)
{
    struct value_address connect;
    const struct ctl_init_ports *ports = &init->ports;
    for (size_t i = 0; i < init->connect.count; i++) {
        enum value_result result = value_read_link_address(init->connect.items[i], &connect);
        if (result != VALUE_OK) {
            return ctl_value_fault(line, VALUE_ADDRESS, result, init->connect.items[i]);
        }
    }
    if (ports->cluster == ports->link || ports->cluster == ports->admin ||
        ports->link == ports->admin) {
        return options_fault(line,
            "--cluster-port, --link-port and --admin-port must differ, but are %u, %u and %u",
            (unsigned)ports->cluster, (unsigned)ports->link, (unsigned)ports->admin);
    }
    if (init->identity != NULL &&
        (strpbrk(init->identity, ":*") != NULL || config_is_numeric(init->identity) ||
            config_check_identity(init->identity) != NULL)) {
        return options_fault(
            line, "--identity %s is not a DNS name", value_quote(init->identity).text);
    }
    if (init->identity != NULL && init->far != NULL) {
        return options_fault(
            line, "with --identity, leave out the partner, and add it with mpregctl peer");
    }
    if (init->address != NULL && !config_is_numeric(init->address)) {
        return options_fault(
            line, "--address %s is not an IP address", value_quote(init->address).text);
    }
    if (init->address != NULL && is_wildcard(init->address)) {
        return options_fault(line,
            "nobody can dial --address %s; give the address of this host that the cluster's "
            "servers reach",
            init->address);
    }
    return APP_OK;
}

/* Everything that was not said follows from the names. APP_OK, or the exit code. */
static int
complete(struct asking *asking, const struct options *line)
{
    struct ctl_init *init = &asking->init;
    int code = check_name(line, "the own federation", init->own);
    code = code == APP_OK && init->far != NULL ? check_name(line, "the partner", init->far) : code;
    if (code != APP_OK) {
        return code;
    }
    if (init->far != NULL && strcmp(init->own, init->far) == 0) {
        return options_fault(
            line, "both federations are called '%s'; a link leads to another one", init->own);
    }
    if (init->bridge == NULL) {
        (void)snprintf(asking->bridge, sizeof(asking->bridge), "%s-1", init->own);
        init->bridge = asking->bridge;
    }
    init->cluster = init->cluster == NULL ? init->own : init->cluster;
    init->folder = init->folder == NULL ? init->own : init->folder;
    const char *fault = config_check_cluster(init->cluster);
    if (fault != NULL) {
        return options_fault(line, "--cluster %s %s", value_quote(init->cluster).text, fault);
    }
    code = check_name(line, "--bridge", init->bridge);
    return code == APP_OK ? check_addresses(init, line) : code;
}

/* ---- Options ---- */

struct reason
ctl_init_trim_seed(const char *text)
{
    struct reason url;
    size_t size = strlen(text);
    reason_set(&url, "%.*s", (int)(size > 0 && text[size - 1] == '/' ? size - 1 : size), text);
    return url;
}

/* An item that the list has already is skipped. */
static int
add_item(const struct options *line, struct ctl_init_list *list, const char *item)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i], item) == 0) {
            return APP_OK;
        }
    }
    if (list->count == CTL_INIT_LIST_MAX) {
        return options_fault(line,
            "--%s is given more than %d times; add the others to bridge.yaml", line->name,
            CTL_INIT_LIST_MAX);
    }
    list->items[list->count++] = item;
    return APP_OK;
}

static int
parse_port(const struct options *line, uint16_t *port)
{
    uint64_t number = 0;
    if (value_read_number(line->value, &number) != VALUE_OK || number == 0 || number > UINT16_MAX) {
        return options_fault(line, "--%s %s is not a number from 1 to 65535", line->name,
            value_quote(line->value).text);
    }
    *port = (uint16_t)number;
    return APP_OK;
}

/* The configuration names the file itself, so that the bridge follows its changes. A link is not resolved, since it may be replaced. */
static int
take_secret(const struct options *line, struct ctl_path *room, const char **file)
{
    char text[CONFIG_TOKEN_SIZE_MAX + 1];
    char folder[PATH_MAX];
    const bool is_absolute = line->value[0] == '/';
    if (!config_secret_read(line->value, text) ||
        (!is_absolute && getcwd(folder, sizeof(folder)) == NULL)) {
        return options_fault(line, "--%s: cannot read one line of 1 to 512 bytes from %s",
            line->name, value_quote(line->value).text);
    }
    *room = is_absolute ? ctl_path("%s", line->value) : ctl_path("%s/%s", folder, line->value);
    *file = room->text;
    return APP_OK;
}

/* Reads the options that may be repeated, the secrets and the ports. Returns APP_OK, or the exit code. */
static int
parse_option(void *owner, const struct options *line)
{
    struct asking *asking = owner;
    struct ctl_init *init = &asking->init;
    if (options_is(line, "seed")) {
        struct reason *url = &asking->seeds[init->seeds.count];
        struct value_url parsed;
        *url = ctl_init_trim_seed(line->value);
        enum value_result result = value_read_url(url->text, &parsed);
        return result == VALUE_OK ? add_item(line, &init->seeds, url->text)
                                  : ctl_value_fault(line, VALUE_URL, result, line->value);
    }
    if (options_is(line, "cluster-token-file")) {
        return take_secret(line, &asking->token_file, &init->cluster_token_file);
    }
    if (options_is(line, "gossip-secret-file")) {
        return take_secret(line, &asking->secret_file, &init->gossip_secret_file);
    }
    if (options_is(line, "connect")) {
        return add_item(line, &init->connect, line->value);
    }
    return options_is(line, "cluster-port") ? parse_port(line, &init->ports.cluster)
           : options_is(line, "link-port")  ? parse_port(line, &init->ports.link)
           : options_is(line, "admin-port") ? parse_port(line, &init->ports.admin)
                                            : APP_OK;
}

int
ctl_init(struct ctl *ctl)
{
    struct asking asking = { .init.ports = { .cluster = 9100, .link = 9443, .admin = 9180 } };
    struct ctl_init *init = &asking.init;
    if (!ctl_read(ctl, parse_option, &asking)) {
        return ctl->exit_code;
    }
    init->own = ctl_option(ctl, "federation");
    init->far = ctl_option(ctl, "far");
    init->bridge = ctl_option(ctl, "bridge");
    init->cluster = ctl_option(ctl, "cluster");
    init->address = ctl_option(ctl, "address");
    init->authority = ctl_option(ctl, "authority");
    init->identity = ctl_option(ctl, "identity");
    init->folder = ctl_option(ctl, "out");
    init->force = ctl_option(ctl, "force") != NULL;
    int code = ask_questions(ctl, &asking);
    code = code == APP_OK ? complete(&asking, &ctl->line) : code;
    return code == APP_OK ? ctl_init_make(ctl, &asking.init) : code;
}
