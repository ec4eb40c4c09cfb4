/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_node.h - the admin pages of mpreg-node: /healthz /readyz /metrics /v1/status …; the list is in admin_node.c.
 */
#ifndef ADMIN_ADMIN_NODE_H
#define ADMIN_ADMIN_NODE_H

#include "admin/admin.h"
#include "admin/common/admin_monitor.h"
#include "admin/common/history_route.h"
#include "node/node.h"

struct admin_node {
    struct admin admin;
    struct node *node;
    const struct workers *workers; /* NULL: it has none */
    struct admin_history history;
    struct admin_monitor monitor;
};

/* http_config.on_request; the owner is a struct admin_node whose `node` is set. */
void admin_node_serve(
    void *owner, const struct http_request *request, struct http_response *response);

/* After each step of the node: its numbers for /v1/history, when they are due. */
void admin_node_note_history(struct admin_node *admin, struct instant now);
void admin_node_serve_history(void *self, const struct admin_call *call);
void admin_node_serve_metrics(void *self, const struct admin_call *call);
void admin_node_serve_ready(void *self, const struct admin_call *call);

/* admin_node_monitor.c: after the node is there. */
void admin_node_begin_monitor(struct admin_node *admin);

#endif
