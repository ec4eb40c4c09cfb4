/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_backup.c - any backup, read and adapted to another host as `mpregctl restore` does. The input lacks the first line,
 * which is added with the right digest.
 *
 * Oracles: no accepted name leaves the folder; an accepted backup is the same after writing and reading it; nothing is left in memory.
 */
#include "base/sha256.h"
#include "ctl/backup/ctl_bundle.h"
#include "tests/support/check_failed.h"
#include "tests/support/fuzz_folder.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_names(const struct bundle *bundle)
{
    const char *name = NULL;
    const json_t *file = NULL;
    json_object_foreach(bundle->files, name, file)
    {
        struct span rest = span_from_text(name);
        CHECK(name[0] != '/' || span_is(rest, "/") || span_is(rest, BUNDLE_STATE) ||
              span_is(rest, BUNDLE_STATE "-wal"));
        while (rest.size > 0) {
            CHECK(!span_is(span_take_until(&rest, '/'), ".."));
        }
    }
}

static void
check_round_trip(struct peering *peer, const struct bundle *bundle)
{
    struct bundle again = { .texts = json_object() };
    CHECK(bundle_write(peer, bundle));
    buf_reset(&peer->text);
    CHECK(bundle_read(peer, &again));
    CHECK(json_equal(again.head, bundle->head) && json_equal(again.texts, bundle->texts));
    json_decref(again.head);
    json_decref(again.texts);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char digest[SHA256_TEXT_SIZE];
    struct ctl_path state_dir;
    struct ctl ctl = { .program = "fuzz", .quiet = true };
    struct peering peer = { .ctl = &ctl,
        .force = true,
        .host = size % 2 == 0 ? "192.0.2.1" : "2001:db8::1",
        .seed = "ws://192.0.2.2:1" };
    struct bundle bundle = { .texts = json_object() };
    mem_init(&peer.mem, SIZE_MAX);
    buf_init(&peer.text, &peer.mem, BUNDLE_SIZE_MAX);
    sha256_write(span_from(data, size), digest);
    buf_add_text(&peer.text, "mpreg-bundle/1 ");
    buf_add(&peer.text, span_from(digest, sizeof(digest)));
    buf_add_u8(&peer.text, '\n');
    buf_add(&peer.text, span_from(data, size));
    const struct reason path = fuzz_folder_write("backup", buf_span(&peer.text));
    peer.argument = path.text;
    buf_reset(&peer.text);
    if (bundle_read(&peer, &bundle)) {
        check_names(&bundle);
        check_round_trip(&peer, &bundle);
        if (bundle_move(&peer, &bundle, "/new", &state_dir)) {
            CHECK(state_dir.text[0] == '\0' || state_dir.text[0] == '/');
        }
    }
    json_decref(bundle.head);
    json_decref(bundle.texts);
    buf_destroy(&peer.text);
    CHECK(peer.mem.used == 0);
    return 0;
}
