/* SPDX-License-Identifier: Apache-2.0 */
/* rib_nearest.c - the choice among imports that no preference or weight sets apart: steps 4 and 5 of rib_choice.h. */
#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"

int
rib_compare_versions(const struct rib_offer *a, const struct rib_offer *b)
{
    return a == b ? 0
                  : version_compare(rib_offer_identity(a).version, rib_offer_identity(b).version);
}

static const struct rib_offer *
choose_offer(const struct rib_choice *choice, const struct rib_offer *named)
{
    const struct rib_import *best = choice->imports[0];
    bool is_pinned = best->offer == named && choice->rank == 0;
    for (uint32_t i = 1; i < choice->count; i++) {
        int order = rib_compare_versions(choice->imports[i]->offer, best->offer);
        bool is_cheaper =
            kept_attributes(&choice->imports[i]->out)->cost < kept_attributes(&best->out)->cost &&
            (rib_import_is_doubted(choice->rib, best) ||
                !rib_import_is_doubted(choice->rib, choice->imports[i]));
        if (order == 0 ? is_cheaper : order > 0 && !is_pinned) {
            best = choice->imports[i];
        }
    }
    return best->offer;
}

/* A hub puts the way first that it would take itself, and may spread the calls of that way over equal origins. */
static bool
has_first_way(const struct rib_choice *choice, const struct rib_offer *offer)
{
    for (uint32_t i = 0; i < choice->count; i++) {
        if (choice->imports[i]->offer == offer && !rib_import_is_further(choice->imports[i]) &&
            !rib_import_is_doubted(choice->rib, choice->imports[i])) {
            return true;
        }
    }
    return false;
}

void
rib_keep_nearest(struct rib_choice *choice, const struct rib_offer *named)
{
    const struct rib_offer *offer = choose_offer(choice, named);
    const bool needs_first_way = has_first_way(choice, offer);
    struct rib_rank best;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < choice->count; i++) {
        const struct rib_import *import = choice->imports[i];
        if (import->offer != offer || (needs_first_way && rib_import_is_further(import))) {
            continue;
        }
        const struct rib_rank rank = rib_rank_of(choice->rib, import);
        bool wins = true;
        uint32_t step = kept == 0 ? 1 : rib_decide(&rank, &best, &wins);
        if (step == 0 || step > RIB_DECIDE_BETTER) {
            choice->imports[kept++] = import;
        } else if (wins) {
            best = rank;
            choice->imports[0] = import;
            kept = 1;
        }
    }
    choice->count = kept;
}
