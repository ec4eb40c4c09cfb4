/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_frames.h - whole frames of a link for tests: encode any decoded frame, compare two.
 */
#ifndef TESTS_SUPPORT_LINK_FRAMES_H
#define TESTS_SUPPORT_LINK_FRAMES_H

#include "bridge/protocol/link_way.h"

static inline void
link_frames_encode_fixed(struct buf *out, const struct link_frame *frame)
{
    uint8_t head[LINK_MARK_SIZE];
    if (frame->type == LINK_FRAME_MARK) {
        link_encode_mark(head, &frame->mark);
        buf_add(out, span_from(head, LINK_MARK_SIZE));
    } else {
        link_encode_segment_head(head, &frame->segment);
        buf_add(out, span_from(head, LINK_SEGMENT_HEAD_SIZE));
        buf_add(out, frame->segment.data);
    }
}

static inline void
link_frames_encode_publish(struct buf *out, const struct link_publish *publish)
{
    link_encode_publish_head(out, publish);
    buf_add(out, publish->headers);
    buf_add(out, publish->payload);
}

static inline void
link_frames_encode_call(struct buf *out, const struct link_call *call)
{
    link_encode_call_head(out, call);
    buf_add(out, call->args);
    buf_add(out, call->kwargs);
}

static inline void
link_frames_encode_reply(struct buf *out, const struct link_reply *reply)
{
    link_encode_reply_head(out, reply);
    buf_add(out, reply->body);
}

static inline void
link_frames_encode_topics(struct buf *out, const struct link_frame *frame)
{
    if (frame->type == LINK_FRAME_INTEREST) {
        link_encode_interest(out, &frame->interest);
    } else if (frame->type == LINK_FRAME_PUBLISH) {
        link_frames_encode_publish(out, &frame->publish);
    } else if (frame->type == LINK_FRAME_WAYS) {
        link_encode_ways(out, frame->ways);
    } else if (frame->type == LINK_FRAME_INQUIRY) {
        link_encode_inquiry(out, &frame->inquiry);
    } else if (frame->type == LINK_FRAME_SAMPLE) {
        link_encode_sample(out, &frame->sample);
    } else {
        link_encode_checkpoint(out, &frame->checkpoint);
    }
}

static inline void
link_frames_encode(struct buf *out, const struct link_frame *frame)
{
    switch (frame->type) {
    case LINK_FRAME_READY:
        buf_add_u64(out, 0);
        break;
    case LINK_FRAME_HELLO:
        link_encode_hello(out, &frame->hello);
        break;
    case LINK_FRAME_ANNOUNCE:
        link_encode_announce(out, &frame->announce, NULL);
        break;
    case LINK_FRAME_WITHDRAW:
        link_encode_withdraw(out, &frame->withdraw);
        break;
    case LINK_FRAME_END_OF_SYNC:
        link_encode_end_of_sync(out, &frame->end_of_sync);
        break;
    case LINK_FRAME_ACK:
        link_encode_ack(out, frame->sequence);
        break;
    case LINK_FRAME_CALL:
        link_frames_encode_call(out, &frame->call);
        break;
    case LINK_FRAME_REPLY:
        link_frames_encode_reply(out, &frame->reply);
        break;
    case LINK_FRAME_PING:
        link_encode_ping(out, &frame->ping);
        break;
    case LINK_FRAME_PONG:
        link_encode_pong(out, &frame->pong);
        break;
    case LINK_FRAME_DRAIN:
        link_encode_drain(out, frame->restart_ns);
        break;
    case LINK_FRAME_ERROR:
        link_encode_error(out, &frame->error);
        break;
    case LINK_FRAME_REFRESH:
        link_encode_refresh(out, frame->refresh);
        break;
    case LINK_FRAME_REPORT:
        link_encode_report(out, &frame->report);
        break;
    case LINK_FRAME_CANCEL:
        link_encode_cancel(out, frame->cancel);
        break;
    case LINK_FRAME_RECALL:
        link_encode_recall(out, frame->recall);
        break;
    case LINK_FRAME_PURGE:
        link_encode_purge(out, &frame->purge);
        break;
    case LINK_FRAME_INTEREST:
    case LINK_FRAME_PUBLISH:
    case LINK_FRAME_CHECKPOINT:
    case LINK_FRAME_WAYS:
    case LINK_FRAME_SAMPLE:
    case LINK_FRAME_INQUIRY:
        link_frames_encode_topics(out, frame);
        break;
    case LINK_FRAME_SERVICES:
        link_encode_services(out, frame->services);
        break;
    case LINK_FRAME_SEGMENT:
    case LINK_FRAME_MARK:
        link_frames_encode_fixed(out, frame);
        break;
    }
}

static inline bool
link_frames_same_list(const struct text_list *a, const struct text_list *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++) {
        same = span_equal(a->items[i], b->items[i]);
    }
    return same;
}

static inline bool
link_frames_same_route(const struct link_route *a, const struct link_route *b)
{
    const struct advertisement *one = &a->advertisement;
    const struct advertisement *two = &b->advertisement;
    return a->route_id == b->route_id && span_equal(one->identity.name, two->identity.name) &&
           span_equal(one->identity.function_id, two->identity.function_id) &&
           span_equal(one->identity.version_text, two->identity.version_text) &&
           version_compare(one->identity.version, two->identity.version) == 0 &&
           link_frames_same_list(&one->tags, &two->tags) &&
           link_frames_same_list(&one->resources, &two->resources) &&
           span_equal(one->scope, two->scope) && span_equal(one->origin, two->origin) &&
           link_frames_same_list(&one->path, &two->path) && one->hops_left == two->hops_left &&
           one->cost == two->cost && one->preference == two->preference &&
           one->timeout_ms == two->timeout_ms && one->ttl_ns == two->ttl_ns &&
           one->doubted == two->doubted && one->unreachable == two->unreachable &&
           one->lacks_worker == two->lacks_worker && one->uncompressed == two->uncompressed &&
           cache_terms_equal(&one->cache, &two->cache) &&
           span_equal(one->spec_digest, two->spec_digest) && span_equal(one->spec, two->spec);
}

static inline bool
link_frames_same_hello(const struct link_hello *a, const struct link_hello *b)
{
    return a->version_min == b->version_min && a->version_max == b->version_max &&
           a->features == b->features && span_equal(a->federation, b->federation) &&
           span_equal(a->bridge, b->bridge) && a->session == b->session && a->boot == b->boot &&
           a->clock.ns == b->clock.ns && a->keepalive_ns == b->keepalive_ns &&
           a->resume == b->resume && a->received == b->received && a->stale == b->stale &&
           a->cannot_resume == b->cannot_resume && a->frame_size_max == b->frame_size_max;
}

static inline bool
link_frames_same_announce(const struct link_announce *a, const struct link_announce *b)
{
    bool same = a->sequence == b->sequence && a->route_count == b->route_count;
    for (uint32_t i = 0; same && i < a->route_count; i++) {
        same = link_frames_same_route(&a->routes[i], &b->routes[i]);
    }
    return same;
}

static inline bool
link_frames_same_withdraw(const struct link_withdraw *a, const struct link_withdraw *b)
{
    bool same = a->sequence == b->sequence && a->route_count == b->route_count;
    for (uint32_t i = 0; same && i < a->route_count; i++) {
        same = a->route_ids[i] == b->route_ids[i];
    }
    return same;
}

static inline bool
link_frames_same_publish(const struct link_publish *a, const struct link_publish *b)
{
    return memcmp(&a->position, &b->position, sizeof(a->position)) == 0 &&
           link_frames_same_list(&a->path, &b->path) && a->hops_left == b->hops_left &&
           link_frames_same_list(&a->avoid, &b->avoid) && a->birth.key == b->birth.key &&
           a->birth.stamp == b->birth.stamp && a->age_ms == b->age_ms && a->term == b->term &&
           a->token == b->token && a->answers == b->answers && span_equal(a->topic, b->topic) &&
           span_equal(a->message_id, b->message_id) && span_equal(a->publisher, b->publisher) &&
           a->timestamp.ns == b->timestamp.ns && span_equal(a->headers, b->headers) &&
           span_equal(a->payload, b->payload);
}

static inline bool
link_frames_same_call(const struct link_call *a, const struct link_call *b)
{
    return a->call_id == b->call_id && a->route_id == b->route_id &&
           a->timeout_ms == b->timeout_ms && a->hops_left == b->hops_left &&
           link_frames_same_list(&a->path, &b->path) && span_equal(a->id, b->id) &&
           span_equal(a->trace, b->trace) && span_equal(a->tracestate, b->tracestate) &&
           a->uncompressed == b->uncompressed && a->has_other_way == b->has_other_way &&
           a->hits == b->hits && link_frames_same_list(&a->via, &b->via) &&
           link_frames_same_list(&a->avoid, &b->avoid) && a->freedom == b->freedom &&
           span_equal(a->target, b->target) && span_equal(a->args, b->args) &&
           span_equal(a->kwargs, b->kwargs);
}

static inline bool
link_frames_same_interest(const struct link_interest *a, const struct link_interest *b)
{
    bool same = a->consent_count == b->consent_count;
    for (uint32_t i = 0; same && i < a->consent_count; i++) {
        same = span_equal(a->consents[i].pattern, b->consents[i].pattern) &&
               a->consents[i].age_max_ns == b->consents[i].age_max_ns &&
               a->consents[i].interval_ns == b->consents[i].interval_ns;
    }
    return same && a->term == b->term && a->exports == b->exports && a->imports == b->imports &&
           a->degraded == b->degraded && a->export_fails == b->export_fails &&
           a->knows_subscribers == b->knows_subscribers && a->passes_on == b->passes_on &&
           span_equal(a->receivers, b->receivers) && span_equal(a->rerouted, b->rerouted) &&
           text_list_equal(&a->patterns, &b->patterns);
}

static inline bool
link_frames_same_checkpoint(const struct link_checkpoint *a, const struct link_checkpoint *b)
{
    return a->is_of_exports == b->is_of_exports && span_equal(a->origins, b->origins) &&
           a->epoch == b->epoch && a->term == b->term && a->revision == b->revision &&
           a->state == b->state && a->break_term == b->break_term &&
           a->unclosed_term == b->unclosed_term && a->break_age_ms == b->break_age_ms &&
           span_equal(span_from(a->positions, a->position_count * sizeof(*a->positions)),
               span_from(b->positions, b->position_count * sizeof(*b->positions)));
}

static inline bool
link_frames_same_report(const struct link_report *a, const struct link_report *b)
{
    bool same = a->accepted == b->accepted && a->rejected == b->rejected &&
                a->rule_count == b->rule_count && a->route_count == b->route_count;
    for (uint32_t i = 0; same && i < a->rule_count; i++) {
        same = span_equal(a->rules[i].reason, b->rules[i].reason) &&
               span_equal(a->rules[i].rule, b->rules[i].rule) &&
               a->rules[i].count == b->rules[i].count;
    }
    for (uint32_t i = 0; same && i < a->route_count; i++) {
        same = a->routes[i].route_id == b->routes[i].route_id &&
               a->routes[i].rule == b->routes[i].rule;
    }
    return same;
}

static inline bool
link_frames_same_sample(const struct link_sample *a, const struct link_sample *b)
{
    return span_equal(a->topic, b->topic) && link_frames_same_list(&a->path, &b->path) &&
           a->birth.key == b->birth.key && a->birth.stamp == b->birth.stamp;
}

static inline bool
link_frames_same_purge(const struct link_purge *a, const struct link_purge *b)
{
    return a->is_soft == b->is_soft && a->route_count == b->route_count &&
           memcmp(a->route_ids, b->route_ids, a->route_count * sizeof(uint64_t)) == 0;
}

static inline bool
link_frames_same_inquiry(const struct link_inquiry *a, const struct link_inquiry *b)
{
    return a->question.is_topic == b->question.is_topic &&
           span_equal(a->question.origin, b->question.origin) &&
           span_equal(a->question.name, b->question.name) && a->hops_left == b->hops_left &&
           a->answer.cause == b->answer.cause && span_equal(a->answer.at, b->answer.at) &&
           span_equal(a->answer.next, b->answer.next);
}

static inline bool
link_frames_same_topics(const struct link_frame *a, const struct link_frame *b)
{
    return a->type == LINK_FRAME_INTEREST  ? link_frames_same_interest(&a->interest, &b->interest)
           : a->type == LINK_FRAME_PUBLISH ? link_frames_same_publish(&a->publish, &b->publish)
           : a->type == LINK_FRAME_WAYS    ? span_equal(a->ways, b->ways)
           : a->type == LINK_FRAME_INQUIRY ? link_frames_same_inquiry(&a->inquiry, &b->inquiry)
           : a->type == LINK_FRAME_SAMPLE
               ? link_frames_same_sample(&a->sample, &b->sample)
               : link_frames_same_checkpoint(&a->checkpoint, &b->checkpoint);
}

static inline bool
link_frames_same_reply(const struct link_reply *a, const struct link_reply *b)
{
    return a->call_id == b->call_id && a->status == b->status && a->code == b->code &&
           span_equal(a->rule, b->rule) && a->not_run == b->not_run && a->took_us == b->took_us &&
           a->distance == b->distance && span_equal(a->body, b->body);
}

static inline bool
link_frames_same_error(const struct link_frame *a, const struct link_frame *b)
{
    return a->error.code == b->error.code && span_equal(a->error.text, b->error.text) &&
           a->error.retry_after_ns == b->error.retry_after_ns && a->error.cause == b->error.cause;
}

static inline bool
link_frames_same(const struct link_frame *a, const struct link_frame *b)
{
    if (a->type != b->type) {
        return false;
    }
    switch (a->type) {
    case LINK_FRAME_READY:
    case LINK_FRAME_DRAIN:
        return true;
    case LINK_FRAME_HELLO:
        return link_frames_same_hello(&a->hello, &b->hello);
    case LINK_FRAME_ANNOUNCE:
        return link_frames_same_announce(&a->announce, &b->announce);
    case LINK_FRAME_WITHDRAW:
        return link_frames_same_withdraw(&a->withdraw, &b->withdraw);
    case LINK_FRAME_END_OF_SYNC:
        return a->end_of_sync.sequence == b->end_of_sync.sequence &&
               a->end_of_sync.refresh == b->end_of_sync.refresh;
    case LINK_FRAME_REFRESH:
        return a->refresh == b->refresh;
    case LINK_FRAME_REPORT:
        return link_frames_same_report(&a->report, &b->report);
    case LINK_FRAME_SEGMENT:
        return a->segment.call_id == b->segment.call_id &&
               a->segment.message_size == b->segment.message_size &&
               a->segment.lane == b->segment.lane &&
               a->segment.message_type == b->segment.message_type &&
               a->segment.kind == b->segment.kind &&
               a->segment.timeout_ms == b->segment.timeout_ms &&
               span_equal(a->segment.data, b->segment.data);
    case LINK_FRAME_MARK:
        return a->mark.received == b->mark.received && a->mark.clock_ns == b->mark.clock_ns &&
               a->mark.echoed_ns == b->mark.echoed_ns && a->mark.in_flight == b->mark.in_flight &&
               a->mark.flight_us == b->mark.flight_us && a->mark.features == b->mark.features &&
               a->mark.is_echo == b->mark.is_echo && a->mark.calls_done == b->mark.calls_done;
    case LINK_FRAME_CANCEL:
        return a->cancel == b->cancel;
    case LINK_FRAME_RECALL:
        return a->recall == b->recall;
    case LINK_FRAME_INTEREST:
    case LINK_FRAME_PUBLISH:
    case LINK_FRAME_CHECKPOINT:
    case LINK_FRAME_WAYS:
    case LINK_FRAME_SAMPLE:
    case LINK_FRAME_INQUIRY:
        return link_frames_same_topics(a, b);
    case LINK_FRAME_PURGE:
        return link_frames_same_purge(&a->purge, &b->purge);
    case LINK_FRAME_SERVICES:
        return span_equal(a->services, b->services);
    case LINK_FRAME_ACK:
        return a->sequence == b->sequence;
    case LINK_FRAME_CALL:
        return link_frames_same_call(&a->call, &b->call);
    case LINK_FRAME_REPLY:
        return link_frames_same_reply(&a->reply, &b->reply);
    case LINK_FRAME_PING:
        return a->ping.number == b->ping.number && a->ping.has_table == b->ping.has_table &&
               a->ping.site.bridge_count == b->ping.site.bridge_count &&
               a->ping.site.is_unready == b->ping.site.is_unready &&
               a->ping.cannot_resume == b->ping.cannot_resume &&
               a->ping.table.routes == b->ping.table.routes &&
               a->ping.table.digest == b->ping.table.digest;
    case LINK_FRAME_PONG:
        return a->pong.number == b->pong.number && a->pong.clock.ns == b->pong.clock.ns;
    case LINK_FRAME_ERROR:
        return link_frames_same_error(a, b);
    }
    return false;
}

#endif
