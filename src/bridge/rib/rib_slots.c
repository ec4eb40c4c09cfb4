/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_slots.c - the state of each service on each link.
 *
 * A hub has thousands of services and of links, and rejects most pairs. So a pair costs three bits, and only an accepted one has
 * a slot. The reason of a reject is not stored: the policy, which links share, is asked again when somebody wants to read it.
 */
#include "bridge/rib/rib_state.h"

#define WORD_BITS 64u

static bool
bits_reserve(struct mem *mem, struct rib_bits *bits, uint32_t word_count)
{
    if (word_count <= bits->word_count) {
        return true;
    }
    uint64_t *words = mem_resize(
        mem, bits->words, bits->word_count * sizeof(*words), word_count * sizeof(*words));
    if (words == NULL) {
        return false;
    }
    memset(&words[bits->word_count], 0, (word_count - bits->word_count) * sizeof(*words));
    *bits = (struct rib_bits){ .words = words, .word_count = word_count };
    return true;
}

static void
bits_destroy(struct mem *mem, struct rib_bits *bits)
{
    mem_give(mem, bits->words, bits->word_count * sizeof(*bits->words));
    *bits = (struct rib_bits){ .words = NULL };
}

static bool
bits_set(struct rib_bits *bits, uint32_t number, bool value)
{
    uint64_t *word = &bits->words[number / WORD_BITS];
    uint64_t bit = UINT64_C(1) << number % WORD_BITS;
    bool before = (*word & bit) != 0;
    *word = value ? *word | bit : *word & ~bit;
    return before;
}

bool
rib_flag_get(const struct rib_link *port, enum rib_flag flag, const struct rib_service *service)
{
    return (port->flags[flag].words[service->number / WORD_BITS] >> service->number % WORD_BITS &
               1) != 0;
}

bool
rib_flag_set(
    struct rib_link *port, enum rib_flag flag, const struct rib_service *service, bool value)
{
    return bits_set(&port->flags[flag], service->number, value);
}

void
rib_flag_set_all(struct rib_link *port, enum rib_flag flag)
{
    for (uint32_t i = 0; i < port->flags[flag].word_count; i++) {
        port->flags[flag].words[i] = UINT64_MAX;
    }
}

static bool
slot_same(const void *item, const void *key)
{
    return ((const struct rib_slot *)item)->service == key;
}

void
rib_slots_init(struct rib *rib, uint32_t link)
{
    map_init(&rib->links[link].slots, rib->config.mem, slot_same);
}

bool
rib_slots_reserve(struct rib *rib, uint32_t link)
{
    bool whole = true;
    for (int flag = 0; flag < RIB_FLAG_COUNT; flag++) {
        whole = whole && bits_reserve(rib->config.mem, &rib->links[link].flags[flag],
                             rib->numbers.word_count);
    }
    return whole;
}

void
rib_slots_destroy(struct rib *rib, uint32_t link)
{
    struct rib_link *port = &rib->links[link];
    size_t cursor = 0;
    for (struct rib_slot *slot; (slot = map_next(&port->slots, &cursor)) != NULL;) {
        kept_drop(&rib->kept, &slot->out);
        mem_give(rib->config.mem, slot, sizeof(*slot));
    }
    map_destroy(&port->slots);
    for (int flag = 0; flag < RIB_FLAG_COUNT; flag++) {
        bits_destroy(rib->config.mem, &port->flags[flag]);
    }
}

bool
rib_number_take(struct rib *rib, struct rib_service *service)
{
    struct rib_bits *numbers = &rib->numbers;
    while (rib->free_word < numbers->word_count && numbers->words[rib->free_word] == UINT64_MAX) {
        rib->free_word++;
    }
    if (rib->free_word == numbers->word_count &&
        !bits_reserve(rib->config.mem, numbers, numbers->word_count * 2 + 1)) {
        return false;
    }
    service->number =
        rib->free_word * WORD_BITS + (uint32_t)__builtin_ctzll(~numbers->words[rib->free_word]);
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        if (!rib_slots_reserve(rib, link)) {
            return false;
        }
        rib_flag_set(&rib->links[link], RIB_UNJUDGED, service, false);
        rib_flag_set(&rib->links[link], RIB_UNCOMPARED, service, false);
    }
    bits_set(numbers, service->number, true);
    return true;
}

void
rib_number_give(struct rib *rib, const struct rib_service *service)
{
    uint32_t word = service->number / WORD_BITS;
    bits_set(&rib->numbers, service->number, false);
    rib->free_word = word < rib->free_word ? word : rib->free_word;
}

void
rib_numbers_destroy(struct rib *rib)
{
    bits_destroy(rib->config.mem, &rib->numbers);
}

static uint64_t
hash_slot(const struct rib *rib, const struct rib_service *service)
{
    return hash_number(&rib->config.hash_key, service->number);
}

struct rib_slot *
rib_slot_find(const struct rib *rib, uint32_t link, const struct rib_service *service)
{
    return map_find(&rib->links[link].slots, hash_slot(rib, service), service);
}

struct rib_slot *
rib_slot_add(struct rib *rib, uint32_t link, struct rib_service *service)
{
    struct rib_slot *slot = mem_take(rib->config.mem, sizeof(*slot));
    if (slot == NULL) {
        return NULL;
    }
    slot->service = service;
    list_init(&slot->in_export);
    if (!map_insert(&rib->links[link].slots, hash_slot(rib, service), slot)) {
        mem_give(rib->config.mem, slot, sizeof(*slot));
        return NULL;
    }
    return slot;
}

void
rib_slot_free(struct rib *rib, uint32_t link, struct rib_slot *slot)
{
    list_remove(&slot->in_export);
    kept_drop(&rib->kept, &slot->out);
    map_remove(&rib->links[link].slots, hash_slot(rib, slot->service), slot->service);
    mem_give(rib->config.mem, slot, sizeof(*slot));
}

const struct rib_export *
rib_service_export(const struct rib *rib, uint32_t link, const struct rib_service *service)
{
    const struct rib_slot *slot = rib_slot_find(rib, link, service);
    return slot == NULL ? NULL : slot->exported;
}

struct rib_service_view
rib_view_service(const struct rib *rib, uint32_t link, const struct rib_service *service)
{
    const struct rib_link *port = &rib->links[link];
    const struct rib_slot *slot = rib_slot_find(rib, link, service);
    struct rib_service_view view = { .facts = kept_view(&service->facts) };
    bool is_old = rib_flag_get(port, RIB_UNJUDGED, service);
    const struct policy *policy = is_old ? port->earlier : port->policy;
    bool is_denied = rib_flag_get(port, RIB_DENIED, service);
    if (is_denied) {
        view.reason = slot != NULL ? slot->reason : PRUNE_POLICY_REJECTED;
    }
    if (slot != NULL) {
        view.exported = slot->exported;
        view.rule_id = slot->rule_id;
        view.rule_reason = is_denied && slot->reason == PRUNE_POLICY_REJECTED
                               ? SPAN(RIB_TEXT_WITHHELD)
                           : service->state == PROVIDER_UNMET ? SPAN(RIB_TEXT_UNMET)
                                                              : SPAN_NONE;
    } else if (policy != NULL) {
        struct policy_verdict verdict;
        struct arena scratch;
        arena_init(&scratch, rib->config.mem);
        enum prune_reason reason = rib_evaluate(is_old ? port->earlier_at : port->period_at, policy,
            POLICY_EXPORT, &view.facts, &scratch, &verdict);
        arena_destroy(&scratch);
        view.rule_id = verdict.rule_id;
        view.rule_reason = verdict.reason;
        if (reason == PRUNE_LIMIT_EXCEEDED || verdict.action == POLICY_ACCEPT) {
            view.reason = PRUNE_LIMIT_EXCEEDED; /* a name was too long, or memory ran out */
        }
    }
    return view;
}
