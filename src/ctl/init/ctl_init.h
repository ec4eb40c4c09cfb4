/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_init.h - what `mpregctl init` knows when its questions are answered, and what it makes of that: texts and files.
 */
#ifndef CTL_CTL_INIT_H
#define CTL_CTL_INIT_H

#include "base/buf.h"
#include "base/reason.h"
#include "ctl/common/ctl.h"

/* How the file begins that the far operator's takes the place of. */
#define CTL_INIT_PLACEHOLDER "PLACEHOLDER"

/* Longer names would be cut in names of files and certificates. */
#define CTL_INIT_NAME_MAX 48

/* The most seeds, and the most addresses of a partner, that the options may name. */
#define CTL_INIT_LIST_MAX 16

struct ctl_init_list {
    const char *items[CTL_INIT_LIST_MAX];
    size_t count;
};

struct ctl_init_ports {
    uint16_t cluster;
    uint16_t link;
    uint16_t admin;
};

struct ctl_init {
    const char *own;     /* federations; names as config_check_name() has them */
    const char *far;     /* NULL: no link yet */
    const char *bridge;  /* its name */
    const char *cluster; /* the id */
    const char
        *address; /* of this host: an IP address; NULL: loopback, and links are accepted on all */
    struct ctl_init_list seeds; /* URLs of members; none: one on this host */
    struct ctl_init_list
        connect; /* HOST:PORT of the partner's bridges; none: they connect to this one */
    struct ctl_init_ports ports;
    const char *cluster_token_file; /* absolute; or NULL */
    const char *gossip_secret_file; /* likewise */
    const char *authority;          /* file of the company's; NULL: an own one is made */
    const char *folder;
    const char *identity;  /* URI or DNS name in the certificate; NULL: the default URI */
    bool certificate_only; /* make only the certificate, and with `authority` its request */
    bool force;            /* replace files */
    bool is_packaged;      /* the packaged service will run it */
};

enum ctl_init_text {
    CTL_INIT_CONFIG = 0, /* bridge.yaml */
    CTL_INIT_POLICY,
    CTL_INIT_HANDOVER, /* the head of the file for the far operator; a certificate follows */
    CTL_INIT_AWAITED,  /* the head of the one that is to come from there; likewise */
};

/* What is wrong with the name of a federation, which becomes that of links, files and certificates. NULL: nothing. */
const char *ctl_init_check_name(const char *name);

/* The value of --seed without a final slash, which the URL of a member does not have. */
struct reason ctl_init_trim_seed(const char *text);

/* Append a text. */
void ctl_init_write(const struct ctl_init *init, enum ctl_init_text text, struct buf *out);

/* Make the folder and all its files, and say what they are for. The exit code. */
int ctl_init_make(struct ctl *ctl, const struct ctl_init *init);

#endif
