/* SPDX-License-Identifier: Apache-2.0 */
/* sim_excuses.c - see sim_excuses.h. */
#include "tests/sim/sim_excuses.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/reason.h"

#define DELIVERIES_IN " deliveries in "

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
    }
    return "none";
}

static struct reason
label_of(enum sim_flaw flaw, enum sim_excuse excuse)
{
    struct reason label;
    reason_set(&label, "excused %s %s:", flaw == SIM_FLAW_DUPLICATE ? "duplicate" : "disorder",
        sim_excuse_name(excuse));
    return label;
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
            printf("%s %" PRIu64 DELIVERIES_IN "%" PRIu64 " worlds\n", label_of(flaw, excuse).text,
                use.deliveries, use.worlds);
        }
    }
}

bool
sim_excuses_parse(struct sim_excuses *excuses, const char *line)
{
    EACH_USE(flaw, excuse)
    {
        const struct reason label = label_of(flaw, excuse);
        const char *rest = strstr(line, DELIVERIES_IN);
        if (rest != NULL && strncmp(line, label.text, strlen(label.text)) == 0) {
            excuses->uses[flaw][excuse] = (struct sim_excuse_use){
                .deliveries = strtoull(line + strlen(label.text), NULL, 10),
                .worlds = strtoull(rest + strlen(DELIVERIES_IN), NULL, 10),
            };
            return true;
        }
    }
    return false;
}

bool
sim_excuses_check(const struct sim_excuses *excuses, const struct sim_excuses *ceilings)
{
    bool holds = true;
    EACH_USE(flaw, excuse)
    {
        const struct sim_excuse_use use = excuses->uses[flaw][excuse];
        const struct sim_excuse_use ceiling = ceilings->uses[flaw][excuse];
        bool is_above = use.deliveries > ceiling.deliveries || use.worlds > ceiling.worlds;
        if (use.deliveries != ceiling.deliveries || use.worlds != ceiling.worlds) {
            printf("%s %s %" PRIu64 DELIVERIES_IN "%" PRIu64 " worlds, with a ceiling of %" PRIu64
                   " in %" PRIu64 "\n",
                is_above ? "FAILED:" : "lower the ceiling:", label_of(flaw, excuse).text,
                use.deliveries, use.worlds, ceiling.deliveries, ceiling.worlds);
        }
        holds = holds && !is_above;
    }
    return holds;
}
