/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_check.h - why a configuration that has loaded cannot work, or may not: the one check of the files that it names.
 *
 * --check, a start, a reload, doctor, cert show, backup and restore call it. Each names the kinds that it asks for, and has its own
 * format and exit codes.
 */
#ifndef ADMIN_COMMON_CONFIG_CHECK_H
#define ADMIN_COMMON_CONFIG_CHECK_H

#include "config/config_bridge.h"

/* Bits, in the order in which they are found. A fault comes before the warnings that may follow from it. */
enum config_problem_kind {
    PROBLEM_PORT = 1 << 0,      /* a port cannot use its files */
    PROBLEM_CAUTION = 1 << 1,   /* config_tls_warnings.h */
    PROBLEM_AUTHORITY = 1 << 2, /* authority/ca.pem or its key cannot sign */
    PROBLEM_STATE_DIR = 1 << 3, /* state_dir is, or lies below, something that is no folder */
    /* These need the context of the links. */
    PROBLEM_FILE = 1 << 4,        /* a file is unusable, although the bridge starts */
    PROBLEM_LIST = 1 << 5,        /* a revocation list is skipped, although its file is in use */
    PROBLEM_CERTIFICATE = 1 << 6, /* partners would refuse a certificate for links */
    PROBLEM_SUCCESSOR = 1 << 7,   /* they would refuse its successor; only with the kind above */
    PROBLEM_PARTNER = 1 << 8,     /* a partner has got another identity or authority */
};

/* Its texts live until the callback returns. */
struct config_problem {
    enum config_problem_kind kind;
    const char *key;               /* of the configuration, if `text` does not name it; or NULL */
    const char *link;              /* likewise */
    const struct yaml_node *place; /* NULL only for the authority */
    const char *text;              /* the file, the cause and the remedy */
};

struct config_check {
    const struct config_bridge *bridge; /* may be loaded partly; NULL for a node */
    const struct tls_context *tls;      /* from config_bridge_read_tls(); or NULL */
    const struct config_cluster *node;  /* these two only for a node */
    const struct config_admin *admin;
    unsigned kinds;
    void (*report)(void *owner, const struct config_problem *problem);
    void *owner;
};

/* Returns the kinds that it has reported. */
unsigned config_check(const struct config_check *check);

/* A callback that adds a warning to `errors`, a struct yaml_errors. */
void config_check_warn(void *errors, const struct config_problem *problem);

#endif
