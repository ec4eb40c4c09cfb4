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
#include "host/loop/runtime_state.h"
#include "host/tls/tls_peer.h"

#define SETTLE_MS     1000u
#define REMIND_MS     (3600u * 1000u)
#define FILES_MAX     7u /* watch_all() */
#define EXPIRY_ADVICE "issue a new one; it is used as soon as it is in its file"

/* The texts are the keeper's own: a configuration may go while the thread reads. */
struct link_files {
    struct tls_settings settings;
    char *texts; /* NULL: there are none */
    size_t size;
};

struct runtime_keeper {
    struct runtime *runtime;
    struct tls_context *links; /* in use; NULL: there are none */
    struct ssl_ctx_st *cluster;
    struct link_files link_files;
    struct link_files next_files; /* from the next look on */
    struct ws_tls cluster_files;
    void *owner;
    void (*on_links_renewed)(void *owner, const struct tls_context *tls, bool own);
    struct file_watches watches;
    struct file_watch watched[FILES_MAX];
    uv_timer_t settle;
    uv_timer_t remind;
    bool reads;       /* the thread is at work, and `fresh…` and `faults` are its own */
    bool again;       /* something changed meanwhile */
    struct wall told; /* of what ends soon */
    struct tls_context *fresh_links;
    struct ssl_ctx_st *fresh_cluster;
    struct reason faults[RUNTIME_CERTIFICATE_USE_COUNT]; /* "": none */
    struct reason shown[RUNTIME_CERTIFICATE_USE_COUNT];  /* of the last look that is over */
};

const char *
runtime_certificate_use_name(enum runtime_certificate_use use)
{
    switch (use) {
    case RUNTIME_CERTIFICATE_LINKS:
        return "links";
    case RUNTIME_CERTIFICATE_CLUSTER:
        return "cluster";
    }
    return "unknown";
}

static struct ssl_ctx_st *
read_cluster(const struct ws_tls *tls, struct reason *reason)
{
    const struct tls_peer_files files = {
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
    return tls_peer_context_create(&files, reason);
}

/* ---- What is in use ---- */

void
runtime_list_certificates(
    const struct runtime *runtime, enum runtime_certificate_use use, tls_visit visit, void *owner)
{
    const struct runtime_keeper *keeper = runtime->keeper;
    if (keeper == NULL) {
        return;
    }
    if (use == RUNTIME_CERTIFICATE_LINKS && keeper->links != NULL) {
        tls_context_list(keeper->links, visit, owner);
    } else if (use == RUNTIME_CERTIFICATE_CLUSTER && keeper->cluster != NULL) {
        tls_list_context(keeper->cluster, visit, owner);
    }
}

const char *
runtime_certificates_fault(const struct runtime *runtime, enum runtime_certificate_use use)
{
    const struct runtime_keeper *keeper = runtime->keeper;
    return keeper == NULL || keeper->shown[use].text[0] == '\0' ? NULL : keeper->shown[use].text;
}

struct reminder {
    const struct runtime_keeper *keeper;
    enum runtime_certificate_use use;
    struct wall now;
};

static void
warn_of_end(void *owner, const struct tls_item *item)
{
    const struct reminder *reminder = owner;
    struct log *log = reminder->keeper->runtime->config.log;
    if (!tls_must_warn(item->end, reminder->keeper->told, reminder->now)) {
        return;
    }
    int64_t days = tls_days_left(item->end, reminder->now);
    LOG_WARN(log, days < 0 ? "certificate.expired" : "certificate.expires",
        LOG_TEXT("use", runtime_certificate_use_name(reminder->use)),
        LOG_TEXT("kind", tls_item_kind_name(item->kind)),
        LOG_TEXT("name", item->subject[0] == '\0' ? item->issuer : item->subject),
        LOG_TEXT("serial", item->serial), LOG_U64("days_left", days < 0 ? 0 : (uint64_t)days),
        LOG_TEXT("advice", EXPIRY_ADVICE));
}

static void
remind(struct runtime_keeper *keeper)
{
    struct reminder reminder = { .keeper = keeper, .now = runtime_now(keeper->runtime).wall };
    for (uint32_t use = 0; use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        reminder.use = (enum runtime_certificate_use)use;
        runtime_list_certificates(keeper->runtime, reminder.use, warn_of_end, &reminder);
    }
    keeper->told = reminder.now;
}

static void
on_remind(uv_timer_t *timer)
{
    remind(timer->data);
}

/* ---- Reading ---- */

static void
read_files(void *self)
{
    struct runtime_keeper *keeper = self;
    struct wall now = log_sink_now().wall;
    if (keeper->links != NULL) {
        keeper->fresh_links = tls_context_create(
            &keeper->link_files.settings, now, &keeper->faults[RUNTIME_CERTIFICATE_LINKS]);
    }
    if (keeper->cluster != NULL) {
        keeper->fresh_cluster =
            read_cluster(&keeper->cluster_files, &keeper->faults[RUNTIME_CERTIFICATE_CLUSTER]);
    }
    if (keeper->fresh_cluster != NULL &&
        !tls_peer_is_valid(keeper->fresh_cluster, keeper->cluster_files.cert_file, now,
            &keeper->faults[RUNTIME_CERTIFICATE_CLUSTER])) {
        tls_peer_context_free(keeper->fresh_cluster);
        keeper->fresh_cluster = NULL;
    }
}

static bool
take_links(struct runtime_keeper *keeper)
{
    struct tls_context *fresh = keeper->fresh_links;
    struct tls_context *before = keeper->links;
    keeper->fresh_links = NULL;
    if (fresh == NULL || tls_context_same(fresh, before)) {
        tls_context_unref(fresh);
        return false;
    }
    keeper->links = fresh;
    link_host_set_tls(keeper->runtime->links, fresh);
    if (keeper->on_links_renewed != NULL) {
        keeper->on_links_renewed(keeper->owner, fresh, !tls_context_same_own(fresh, before));
    }
    tls_context_unref(before);
    return true;
}

static bool
take_cluster(struct runtime_keeper *keeper)
{
    const struct runtime *runtime = keeper->runtime;
    struct ssl_ctx_st *fresh = keeper->fresh_cluster;
    struct reason *fault = &keeper->faults[RUNTIME_CERTIFICATE_CLUSTER];
    keeper->fresh_cluster = NULL;
    if (fresh == NULL || tls_list_same(fresh, keeper->cluster) ||
        (runtime->tls_listener != NULL &&
            !ws_listener_renew(runtime->tls_listener, fresh, fault)) ||
        (runtime->tls_dialer != NULL && !ws_dialer_renew(runtime->tls_dialer, fresh, fault))) {
        tls_peer_context_free(fresh);
        return false;
    }
    tls_peer_context_free(keeper->cluster);
    keeper->cluster = fresh;
    return true;
}

struct first {
    bool found;
    struct tls_item item;
};

static void
keep_first(void *owner, const struct tls_item *item)
{
    struct first *first = owner;
    if (!first->found) {
        *first = (struct first){ .found = true, .item = *item };
    }
}

static void
report(struct runtime_keeper *keeper, enum runtime_certificate_use use, bool renewed)
{
    struct log *log = keeper->runtime->config.log;
    const char *name = runtime_certificate_use_name(use);
    struct first first = { .found = false };
    keeper->shown[use] = keeper->faults[use];
    if (keeper->faults[use].text[0] != '\0') {
        LOG_WARN(log, "certificate.refused", LOG_TEXT("use", name),
            LOG_TEXT("reason", keeper->faults[use].text),
            LOG_TEXT("advice", "the ones before stay in use; correct the files"));
    } else if (renewed) {
        runtime_list_certificates(keeper->runtime, use, keep_first, &first);
        LOG_INFO(log, "certificate.renewed", LOG_TEXT("use", name),
            LOG_TEXT("name", first.item.subject), LOG_TEXT("serial", first.item.serial),
            LOG_U64("days_left",
                (uint64_t)tls_days_left(first.item.end, runtime_now(keeper->runtime).wall)));
    }
}

/* ---- Their names ---- */

static bool
copy_files(struct mem *mem, const struct tls_settings *from, struct link_files *to)
{
    *to = (struct link_files){ .settings = *from };
    const char **const texts[] = { &to->settings.cert_file, &to->settings.key_file,
        &to->settings.ca_file, &to->settings.crl_file, &to->settings.identity,
        &to->settings.federation, &to->settings.bridge };
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        to->size += *texts[i] == NULL ? 0 : strlen(*texts[i]) + 1;
    }
    to->texts = mem_take(mem, to->size);
    char *next = to->texts;
    for (size_t i = 0; next != NULL && i < COUNT_OF(texts); i++) {
        if (*texts[i] != NULL) {
            size_t size = strlen(*texts[i]) + 1;
            memcpy(next, *texts[i], size);
            *texts[i] = next;
            next += size;
        }
    }
    return to->texts != NULL;
}

static void
drop_files(struct mem *mem, struct link_files *files)
{
    if (files->texts != NULL) {
        mem_give(mem, files->texts, files->size);
    }
    *files = (struct link_files){ .texts = NULL };
}

static void
take_next_files(struct runtime_keeper *keeper)
{
    if (keeper->next_files.texts != NULL) {
        drop_files(keeper->runtime->config.mem, &keeper->link_files);
        keeper->link_files = keeper->next_files;
        keeper->next_files = (struct link_files){ .texts = NULL };
    }
}

/* ---- Looking ---- */

static void look_again(struct runtime_keeper *keeper);

static void
on_read(void *self)
{
    struct runtime_keeper *keeper = self;
    keeper->reads = false;
    if (keeper->runtime->finished) {
        return;
    }
    bool links = take_links(keeper);
    bool cluster = take_cluster(keeper);
    report(keeper, RUNTIME_CERTIFICATE_LINKS, links);
    report(keeper, RUNTIME_CERTIFICATE_CLUSTER, cluster);
    if (links || cluster) {
        keeper->told = (struct wall){ .ns = INT64_MIN };
        remind(keeper);
    }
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
    take_next_files(keeper);
    for (size_t use = 0; use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        keeper->faults[use].text[0] = '\0';
    }
    keeper->reads = runtime_work(keeper->runtime, keeper, read_files, on_read);
    if (!keeper->reads) {
        LOG_WARN(keeper->runtime->config.log, "certificate.refused",
            LOG_TEXT("reason", "no memory to read the files"));
    }
}

static void
on_settled(uv_timer_t *timer)
{
    look_again(timer->data);
}

static void
on_change(void *owner)
{
    struct runtime_keeper *keeper = owner;
    uv_timer_start(&keeper->settle, on_settled, SETTLE_MS, 0);
}

/* ---- Birth and death ---- */

static bool
watch_all(struct runtime_keeper *keeper, struct reason *reason)
{
    const struct tls_settings *links = keeper->next_files.texts == NULL
                                           ? &keeper->link_files.settings
                                           : &keeper->next_files.settings;
    const char *const files[FILES_MAX] = {
        links->cert_file,
        links->key_file,
        links->ca_file,
        links->crl_file,
        keeper->cluster_files.cert_file,
        keeper->cluster_files.key_file,
        keeper->cluster_files.ca_file,
    };
    return file_watches_set(
        &keeper->watches, files, COUNT_OF(files), !keeper->runtime->started, reason);
}

static void
start_handles(struct runtime_keeper *keeper)
{
    uv_loop_t *loop = &keeper->runtime->loop;
    CHECK(uv_timer_init(loop, &keeper->settle) == 0);
    CHECK(uv_timer_init(loop, &keeper->remind) == 0);
    keeper->settle.data = keeper;
    keeper->remind.data = keeper;
    keeper->watches = (struct file_watches){ .loop = loop,
        .items = keeper->watched,
        .max = FILES_MAX,
        .owner = keeper,
        .on_change = on_change };
    uv_timer_start(&keeper->remind, on_remind, REMIND_MS, REMIND_MS);
}

bool
runtime_keep_certificates(
    struct runtime *runtime, const struct runtime_certificates *config, struct reason *reason)
{
    CHECK(runtime->keeper == NULL);
    if (config->tls == NULL && config->cluster == NULL) {
        return true;
    }
    struct runtime_keeper *keeper = mem_take(runtime->config.mem, sizeof(*keeper));
    if (keeper == NULL) {
        reason_set(reason, "no memory for certificates");
        return false;
    }
    runtime->keeper = keeper;
    keeper->runtime = runtime;
    keeper->owner = config->owner;
    keeper->on_links_renewed = config->on_links_renewed;
    keeper->told = (struct wall){ .ns = INT64_MIN };
    start_handles(keeper);
    if (config->tls != NULL) {
        keeper->links = tls_context_ref(config->tls);
        if (!copy_files(runtime->config.mem, config->links, &keeper->link_files)) {
            reason_set(reason, "no memory for certificates");
            return false;
        }
    }
    if (config->cluster != NULL) {
        keeper->cluster_files = *config->cluster;
        keeper->cluster = read_cluster(config->cluster, reason);
    }
    if ((config->cluster != NULL && keeper->cluster == NULL) || !watch_all(keeper, reason)) {
        return false;
    }
    remind(keeper);
    return true;
}

void
runtime_follow_certificates(struct runtime *runtime, const struct tls_settings *links)
{
    struct runtime_keeper *keeper = runtime->keeper;
    struct reason reason;
    struct link_files next;
    if (keeper == NULL || runtime->finished) {
        return;
    }
    if (keeper->links != NULL && links != NULL && copy_files(runtime->config.mem, links, &next)) {
        drop_files(runtime->config.mem, &keeper->next_files);
        keeper->next_files = next;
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
        uv_close((uv_handle_t *)&keeper->remind, NULL);
    }
}

void
runtime_keeper_free(struct runtime_keeper *keeper)
{
    if (keeper == NULL) {
        return;
    }
    drop_files(keeper->runtime->config.mem, &keeper->link_files);
    drop_files(keeper->runtime->config.mem, &keeper->next_files);
    tls_context_unref(keeper->links);
    tls_context_unref(keeper->fresh_links);
    tls_peer_context_free(keeper->cluster);
    tls_peer_context_free(keeper->fresh_cluster);
    mem_give(keeper->runtime->config.mem, keeper, sizeof(*keeper));
}
