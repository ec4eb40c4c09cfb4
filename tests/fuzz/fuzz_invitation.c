/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_invitation.c - any file as a partner's invitation, reply or update.
 *
 * Oracles: the names of an accepted file are safe as file names; names, identity and addresses have no control character;
 * its authority can be described; nothing is left in memory.
 */
#include "ctl/peer/ctl_peer.h"
#include "host/tls/tls_export.h"
#include "tests/support/check_failed.h"
#include "tests/support/fuzz_folder.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_printable(const char *text)
{
    CHECK(text[0] != '\0');
    for (; text[0] != '\0'; text++) {
        CHECK((uint8_t)text[0] >= ' ' && text[0] != 0x7f);
    }
}

static void
check_name(const char *name)
{
    check_printable(name);
    CHECK(strchr(name, '/') == NULL && name[0] != '.');
}

static void
check_card(struct peering *peer, const json_t *card)
{
    struct tls_item root;
    check_name(ctl_text(card, "from"));
    check_name(ctl_text(card, "to"));
    CTL_EACH (address, ctl_at(card, "addresses")) {
        check_printable(json_string_value(address));
    }
    if (!peering_card_is_update(card)) {
        check_printable(ctl_text(card, "identity"));
        CHECK(tls_export_describe(span_from_text(ctl_text(card, "authority")), &root));
    }
    const struct peering_code code = peering_card_code(card);
    peer->code = code.text;
    CHECK(peering_code_fault(peer, code.text) == NULL);
    peer->code = NULL;
    CHECK(!peering_card_expired(card) || ctl_at(card, "expires") != NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct ctl ctl = { .program = "fuzz", .quiet = true };
    struct peering peer = { .ctl = &ctl };
    mem_init(&peer.mem, SIZE_MAX);
    buf_init(&peer.text, &peer.mem, PEERING_TEXT_SIZE_MAX);
    json_t *card = peering_card_read(&peer, fuzz_folder_write("card", span_from(data, size)).text);
    if (card != NULL) {
        check_card(&peer, card);
    }
    json_decref(card);
    buf_destroy(&peer.text);
    CHECK(peer.mem.used == 0);
    return 0;
}
