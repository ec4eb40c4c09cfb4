/* SPDX-License-Identifier: Apache-2.0 */
/* interest.c - see interest.h. */
#include "bridge/topics/rules/interest.h"

#include "base/minmax.h"
#include "bridge/cache/purges.h"
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/coverage/lapses.h"
#include "bridge/topics/coverage/local_readers.h"
#include "bridge/topics/coverage/silent_subscribers.h"
#include "bridge/topics/rules/pattern_set.h"
#include "bridge/topics/rules/topic_filter.h"
#include "bridge/topics/rules/wanted_topics.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/transit_demand.h"

/* ---- Our subscription ---- */

/* Whether an export rule can accept publications of our own cluster. */
static bool
admits_own(const struct bridge *bridge, const struct link *link, uint32_t rule)
{
    return link->topics.policy_number != rib_policy_number(bridge->rib, link->index) ||
           policy_rule_admits_path(policy_section(link_policy(bridge, link), POLICY_TOPICS),
               POLICY_EXPORT, rule, &(struct text_list){ &bridge->config.federation, 1 });
}

/* Empty: no memory. */
static struct span
subscription_id(struct bridge *bridge)
{
    return ARENA_JOIN(
        &bridge->arena, SPAN(FEED_ID_PREFIX), bridge->config.member.url, SPAN("/exports"));
}

/* Whether an export rule of the link has a pattern that a subscription of ours lacks. */
static bool
adds_topics(
    const struct bridge *bridge, const struct link *link, const struct text_list *subscribed)
{
    const struct topic_side *exports = &link->topics.sides[POLICY_EXPORT];
    for (uint32_t i = 0; i < exports->rule_count && !text_list_has(subscribed, SPAN("#")); i++) {
        const struct topic_rule *rule = &exports->rules[i];
        for (uint32_t k = 0; k < rule->matched.count; k++) {
            const struct span pattern = rule->matched.items[k];
            /* Read as a topic, a pattern matches those that cover it. Only `*` would wrongly take a `#`. */
            bool is_covered = text_list_has(subscribed, pattern);
            for (uint32_t n = 0; n < subscribed->count && !is_covered; n++) {
                const struct span wider = subscribed->items[n];
                is_covered = (span_find(wider, '*') == wider.size ||
                                 span_find(pattern, '#') == pattern.size) &&
                             pubsub_topic_matches(wider, pattern, false);
            }
            if (!is_covered && (!rule->passes_through || admits_own(bridge, link, i))) {
                return true;
            }
        }
    }
    return false;
}

/* Without memory, none. */
static struct text_list
read_patterns(struct bridge *bridge, const struct catalog_item *item)
{
    struct message_scratch scratch = { .tape = &bridge->tape, .arena = &bridge->arena };
    struct text_list patterns;
    return item_read_list(item, "patterns", &scratch, &patterns) ? patterns
                                                                 : (struct text_list){ .count = 0 };
}

void
interest_note_former(void *owner, const struct catalog_item *item)
{
    struct bridge *bridge = owner;
    enum former_subscription *former = &bridge->topics.coverage.former_subscription;
    if (*former != FORMER_UNSEEN || !span_equal(item->key.name, subscription_id(bridge))) {
        return;
    }
    const struct text_list patterns = read_patterns(bridge, item);
    *former = FORMER_COVERS_ALL;
    bridge->topics.coverage.former_advertised_at = item->advertised_at;
    BRIDGE_EACH_LINK (bridge, link) {
        *former = adds_topics(bridge, link, &patterns) ? FORMER_LACKS_TOPICS : *former;
    }
}

/* Before the subscription is renewed. */
static void
report_new_topics(struct bridge *bridge)
{
    const struct item *own =
        items_find(member_items(bridge->member), &(struct item_key){ .kind = ITEM_TOPIC,
                                                     .name = subscription_id(bridge),
                                                     .node_id = bridge->config.member.url });
    const struct text_list patterns =
        own == NULL ? (struct text_list){ .count = 0 } : read_patterns(bridge, &own->is);
    BRIDGE_EACH_LINK (bridge, link) {
        if (adds_topics(bridge, link, &patterns)) {
            lapses_note_new_topics(bridge, link);
        }
    }
}

/* Advertise these patterns unless they are unchanged, or withdraw the subscription if there are none. false: no memory. */
static bool
advertise(struct bridge *bridge, const struct text_list *patterns)
{
    uint64_t *digest = &bridge->topics.subscription_digest;
    struct span id = subscription_id(bridge);
    if (id.size == 0) {
        return false;
    }
    if (patterns->count == 0) {
        (void)member_unadvertise(
            bridge->member, &(struct item_key){ .kind = ITEM_TOPIC, .name = id });
        *digest = 0;
        return true;
    }
    buf_reset(&bridge->out);
    subscribers_write_item(&bridge->out, id, patterns, &(struct text_list){ .count = 0 });
    struct span members = bridge_composed(bridge);
    uint64_t fresh = hash_bytes(&bridge->hash_key, members) | 1;
    if (members.size == 0 ||
        (fresh != *digest && member_advertise(bridge->member, ITEM_TOPIC, members,
                                 MEMBER_EXPORTS_TTL_NS) != ITEMS_OK)) {
        return false;
    }
    if (fresh != *digest) {
        bridge->topics.coverage.subscribed_at = bridge->now.mono;
    }
    *digest = fresh;
    return true;
}

/* ---- Subscriptions of our cluster ---- */

static void
count_on_link(
    struct bridge *bridge, struct link *link, const struct subscription *subscription, bool comes)
{
    const struct topic_side *side = &link->topics.sides[POLICY_IMPORT];
    for (uint32_t i = 0; i < side->rule_count; i++) {
        struct topic_rule *rule = &side->rules[i];
        bool overlaps = false;
        for (uint32_t k = 0; k < rule->resulting.count && !overlaps; k++) {
            overlaps = subscription_overlaps(subscription, rule->resulting.items[k]);
        }
        if (!overlaps || (rule->keep.for_ns > 0 && local_readers_is_watcher(subscription))) {
            continue;
        }
        rule->subscribers = comes ? rule->subscribers + 1 : rule->subscribers - 1;
        if (rule->subscribers == (comes ? 1u : 0u) || side->keeps) {
            link->topics.wanted_until.ns = 0;
            topics_wake(bridge);
        }
    }
}

static void
count_on_links(struct bridge *bridge, const struct item *item, bool comes)
{
    const struct subscription *subscription = subscribers_find(&bridge->topics.subscribers, item);
    for (uint32_t i = 0; subscription != NULL && i < bridge->config.link_count; i++) {
        count_on_link(bridge, bridge_link(bridge, i), subscription, comes);
    }
}

void
interest_count_subscribers(struct bridge *bridge, struct link *link)
{
    LIST_EACH (struct subscription, subscription, &bridge->topics.subscribers.table.all, link) {
        count_on_link(bridge, link, subscription, true);
    }
}

void
interest_notice(struct bridge *bridge, enum item_change change, const struct item *item)
{
    struct subscribers *subscribers = &bridge->topics.subscribers;
    struct message_scratch scratch = { .tape = &bridge->tape, .arena = &bridge->arena };
    /* A bridge may know nodes of other clusters as direct peers. Their subscriptions count as gone. */
    change = span_equal(item->is.cluster_id, bridge->config.member.cluster_id) ? change : ITEM_GOES;
    if (!bridge->topics.follows_subscribers ||
        (change == ITEM_REFRESHED && subscribers_find(subscribers, item) != NULL)) {
        return;
    }
    const struct subscription *known = subscribers_find(subscribers, item);
    if (known != NULL && change == ITEM_GOES) {
        local_readers_note_departure(bridge, known);
    }
    count_on_links(bridge, item, false);
    subscribers_notice(subscribers, change, item, &scratch, bridge->log);
    count_on_links(bridge, item, true);
    if (change != ITEM_COMES) {
        LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
            stream_receiver_note_departure(bridge, carrier);
        }
    }
}

static void
follow_subscribers(struct bridge *bridge)
{
    const struct item *item = NULL;
    struct span what;
    bridge->topics.follows_subscribers = true;
    while ((item = items_next(member_items(bridge->member), ITEM_TOPIC, item)) != NULL) {
        if (!subscribers_is_of_bridge(item, &what)) {
            interest_notice(bridge, ITEM_COMES, item);
        }
    }
}

bool
interest_subscribe(struct bridge *bridge)
{
    struct bridge_topics *topics = &bridge->topics;
    struct pattern_set set = { .size = 0 };
    char reply_pattern[sizeof(topics->reply_prefix) + 1] = { 0 };
    size_t prefix_size = strlen(topics->reply_prefix);
    memcpy(reply_pattern, topics->reply_prefix, prefix_size);
    reply_pattern[prefix_size] = '*';
    const struct span replies = span_from_text(reply_pattern);
    BRIDGE_EACH_LINK (bridge, link) {
        const struct topic_side *sides = link->topics.sides;
        /* A bridge with only transit rules subscribes too, so that its siblings know of it. */
        bool has_topics = sides[POLICY_IMPORT].accepts || sides[POLICY_EXPORT].passes_through;
        for (uint32_t i = 0; i < sides[POLICY_EXPORT].rule_count; i++) {
            const struct topic_rule *rule = &sides[POLICY_EXPORT].rules[i];
            if (!rule->passes_through || admits_own(bridge, link, i)) {
                pattern_set_add(&set, &rule->matched);
            }
        }
        pattern_set_add(&set, &(struct text_list){ &replies, has_topics ? 1 : 0 });
    }
    size_t cursor = 0;
    for (const struct span *topic; (topic = purges_next_topic(bridge, &cursor)) != NULL;) {
        pattern_set_add(&set, &(struct text_list){ topic, 1 });
    }
    if (set.list.count == 0 && topics->subscription_digest == 0) {
        return true;
    }
    if (!topics->follows_subscribers) {
        follow_subscribers(bridge);
    }
    if (topics->knows_cluster && member_has_servers(bridge->member)) {
        report_new_topics(bridge);
    }
    return advertise(bridge, &set.list);
}

/* ---- On the links ---- */

/* Those of the import rules with `keep`. If they do not fit, the last one is for `#`: the rules still judge each publication. */
static uint32_t
collect_consents(const struct topic_side *imports, struct link_consent *consents)
{
    uint32_t count = 0;
    size_t size = 0;
    for (uint32_t i = 0; i < imports->rule_count; i++) {
        const struct topic_rule *rule = &imports->rules[i];
        for (uint32_t k = 0; rule->keep.for_ns > 0 && k < rule->matched.count; k++) {
            struct link_consent *consent = &consents[count++];
            *consent = (struct link_consent){ rule->matched.items[k], rule->keep.for_ns,
                max_u64(rule->keep.rate_per_ns / rule->keep.rate, 1) };
            size += consent->pattern.size;
            if (count == LINK_INTEREST_COUNT_MAX || size >= LINK_INTEREST_SIZE_MAX) {
                consent->pattern = SPAN("#");
                return count;
            }
        }
    }
    return count;
}

/* With `narrows`, a rule with `keep` adds only the topics of its subscribers. */
static void
collect_wanted(
    const struct bridge *bridge, struct link *link, bool narrows, struct pattern_set *set)
{
    const struct topic_side *imports = &link->topics.sides[POLICY_IMPORT];
    if (imports->keeps) {
        wanted_topics_derive(bridge, link);
    }
    link->topics.is_passed_on = transit_demands_partner(bridge, link);
    for (uint32_t i = 0; i < imports->rule_count; i++) {
        struct topic_rule *rule = &imports->rules[i];
        if (link->topics.is_passed_on && transit_demands_rule(bridge, rule)) {
            pattern_set_add(set, &rule->matched);
        } else if (rule->subscribers > 0 || rule->is_awaited) {
            pattern_set_add(set, narrows ? &rule->wanted : &rule->matched);
        }
    }
}

/* link_interest.filter, beside these patterns. */
static struct span
compose_filter(const struct bridge *bridge, const struct session *session,
    const struct text_list *patterns, struct topic_filter *memory)
{
    if (patterns->count == 0 || !session->link->topics.sides[POLICY_IMPORT].keeps) {
        return SPAN_NONE;
    }
    struct pattern_set set = { .size = 0 };
    collect_wanted(bridge, session->link, true, &set);
    /* An empty filter would pass all topics, while the empty pattern passes none. */
    if (set.list.count == 0) {
        const struct span empty = SPAN("");
        return topic_filter_encode(&(struct text_list){ &empty, 1 }, memory);
    }
    return text_list_equal(&set.list, patterns) ? SPAN_NONE
                                                : topic_filter_encode(&set.list, memory);
}

bool
interest_asks_for_kept(
    const struct bridge *bridge, const struct session *session, struct span topic)
{
    struct pattern_set set = { .size = 0 };
    struct topic_filter filter;
    collect_wanted(bridge, session->link, false, &set);
    return patterns_match(&set.list, topic) &&
           (!session->topics.heard.takes_filter ||
               topic_filter_passes(compose_filter(bridge, session, &set.list, &filter), topic));
}

/* Whether the catalog has had time to name our cluster's subscribers. The wait for silent ones begins when the carrier, if any, is able. */
static bool
knows_subscribers(const struct bridge *bridge, const struct carrier *carrier)
{
    const struct instant now = bridge->now.mono;
    return bridge->topics.knows_cluster &&
           (carrier == NULL || carrier->session != NULL ||
               instant_reached(silent_subscribers_expected_until(
                                   bridge, instant_earlier(carrier->able_since, now)),
                   now));
}

bool
interest_tell(struct bridge *bridge, struct session *session, bool has_joined,
    const struct interest_extras *extras)
{
    struct session_topics *topics = &session->topics;
    const struct topic_side *imports = &session->link->topics.sides[POLICY_IMPORT];
    const struct carrier *carrier = session->link->topics.carrier;
    bool takes = carrier != NULL && carrier->session == session &&
                 !stream_receiver_is_closing(&carrier->receiver);
    struct link_interest interest = {
        .term = takes ? topics->term : 0,
        .knows_subscribers =
            !imports->accepts || (has_joined && knows_subscribers(bridge, carrier)),
        .exports = session->link->topics.sides[POLICY_EXPORT].accepts && has_joined,
        .imports = imports->accepts,
        .degraded = bridge->health.defers || session->link->topics.yields ||
                    session->link->topics.streams.leaves_lapse ||
                    stream_gaps_prefers_sibling(bridge, session->link),
        .takes_filter = !list_empty(&session->link->topics.kept),
        .receivers = extras->receivers,
        .rerouted = extras->rerouted,
        .export_fails = session->link->topics.export_fails,
        .passes_on = imports->accepts && transit_is_used(&bridge->topics.transit),
    };
    if (!link_session_is_greeted(&session->protocol) ||
        (!interest.exports && !interest.imports && topics->told_digest == 0 &&
            !topics->heard.exports)) {
        return true;
    }
    /* Rules that are missing for lack of memory would read as a withdrawn consent, which discards the partner's backlog. */
    if (session->link->topics.policy_number !=
        rib_policy_number(bridge->rib, session->link->index)) {
        return false;
    }
    struct pattern_set set = { .size = 0 };
    if (takes || interest.knows_subscribers) {
        collect_wanted(bridge, session->link, false, &set);
    }
    struct topic_filter filter;
    interest.patterns = set.list;
    interest.filter = compose_filter(bridge, session, &set.list, &filter);
    struct link_consent consents[LINK_INTEREST_COUNT_MAX];
    interest.consents = consents;
    interest.consent_count = collect_consents(imports, consents);
    buf_reset(&bridge->out);
    link_encode_interest(&bridge->out, &interest);
    uint64_t digest = hash_bytes(&bridge->hash_key, buf_span(&bridge->out)) | 1;
    if (digest != topics->told_digest && bridge_send_table(bridge, session)) {
        topics->told_digest = digest;
    }
    return digest == topics->told_digest;
}

static void
copy_patterns(struct session_topics *topics, const struct text_list *patterns)
{
    static const struct span everything = { (const uint8_t *)"#", 1 };
    arena_destroy(&topics->heard_memory);
    size_t size = text_list_size(patterns);
    void *memory = size == 0 ? NULL : arena_take(&topics->heard_memory, size);
    if (memory == NULL) {
        /* Without memory the partner gets more than it has asked for, and drops it. */
        topics->heard.patterns = (struct text_list){ &everything, size == 0 ? 0 : 1 };
        return;
    }
    struct packer packer = pack_into(memory, size);
    topics->heard.patterns =
        text_list_pack(&packer, pack_spans(&packer, patterns->count), patterns);
}

/* After copy_patterns(), into the same memory. Without memory, the INTEREST says nothing of consent and kept streams wait. */
static void
copy_consents(struct session_topics *topics, const struct link_interest *fresh)
{
    struct link_consent *consents =
        fresh->consent_count == 0
            ? NULL
            : arena_take(&topics->heard_memory, fresh->consent_count * sizeof(*consents));
    for (uint32_t i = 0; consents != NULL && i < fresh->consent_count; i++) {
        consents[i] = fresh->consents[i];
        consents[i].pattern = arena_copy(&topics->heard_memory, consents[i].pattern);
        consents = consents[i].pattern.data == NULL ? NULL : consents;
    }
    topics->heard.consents = consents;
    topics->heard.consent_count = consents == NULL ? 0 : fresh->consent_count;
    topics->heard.filter =
        fresh->filter.size == 0 ? SPAN_NONE : arena_copy(&topics->heard_memory, fresh->filter);
    topics->lacks_consents = topics->heard.consent_count < fresh->consent_count ||
                             topics->heard.filter.size < fresh->filter.size;
}

static void
note_readers(struct bridge *bridge, struct link *link, const struct link_interest *heard)
{
    struct topic_filter memory;
    if (heard->consent_count > 0) {
        former_readers_add_filter(&link->topics.former_readers[POLICY_EXPORT], &bridge->mem,
            heard->filter.size > 0 ? heard->filter
                                   : topic_filter_encode(&heard->patterns, &memory));
    }
}

void
interest_hear(struct bridge *bridge, struct session *session, const struct link_interest *interest)
{
    static const struct link_interest none = { .term = 0 };
    struct session_topics *topics = &session->topics;
    const struct link_interest *fresh = interest == NULL ? &none : interest;
    const struct text_list former = topics->heard.patterns;
    if (interest == NULL) {
        topics->told_digest = 0;
        memset(topics->checkpoint_versions, 0, sizeof(topics->checkpoint_versions));
    }
    if (interest == NULL || fresh->exports != topics->heard.exports ||
        fresh->degraded != topics->heard.degraded || fresh->passes_on != topics->heard.passes_on ||
        session->link->topics.sides[POLICY_EXPORT].passes_through) {
        topics_wake(bridge);
    }
    if (fresh->passes_on != topics->heard.passes_on) {
        topics->ways.told_version = 0;
    }
    topics->heard = *fresh;
    topics->heard.filter = topics->heard.receivers = topics->heard.rerouted = SPAN_NONE;
    topics->heard.consents = NULL;
    topics->heard.consent_count = 0;
    session->link->topics.has_new_interest = true;
    /* A partner that has just started does not know its subscribers yet. What it wanted before is logged meanwhile. */
    if (fresh->term == 0 && !fresh->knows_subscribers) {
        topics->heard.patterns = former;
        topics->heard_age =
            topics->heard_age == INTEREST_UNKNOWN ? INTEREST_UNKNOWN : INTEREST_FORMER;
        return;
    }
    topics->heard_age = INTEREST_CURRENT;
    copy_patterns(topics, &fresh->patterns);
    copy_consents(topics, fresh);
    note_readers(bridge, session->link, fresh);
}

bool
interest_wants(const struct session_topics *topics, struct span topic)
{
    return patterns_match(&topics->heard.patterns, topic);
}

bool
interest_wants_kept(const struct session_topics *topics, struct span topic)
{
    return interest_wants(topics, topic) && topic_filter_passes(topics->heard.filter, topic);
}

bool
interest_filters_out(const struct link *link, struct span topic)
{
    bool is_out = false;
    LINK_EACH_SESSION (link, session) {
        if (interest_is_current(session) &&
            topic_filter_passes(session->topics.heard.filter, topic)) {
            return false;
        }
        is_out = is_out || interest_is_current(session);
    }
    return is_out;
}

enum interest
interest_of_link(const struct bridge *bridge, const struct link *link, struct span topic)
{
    bool has_current = false;
    bool is_complete = false; /* some bridge of the partner knows its subscribers */
    bool has_former = false;
    bool was_wanted = false;
    LINK_EACH_SESSION (link, session) {
        const struct session_topics *topics = &session->topics;
        bool wants = interest_wants(topics, topic);
        if (!interest_is_current(session)) {
            has_former = has_former || topics->heard_age != INTEREST_UNKNOWN;
            was_wanted = was_wanted || wants;
        } else if (wants) {
            return INTEREST_WANTED;
        } else {
            has_current = true;
            is_complete = is_complete || topics->heard.term != 0 || topics->heard.knows_subscribers;
        }
    }
    if (was_wanted && !is_complete) {
        return INTEREST_WANTED;
    }
    if (has_current) {
        return INTEREST_UNWANTED;
    }
    if (bridge->topics.has_met_sibling || (link->topics.is_new_partner && !has_former)) {
        return INTEREST_POSSIBLE;
    }
    return has_former ? INTEREST_UNWANTED : INTEREST_WANTED;
}
