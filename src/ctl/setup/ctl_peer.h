/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_peer.h - `mpregctl peer`: what its parts share (docs/peers.md).
 *
 * A card is what one side tells the other, as a JSON file: an invitation, or the reply to one. Functions that return false or
 * NULL have reported why.
 */
#ifndef CTL_SETUP_CTL_PEER_H
#define CTL_SETUP_CTL_PEER_H

#include "config/config_bridge.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_json.h"

#define PEERING_TEXT_SIZE_MAX ((size_t)256 * 1024)

struct peering {
    struct ctl *ctl;
    /* The command line. */
    const char *argument;
    const char *config_file;
    const char *authority;
    const char *out;
    const char *code;
    bool only_dials;
    uint64_t wait_ns;
    json_t *addresses; /* ours, for the far side */
    json_t *terms;     /* {"export": [PATTERN], "import": [PATTERN], "prefix": TEXT}; never sent */
    struct config_bridge *config;
    json_t *own; /* cards */
    json_t *far;
    struct mem mem;
    struct buf text; /* of the file that is being read or written */
};

/* ---- ctl_peer_card.c ---- */

/* "K7QF-2M9X-A4TD": 60 bits of a card's digest. */
struct peering_code {
    char text[15];
};
struct peering_code peering_card_code(const json_t *card);

/* Ours for the federation `far`; a reply if peer->far is set. */
MUST_CHECK json_t *peering_card_make(struct peering *peer, const char *far);

/* A partner's, with every field checked. */
MUST_CHECK json_t *peering_card_read(struct peering *peer, const char *path);

/* ---- ctl_peer_files.c ---- */

struct peering_path {
    char text[4096];
};

/* In peers_dir: NAME and SUFFIX. */
struct peering_path peering_path(const struct peering *peer, const char *name, const char *suffix);

/* Our invitation and its terms, until the reply comes. */
#define PEERING_PENDING ".d/invitation.json"

MUST_CHECK bool peering_make_folders(const struct peering *peer, const char *name);
MUST_CHECK bool peering_write_json(struct peering *peer, const char *path, const json_t *json);

/* The authority, the policy and at last the link, from both cards and the terms. */
MUST_CHECK bool peering_write_link(struct peering *peer);

/* ---- ctl_peer_bridge.c ---- */

/* Read the configuration with its policies; errors are printed. */
MUST_CHECK struct config_bridge *peering_load_config(const struct peering *peer);

/* The array of links of the running bridge. NULL, and nothing is reported: it does not answer. */
MUST_CHECK json_t *peering_get_links(const struct peering *peer);

enum peering_reload {
    PEERING_RELOADED = 0,
    PEERING_NOT_RUNNING,
    PEERING_REFUSED, /* by the check of the files, or by the bridge; reported */
};
MUST_CHECK enum peering_reload peering_reload(const struct peering *peer);

/* ---- ctl_peer_verbs.c: each returns the exit code ---- */

int peering_invite(struct peering *peer);
int peering_accept(struct peering *peer);
int peering_list(struct peering *peer);
int peering_remove(struct peering *peer);

/* ---- ctl_peer.c ---- */

extern const struct command ctl_peer_verbs[];

#endif
