/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_certificates.c - see daemon_certificates.h. A start tolerates some of these errors, so that other links work. */
#include "app/daemon_certificates.h"

#include <stdio.h>

#include <unistd.h>

#include "admin/common/config_check.h"
#include "app/daemon.h"

#define ERRORS   (PROBLEM_PORT | PROBLEM_STATE_DIR | PROBLEM_CERTIFICATE)
#define WARNINGS (PROBLEM_CAUTION | PROBLEM_SUCCESSOR | PROBLEM_PARTNER)

/* deploy/helm/files/check.sh matches the text of this message. */
static void
complain_of_link(const char *program, const char *link, const char *cause)
{
    (void)fprintf(stderr, "%s: link '%s' cannot use its certificate: %s\n", program, link, cause);
}

/* `owner` points to the program's name. */
static void
print_problem(void *owner, const struct config_problem *problem)
{
    const char *const *program = owner;
    if ((problem->kind & WARNINGS) != 0) {
        (void)fprintf(stderr, "warning: %s%s%s\n", problem->key != NULL ? problem->key : "",
            problem->key != NULL ? ": " : "", problem->text);
    } else if (problem->link != NULL) {
        complain_of_link(*program, problem->link, problem->text);
    } else {
        daemon_complain(*program, problem->text);
    }
}

static int
run_check(const char *program, struct config_check check)
{
    check.kinds = ERRORS | WARNINGS;
    check.report = print_problem;
    check.owner = (void *)&program;
    return (config_check(&check) & ERRORS) == 0 ? APP_OK : APP_DIFFERENT;
}

int
daemon_check_node_certificates(
    const char *program, const struct config_cluster *node, const struct config_admin *admin)
{
    return run_check(program, (struct config_check){ .node = node, .admin = admin });
}

int
daemon_check_bridge_certificates(
    const char *program, const struct config_bridge *config, const struct tls_context *tls)
{
    int code = run_check(program, (struct config_check){ .bridge = config, .tls = tls });
    if (tls == NULL) {
        return config->tls.yaml == NULL ? code : APP_DIFFERENT;
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        /* A link's file that is absent stays a warning: it may be delivered later. */
        if (!tls_context_link_has_certificate(tls, span_from_text(link->name)) &&
            access(link->cert_file, R_OK) == 0 && access(link->key_file, R_OK) == 0) {
            complain_of_link(program, link->name, "see the warning about that link");
            code = APP_DIFFERENT;
        }
    }
    return code;
}
