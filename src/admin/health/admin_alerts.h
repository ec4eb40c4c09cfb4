/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_alerts.h - alerts of a bridge: its configuration's rules are judged every second, by the numbers that all other
 * pages show. alerts/alert_book.h keeps what is found, alerts/alert_sender.h tells a webhook of it.
 */
#ifndef ADMIN_HEALTH_ADMIN_ALERTS_H
#define ADMIN_HEALTH_ADMIN_ALERTS_H

#include "admin/alerts/alert_book.h"
#include "admin/alerts/alert_sender.h"
#include "admin/common/admin_metrics.h"
#include "admin/federation/admin_silences.h"
#include "admin/health/findings.h"
#include "config/config_alerts.h"
#include "host/loop/runtime_certificates.h"

struct admin_bridge;

#define ADMIN_ALERTS_ROUND_NS (UINT64_C(1) * SEC_NS)

/* A round passes over all links. A hub does so in slices, so that its calls do not wait for the whole round. */
#define ADMIN_ALERTS_SLICE_LINKS    64u
#define ADMIN_ALERTS_SLICE_PAUSE_NS (10 * MS_NS)

struct admin_alerts {
    struct alert_book book;
    struct alert_sender sender;
    const struct config_alerts *config;
    void (*judge_state)(struct admin_bridge *admin, struct now now); /* of the records; or NULL */
    struct instant due; /* of the next slice or round */
    struct instant round_began_at;
    uint64_t rounds_ended;
    bool is_round_open;
    uint32_t next_link; /* of that round */
    bool is_outdated;   /* the configuration has changed since the last round */
    struct findings findings;
    struct admin_silences silences;
};

/* `config` lives until admin_alerts_follow() is given another one; `admin` has its name and federation. */
void admin_alerts_begin(struct admin_bridge *admin, const struct config_alerts *config,
    const struct beside *beside, struct log *log);
void admin_alerts_follow(struct admin_alerts *alerts, const struct config_alerts *config);

/* After each step of the bridge. */
void admin_alerts_notice(struct admin_bridge *admin, struct now now);

/* Run the next slice now, even if it is not due. After a start or a reload, run a whole round. */
void admin_alerts_advance(struct admin_bridge *admin, struct now now);

/* Continue the open round, or begin one. It stays open if it has visited `link_count` links, or many functions. UINT32_MAX ends it. */
void admin_alerts_run_slice(struct admin_bridge *admin, struct now now, uint32_t link_count);

/* A whole round at once, also of the findings. */
void admin_alerts_run_round(struct admin_bridge *admin, struct now now);

/* A round at once if the configuration has changed since the last one, whose findings may name a removed link. */
void admin_alerts_refresh(struct admin_bridge *admin, struct now now);

/* After the loop. */
void admin_alerts_end(struct admin_alerts *alerts);

/* admin_alerts_siblings.c: the member "sends" of /v1/partners, {key of an alert: [whether it has been sent, when it has fired in ms, the hashes of its items]}. */
json_t *admin_alerts_list_sent(const struct admin_alerts *alerts);
bool admin_alerts_is_sent_by_sibling(const struct alert_sender *sender, const struct alert *alert);
/* Whether this bridge has a webhook, and the sibling does not send its alert to it. */
bool admin_alerts_misses_webhook(const struct admin_alerts *alerts,
    const struct sibling_view *sibling, const struct alert_fault *fault);

/* /v1/alerts; `self` is a struct admin_bridge. */
void admin_alerts_serve(void *self, const struct admin_call *call);

void admin_alerts_add_metrics(struct admin_metrics *metrics, const struct admin_alerts *alerts);

#endif
