/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_init.c - `mpregctl init`: two questions, or their answers as options; ctl_init_make.c does the rest.
 */
#include "ctl/setup/ctl_init.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "config/config_common.h"
#include "config/config_link.h"
#include "ctl/ctl_commands.h"

#define ANSWER_SIZE 512

struct asking {
    struct ctl_init init;
    char own[ANSWER_SIZE];
    char far[ANSWER_SIZE];
    char bridge[CTL_INIT_NAME_MAX + 16];
};

/* ---- Questions ---- */

/* What somebody writes, without white space around it. false: nothing. */
static bool
ask(const char *question, char answer[ANSWER_SIZE])
{
    (void)fputs(question, stderr);
    if (fgets(answer, ANSWER_SIZE, stdin) == NULL) {
        (void)fputc('\n', stderr);
        return false;
    }
    size_t size = strlen(answer);
    while (size > 0 && isspace((unsigned char)answer[size - 1])) {
        answer[--size] = '\0';
    }
    memmove(answer, &answer[strspn(answer, " \t")], size + 1 - strspn(answer, " \t"));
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
        asking->init.connect = &asking->far[name + 1 + strspn(&asking->far[name + 1], " \t")];
    }
}

/* APP_OK, or the exit code. */
static int
ask_questions(struct asking *asking, const struct options *line)
{
    struct ctl_init *init = &asking->init;
    if (init->own == NULL) {
        if (!ask("Your own federation, such as us: ", asking->own)) {
            return options_fault(
                line, "the local federation is missing: answer, or write --federation NAME");
        }
        init->own = asking->own;
    }
    if (init->far == NULL && init->identity == NULL &&
        ask("A first partner, such as eu, or eu eu.example:9443 if this bridge connects to it.\n"
            "Press Enter to add partners later, with mpregctl peer: ",
            asking->far)) {
        split_far(asking);
    }
    if (init->far == NULL && init->connect != NULL) {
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

static int
check_addresses(const struct ctl_init *init, const struct options *line)
{
    struct value_address connect;
    struct value_url seed;
    if (init->connect != NULL) {
        enum value_result result = value_read_address(init->connect, &connect);
        if (result != VALUE_OK) {
            return ctl_value_fault(line, VALUE_ADDRESS, result, init->connect);
        }
    }
    if (init->seed != NULL) {
        enum value_result result = value_read_url(init->seed, &seed);
        if (result != VALUE_OK) {
            return ctl_value_fault(line, VALUE_URL, result, init->seed);
        }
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

int
ctl_init(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    struct asking asking = { .init = { .own = ctl_option(ctl, "federation"),
                                 .far = ctl_option(ctl, "far"),
                                 .connect = ctl_option(ctl, "connect"),
                                 .bridge = ctl_option(ctl, "bridge"),
                                 .cluster = ctl_option(ctl, "cluster"),
                                 .address = ctl_option(ctl, "address"),
                                 .seed = ctl_option(ctl, "seed"),
                                 .authority = ctl_option(ctl, "authority"),
                                 .identity = ctl_option(ctl, "identity"),
                                 .folder = ctl_option(ctl, "out"),
                                 .force = ctl_option(ctl, "force") != NULL } };
    int code = ask_questions(&asking, &ctl->line);
    code = code == APP_OK ? complete(&asking, &ctl->line) : code;
    return code == APP_OK ? ctl_init_make(ctl, &asking.init) : code;
}
