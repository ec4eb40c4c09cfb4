/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_certificates.c - files of certificates that change while the program runs.
 *
 * look_again() reads in a thread, on_read() is back on the loop and takes over what is good. Two files that belong together
 * do not change at the same moment, so there is a pause before each look.
 */
#include "host/loop/runtime_certificates.h"

#include <string.h>

#include "host/loop/log_sink.h"
#include "host/loop/memory_trim.h"
#include "host/loop/runtime_state.h"
#include "host/tls/tls_peer.h"

#define SETTLE_MS 1000u
#define CLOCK_MS  1000u
/* watch_all(): four of tls, three of each port, and eight of each link. */
#define FILES_MAX(link_count) (10u + 8u * (link_count))

/* The cluster's or the admin interface's. */
struct port {
    enum runtime_certificate_use use;
    struct tls_peer_files files;
    struct ssl_ctx_st *context; /* NULL: it has no TLS */
    struct tls_expiries expiries;
    struct reason fault; /* "": none */
    /* The thread's, while it reads. */
    struct ssl_ctx_st *fresh;
    struct tls_expiries fresh_expiries;
    struct wall fresh_start; /* the next time at which a certificate in the file becomes valid */
    struct reason fresh_fault;
};

struct runtime_keeper {
    struct runtime *runtime;
    struct runtime_certificates config; /* for its callbacks */
    struct tls_context *links;          /* in use; NULL: there are none */
    struct port ports[2];
    struct file_watches watches;
    uv_timer_t settle;
    uv_timer_t clock;
    struct wall next_start; /* something in the files becomes valid */
    struct wall told;       /* of what ends soon */
    bool reads;             /* the thread is at work */
    bool again;             /* something changed meanwhile */
    /* The thread's, while it reads. */
    struct tls_context *read_links; /* whose files */
    struct tls_context *fresh_links;
    struct wall read_at;
    struct file_watch watched[]; /* watches.max */
};

const char *
runtime_certificate_use_name(enum runtime_certificate_use use)
{
    switch (use) {
    case RUNTIME_CERTIFICATE_LINKS:
        return "links";
    case RUNTIME_CERTIFICATE_CLUSTER:
        return "cluster";
    case RUNTIME_CERTIFICATE_ADMIN:
        return "admin";
    }
    return "unknown";
}

/* ---- What is in use ---- */

const struct tls_context *
runtime_link_certificates(const struct runtime *runtime)
{
    return runtime->keeper == NULL ? NULL : runtime->keeper->links;
}

static bool
is_links(const struct runtime *runtime, enum runtime_certificate_use use)
{
    return use == RUNTIME_CERTIFICATE_LINKS && runtime_link_certificates(runtime) != NULL;
}

static const struct port *
find_port(const struct runtime *runtime, enum runtime_certificate_use use)
{
    for (size_t i = 0; runtime->keeper != NULL && i < COUNT_OF(runtime->keeper->ports); i++) {
        const struct port *port = &runtime->keeper->ports[i];
        if (port->context != NULL && port->use == use) {
            return port;
        }
    }
    return NULL;
}

void
runtime_list_certificates(
    const struct runtime *runtime, enum runtime_certificate_use use, tls_visit visit, void *owner)
{
    const struct port *port = find_port(runtime, use);
    if (port != NULL) {
        tls_list_context(port->context, visit, owner);
    } else if (is_links(runtime, use)) {
        tls_context_list(runtime->keeper->links, visit, owner);
    }
}

void
runtime_list_anchors(const struct runtime *runtime, tls_visit_anchor visit, void *owner)
{
    link_host_list_anchors(runtime->links, visit, owner);
}

void
runtime_list_outdated(const struct runtime *runtime, tls_visit_peer visit, void *owner)
{
    if (is_links(runtime, RUNTIME_CERTIFICATE_LINKS)) {
        link_host_list_outdated(runtime->links, visit, owner);
    }
}

void
runtime_list_expiries(const struct runtime *runtime, enum runtime_certificate_use use,
    tls_visit_expiry visit, void *owner)
{
    const struct port *port = find_port(runtime, use);
    if (port != NULL) {
        tls_expiries_list(&port->expiries, NULL, false, visit, owner);
    } else if (is_links(runtime, use)) {
        link_host_list_expiries(runtime->links, visit, owner);
    }
}

const char *
runtime_certificates_fault(const struct runtime *runtime, enum runtime_certificate_use use)
{
    const struct port *port = find_port(runtime, use);
    if (port != NULL && port->fault.text[0] != '\0') {
        return port->fault.text;
    }
    return is_links(runtime, use) ? tls_context_fault(runtime->keeper->links) : NULL;
}

/* ---- The log ---- */

struct reminder {
    struct log *log;
    enum runtime_certificate_use use;
    struct wall told;
    struct wall now;
    const struct tls_context *links;  /* the present certificates of the links */
    const struct tls_context *before; /* those that they have replaced; NULL: unknown */
};

static struct reminder
first_reminder(const struct runtime *runtime, enum runtime_certificate_use use)
{
    return (struct reminder){ .log = runtime->config.log,
        .use = use,
        .told = { .ns = INT64_MIN },
        .now = runtime_now(runtime).wall };
}

static void
warn_of_end(void *owner, const struct tls_expiry *item)
{
    const struct reminder *reminder = owner;
    if (!tls_must_warn(item->start, item->end, reminder->told, reminder->now)) {
        return;
    }
    int64_t days = tls_days_left(item->end, reminder->now);
    LOG_WARN(reminder->log, days < 0 ? "certificate.expired" : "certificate.expires",
        LOG_TEXT("use", runtime_certificate_use_name(reminder->use)),
        LOG_TEXT("link", item->link == NULL ? "" : item->link),
        LOG_TEXT("kind", tls_item_kind_name(item->kind)), LOG_TEXT("name", item->name),
        LOG_TEXT("serial", item->serial), LOG_U64("days_left", days < 0 ? 0 : (uint64_t)days),
        LOG_TEXT("advice",
            item->kind == TLS_ITEM_REVOCATIONS ? "fetch the authority's new list into crl_file"
            : item->of_peer ? "the connection ends with it, and the link too unless the partner "
                              "has a successor; ask for one"
            : item->kind == TLS_ITEM_AUTHORITY
                ? TLS_AUTHORITY_REMEDY
                : "renew it (mpregctl cert renew; for a node, cert issue --force), or get a new "
                  "one from its issuer; a valid one "
                  "is used as soon as it is in its file"));
}

void
runtime_warn_of_peer(const struct runtime *runtime, const struct link_conn *conn)
{
    struct reminder reminder = first_reminder(runtime, RUNTIME_CERTIFICATE_LINKS);
    tls_expiries_list(link_conn_expiries(conn), link_conn_link(conn), true, warn_of_end, &reminder);
}

void
runtime_report_refusal(
    const struct runtime *runtime, const struct link_failure *failure, bool dialed)
{
    if (runtime->keeper != NULL && runtime->keeper->config.on_peer_refused != NULL) {
        runtime->keeper->config.on_peer_refused(runtime->keeper->config.owner, failure, dialed);
    }
}

void
runtime_report_accepted(
    const struct runtime *runtime, const char *link, const struct link_peer *peer)
{
    LOG_INFO(runtime->config.log, "link.accepted", LOG_TEXT("link", link),
        LOG_SPAN("bridge", peer->bridge), LOG_TEXT("address", peer->address),
        LOG_TEXT("serial", peer->certificate.serial),
        LOG_TEXT("fingerprint", peer->certificate.fingerprint));
    if (runtime->keeper != NULL && runtime->keeper->config.on_peer_accepted != NULL) {
        runtime->keeper->config.on_peer_accepted(runtime->keeper->config.owner, link, peer);
    }
}

static void
remind(struct runtime_keeper *keeper)
{
    struct reminder reminder = first_reminder(keeper->runtime, RUNTIME_CERTIFICATE_LINKS);
    reminder.told = keeper->told;
    for (uint32_t use = 0; use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        reminder.use = (enum runtime_certificate_use)use;
        runtime_list_expiries(keeper->runtime, reminder.use, warn_of_end, &reminder);
    }
    keeper->told = reminder.now;
}

static void
tell_of_renewal(void *owner, const struct tls_expiry *item)
{
    const struct reminder *reminder = owner;
    const struct span link = item->link == NULL ? SPAN_NONE : span_from_text(item->link);
    if (!item->of_peer && item->kind == TLS_ITEM_CERTIFICATE &&
        (reminder->before == NULL ||
            ((link.size == 0 || tls_context_find_link(reminder->before, link) != SIZE_MAX) &&
                !tls_context_same_own(reminder->links, reminder->before, link)))) {
        LOG_INFO(reminder->log, "certificate.renewed",
            LOG_TEXT("use", runtime_certificate_use_name(reminder->use)), LOG_SPAN("link", link),
            LOG_TEXT("name", item->name), LOG_TEXT("serial", item->serial),
            LOG_U64("days_left", (uint64_t)tls_days_left(item->end, reminder->now)));
    }
}

/* `before` is the previous context of the links, or NULL. With it, only the certificates that differ are logged. */
static void
report(struct runtime_keeper *keeper, enum runtime_certificate_use use, bool renewed,
    const struct tls_context *before)
{
    struct reminder reminder = first_reminder(keeper->runtime, use);
    reminder.links = keeper->links;
    reminder.before = before;
    const char *fault = runtime_certificates_fault(keeper->runtime, use);
    if (fault != NULL) {
        LOG_WARN(reminder.log, "certificate.refused",
            LOG_TEXT("use", runtime_certificate_use_name(use)), LOG_TEXT("reason", fault),
            LOG_TEXT("advice", use == RUNTIME_CERTIFICATE_LINKS
                                   ? "the last good contents of that file, if any, stay in use, "
                                     "except as the authorities of a link with its own crl_file"
                                   : "the last good contents of that file, if any, stay in use"));
    }
    if (renewed) {
        runtime_list_expiries(keeper->runtime, use, tell_of_renewal, &reminder);
        keeper->told.ns = INT64_MIN;
    }
}

/* Whether `text` is among the faults of the link in `context`, or is its warning. */
static bool
has_fault(const struct tls_context *context, struct span name, const char *text)
{
    const struct tls_link_faults faults = tls_context_link_faults(context, name);
    const char *warning = tls_context_link_warning(context, name);
    bool has_it = warning != NULL && strcmp(warning, text) == 0;
    for (size_t i = 0; i < faults.count; i++) {
        has_it = has_it || strcmp(faults.texts[i], text) == 0;
    }
    return has_it;
}

static void
report_new_fault(const struct runtime_keeper *keeper, const struct tls_context *before,
    struct span name, const char *text)
{
    if (text != NULL && (before == NULL || !has_fault(before, name, text))) {
        LOG_WARN(keeper->runtime->config.log, "certificate.refused", LOG_TEXT("use", "links"),
            LOG_SPAN("link", name), LOG_TEXT("reason", text),
            LOG_TEXT("advice", "correct the file; only links that use it are affected"));
    }
}

static void
report_link(const struct runtime_keeper *keeper, const struct tls_context *before, struct span name)
{
    const struct tls_link_faults faults = tls_context_link_faults(keeper->links, name);
    for (size_t i = 0; i < faults.count; i++) {
        report_new_fault(keeper, before, name, faults.texts[i]);
    }
    report_new_fault(keeper, before, name, tls_context_link_warning(keeper->links, name));
}

static void
report_sibling_lists(const struct runtime_keeper *keeper, const struct tls_context *before)
{
    const char *warning = tls_context_sibling_warning(keeper->links);
    const char *known = before == NULL ? NULL : tls_context_sibling_warning(before);
    if (warning != NULL && (known == NULL || strcmp(warning, known) != 0)) {
        LOG_WARN(keeper->runtime->config.log, "certificate.refused", LOG_TEXT("use", "links"),
            LOG_TEXT("reason", warning), LOG_TEXT("advice", "only siblings are affected"));
    }
}

/* Log new authorities or revocation lists. A shared file changes many links, so one line names the first and counts them. */
static void
report_trust(const struct runtime_keeper *keeper, const struct tls_context *before)
{
    const struct tls_settings *settings = tls_context_settings(keeper->links);
    struct span first = SPAN_NONE;
    uint64_t count = 0;
    for (size_t i = 0; i < settings->link_count; i++) {
        const struct span name = span_from_text(settings->links[i].name);
        if (tls_context_find_link(before, name) != SIZE_MAX &&
            tls_context_link_fatal_fault(keeper->links, name) == NULL &&
            !span_equal(tls_context_trust_digest(keeper->links, name),
                tls_context_trust_digest(before, name))) {
            first = count++ == 0 ? name : first;
        }
    }
    if (count > 0) {
        LOG_INFO(keeper->runtime->config.log, "certificate.trust_changed", LOG_TEXT("use", "links"),
            LOG_SPAN("link", first), LOG_U64("links", count));
    }
}

/* What is new since `before`, which is NULL at the start. */
static void
report_links(const struct runtime_keeper *keeper, const struct tls_context *before)
{
    struct log *log = keeper->runtime->config.log;
    const struct tls_settings *settings = tls_context_settings(keeper->links);
    struct reason warning;
    for (size_t i = 0; i < settings->link_count; i++) {
        report_link(keeper, before, span_from_text(settings->links[i].name));
    }
    report_sibling_lists(keeper, before);
    if ((before == NULL || !tls_context_mixes_trust(before, &warning)) &&
        tls_context_mixes_trust(keeper->links, &warning)) {
        LOG_WARN(log, "certificate.shared_trust", LOG_TEXT("reason", warning.text),
            LOG_TEXT("advice", "give each link a ca_file with only its partner's authority, and "
                               "its own identity"));
    }
    if ((before == NULL || tls_context_names_itself(before)) &&
        !tls_context_names_itself(keeper->links)) {
        LOG_INFO(log, "certificate.needs_identity", LOG_TEXT("file", settings->cert_file),
            LOG_TEXT("advice", "it does not match tls.identity; partners need one of its names as "
                               "links[].identity"));
    }
}

/* ---- Reading ---- */

struct next_start {
    struct wall now;
    struct wall start;
};

static void
keep_next_start(void *owner, const struct tls_item *item)
{
    struct next_start *next = owner;
    if (item->start.ns > next->now.ns && item->start.ns < next->start.ns) {
        next->start = item->start;
    }
    /* Another version of an authority takes its place. */
    if (item->kind == TLS_ITEM_AUTHORITY && item->end.ns > next->now.ns &&
        item->end.ns < next->start.ns) {
        next->start = item->end;
    }
}

static void
read_port(struct port *port, struct wall now)
{
    struct next_start next = { .now = now, .start = { .ns = INT64_MAX } };
    struct reason ignored;
    bool is_listed = port->files.cert_file != NULL &&
                     tls_list_file(port->files.cert_file, keep_next_start, &next, &ignored);
    port->fresh_start.ns = is_listed ? next.start.ns : INT64_MAX;
    memset(&port->fresh_expiries, 0, sizeof(port->fresh_expiries));
    port->fresh_fault.text[0] = '\0';
    port->fresh = port->context == NULL ? tls_peer_context_create(&port->files, &port->fresh_fault)
                                        : tls_peer_context_renew(
                                              port->context, &port->files, now, &port->fresh_fault);
    if (port->fresh != NULL) {
        tls_list_own_chain(port->fresh, tls_expiries_keep_first, &port->fresh_expiries);
    }
}

static void
read_files(void *self)
{
    struct runtime_keeper *keeper = self;
    keeper->read_at = log_sink_now().wall;
    if (keeper->read_links != NULL) {
        keeper->fresh_links = tls_context_reread(keeper->read_links, keeper->read_at);
    }
    for (size_t i = 0; i < COUNT_OF(keeper->ports); i++) {
        if (keeper->ports[i].context != NULL) {
            read_port(&keeper->ports[i], keeper->read_at);
        }
    }
}

static void
use_links(struct runtime_keeper *keeper, struct tls_context *fresh)
{
    struct tls_context *before = keeper->links;
    tls_context_inherit(fresh, before);
    keeper->links = tls_context_ref(fresh);
    keeper->next_start = tls_context_next_start(fresh);
    link_host_set_tls(keeper->runtime->links, fresh);
    keeper->config.on_links_renewed(keeper->config.owner, fresh, before);
    report(keeper, RUNTIME_CERTIFICATE_LINKS, !tls_context_same(fresh, before), before);
    report_trust(keeper, before);
    report_links(keeper, before);
    tls_context_unref(before);
}

/* The sockets get the same context that the tools list, so a new connection gets what they show. */
static void
use_fresh(const struct runtime *runtime, struct port *port)
{
    bool is_admin = port->use == RUNTIME_CERTIFICATE_ADMIN;
    tls_peer_context_free(port->context);
    port->context = port->fresh;
    port->expiries = port->fresh_expiries;
    port->fresh = NULL;
    if (is_admin && runtime->tls_admin != NULL) {
        http_server_renew(runtime->tls_admin, port->context);
    }
    if (!is_admin && runtime->tls_listener != NULL) {
        ws_listener_renew(runtime->tls_listener, port->context);
    }
    if (!is_admin && runtime->tls_dialer != NULL) {
        ws_dialer_renew(runtime->tls_dialer, port->context);
    }
}

/* The files are read again when a certificate of the port becomes valid. */
static void
schedule_port(struct runtime_keeper *keeper, const struct port *port)
{
    if (port->fresh_start.ns < keeper->next_start.ns) {
        keeper->next_start = port->fresh_start;
    }
}

static void
take_port(struct runtime_keeper *keeper, struct port *port)
{
    schedule_port(keeper, port);
    port->fault = port->fresh_fault;
    bool is_usable = port->fresh != NULL;
    bool renewed = is_usable && !tls_list_same_own(port->fresh, port->context);
    if (is_usable && !tls_list_same_trust(port->fresh, port->context)) {
        LOG_INFO(keeper->runtime->config.log, "certificate.trust_changed",
            LOG_TEXT("use", runtime_certificate_use_name(port->use)));
        /* The new authorities may end soon. */
        keeper->told.ns = INT64_MIN;
    }
    if (is_usable) {
        use_fresh(keeper->runtime, port);
    }
    report(keeper, port->use, renewed, NULL);
}

/* ---- Looking ---- */

static void look_again(struct runtime_keeper *keeper);

/* The clock tries again. */
static void
report_memory(struct runtime_keeper *keeper)
{
    keeper->next_start.ns = 0;
    LOG_WARN(keeper->runtime->config.log, "certificate.refused",
        LOG_TEXT("reason", "no memory to read the files"));
}

static void
drop_read_links(struct runtime_keeper *keeper)
{
    tls_context_unref(keeper->read_links);
    tls_context_unref(keeper->fresh_links);
    keeper->read_links = NULL;
    keeper->fresh_links = NULL;
}

static void
on_read(void *self)
{
    struct runtime_keeper *keeper = self;
    keeper->reads = false;
    if (keeper->runtime->finished) {
        return;
    }
    /* After a reload in the meantime, these are the files of the old links. */
    bool is_current = keeper->links != NULL && keeper->read_links == keeper->links;
    if (is_current && keeper->fresh_links == NULL) {
        report_memory(keeper);
    } else if (is_current) {
        use_links(keeper, keeper->fresh_links);
    }
    drop_read_links(keeper);
    for (size_t i = 0; i < COUNT_OF(keeper->ports); i++) {
        if (keeper->ports[i].context != NULL) {
            take_port(keeper, &keeper->ports[i]);
        }
    }
    /* Each thread of the pool has a heap of its own, which would keep the memory of the replaced revocation lists. */
    memory_trim();
    remind(keeper);
    if (keeper->again) {
        look_again(keeper);
    }
}

static void
look_again(struct runtime_keeper *keeper)
{
    keeper->again = keeper->reads;
    if (keeper->reads || keeper->runtime->finished) {
        return;
    }
    keeper->next_start.ns = INT64_MAX;
    keeper->read_links = keeper->links == NULL ? NULL : tls_context_ref(keeper->links);
    keeper->reads = runtime_work(keeper->runtime, keeper, read_files, on_read);
    if (!keeper->reads) {
        drop_read_links(keeper);
        report_memory(keeper);
    }
}

static void
on_settled(uv_timer_t *timer)
{
    look_again(timer->data);
}

/* A pause that has begun is not prolonged: one partner's files that keep changing must not delay another's revocation. */
static void
on_change(void *owner)
{
    struct runtime_keeper *keeper = owner;
    if (uv_is_active((uv_handle_t *)&keeper->settle) == 0) {
        uv_timer_start(&keeper->settle, on_settled, SETTLE_MS, 0);
    }
}

/* Dates are compared with the wall clock, which may step, so no timer is set for them. */
static void
on_clock(uv_timer_t *timer)
{
    struct runtime_keeper *keeper = timer->data;
    struct now now = runtime_now(keeper->runtime);
    bool was_set_back = !keeper->reads && now.wall.ns < keeper->read_at.ns;
    if (now.wall.ns >= keeper->next_start.ns || was_set_back) {
        look_again(keeper);
    }
    remind(keeper);
    if (keeper->links != NULL) {
        link_host_end_expired(
            keeper->runtime->links, now, keeper->config.on_peer_expired, keeper->config.owner);
    }
}

/* ---- Birth and death ---- */

static bool
watch_all(struct runtime_keeper *keeper, struct reason *reason)
{
    const struct tls_settings none = { .cert_file = NULL };
    const struct tls_settings *tls =
        keeper->links == NULL ? &none : tls_context_settings(keeper->links);
    const char *files[FILES_MAX(LINK_LINKS_MAX)] = { tls->cert_file, tls->key_file, tls->ca_file,
        tls->crl_file };
    size_t count = 4;
    CHECK(tls->link_count <= LINK_LINKS_MAX);
    for (size_t i = 0; i < COUNT_OF(keeper->ports); i++) {
        files[count++] = keeper->ports[i].files.cert_file;
        files[count++] = keeper->ports[i].files.key_file;
        files[count++] = keeper->ports[i].files.ca_file;
    }
    for (size_t i = 0; i < tls->link_count; i++) {
        files[count++] = tls->links[i].cert_file;
        files[count++] = tls->links[i].key_file;
        files[count++] = tls->links[i].ca_file;
        files[count++] = tls->links[i].crl_file;
        files[count++] = tls->links[i].wss_ca_file;
        files[count++] = tls->links[i].wss_headers_file;
        files[count++] = tls->links[i].wss_cert_file;
        files[count++] = tls->links[i].wss_key_file;
    }
    return file_watches_set(&keeper->watches, files, count, !keeper->runtime->started, reason);
}

static size_t
keeper_size(uint32_t file_max)
{
    return sizeof(struct runtime_keeper) + file_max * sizeof(struct file_watch);
}

static void
start_handles(struct runtime_keeper *keeper, uint32_t file_max)
{
    uv_loop_t *loop = &keeper->runtime->loop;
    CHECK(uv_timer_init(loop, &keeper->settle) == 0);
    CHECK(uv_timer_init(loop, &keeper->clock) == 0);
    keeper->settle.data = keeper;
    keeper->clock.data = keeper;
    keeper->watches = (struct file_watches){ .loop = loop,
        .items = keeper->watched,
        .max = file_max,
        .owner = keeper,
        .on_change = on_change };
    uv_timer_start(&keeper->clock, on_clock, CLOCK_MS, CLOCK_MS);
}

static bool
open_port(struct runtime_keeper *keeper, struct port *port, enum runtime_certificate_use use,
    const struct ws_tls *tls, struct reason *reason)
{
    if (tls == NULL) {
        return true;
    }
    port->use = use;
    port->files = (struct tls_peer_files){
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
    read_port(port, runtime_now(keeper->runtime).wall);
    schedule_port(keeper, port);
    if (port->fresh == NULL) {
        *reason = port->fresh_fault;
        return false;
    }
    use_fresh(keeper->runtime, port);
    return true;
}

bool
runtime_keep_certificates(
    struct runtime *runtime, const struct runtime_certificates *config, struct reason *reason)
{
    CHECK(runtime->keeper == NULL);
    if (config->tls == NULL && config->cluster == NULL && config->admin == NULL) {
        return true;
    }
    uint32_t file_max = FILES_MAX(config->tls == NULL ? 0 : LINK_LINKS_MAX);
    struct runtime_keeper *keeper = mem_take(runtime->config.mem, keeper_size(file_max));
    if (keeper == NULL) {
        reason_set(reason, "no memory for certificates");
        return false;
    }
    runtime->keeper = keeper;
    keeper->runtime = runtime;
    keeper->config = *config;
    keeper->told.ns = INT64_MIN;
    keeper->next_start.ns = INT64_MAX;
    start_handles(keeper, file_max);
    if (config->tls != NULL) {
        keeper->links = tls_context_ref(config->tls);
        keeper->next_start = tls_context_next_start(config->tls);
        report(keeper, RUNTIME_CERTIFICATE_LINKS, false, NULL);
        report_links(keeper, NULL);
    }
    if (!open_port(
            keeper, &keeper->ports[0], RUNTIME_CERTIFICATE_CLUSTER, config->cluster, reason) ||
        !open_port(keeper, &keeper->ports[1], RUNTIME_CERTIFICATE_ADMIN, config->admin, reason) ||
        !watch_all(keeper, reason)) {
        return false;
    }
    remind(keeper);
    return true;
}

void
runtime_follow_certificates(struct runtime *runtime, struct tls_context *links)
{
    struct runtime_keeper *keeper = runtime->keeper;
    struct reason reason;
    if (keeper == NULL || runtime->finished) {
        return;
    }
    if (keeper->links != NULL && links != NULL) {
        use_links(keeper, links);
    }
    look_again(keeper);
    if (!watch_all(keeper, &reason)) {
        LOG_WARN(runtime->config.log, "config.not_watched", LOG_TEXT("reason", reason.text));
    }
}

void
runtime_keeper_stop(struct runtime_keeper *keeper)
{
    if (keeper != NULL) {
        file_watches_close(&keeper->watches);
        uv_close((uv_handle_t *)&keeper->settle, NULL);
        uv_close((uv_handle_t *)&keeper->clock, NULL);
    }
}

void
runtime_keeper_free(struct runtime_keeper *keeper)
{
    if (keeper == NULL) {
        return;
    }
    drop_read_links(keeper);
    tls_context_unref(keeper->links);
    for (size_t i = 0; i < COUNT_OF(keeper->ports); i++) {
        tls_peer_context_free(keeper->ports[i].context);
        tls_peer_context_free(keeper->ports[i].fresh);
    }
    mem_give(keeper->runtime->config.mem, keeper, keeper_size(keeper->watches.max));
}

/* ---- Siblings ---- */

static struct ssl_st *
create_sibling_session(void *owner, bool dials)
{
    const struct runtime_keeper *keeper = ((const struct runtime *)owner)->keeper;
    return keeper == NULL || keeper->links == NULL
               ? NULL
               : tls_session_create_sibling(keeper->links, dials ? TLS_ROLE_DIAL : TLS_ROLE_ACCEPT);
}

bool
runtime_open_siblings(
    struct runtime *runtime, const struct ws_events *events, struct reason *reason)
{
    const struct ws_dialer_config config = { .service = { runtime, create_sibling_session },
        .events = *events };
    runtime->sibling_dialer = ws_dialer_open(runtime->ws, &config, reason);
    ws_listener_add_service(runtime->listener, runtime->sibling_dialer);
    return runtime->sibling_dialer != NULL;
}

struct ws_dial *
runtime_dial_sibling(const struct runtime *runtime, const char *url, void *user)
{
    return runtime_dial_url(runtime->finished ? NULL : runtime->sibling_dialer, span_from_text(url),
        (struct ws_dial_config){ .user = user });
}
