/* SPDX-License-Identifier: Apache-2.0 */
/* gossip_signature.c - see gossip_signature.h. */
#include "core/wire/gossip_signature.h"

#include "base/secret.h"
#include "base/sha256.h"
#include "core/json/json_sorted.h"
#include "core/wire/gossip.h"

#define SIGNATURE_KEY    "mpreg_gossip_hmac"
#define SIGNATURE_PREFIX "hmac-sha256:"

/* The value of SIGNATURE_KEY, with a NUL. */
struct signature_text {
    char text[sizeof(SIGNATURE_PREFIX) + SHA256_TEXT_SIZE];
};

static const struct {
    const char *name;
    const char *text;
} signatures[] = {
    [GOSSIP_SIGNATURE_FITS] = { "fits", "has the same gossip secret" },
    [GOSSIP_SIGNATURE_UNEXPECTED] = { "unexpected",
        "signs its gossip, and drops ours, since we have no secret" },
    [GOSSIP_SIGNATURE_MISSING] = { "missing",
        "does not sign its gossip, so we refuse what it advertises" },
    [GOSSIP_SIGNATURE_WRONG] = { "wrong",
        "signs its gossip with another secret, so each refuses what the other advertises" },
};

const char *
gossip_signature_name(enum gossip_signature signature)
{
    return signatures[signature].name;
}

const char *
gossip_signature_text(enum gossip_signature signature)
{
    return signatures[signature].text;
}

/* Append the text that the signature of the object `body` covers. The envelope's index skips specs, so it is scanned anew. */
static void
add_covered(struct buf *out, struct span body, enum json_form form, struct mem *mem)
{
    struct json_tape tape;
    struct arena arena;
    struct json_doc doc;
    json_tape_init(&tape, mem);
    arena_init(&arena, mem);
    if (json_scan(body, NULL, 0, &tape, &doc, NULL) == JSON_OK) {
        json_write_sorted(out, &doc, form, SPAN(SIGNATURE_KEY), &arena);
    } else {
        out->overflowed = true;
    }
    arena_destroy(&arena);
    json_tape_destroy(&tape);
}

static struct signature_text
signature_of(struct span covered, struct span secret)
{
    struct signature_text signature = { SIGNATURE_PREFIX };
    sha256_write_hmac(secret, covered, &signature.text[sizeof(SIGNATURE_PREFIX) - 1]);
    return signature;
}

/* The covered text itself is sent. So gossip_verify() need not convert numbers, whose form may differ between versions of orjson. */
void
gossip_sign(struct buf *message, struct span secret, struct mem *mem)
{
    const struct span head = SPAN(GOSSIP_ENVELOPE_HEAD);
    struct buf covered;
    if (secret.size == 0 || message->overflowed) {
        return;
    }
    CHECK(span_starts_with(buf_span(message), head));
    buf_init(&covered, mem, SIZE_MAX);
    add_covered(&covered, span_part(buf_span(message), head.size, message->size - head.size - 1),
        JSON_FORM_REREAD, mem);
    buf_reset(message);
    message->overflowed = covered.overflowed;
    if (!covered.overflowed) {
        buf_add(message, head);
        buf_add(message, span_part(buf_span(&covered), 0, covered.size - 1));
        buf_add_text(message, ",\"" SIGNATURE_KEY "\":\"");
        buf_add_text(message, signature_of(buf_span(&covered), secret).text);
        buf_add_text(message, "\"}}");
    }
    buf_destroy(&covered);
}

/* All members with equal keys are covered, so none can be added to a signed message. */
bool
gossip_verify(const struct envelope *envelope, struct span secret, struct mem *mem,
    enum gossip_signature *signature)
{
    const struct json_doc *doc = &envelope->doc;
    const uint32_t given = json_member(doc, envelope->body, SPAN(SIGNATURE_KEY));
    const bool is_signed = given != 0 && json_kind_of(doc, given) == JSON_KIND_STRING;
    if (!is_signed || secret.size == 0) {
        *signature = is_signed         ? GOSSIP_SIGNATURE_UNEXPECTED
                     : secret.size > 0 ? GOSSIP_SIGNATURE_MISSING
                                       : GOSSIP_SIGNATURE_FITS;
        return true;
    }
    struct buf covered;
    buf_init(&covered, mem, SIZE_MAX);
    add_covered(&covered, json_raw(doc, envelope->body), JSON_FORM_UTF8, mem);
    const bool is_judged = !covered.overflowed;
    const struct span quoted = json_raw(doc, given);
    *signature = is_judged && secret_matches(span_part(quoted, 1, quoted.size - 2),
                                  span_from_text(signature_of(buf_span(&covered), secret).text))
                     ? GOSSIP_SIGNATURE_FITS
                     : GOSSIP_SIGNATURE_WRONG;
    buf_destroy(&covered);
    return is_judged;
}
