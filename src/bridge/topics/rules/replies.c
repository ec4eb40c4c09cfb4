/* SPDX-License-Identifier: Apache-2.0 */
/* replies.c - see replies.h. */
#include "bridge/topics/rules/replies.h"

#include "base/ascii.h"

#define TOKEN_DIGITS 16u

/* Above half of memory_max, a link's routes grow only up to this count. */
#define ROUTES_WHEN_SCARCE 256u

void
replies_init(struct bridge *bridge)
{
    /* The prefix is the same after a restart, so the servers' subscription stays right. */
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    const size_t size = sizeof(REPLIES_TOPIC_PREFIX) - 1;
    char *prefix = bridge->topics.reply_prefix;
    static_assert(
        sizeof(REPLIES_TOPIC_PREFIX) + TOKEN_DIGITS + 1 <= sizeof(bridge->topics.reply_prefix),
        "the prefix fits");
    memcpy(prefix, REPLIES_TOPIC_PREFIX, size);
    ascii_write_hex(&prefix[size], hash_bytes(&open_key, bridge->config.member.url), TOKEN_DIGITS);
    prefix[size + TOKEN_DIGITS] = '.';
    map_init_by_number(&bridge->topics.replies, &bridge->mem, offsetof(struct reply_route, token));
}

static size_t
text_size(const struct reply_route *route)
{
    return route->way.size + route->request_topic.size + route->reply_topic.size +
           route->node_id.size;
}

static void
forget(struct bridge *bridge, struct reply_route *route)
{
    map_remove(&bridge->topics.replies, route->token, &route->token);
    list_remove(&route->in_session);
    route->session->topics.reply_count--;
    mem_give(&bridge->mem, route, sizeof(*route) + text_size(route));
}

void
replies_expire(struct bridge *bridge, struct session *session, struct instant now)
{
    LIST_EACH (struct reply_route, route, &session->topics.replies, in_session) {
        if (route->expires_at.ns > now.ns) {
            break;
        }
        forget(bridge, route);
    }
}

uint64_t
replies_add(struct bridge *bridge, const struct reply_route *route)
{
    struct session_topics *topics = &route->session->topics;
    const struct share_pool pool = {
        .capacity = REPLY_ROUTES_MAX,
        .used = bridge->topics.replies.count,
        .parties = bridge->session_count,
    };
    if ((topics->reply_count > 0 && !share_allows(pool, topics->reply_count, 1)) ||
        (topics->reply_count >= ROUTES_WHEN_SCARCE && bridge->mem.used > bridge->mem.cap / 2)) {
        forget(bridge, CONTAINER_OF(topics->replies.next, struct reply_route, in_session));
    }
    struct reply_route *kept = mem_take(&bridge->mem, sizeof(*kept) + text_size(route));
    if (kept == NULL) {
        return 0;
    }
    /* A keyed hash, so that one token tells a partner nothing about another. */
    uint64_t serial = ++bridge->topics.reply_serial;
    struct packer packer = pack_into(kept + 1, text_size(route));
    *kept = *route;
    kept->way = pack_text(&packer, route->way);
    kept->request_topic = pack_text(&packer, route->request_topic);
    kept->reply_topic = pack_text(&packer, route->reply_topic);
    kept->node_id = pack_text(&packer, route->node_id);
    kept->token = hash_bytes(&bridge->hash_key, span_from(&serial, sizeof(serial))) | UINT64_C(1)
                                                                                          << 63;
    kept->replies_left = REPLIES_MAX;
    kept->expires_at = instant_after(bridge->now.mono, REPLIES_WAIT_NS);
    list_push(&topics->replies, &kept->in_session);
    topics->reply_count++;
    if (!map_insert(&bridge->topics.replies, kept->token, kept)) {
        forget(bridge, kept);
        return 0;
    }
    return kept->token;
}

bool
replies_are_allowed(const struct publication *publication)
{
    const struct span topic = publication->reply_to;
    return topic.size > 0 && topic.size <= NAME_SIZE_MAX &&
           (publication->way.size > 0 || !policy_is_reserved(POLICY_TOPICS, topic));
}

uint64_t
replies_add_export(
    struct bridge *bridge, struct session *session, const struct publication *request)
{
    return replies_add(bridge, &(struct reply_route){
                                   .session = session,
                                   .request_topic = request->topic,
                                   .way = request->way,
                                   .reply_topic = request->reply_to,
                                   .node_id = request->node_id,
                               });
}

struct span
replies_topic(struct bridge *bridge, uint64_t token)
{
    char digits[TOKEN_DIGITS];
    ascii_write_hex(digits, token, TOKEN_DIGITS);
    return ARENA_JOIN(&bridge->arena, span_from_text(bridge->topics.reply_prefix),
        span_from(digits, TOKEN_DIGITS));
}

uint64_t
replies_token(const struct bridge *bridge, struct span topic)
{
    struct span prefix = span_from_text(bridge->topics.reply_prefix);
    uint64_t token;
    bool is_ours = topic.size == prefix.size + TOKEN_DIGITS && span_starts_with(topic, prefix);
    return is_ours && ascii_read_hex(span_after(topic, prefix.size), &token) ? token : 0;
}

struct reply_route *
replies_find(const struct bridge *bridge, uint64_t token)
{
    return map_find(&bridge->topics.replies, token, &token);
}

bool
replies_take(struct reply_route *route, struct instant now)
{
    bool is_open = route->replies_left > 0 && !instant_reached(route->expires_at, now);
    route->replies_left -= is_open;
    return is_open;
}
