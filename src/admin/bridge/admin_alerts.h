/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_alerts.h - alerts of a bridge: its configuration's rules are judged every second, by the numbers that all other
 * pages show. alerts/alert_book.h keeps what is found, alerts/alert_sender.h tells a webhook of it.
 */
#ifndef ADMIN_ADMIN_ALERTS_H
#define ADMIN_ADMIN_ALERTS_H

#include "admin/alerts/alert_book.h"
#include "admin/alerts/alert_sender.h"
#include "admin/common/admin_metrics.h"
#include "admin/findings/findings.h"
#include "config/config_alerts.h"
#include "host/loop/runtime_certificates.h"

struct admin_bridge;

#define ADMIN_ALERTS_ROUND_NS (UINT64_C(1) * SEC_NS)

struct admin_alerts {
    struct alert_book book;
    struct alert_sender sender;
    const struct config_alerts *config;
    void (*judge_state)(struct admin_bridge *admin, struct now now); /* of the records; or NULL */
    struct instant due;                                              /* of the next round */
    bool is_outdated; /* the configuration has changed since the last round */
    struct findings findings;
};

/* `config` lives until admin_alerts_follow() is given another one; `admin` has its name and federation. */
void admin_alerts_begin(struct admin_bridge *admin, const struct config_alerts *config,
    const struct beside *beside, struct log *log);
void admin_alerts_follow(struct admin_alerts *alerts, const struct config_alerts *config);

/* After each step of the bridge. */
void admin_alerts_notice(struct admin_bridge *admin, struct now now);

/* A round at once, also of the findings. */
void admin_alerts_run_round(struct admin_bridge *admin, struct now now);

/* A round at once if the configuration has changed since the last one, whose findings may name a removed link. */
void admin_alerts_refresh(struct admin_bridge *admin, struct now now);

/* After the loop. */
void admin_alerts_end(struct admin_alerts *alerts);

/* /v1/alerts; `self` is a struct admin_bridge. */
void admin_alerts_serve(void *self, const struct admin_call *call);

void admin_alerts_add_metrics(struct admin_metrics *metrics, const struct admin_alerts *alerts);

#endif
