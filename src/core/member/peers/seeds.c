/* SPDX-License-Identifier: Apache-2.0 */
/* seeds.c - see seeds.h. */
#include "core/member/peers/seeds.h"

/* Members of a cluster start one after the other, so a seed may be silent for this long. */
#define SILENT_NS (5 * SEC_NS)

struct seed *
seeds_find(const struct list *seeds, struct span url)
{
    LIST_EACH (struct seed, seed, seeds, link) {
        if (span_equal(peer_text_span(&seed->url), url)) {
            return seed;
        }
    }
    return NULL;
}

void
seeds_set(struct list *seeds, struct mem *mem, const struct text_list *urls, struct span own_url,
    struct instant now)
{
    LIST_EACH (struct seed, seed, seeds, link) {
        if (!text_list_has(urls, peer_text_span(&seed->url))) {
            list_remove(&seed->link);
            mem_give(mem, seed, sizeof(*seed));
        }
    }
    for (uint32_t i = 0; i < urls->count; i++) {
        struct span url = urls->items[i];
        bool is_new = url.size > 0 && url.size <= PEER_TEXT_MAX && !span_equal(url, own_url) &&
                      seeds_find(seeds, url) == NULL;
        struct seed *seed = is_new ? mem_take(mem, sizeof(*seed)) : NULL;
        if (seed != NULL) {
            peer_text_set_cut(&seed->url, url);
            seed->member_id = seed->url;
            seed->added_at = now;
            list_push(seeds, &seed->link);
        }
    }
}

bool
seed_note_address(struct seed *seed, struct span address)
{
    bool ends =
        seed_is_surveying(seed) && span_compare(address, peer_text_span(&seed->last_address)) <= 0;
    if (ends) {
        seed->survey = SEED_SURVEY_DONE;
    }
    peer_text_set_cut(&seed->last_address, address);
    return !ends;
}

void
seed_note_member(struct seed *seed, struct span member_id, bool is_server)
{
    peer_text_set_cut(&seed->member_id, member_id);
    seed->answer = is_server ? SEED_ANSWER_SERVER : SEED_ANSWER_MEMBER;
}

void
seed_note_rejection(struct seed *seed)
{
    if (seed->answer == SEED_ANSWER_SERVER) {
        seed->answer = SEED_ANSWER_MEMBER;
    }
}

void
seed_note_self(struct seed *seed)
{
    bool is_first = seed->survey == SEED_SURVEY_NONE || seed->survey == SEED_SURVEY_RUNNING;
    seed->survey = is_first ? SEED_SURVEY_RUNNING : SEED_SURVEY_REPEATING;
}

bool
seed_becomes_overdue(struct seed *seed, struct instant now)
{
    bool is_overdue =
        seed->answer == SEED_ANSWER_NONE && instant_between(seed->added_at, now) >= SILENT_NS;
    if (is_overdue) {
        seed->answer = SEED_ANSWER_OVERDUE;
    }
    return is_overdue;
}
