/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_ports.c - does the bridge run? If not, is there room for it? And the addresses that it connects to. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <netdb.h>
#include <sys/socket.h>

#include "admin/common/admin_json.h"
#include "config/config_tls_warnings.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_socket.h"
#include "ctl/doctor/ctl_doctor.h"

#define SEED_TIMEOUT_NS (3 * SEC_NS)

/* ---- The own ports ---- */

/* false: it is not free. */
static bool
look_at_listener(struct doctor *doctor, const char *key, const struct value_address *address)
{
    char help[128];
    if (address->port == 0) {
        return true;
    }
    int result = ctl_socket_try_listen(address);
    (void)snprintf(help, sizeof(help),
        result == EADDRINUSE      ? "which program has it: ss -ltnp 'sport = :%u'"
        : result == EADDRNOTAVAIL ? "write an address of this host: ip address (port %u)"
                                  : "choose another port than %u",
        (unsigned)address->port);
    if (result == 0) {
        doctor_find(doctor, DOCTOR_OK, NULL, "%s: %s port %u is free", key, address->host,
            (unsigned)address->port);
    } else {
        doctor_find(doctor, DOCTOR_FAULT, help, "%s: cannot listen on %s port %u: %s", key,
            address->host, (unsigned)address->port, strerror(result));
    }
    return result == 0;
}

/* ---- The running bridge ---- */

void
doctor_find_running(struct doctor *doctor)
{
    doctor_begin(doctor, "ports");
    struct reason refusal = { "" };
    doctor->ctl->refusal = &refusal;
    json_t *status = doctor_ask(doctor, "/v1/status");
    doctor->ctl->refusal = NULL;
    if (status == NULL && refusal.text[0] != '\0') {
        doctor_find(doctor, DOCTOR_FAULT, NULL,
            "a program runs at the admin address, but cannot be asked: %s", refusal.text);
        doctor->is_blocked = true;
    }
    const struct value_address *admin = &doctor->config->admin.listen;
    if (status == NULL && !doctor->is_blocked && doctor->ctl->admin == NULL && admin->port != 0 &&
        ctl_socket_try_listen(admin) == EADDRINUSE) {
        struct reason help;
        reason_set(&help, "if it is this bridge, it is frozen or overloaded: systemctl restart %s",
            ctl_local_service_name(doctor->config).text);
        doctor_find(doctor, DOCTOR_FAULT, help.text,
            "a program has the admin address, but does not answer");
    }
    if (status != NULL && ctl_local_is_ours(doctor->config, status)) {
        json_t *links = doctor_ask(doctor, "/v1/links");
        doctor->status = status;
        doctor->links = json_incref(ctl_at(links, "links"));
        json_decref(links);
        return;
    }
    /* With --admin the answer says nothing about this host's ports. */
    if (status != NULL && doctor->ctl->admin == NULL) {
        doctor_find(doctor, DOCTOR_FAULT, NULL, "%s",
            ctl_local_describe_other(doctor->config, status).text);
        doctor->is_blocked = true;
    }
    json_decref(status);
}

/* ---- The own cluster ---- */

/* As a client: a reference server logs a traceback for a connection without a WebSocket handshake. false: nobody of our cluster answers. */
static bool
look_at_seed(struct doctor *doctor, const struct value_url *seed)
{
    struct ctl_ask ask;
    doctor_prepare_ask(doctor, &ask, seed, dialect_label_text(BUILT_IN_CLUSTER_MAP));
    ask.timeout_ns = SEED_TIMEOUT_NS;
    enum ctl_ask_result result = ctl_ask(&ask);
    json_t *map = result == CTL_ASK_VALUE ? admin_parse(ask.value) : NULL;
    const char *cluster_id = ctl_text(map, "cluster_id");
    bool answers = result == CTL_ASK_VALUE || result == CTL_ASK_FAILURE;
    if (ask.is_turned_away) {
        doctor_report_turned_away(doctor, seed->text);
    } else if (!answers) {
        const char *after_url = ask.reason.text + strcspn(ask.reason.text, " ");
        struct reason cause;
        bool may_be_refused =
            seed->secure && !config_tls_check_cluster_chain(&doctor->config->cluster, &cause);
        doctor_find(doctor, DOCTOR_WARNING,
            may_be_refused ? "start that node; if it runs, it may be that it refuses the "
                             "certificate of `cluster.tls`: see certificates, below"
                           : "start that node, or correct `cluster.seeds` and `cluster.tls`: "
                             "docs/tasks/seeds.md",
            "%s the seed %s:%s", seed->secure ? "cannot ask" : "nobody answers at", seed->text,
            after_url);
    } else if (cluster_id[0] != '\0' &&
               strcmp(cluster_id, doctor->config->cluster.cluster_id) != 0) {
        struct reason help;
        reason_set(&help, "set cluster.cluster_id to %s", cluster_id);
        if (doctor->status != NULL) {
            reason_set(&help, "replace it in cluster.seeds: docs/tasks/seeds.md");
        }
        answers = false;
        doctor_find(doctor, DOCTOR_WARNING, help.text, "the seed %s has the cluster_id %s",
            seed->text, cluster_id);
    } else {
        doctor_find(doctor, DOCTOR_OK, NULL, "the node %s answers", seed->text);
        if (dialect_habits(ask.dialect)->qualifies_names) {
            doctor_check_namespace(doctor, seed);
        }
    }
    json_decref(map);
    ctl_ask_destroy(&ask);
    return answers;
}

static void
look_at_seeds(struct doctor *doctor)
{
    const struct config_cluster *cluster = &doctor->config->cluster;
    if (cluster->seed_count == 0) {
        doctor_find(doctor, DOCTOR_WARNING,
            "name some nodes under `cluster.seeds`, unless all nodes have this bridge as a seed",
            "the bridge connects to no node of its cluster");
    }
    bool has_way_in = cluster->seed_count == 0 || doctor->config->state_dir != NULL;
    for (size_t i = 0; i < cluster->seed_count; i++) {
        bool has_finding = false;
        CTL_EACH (missing, ctl_at(doctor->status, "cluster.missing_seeds")) {
            has_finding = has_finding || ctl_is(missing, "url", cluster->seeds[i].text);
        }
        if (!has_finding) {
            has_way_in |= look_at_seed(doctor, &cluster->seeds[i]);
        }
    }
    bool is_connected = false;
    CTL_EACH (node, ctl_at(doctor->status, "cluster.nodes")) {
        is_connected = is_connected || ctl_is(node, "state", "up");
    }
    if (is_connected && !has_way_in) {
        doctor_find(doctor, DOCTOR_WARNING,
            "replace the seeds, or set state_dir: docs/tasks/seeds.md",
            "no seed answers, and without state_dir the bridge remembers no member: after a "
            "restart it would not find its cluster");
    }
}

static size_t
count_members_without_bridges(const json_t *cluster)
{
    size_t count = 0;
    CTL_EACH (node, ctl_at(cluster, "nodes")) {
        count +=
            !json_is_true(ctl_at(node, "is_bridge")) && strcmp(ctl_text(node, "state"), "up") == 0;
    }
    return count;
}

static void
look_at_members(struct doctor *doctor)
{
    const json_t *cluster = ctl_at(doctor->status, "cluster");
    if (json_is_true(ctl_at(cluster, "has_servers")) &&
        count_members_without_bridges(cluster) == 1) {
        doctor_find(doctor, DOCTOR_NOTE, NULL,
            "the bridge reaches one MPREG server: a topic published within 0.4 s of its restart "
            "does not cross for 30 s, unless the server has %s in its peers",
            ctl_text(cluster, "url"));
    }
}

void
doctor_look_at_ports(struct doctor *doctor)
{
    const struct config_bridge *config = doctor->config;
    if (doctor->status != NULL) {
        doctor_begin(doctor, "ports");
        doctor_find(
            doctor, DOCTOR_OK, NULL, "bridge %s is running and listening", config->bridge.name);
    } else if (!doctor->is_blocked) {
        bool free = look_at_listener(doctor, "cluster.listen", &config->cluster.listen.address);
        free = look_at_listener(doctor, "link_listen", &config->link_listen) && free;
        free = look_at_listener(doctor, "admin.listen", &config->admin.listen) && free;
        doctor->is_blocked = !free;
        if (free) {
            struct reason help;
            reason_set(&help, "start it: systemctl start %s", ctl_local_service_name(config).text);
            doctor_find(
                doctor, DOCTOR_SKIPPED, help.text, "bridge %s does not run", config->bridge.name);
        }
    }
    look_at_seeds(doctor);
    doctor_look_at_dialects(doctor);
    look_at_members(doctor);
}

/* ---- Names ---- */

static void
look_at_address(struct doctor *doctor, const struct config_link *link, size_t index)
{
    char text[NI_MAXHOST] = "";
    const char *fault = NULL;
    const struct value_address *address = &link->connect[index];
    struct addrinfo *found = ctl_socket_resolve(address, 0, &fault);
    if (found == NULL) {
        doctor_find(doctor, DOCTOR_FAULT,
            "correct `connect`, or add the name to the DNS or to /etc/hosts",
            "link %s: the name %s does not resolve: %s", link->name, address->host, fault);
        return;
    }
    (void)getnameinfo(
        found->ai_addr, found->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST);
    doctor_find(doctor, DOCTOR_OK, NULL, "link %s: %s is %s", link->name, address->host, text);
    freeaddrinfo(found);
}

void
doctor_look_at_names(struct doctor *doctor)
{
    doctor_begin(doctor, "names");
    for (size_t i = 0; i < doctor->config->link_count; i++) {
        const struct config_link *link = &doctor->config->links[i];
        /* A proxy resolves the names itself. */
        for (size_t j = 0; link->proxy == NULL && j < link->connect_count; j++) {
            if (!config_is_numeric(link->connect[j].host)) {
                look_at_address(doctor, link, j);
            }
        }
    }
}
