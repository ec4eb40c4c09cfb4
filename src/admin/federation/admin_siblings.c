/* SPDX-License-Identifier: Apache-2.0 */
/* admin_siblings.c - see admin_siblings.h. */
#include "admin/federation/admin_siblings.h"

#include <stdlib.h>

#include "admin/common/expected_siblings.h"
#include "admin/views/admin_bridge.h"
#include "config/config_bridge.h"
#include "host/link/link_remedy.h"

#define ROUND_NS (5 * SEC_NS)

/* While the links wait for the siblings' answers. */
#define START_ROUND_NS (100 * MS_NS)

/* How long an absent bridge stays known. Any member can claim to be a bridge, so an unproven one goes sooner. */
#define PROVEN_NS   (UINT64_C(7) * 86400 * SEC_NS)
#define UNPROVEN_NS (UINT64_C(3600) * SEC_NS)

/* The cluster lists a bridge's former URL until that descriptor expires. */
#define FORMER_URL_NS  CATALOG_TOMBSTONE_NS
#define FORMER_URL_MAX 16u

/* ---- Known bridges ---- */

static bool
is_proven(const json_t *entry)
{
    return json_is_true(json_object_get(entry, "proven"));
}

/* Whether it is no sibling, but a partner's bridge that has got into our cluster. */
static bool
is_of_partner(const json_t *entry)
{
    return json_object_get(entry, "partner") != NULL;
}

static bool
has_answered(const json_t *entry)
{
    return json_object_get(entry, "partners") != NULL;
}

/* The members of an answer that /v1/siblings does not show. `answer` may be NULL. */
static void
set_unlisted(struct admin_sibling *sibling, const json_t *answer)
{
    json_decref(sibling->error_messages);
    json_decref(sibling->flows);
    sibling->error_messages = json_incref(json_object_get(answer, "error_messages"));
    sibling->flows = json_incref(json_object_get(answer, "flows"));
}

static void
set_fault(struct admin_sibling *sibling, const char *fault)
{
    json_t *entry = sibling->entry;
    set_unlisted(sibling, NULL);
    (void)json_object_del(entry, "partners");
    (void)json_object_del(entry, "shares_blocks");
    (void)json_object_del(entry, "unshares");
    (void)json_object_del(entry, "findings");
    (void)json_object_del(entry, "carries");
    (void)json_object_del(entry, "has_provider");
    (void)json_object_del(entry, "sends");
    (void)json_object_del(entry, "runs");
    (void)json_object_del(entry, "silences");
    (void)json_object_del(entry, "older_hubs");
    (void)json_object_del(entry, "distrusted");
    (void)json_object_set_new(entry, "error", admin_string(fault));
    sibling->refusal = (struct sibling_refusal){ .cause = CONN_CAUSE_NONE };
}

static void
forget(struct admin_sibling *sibling)
{
    sibling_request_end(&sibling->request);
    json_decref(sibling->entry);
    json_decref(sibling->last_partners);
    sibling->entry = sibling->last_partners = NULL;
    set_unlisted(sibling, NULL);
}

/*
 * NULL: no known bridge has this value. A member can claim a URL with the address of a sibling, so `proven` says which of
 * several to prefer.
 */
static struct admin_sibling *
find(struct admin_siblings *siblings, const char *key, struct span value, bool proven)
{
    struct admin_sibling *found = NULL;
    SIBLINGS_EACH (i, siblings) {
        const json_t *entry = siblings->slots[i].entry;
        if (span_equal(admin_get_span(entry, key), value) &&
            (found == NULL || is_proven(entry) == proven)) {
            found = &siblings->slots[i];
        }
    }
    return found;
}

/* Find or add the bridge at `url`. Until it is proven, its URL stands for its name. NULL: no slot is free. */
static struct admin_sibling *
note_seen(struct admin_siblings *siblings, struct span url, struct instant now)
{
    struct admin_sibling *sibling = find(siblings, "url", url, true);
    size_t slash = span_find(url, '/');
    struct span address = slash + 2 < url.size ? span_after(url, slash + 2) : url;
    for (size_t i = 0; sibling == NULL && i < ADMIN_SIBLINGS_MAX; i++) {
        if (siblings->slots[i].entry == NULL) {
            sibling = &siblings->slots[i];
            sibling->entry = json_pack("{s:o,s:o,s:o,s:b,s:s}", "bridge", admin_text(url), "url",
                admin_text(url), "address",
                admin_text(span_part(address, 0, span_find(address, '/'))), "proven", false,
                "error", "it has not been asked yet");
        }
    }
    if (sibling != NULL) {
        sibling->seen_at = now;
    }
    siblings->is_full |= sibling == NULL;
    return sibling;
}

/* Ignore the cluster's descriptors for this URL: those up to the wall time `forgotten_at`, or all if it is JSON false. */
static void
add_former_url(
    struct admin_siblings *siblings, const char *url, json_t *forgotten_at, struct instant now)
{
    if (siblings->former_urls == NULL) {
        siblings->former_urls = json_object();
    }
    if (json_object_size(siblings->former_urls) >= FORMER_URL_MAX) {
        const char *oldest = json_object_iter_key(json_object_iter(siblings->former_urls));
        (void)json_object_del(siblings->former_urls, oldest);
    }
    (void)json_object_set_new(
        siblings->former_urls, url, json_pack("[I,O]", (json_int_t)now.ns, forgotten_at));
}

/* When the bridge at this URL last advertised itself, by its own clock. .ns is 0 if the catalog has no descriptor of it. */
static struct wall
advertised_at(const struct admin_bridge *admin, struct span url)
{
    const struct catalog_node *node =
        catalog_find_node(member_catalog(bridge_member(admin->bridge)), url);
    return node != NULL && node->described ? node->descriptor.advertised_at : (struct wall){ 0 };
}

static bool
is_former_url(const struct admin_bridge *admin, struct span url)
{
    const json_t *former =
        json_object_getn(admin->siblings.former_urls, (const char *)url.data, url.size);
    const json_t *forgotten_at = json_array_get(former, 1);
    return json_is_integer(forgotten_at)
               ? advertised_at(admin, url).ns <= json_integer_value(forgotten_at)
               : former != NULL;
}

static void
expire_former_urls(struct admin_siblings *siblings, struct instant now)
{
    const char *url = NULL;
    json_t *former = NULL;
    void *next = NULL;
    json_object_foreach_safe(siblings->former_urls, next, url, former)
    {
        const struct instant added = { .ns = (uint64_t)json_integer_value(
                                           json_array_get(former, 0)) };
        if (instant_between(added, now) > FORMER_URL_NS) {
            (void)json_object_del(siblings->former_urls, url);
        }
    }
}

json_t *
admin_siblings_list(const struct admin_siblings *siblings)
{
    json_t *list = json_object();
    const char *url = NULL;
    json_t *former = NULL;
    json_object_foreach(siblings->former_urls, url, former)
    {
        (void)json_object_set(list, url, json_array_get(former, 1));
    }
    if (siblings->channel.url != NULL) {
        (void)json_object_set_new(list, siblings->channel.url, json_false());
    }
    SIBLINGS_EACH (i, siblings) {
        const json_t *entry = siblings->slots[i].entry;
        if (!is_of_partner(entry)) {
            (void)json_object_set(list, admin_get_text(entry, "url"),
                is_proven(entry) ? json_object_get(entry, "bridge") : json_null());
        }
    }
    return list;
}

static void
set_proven(json_t *entry, json_t *name)
{
    (void)json_object_set(entry, "bridge", name);
    (void)json_object_set_new(entry, "proven", json_true());
    (void)json_object_del(entry, "partner");
}

void
admin_siblings_restore(struct admin_siblings *siblings, json_t *list, struct instant now)
{
    const char *url = NULL;
    json_t *name = NULL;
    json_object_foreach(list, url, name)
    {
        if (json_is_false(name) || json_is_integer(name)) {
            add_former_url(siblings, url, name, now);
            continue;
        }
        struct admin_sibling *sibling = note_seen(siblings, span_from_text(url), now);
        if (sibling != NULL && json_is_string(name)) {
            set_proven(sibling->entry, name);
        }
    }
}

void
admin_siblings_end(struct admin_siblings *siblings)
{
    SIBLINGS_EACH (i, siblings) {
        forget(&siblings->slots[i]);
    }
    json_decref(siblings->differences);
    json_decref(siblings->former_urls);
    json_decref(siblings->expected);
}

/* ---- Bridges of partners ---- */

/*
 * The partner's federation that the bridge at `url` claims; empty: none. Before 0.8.0 only its
 * certificate names one, which is then `named`.
 */
static struct span
find_partner(const struct admin_bridge *admin, struct span url, const char *named)
{
    const struct catalog_node *node =
        catalog_find_node(member_catalog(bridge_member(admin->bridge)), url);
    for (uint32_t i = 0; node != NULL && admin_bridge_seek_link(admin, &i); i++) {
        const struct span federation = bridge_link_stats(admin->bridge, i).federation;
        struct reason capability;
        reason_set(&capability, CONFIG_CAPABILITY_FEDERATION "%.*s", SPAN_ARGS(federation));
        if (text_list_has(&node->descriptor.capabilities, span_from_text(capability.text)) ||
            span_is(federation, named)) {
            return federation;
        }
    }
    return SPAN_NONE;
}

static void
note_partner(const struct admin_bridge *admin, const struct admin_sibling *sibling)
{
    json_t *entry = sibling->entry;
    const struct span federation =
        find_partner(admin, admin_get_span(entry, "url"), sibling->refusal.federation.text);
    if (federation.size > 0) {
        (void)json_object_set_new(entry, "partner", admin_text(federation));
    }
}

/* Whether a partner's bridge is cut off from us, but other members still relay its descriptor. */
static bool
is_relayed_partner(const struct admin_bridge *admin, const struct member_node *node)
{
    return node->lost_at.ns != 0 &&
           advertised_at(admin, node->url).ns > wall_after(node->lost_at, ROUND_NS).ns &&
           find_partner(admin, node->url, "").size > 0;
}

/* ---- Rounds ---- */

/* NULL: the bridge can be asked. */
static const char *
find_obstacle(const struct admin_bridge *admin, const json_t *entry)
{
    const struct catalog_node *node = catalog_find_node(
        member_catalog(bridge_member(admin->bridge)), admin_get_span(entry, "url"));
    /* The catalog keeps a node without its descriptor for a while after it has gone. */
    node = node != NULL && node->described ? node : NULL;
    return node == NULL && !is_proven(entry) ? "it has left the cluster"
           : admin->tls == NULL              ? "this bridge has no certificate"
                                             : NULL;
}

static void
ask(struct admin_bridge *admin, struct admin_sibling *sibling)
{
    const char *obstacle = find_obstacle(admin, sibling->entry);
    if (obstacle != NULL) {
        set_fault(sibling, obstacle);
    } else {
        sibling_request_begin(&sibling->request, &admin->siblings.channel,
            admin_get_text(sibling->entry, "url"), SPAN("/v1/partners"), NULL);
    }
}

/* Note the bridges that the cluster lists. A new one is asked at once, even if the open round waits for a stuck sibling. */
static void
discover(struct admin_bridge *admin, struct instant now)
{
    struct admin_siblings *siblings = &admin->siblings;
    const struct member *member = bridge_member(admin->bridge);
    struct member_node node;
    siblings->discovered_for = bridge_cluster_grew_at(admin->bridge);
    for (size_t cursor = 0; member_next_node(member, &cursor, admin_now(admin), &node);) {
        /* The descriptor of a lost or moved bridge lingers, and must not bring back one that was forgotten. */
        bool is_lost = (node.lost_at.ns != 0 || is_former_url(admin, node.url)) &&
                       !node.dialed_up && !node.inbound_up;
        if (!member_is_bridge(member, node.url) || (is_lost && !is_relayed_partner(admin, &node)) ||
            !span_equal(node.cluster_id, member_config_of(member)->cluster_id)) {
            continue;
        }
        bool is_new = find(siblings, "url", node.url, true) == NULL;
        struct admin_sibling *sibling = note_seen(siblings, node.url, now);
        if (is_new && sibling != NULL) {
            siblings->due.ns = 0;
            if (siblings->rounds_begun > siblings->rounds_ended) {
                ask(admin, sibling);
            }
        }
    }
}

static void
begin_round(struct admin_bridge *admin, struct instant now)
{
    struct admin_siblings *siblings = &admin->siblings;
    siblings->is_full = false;
    expire_former_urls(siblings, now);
    discover(admin, now);
    siblings->rounds_begun++;
    SIBLINGS_EACH (i, siblings) {
        struct admin_sibling *sibling = &siblings->slots[i];
        if (strcmp(admin_get_text(sibling->entry, "url"), siblings->channel.url) == 0 ||
            (is_of_partner(sibling->entry) && sibling->seen_at.ns != now.ns) ||
            instant_between(sibling->seen_at, now) >
                (is_proven(sibling->entry) ? PROVEN_NS : UNPROVEN_NS)) {
            forget(sibling);
        } else {
            ask(admin, sibling);
        }
    }
    siblings->channel.has_news = false;
}

/* Copy a member of the answer, or remove it if the answer lacks it. */
static void
copy_optional(json_t *entry, const json_t *answer, const char *key)
{
    if (json_object_set(entry, key, json_object_get(answer, key)) != 0) {
        (void)json_object_del(entry, key);
    }
}

/* The cluster still lists a bridge that a sibling was told to forget. Forget it too, unless it has answered us or has started again. */
static void
follow_forgotten(struct admin_bridge *admin, const json_t *former_urls, struct instant now)
{
    if (json_memory_has_failed()) {
        return; /* the sibling that answers may not be marked as proven */
    }
    SIBLINGS_EACH (i, &admin->siblings) {
        struct admin_sibling *other = &admin->siblings.slots[i];
        const char *url = admin_get_text(other->entry, "url");
        json_t *forgotten_at = json_array_get(json_object_get(former_urls, url), 1);
        if (!is_proven(other->entry) && json_is_integer(forgotten_at) &&
            !member_connected(bridge_member(admin->bridge), span_from_text(url)) &&
            advertised_at(admin, span_from_text(url)).ns <= json_integer_value(forgotten_at)) {
            add_former_url(&admin->siblings, url, forgotten_at, now);
            forget(other);
        }
    }
}

static void
take_answer(struct admin_bridge *admin, struct admin_sibling *sibling, struct instant now)
{
    const struct sibling_request *request = &sibling->request;
    const char *fault = request->fault.text;
    json_t *answer = fault[0] != '\0' ? NULL : admin_parse(buf_span(&request->message));
    if (json_is_object(json_object_get(answer, "partners")) &&
        json_is_string(json_object_get(answer, "bridge"))) {
        set_proven(sibling->entry, json_object_get(answer, "bridge"));
        (void)json_object_set(sibling->entry, "partners", json_object_get(answer, "partners"));
        json_decref(sibling->last_partners);
        sibling->last_partners = json_incref(json_object_get(answer, "partners"));
        (void)json_object_set_new(sibling->entry, "shares_blocks", json_true());
        (void)json_object_del(sibling->entry, "error");
        (void)json_object_del(sibling->entry, "distrusted");
        copy_optional(sibling->entry, answer, "findings");
        set_unlisted(sibling, answer);
        follow_forgotten(admin, json_object_get(answer, "former_urls"), now);
        copy_optional(sibling->entry, answer, "carries");
        copy_optional(sibling->entry, answer, "has_provider");
        copy_optional(sibling->entry, answer, "sends");
        copy_optional(sibling->entry, answer, "runs");
        copy_optional(sibling->entry, answer, "older_hubs");
        admin->siblings.channel.on_blocks(
            admin, json_object_get(answer, "blocks"), admin_get_text(answer, "bridge"));
        copy_optional(sibling->entry, answer, "unshares");
        if (admin->siblings.channel.unshares != NULL) {
            admin->siblings.channel.on_unshares(
                admin, json_object_get(answer, "unshares"), admin_get_text(answer, "bridge"));
        }
        copy_optional(sibling->entry, answer, "silences");
        admin_silences_merge(
            admin, json_object_get(answer, "silences"), admin_get_text(answer, "bridge"));
        sibling->seen_at = now;
    } else {
        set_fault(sibling, fault[0] == '\0' ? "its answer is not valid" : fault);
        sibling->refusal = request->refusal;
        (void)json_object_set_new(sibling->entry, "distrusted",
            json_boolean(conn_cause_is_distrust(request->refusal.cause)));
    }
    if (json_memory_has_failed()) {
        set_fault(sibling, "no memory for its answer");
    }
    json_decref(answer);
    sibling_request_end(&sibling->request);
}

/* Whether the bridge is silent at this URL, and its name answers at another. */
static bool
has_moved(const struct admin_bridge *admin, const json_t *entry)
{
    struct span name = admin_get_span(entry, "bridge");
    bool is_elsewhere = span_equal(name, admin->name);
    SIBLINGS_EACH (i, &admin->siblings) {
        const json_t *other = admin->siblings.slots[i].entry;
        is_elsewhere |= has_answered(other) && span_equal(admin_get_span(other, "bridge"), name);
    }
    return is_elsewhere && !has_answered(entry);
}

static void
end_round(struct admin_bridge *admin, struct instant now)
{
    struct admin_siblings *siblings = &admin->siblings;
    json_t *own = NULL;
    json_t *differences = json_array();
    siblings->rounds_ended++;
    SIBLINGS_EACH (i, siblings) {
        const json_t *entry = siblings->slots[i].entry;
        if (has_answered(entry)) {
            own = own == NULL ? admin_partners_describe(admin) : own;
            admin_partners_compare(differences, own, entry, true);
            admin_partners_compare(differences, entry, own, false);
        } else if (has_moved(admin, entry)) {
            add_former_url(siblings, admin_get_text(entry, "url"), json_false(), now);
            forget(&siblings->slots[i]);
        } else if (!is_proven(entry)) {
            note_partner(admin, &siblings->slots[i]);
        }
    }
    json_decref(own);
    differences = json_memory_keep(differences);
    if (differences != NULL) {
        json_decref(siblings->differences);
        siblings->differences = differences;
    }
}

void
admin_siblings_notice(struct admin_bridge *admin, struct instant now)
{
    struct admin_siblings *siblings = &admin->siblings;
    bool is_waiting = false;
    sibling_channel_notice(&siblings->channel, now);
    if (admin->blocks.is_waiting ||
        siblings->discovered_for.ns != bridge_cluster_grew_at(admin->bridge).ns) {
        discover(admin, now);
    }
    if (!instant_reached(siblings->due, now)) {
        return;
    }
    if (siblings->rounds_begun == siblings->rounds_ended) {
        begin_round(admin, now);
    }
    SIBLINGS_EACH (i, siblings) {
        struct admin_sibling *sibling = &siblings->slots[i];
        if (!sibling_request_is_done(&sibling->request, now)) {
            is_waiting = true;
        } else if (sibling->request.deadline.ns != 0) {
            take_answer(admin, sibling, now);
        }
    }
    if (!is_waiting) {
        end_round(admin, now);
    }
    bool is_urgent = is_waiting || siblings->rounds_wanted > siblings->rounds_ended;
    siblings->due = instant_after(now, is_urgent                  ? SIBLINGS_POLL_MS * MS_NS
                                       : admin->blocks.is_waiting ? START_ROUND_NS
                                                                  : ROUND_NS);
}

bool
admin_siblings_exist(const struct admin_siblings *siblings)
{
    SIBLINGS_EACH (i, siblings) {
        return true;
    }
    return false;
}

uint64_t
admin_siblings_want_round(struct admin_siblings *siblings)
{
    siblings->rounds_wanted = siblings->rounds_begun + 1;
    siblings->due.ns = 0;
    return siblings->rounds_wanted;
}

void
admin_siblings_announce_news(struct admin_siblings *siblings)
{
    siblings->channel.has_news = true;
    (void)admin_siblings_want_round(siblings);
}

void
admin_siblings_on_news(void *self)
{
    (void)admin_siblings_want_round(&((struct admin_bridge *)self)->siblings);
}

/* A server also sends its descriptor alone. Its snapshot has its built-in functions too. */
static bool
has_snapshot_of(struct member *member, const struct member_node *node)
{
    const struct catalog_node *listed = catalog_find_node(member_catalog(member), node->url);
    return listed != NULL && listed->described &&
           (!node->is_server || catalog_next_of_node(listed, NULL) != NULL);
}

/* Whether the cluster has named its bridges, or cannot do so. A member's snapshot has them no later than its own descriptor. */
static bool
knows_members(const struct admin_bridge *admin)
{
    struct member *member = bridge_member(admin->bridge);
    if (member_has_bridge_list(member)) {
        return true;
    }
    struct member_node node;
    bool is_connected = false;
    for (size_t cursor = 0; member_next_node(member, &cursor, admin_now(admin), &node);) {
        is_connected = is_connected || node.dialed_up || node.inbound_up;
        if ((node.dialed_up || node.inbound_up) && has_snapshot_of(member, &node)) {
            return true;
        }
    }
    /* A member refuses us until it has found that the earlier process with our URL is gone. */
    if (is_connected || member_is_url_contested(member) || member_expects_remembered(member)) {
        return false;
    }
    if (member_ready(member)) {
        return true;
    }
    const struct text_list seeds = member_config_of(member)->seeds;
    size_t failed_count = text_list_has(&seeds, member_config_of(member)->url);
    struct member_seed seed;
    for (size_t cursor = 0; member_next_missing_seed(member, &cursor, &seed);) {
        failed_count++;
    }
    return failed_count >= seeds.count;
}

bool
admin_siblings_name_awaited(const struct admin_bridge *admin, struct reason *names)
{
    reason_set(names, "%s", admin->tls == NULL || knows_members(admin) ? "" : "the cluster");
    SIBLINGS_EACH (i, &admin->siblings) {
        const json_t *entry = admin->siblings.slots[i].entry;
        if (!has_answered(entry) && !has_moved(admin, entry) &&
            find_obstacle(admin, entry) == NULL) {
            reason_add(
                names, "%s%s", names->text[0] == '\0' ? "" : ", ", admin_get_text(entry, "bridge"));
        }
    }
    const char *name = NULL;
    const json_t *value = NULL;
    json_object_foreach(admin->siblings.expected, name, value)
    {
        bool is_known = span_is(admin->name, name);
        SIBLINGS_EACH (i, &admin->siblings) {
            is_known |= strcmp(admin_get_text(admin->siblings.slots[i].entry, "bridge"), name) == 0;
        }
        if (!is_known) {
            reason_add(names, "%s%s", names->text[0] == '\0' ? "" : ", ", name);
        }
    }
    return names->text[0] != '\0';
}

void
admin_siblings_add_metrics(struct admin_metrics *metrics, const struct admin_siblings *siblings)
{
    uint64_t silent = 0;
    SIBLINGS_EACH (i, siblings) {
        silent += !has_answered(siblings->slots[i].entry);
    }
    admin_metrics_one(metrics, "mpreg_siblings_unreachable",
        "Known bridges of the cluster that cannot be asked.", silent);
    admin_metrics_one(metrics, "mpreg_sibling_handshakes_refused_total",
        "Connections to the service for siblings whose TLS handshake was refused.",
        siblings->channel.handshakes_refused);
    admin_metrics_one(metrics, "mpreg_sibling_differences",
        "Differences from siblings in the policy, trust or block of a partner.",
        json_array_size(siblings->differences));
}

/* ---- Routes ---- */

struct waiting {
    struct http_stream http;
    struct admin_bridge *admin;
    struct sibling_request request;
};

static void
release(struct http_stream *http)
{
    struct waiting *waiting = CONTAINER_OF(http, struct waiting, http);
    sibling_request_end(&waiting->request);
    free(waiting);
}

/* The status has left before the answer comes, so a fault is told by "error" alone. */
static bool
send_answer(struct http_stream *http, struct buf *body)
{
    struct waiting *waiting = CONTAINER_OF(http, struct waiting, http);
    const char *fault = waiting->request.fault.text;
    if (!sibling_request_is_done(&waiting->request, admin_now(waiting->admin).mono)) {
        http->pause_ms = SIBLINGS_POLL_MS;
        return true;
    }
    if (fault[0] == '\0') {
        buf_add(body, buf_span(&waiting->request.message));
    } else {
        json_memory_begin_task();
        body->overflowed |= !admin_dump(body, json_pack("{s:o}", "error", admin_string(fault)));
    }
    return false;
}

/* Without `sibling`, `name` may be that of an expected bridge, which has no address. false: there is no such bridge. */
static bool
forget_on_request(struct admin_bridge *admin, struct admin_sibling *sibling, struct span name)
{
    struct admin_siblings *siblings = &admin->siblings;
    name = sibling == NULL ? name : admin_get_span(sibling->entry, "bridge");
    bool was_expected =
        json_object_deln(siblings->expected, (const char *)name.data, name.size) == 0;
    if (sibling != NULL) {
        /* The cluster lists a killed bridge for some minutes, also to our next process. */
        const char *url = admin_get_text(sibling->entry, "url");
        json_t *forgotten_at = json_integer(admin_now(admin).wall.ns);
        add_former_url(siblings, url, forgotten_at, admin_now(admin).mono);
        json_decref(forgotten_at);
        forget(sibling);
    }
    return sibling != NULL || was_expected;
}

void
admin_siblings_forward(void *self, const struct admin_call *call)
{
    struct admin_siblings *siblings = &((struct admin_bridge *)self)->siblings;
    struct span rest = span_after(call->request->path, strlen("/v1/siblings/"));
    struct span path = span_after(rest, span_find(rest, '/'));
    bool forgets = span_is(path, "/forget") && call->request->method == HTTP_POST;
    struct span address = span_part(rest, 0, span_find(rest, '/'));
    struct admin_sibling *sibling = find(siblings, "address", address, !forgets);
    if (forgets && forget_on_request(self, sibling, address)) {
        admin_reply_json(call->response, json_pack("{s:b}", "ok", true));
    } else if (sibling == NULL || !is_proven(sibling->entry)) {
        admin_reply_error(call->response, 404,
            "no sibling has answered at this address; see mpregctl status --all or /v1/siblings");
    } else {
        struct waiting *waiting = admin_reply_later(call, sizeof(*waiting), send_answer, release);
        if (waiting != NULL) {
            waiting->admin = self;
            sibling_request_begin(&waiting->request, &siblings->channel,
                admin_get_text(sibling->entry, "url"), path, call);
        }
    }
}
