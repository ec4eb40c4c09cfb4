/* SPDX-License-Identifier: Apache-2.0 */
/* sim_excuses.c - see sim_excuses.h. */
#include "tests/sim/sim_excuses.h"

#include <inttypes.h>
#include <stdio.h>

#define EACH_USE(flaw_, excuse_)                                                                   \
    for (enum sim_flaw flaw_ = 0; flaw_ < SIM_FLAW_COUNT; flaw_++)                                 \
        for (enum sim_excuse excuse_ = 0; excuse_ < SIM_EXCUSE_COUNT; excuse_++)

const char *
sim_excuse_name(enum sim_excuse excuse)
{
    switch (excuse) {
    case SIM_EXCUSE_NONE:
        break;
    case SIM_EXCUSE_SIBLINGS_APART:
        return "siblings_apart";
    case SIM_EXCUSE_EXPORTER_LAGS:
        return "exporter_lags";
    case SIM_EXCUSE_FEED_LAGS:
        return "feed_lags";
    case SIM_EXCUSE_NEW_CONNECTION:
        return "new_connection";
    case SIM_EXCUSE_RULES_DIFFER:
        return "rules_differ";
    case SIM_EXCUSE_NEW_ROUTE:
        return "new_route";
    case SIM_EXCUSE_ROUTE_FORGOTTEN:
        return "route_forgotten";
    case SIM_EXCUSE_KEPT_AGAIN:
        return "kept_again";
    case SIM_EXCUSE_HELD_FORGOTTEN:
        return "held_forgotten";
    case SIM_EXCUSE_HELD_RESTAMPED:
        return "held_restamped";
    case SIM_EXCUSE_HELD_TOO_LONG:
        return "held_too_long";
    case SIM_EXCUSE_KEEP_BEGINS:
        return "keep_begins";
    case SIM_EXCUSE_FEED_REPLACED:
        return "feed_replaced";
    }
    return "none";
}

const char *
sim_flaw_name(enum sim_flaw flaw)
{
    static const char *const names[SIM_FLAW_COUNT] = { "duplicate", "disorder", "uncertain" };
    return names[flaw];
}

void
sim_excuses_note(struct sim_excuses *excuses, enum sim_flaw flaw, enum sim_excuse excuse)
{
    excuses->uses[flaw][excuse].deliveries++;
    excuses->uses[flaw][excuse].worlds = 1;
}

void
sim_excuses_add(struct sim_excuses *sum, const struct sim_excuses *part)
{
    EACH_USE(flaw, excuse)
    {
        sum->uses[flaw][excuse].deliveries += part->uses[flaw][excuse].deliveries;
        sum->uses[flaw][excuse].worlds += part->uses[flaw][excuse].worlds;
    }
}

void
sim_excuses_print(const struct sim_excuses *excuses)
{
    EACH_USE(flaw, excuse)
    {
        const struct sim_excuse_use use = excuses->uses[flaw][excuse];
        if (use.deliveries > 0) {
            printf("excused %s %s: %" PRIu64 " deliveries in %" PRIu64 " worlds\n",
                sim_flaw_name(flaw), sim_excuse_name(excuse), use.deliveries, use.worlds);
        }
    }
}
