/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_bundle.h - the file of `mpregctl backup` and `restore`: a backup of a bridge, or the files for its sibling.
 *
 * Its first line has the format and the SHA-256 of the rest. The second line is the head, as JSON. The contents of the files follow
 * in the head's order. Functions that return false have reported why.
 */
#ifndef CTL_SETUP_CTL_BUNDLE_H
#define CTL_SETUP_CTL_BUNDLE_H

#include "ctl/peer/ctl_peer.h"
#include "state/state_db.h"

#define BUNDLE_SIZE_MAX ((size_t)2000 * 1000 * 1000)

/* Names are relative to the configuration's folder, which may call the first of these differently. A leading slash means state_dir. */
#define BUNDLE_CONFIG "bridge.yaml"
#define BUNDLE_STATE  "/" STATE_FILE_NAME
#define BUNDLE_ROOT   "own-authority.pem"
/* At a sibling: `bridge`, `federation`, `made`, `address` and `seed` of the last restore, and the digests of its `files`, to recognize edits. */
#define BUNDLE_RECORD "restored.json"

struct bundle {
    /*
     * `bridge`, `federation`, `folder`, `made` (Unix ns), `blocks` (as stored in state_dir). For a sibling: its name as `sibling`, the
     * `identity` for its certificate, the permissions of its `key`, and in `history` the times of its last bundles. `url` is the
     * bridge's in its cluster, unless that is on loopback; `local_seeds`: all seeds are on loopback. `missing` lists the files that the
     * configuration names and the bridge lacks.
     */
    json_t *head;
    json_t *
        files; /* in the head: {NAME: {mode, user, group, size}}; a folder has no size, and precedes its files */
    json_t *texts; /* {NAME: contents} */
};

/* Into or from the file peer->argument. Without one, the written bundle stays in peer->text. Reading checks the digest and all names. */
MUST_CHECK bool bundle_write(struct peering *peer, const struct bundle *bundle);
MUST_CHECK bool bundle_read(struct peering *peer, struct bundle *bundle);

/* Open a snapshot of the database, and add its disabled links to `blocks`. false, and nothing is reported: db->fault says why. */
MUST_CHECK bool bundle_read_blocks(struct state_db *db, json_t *blocks);
/* Add the members of a stored setting to an object, after bundle_read_blocks() has opened the database. */
MUST_CHECK bool bundle_read_setting(struct state_db *db, const char *name, json_t *members);

/* The unshares in the inbox, as a new set. Read them before the database is opened, since a bridge may move them there. */
MUST_CHECK json_t *bundle_read_waiting_unshares(const char *state_dir);
/* Merge those of the open database into a set. */
MUST_CHECK bool bundle_read_unshares(struct state_db *db, json_t *set);

/* What a restore keeps of this host's state: its disabled links, blocks and unshares, as settings for inbox_write(). */
MUST_CHECK json_t *bundle_make_decisions(void);
MUST_CHECK bool bundle_read_decisions(struct state_db *db, json_t *decisions);
bool bundle_has_decisions(const json_t *decisions);

/* Adapt the configuration in the bundle to `folder`, the command line and a sibling's name. *state_dir is empty if it has none. */
MUST_CHECK bool bundle_move(const struct peering *peer, const struct bundle *bundle,
    const char *folder, struct ctl_path *state_dir);

/* The peers_dir of the configuration in the bundle, after bundle_move() to `folder`. Empty if it has none. */
struct ctl_path bundle_peers_dir(const struct bundle *bundle, const char *folder);

/* Add the links of the configuration in the bundle that have `enabled: false`, in the form of stored blocks. */
void bundle_add_file_blocks(const struct bundle *bundle, const char *folder, json_t *blocks);

/* Each verb returns the exit code. */
int bundle_backup(struct peering *peer);
int bundle_restore(struct peering *peer);

#endif
