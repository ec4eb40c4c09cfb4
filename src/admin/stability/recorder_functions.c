/* SPDX-License-Identifier: Apache-2.0 */
/* recorder_functions.c - the marks of functions: whether callers have lost one, and why. */
#include "admin/stability/arrivals.h"
#include "admin/stability/recorder.h"

/* The sessions and paths of a function lose it within this time, if the cause is the same. */
#define SAME_LOSS_MS 10000

/* A function that a new session lacks is removed within this time after the link is up. */
#define SWEEP_MS 500

/* The most bytes for the versions of removed routes that wait for their evaluation. */
#define VERSIONS_SIZE_MAX ((size_t)4 * 1024 * 1024)

/* A version gets a subject only if it goes while its name stays. */
struct removed_version {
    struct list in_all;
    struct record_key key; /* its name and version follow the struct */
    struct record_state loss;
    int64_t since_ms;
    int64_t alive_ms;
    int64_t loss_ms;
};

/* ---- Changes of the RIB ---- */

static int64_t
step_ms(const struct recorder *recorder)
{
    const struct record *record = recorder->record;
    return record->now_ms +
           (int64_t)(instant_between(record->now, bridge_step_time(recorder->bridge)) / MS_NS);
}

void
recorder_touch(struct recorder *recorder, struct record_subject *subject)
{
    if (subject != NULL && subject->key.kind != RECORD_LINK && list_empty(&subject->in_touched)) {
        recorder->due.ns = list_empty(&recorder->touched) ? 0 : recorder->due.ns;
        subject->touched_ms = step_ms(recorder);
        list_push(&recorder->touched, &subject->in_touched);
    }
}

static struct record_key
key_of(const struct recorder *recorder, uint32_t link, enum policy_direction direction,
    struct span name)
{
    return (struct record_key){ .kind = direction == POLICY_IMPORT ? RECORD_IMPORT : RECORD_EXPORT,
        .link = bridge_link_name(recorder->bridge, link),
        .name = name };
}

static void
on_reviewed(void *owner, struct span name)
{
    struct recorder *recorder = owner;
    struct record_subject *first = record_find_import(recorder->record, name);
    for (struct record_subject *each = first; each != NULL;) {
        recorder_touch(recorder, each);
        each = record_next_namesake(each) == first ? NULL : record_next_namesake(each);
    }
}

static struct record_state
gone_for(enum prune_reason reason, enum record_party party)
{
    return (struct record_state){ (uint8_t)reason, (uint8_t)party, true };
}

/* `is_remote`: the function's provider is in another federation. */
static struct record_state
describe_withdrawal(enum link_loss cause, bool is_remote)
{
    enum record_party provider = is_remote ? RECORD_PARTY_PARTNER_CLUSTER : RECORD_PARTY_CLUSTER;
    switch (cause) {
    case LINK_LOSS_WITHDRAWN:
        break;
    case LINK_LOSS_NODE_GOODBYE:
        return gone_for(PRUNE_NODE_GOODBYE, provider);
    case LINK_LOSS_NODE_DEAD:
        return gone_for(PRUNE_NODE_DEAD, provider);
    case LINK_LOSS_TTL_EXPIRED:
        return gone_for(PRUNE_TTL_EXPIRED, provider);
    case LINK_LOSS_POLICY:
        return gone_for(
            PRUNE_POLICY_REJECTED, is_remote ? RECORD_PARTY_PARTNER_BRIDGE : RECORD_PARTY_BRIDGE);
    case LINK_LOSS_LINK_DOWN:
        return gone_for(PRUNE_LINK_DOWN, RECORD_PARTY_PATH);
    case LINK_LOSS_UNKNOWN:
        return gone_for(PRUNE_UNKNOWN, provider);
    }
    return gone_for(PRUNE_WITHDRAWN, provider);
}

/* An export in transit has an import under its name before policy. */
static bool
has_remote_provider(const struct record *record, const struct record_subject *subject)
{
    const struct record_subject *import = record_find_import(record, subject->source);
    return subject->key.kind == RECORD_IMPORT ||
           (import != NULL && record_own_mark(record, import).state.reason != PRUNE_SUPERSEDED);
}

/* Whether this bridge has just rejected the import that an export in transit passes on. */
static bool
is_rejected_on_import(const struct recorder *recorder, const struct record_subject *export)
{
    const struct record_subject *first = record_find_import(recorder->record, export->source);
    const struct record_subject *latest = first;
    for (const struct record_subject *each = first; each != NULL;) {
        latest = each->loss_ms > latest->loss_ms ? each : latest;
        each = record_next_namesake(each) == first ? NULL : record_next_namesake(each);
    }
    return latest != NULL && latest->loss.party == RECORD_PARTY_BRIDGE &&
           step_ms(recorder) - latest->loss_ms < SAME_LOSS_MS;
}

static size_t
size_of(const struct record_key *key)
{
    return sizeof(struct removed_version) + key->name.size + key->version.size;
}

static void
queue_version(
    struct recorder *recorder, const struct record_subject *subject, const struct rib_event *event)
{
    struct record_key key = subject->key;
    key.version = event->version;
    struct removed_version *version =
        key.version.size > 0 && recorder->versions_size < VERSIONS_SIZE_MAX
            ? mem_take(&recorder->record->mem, size_of(&key))
            : NULL;
    if (version == NULL) {
        return;
    }
    struct packer packer = pack_into(version + 1, key.name.size + key.version.size);
    key.name = pack_text(&packer, key.name);
    key.version = pack_text(&packer, key.version);
    *version = (struct removed_version){ .key = key,
        .loss = subject->loss,
        .since_ms = earlier_ms(arrivals_find(subject, key.version),
            subject->loss_ms - (int64_t)(event->age_ns / MS_NS)),
        .alive_ms = subject->alive_ms,
        .loss_ms = subject->loss_ms };
    recorder->versions_size += size_of(&key);
    list_push(&recorder->versions, &version->in_all);
}

/* An import that an earlier process had is lost without a removal, if this one does not let it in. */
static void
note_rejection(struct recorder *recorder, const struct rib_event *event, struct span renamed_to)
{
    struct record_subject *subject = record_find_source(recorder->record,
        bridge_link_name(recorder->bridge, session_id_link(event->session)), event->function);
    if (subject != NULL && subject->loss_ms == 0 && !span_equal(subject->key.name, renamed_to) &&
        !subject->link->is_settled) {
        subject->loss = gone_for(event->reason, RECORD_PARTY_BRIDGE);
        subject->loss_ms = subject->alive_ms = step_ms(recorder);
        record_set_text(recorder->record, subject, &subject->renamed_to, renamed_to);
        record_set_text(recorder->record, subject, &subject->rule, event->rule_id);
        recorder_touch(recorder, subject);
    }
}

static void
on_passed(void *owner, const struct rib_crossing *crossing, struct span source)
{
    struct recorder *recorder = owner;
    struct record_key key = key_of(recorder, crossing->link, crossing->direction, crossing->name);
    struct record_subject *subject =
        key.link.size == 0 ? NULL : record_ensure(recorder->record, &key);
    if (subject == NULL) {
        return;
    }
    if (!subject->link->is_configured || subject->link->index != crossing->link) {
        recorder->round_due.ns = 0;
    }
    if (key.kind == RECORD_IMPORT && subject->source.size == 0) {
        const struct rib_event renamed = {
            .session = crossing->link, .reason = PRUNE_POLICY_REJECTED, .function = source
        };
        note_rejection(recorder, &renamed, crossing->name);
    }
    record_set_text(recorder->record, subject, &subject->source, source);
    arrivals_add(recorder->record, subject, crossing->version, step_ms(recorder));
    recorder_touch(recorder, subject);
    key.version = crossing->version;
    recorder_touch(recorder, record_find(recorder->record, &key));
}

/* For a function beyond the record's capacity, each removed route counts as a prune. */
static void
count_unrecorded(struct recorder *recorder, struct span link_name, const struct rib_event *event)
{
    struct record_link *link = record_find_link(recorder->record, link_name);
    uint32_t reason = event->reason == PRUNE_WITHDRAWN
                          ? describe_withdrawal(event->loss.cause, true).reason
                          : event->reason;
    if (link != NULL && recorder->record->dropped > 0 && !bridge_ends_links(recorder->bridge)) {
        link->prunes[reason]++;
    }
}

static void
note_removal(struct recorder *recorder, const struct rib_event *event)
{
    struct record *record = recorder->record;
    const struct record_key key =
        key_of(recorder, session_id_link(event->session), event->direction, event->passed_as);
    struct record_subject *subject = record_find(record, &key);
    if (key.link.size == 0) {
        recorder->round_due.ns = 0;
    }
    if (event->reason == PRUNE_SUPERSEDED) {
        return;
    }
    if (subject == NULL) {
        count_unrecorded(recorder, key.link, event);
        return;
    }
    /* A function that goes before its arrival was evaluated has been there all the same. */
    if (!list_empty(&subject->in_touched) &&
        (int64_t)(event->age_ns / MS_NS) <= step_ms(recorder) - subject->touched_ms + 1 &&
        !record_state_is_held(record_own_mark(record, subject).state)) {
        record_note(record, subject, RECORD_STATE(RECORD_UP, NONE), subject->touched_ms);
    }
    /* The lifetime of a route runs only while its link is down. */
    bool is_of_link = event->reason == PRUNE_LINK_DOWN || event->reason == PRUNE_STALE_TIMEOUT ||
                      event->reason == PRUNE_TTL_EXPIRED;
    bool is_by_our_policy = key.kind == RECORD_EXPORT && event->loss.cause == LINK_LOSS_POLICY &&
                            is_rejected_on_import(recorder, subject);
    const struct record_state loss =
        event->reason == PRUNE_WITHDRAWN
            ? describe_withdrawal(
                  event->loss.cause, !is_by_our_policy && has_remote_provider(record, subject))
            : gone_for(event->reason == PRUNE_TTL_EXPIRED ? PRUNE_STALE_TIMEOUT : event->reason,
                  is_of_link ? RECORD_PARTY_NONE : RECORD_PARTY_BRIDGE);
    /* The partner's other bridge may be down, and so send no cause. */
    bool says_less =
        key.kind == RECORD_IMPORT &&
        (is_of_link || loss.reason == PRUNE_WITHDRAWN || loss.reason == PRUNE_UNKNOWN) &&
        subject->loss.party == RECORD_PARTY_PARTNER_CLUSTER &&
        subject->loss_session != event->session;
    if (!says_less || step_ms(recorder) - subject->loss_ms > SAME_LOSS_MS) {
        subject->loss = loss;
        subject->loss_session = event->session;
        subject->alive_ms =
            step_ms(recorder) - (event->reason == PRUNE_WITHDRAWN ? event->loss.age_ms : 0);
    }
    subject->loss_ms = step_ms(recorder);
    record_set_text(record, subject, &subject->rule, event->rule_id);
    record_set_text(record, subject, &subject->renamed_to, event->renamed_to);
    recorder_touch(recorder, subject);
    queue_version(recorder, subject, event);
    if (event->reason == PRUNE_POLICY_REJECTED && key.name.size <= sizeof(recorder->rejected)) {
        memcpy(recorder->rejected, key.name.data, key.name.size);
        recorder->rejected_size = key.name.size;
    }
}

/* A removal names the rule that had accepted the function, and only its rejection the new one. */
static void
note_rejecting_rule(struct recorder *recorder, const struct rib_event *event)
{
    if (recorder->rejected_size == 0) {
        return;
    }
    const struct record_key key = key_of(recorder, session_id_link(event->session),
        event->direction, span_from(recorder->rejected, recorder->rejected_size));
    struct record_subject *subject = record_find(recorder->record, &key);
    recorder->rejected_size = 0;
    if (subject != NULL && !list_empty(&subject->in_touched) &&
        span_equal(subject->source, event->function)) {
        record_set_text(recorder->record, subject, &subject->rule, event->rule_id);
    }
}

static void
on_removed(void *recorder, const struct rib_event *event)
{
    if (event->kind != RIB_EVENT_REJECTED) {
        note_removal(recorder, event);
        return;
    }
    note_rejecting_rule(recorder, event);
    if (event->direction == POLICY_IMPORT) {
        note_rejection(recorder, event, SPAN_NONE);
    }
}

struct rib_observer
recorder_observer(struct recorder *recorder)
{
    return (struct rib_observer){ recorder, on_passed, on_reviewed, on_removed };
}

/* ---- Evaluations ---- */

/* `link` NULL: over any link. */
static struct function_availability
ask_engine(
    const struct recorder *recorder, const struct record_link *link, const struct record_key *key)
{
    const struct rib_crossing crossing = { link == NULL ? RIB_LINKS_MAX : link->index,
        key->kind == RECORD_IMPORT ? POLICY_IMPORT : POLICY_EXPORT, key->name, key->version };
    return link == NULL || link->is_configured
               ? bridge_function_availability(recorder->bridge, &crossing)
               : (struct function_availability){ .service = FUNCTION_ABSENT };
}

/* Whether this bridge's last mark ends a prune, as when the function returns over another link. */
static bool
has_ended_prune(const struct record *record, const struct record_subject *subject)
{
    uint32_t own = 0;
    for (uint32_t i = subject->mark_count; i-- > 0;) {
        const struct record_mark *mark = &subject->marks[i];
        if (mark->witness == record->self && mark->state.reason != RECORD_RETIRED && ++own == 2) {
            return mark->state.is_gone;
        }
    }
    return false;
}

/*
 * Of the links that have just lost an import, the one whose name sorts first gets the prune.
 * So siblings agree, in whatever order the withdrawals have reached them. `hits_all`: the
 * cause is in our cluster, so the links that still hold it lose it too.
 */
static struct record_subject *
choose_pruned(const struct record *record, struct record_subject *subject, bool hits_all)
{
    struct record_subject *chosen = subject;
    for (struct record_subject *other = record_next_namesake(subject); other != subject;
         other = record_next_namesake(other)) {
        const struct record_mark mark = record_own_mark(record, other);
        bool is_recent =
            record->now_ms - mark.at_ms < SAME_LOSS_MS && !has_ended_prune(record, other);
        if (!span_equal(other->key.version, subject->key.version)) {
            continue;
        }
        if (mark.state.is_gone) {
            return other;
        }
        if ((record_state_is_held(mark.state)
                    ? hits_all || record->now_ms - other->loss_ms < SAME_LOSS_MS
                    : is_recent) &&
            span_compare(other->key.link, chosen->key.link) < 0) {
            chosen = other;
        }
    }
    return chosen;
}

static void
note_gone(struct recorder *recorder, struct record_subject *subject, struct record_state state,
    int64_t alive_ms)
{
    struct record *record = recorder->record;
    const struct record_link *link = subject->link;
    const struct record_mark link_mark = record_own_mark(record, link->subject);
    int64_t at_ms = earlier_ms(later_ms(subject->touched_ms, subject->loss_ms), record->now_ms);
    at_ms = later_ms(at_ms, link_mark.at_ms);
    if (state.party == RECORD_PARTY_NONE && link_mark.state.reason == PRUNE_LIMIT_EXCEEDED) {
        state = gone_for(PRUNE_LIMIT_EXCEEDED, RECORD_PARTY_BRIDGE);
    } else if (state.party == RECORD_PARTY_NONE) {
        state.party =
            link_mark.state.party == RECORD_PARTY_NONE ? RECORD_PARTY_PATH : link_mark.state.party;
    }
    if (subject->touched_ms <= link->up_ms && at_ms - link->up_ms < SWEEP_MS &&
        link->up_ms - record_own_mark(record, subject).at_ms > SWEEP_MS) {
        alive_ms = earlier_ms(alive_ms, link->up_ms);
    }
    uint64_t revision = record->revision;
    struct record_subject *pruned =
        choose_pruned(record, subject, state.party == RECORD_PARTY_CLUSTER);
    if (pruned != subject) {
        record_note(record, subject, RECORD_STATE(RECORD_ABSENT, NONE), at_ms);
    }
    if (pruned == subject || !record_own_mark(record, pruned).state.is_gone) {
        if (alive_ms < at_ms) {
            record_backdate(record, pruned, state.party, later_ms(alive_ms, record->started_ms));
        }
        record_note(record, pruned, state, at_ms);
    }
    recorder->has_news |= record->revision != revision;
}

/* Whether the loss is none for callers, or is recorded for the function as a whole. */
static bool
is_covered(const struct recorder *recorder, const struct record_subject *subject, bool was_held)
{
    struct record_key whole = subject->key;
    whole.version = SPAN_NONE;
    return (whole.kind == RECORD_IMPORT &&
               ask_engine(recorder, NULL, &subject->key).service == FUNCTION_SERVES) ||
           (was_held && subject->key.version.size > 0 &&
               ask_engine(recorder, subject->link, &whole).service < FUNCTION_UNREACHABLE);
}

static bool
is_provided(struct member *member, struct span name)
{
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(member_catalog(member), name, entry)) != NULL) {
        const struct function_key key = catalog_key(entry);
        if (member_has_met(member, &key)) {
            return true;
        }
    }
    return false;
}

/* Why a function is missing that this process has not seen go. */
static struct record_state
describe_absence(const struct recorder *recorder, const struct record_subject *subject)
{
    bool is_kept_in = subject->key.kind == RECORD_EXPORT && subject->key.version.size == 0 &&
                      is_provided(bridge_member(recorder->bridge), subject->source);
    return is_kept_in ? gone_for(PRUNE_POLICY_REJECTED, RECORD_PARTY_BRIDGE)
                      : describe_withdrawal(
                            LINK_LOSS_UNKNOWN, has_remote_provider(recorder->record, subject));
}

/* No working session of the link has the function. `is_stale`: another one still has it. */
static void
note_missing(struct recorder *recorder, struct record_subject *subject, bool is_stale)
{
    struct record *record = recorder->record;
    const struct record_link *link = subject->link;
    const struct record_mark own = record_own_mark(record, subject);
    bool is_link_up = record_own_mark(record, link->subject).state.reason == RECORD_UP;
    /* A new bridge continues from what its siblings have seen last. */
    bool was_held =
        record_state_is_held(own.at_ms == 0 && subject->mark_count > 0 && link->is_configured
                                 ? subject->marks[subject->mark_count - 1].state
                                 : own.state);
    const struct record_state unexplained = describe_absence(recorder, subject);
    bool has_loss = subject->loss.is_gone && subject->touched_ms - subject->loss_ms < SAME_LOSS_MS;
    if (is_stale && !is_link_up) {
        return;
    }
    if (is_covered(recorder, subject, was_held)) {
        record_note(record, subject, RECORD_STATE(RECORD_ABSENT, NONE), subject->touched_ms);
    } else if (!was_held) {
        return;
    } else if (!link->is_configured) {
        note_gone(recorder, subject, gone_for(PRUNE_OPERATOR, RECORD_PARTY_BRIDGE), INT64_MAX);
    } else if (has_loss) {
        note_gone(recorder, subject, subject->loss, subject->alive_ms);
    } else if (is_link_up && link->is_settled && !is_stale) {
        note_gone(
            recorder, subject, subject->loss.is_gone ? subject->loss : unexplained, INT64_MAX);
    } else if (is_link_up) {
        record_backdate(record, subject, is_stale ? RECORD_PARTY_PARTNER_BRIDGE : unexplained.party,
            subject->touched_ms);
    }
}

/* The link has the import, but the cluster is not offered it. That is no loss while another link serves the name. */
static void
note_hidden(struct recorder *recorder, struct record_subject *subject, struct record_state state)
{
    if (is_covered(recorder, subject, false)) {
        record_note(
            recorder->record, subject, RECORD_STATE(RECORD_ABSENT, NONE), subject->touched_ms);
    } else {
        note_gone(recorder, subject, state, INT64_MAX);
    }
}

static void
note_unreachable(
    struct recorder *recorder, struct record_subject *subject, uint8_t party, uint64_t lost_ns)
{
    struct record *record = recorder->record;
    if (record_own_mark(record, subject).state.reason == RECORD_UP) {
        record_backdate(record, subject, party,
            later_ms(record->now_ms - (int64_t)(lost_ns / MS_NS), record->started_ms));
        recorder->has_news = true;
    }
}

/* A new function is down from its arrival. A pruned one keeps that reason until callers have it again. */
static void
note_unusable(
    struct recorder *recorder, struct record_subject *subject, uint8_t party, uint64_t lost_ns)
{
    const struct record_state own = record_own_mark(recorder->record, subject).state;
    note_unreachable(recorder, subject, party, lost_ns);
    if (own.reason != RECORD_UP && !own.is_gone) {
        record_note(recorder->record, subject,
            (struct record_state){ RECORD_UNREACHABLE, party, false }, subject->touched_ms);
    }
}

static void
note_served(struct recorder *recorder, struct record_subject *subject)
{
    struct record *record = recorder->record;
    const struct record_mark own = record_own_mark(record, subject);
    if (subject->key.kind == RECORD_IMPORT && recorder->lacks_callers) {
        note_unusable(
            recorder, subject, RECORD_PARTY_CLUSTER, bridge_callers_lost_ns(recorder->bridge));
        return;
    }
    /* The subject of a version begins with its loss at a sibling, and this bridge had it before. */
    bool is_late =
        own.at_ms == 0 && subject->key.version.size > 0 && subject->mark_count > 0 &&
        subject->touched_ms - subject->marks[subject->mark_count - 1].at_ms < SAME_LOSS_MS;
    record_note(record, subject, RECORD_STATE(RECORD_UP, NONE),
        is_late ? subject->marks[0].at_ms : subject->touched_ms);
    subject->loss = own.state.reason == RECORD_UP ? subject->loss : RECORD_STATE(RECORD_UP, NONE);
}

static bool
is_in_tables(const void *recorder, const struct record_subject *function, struct span version)
{
    struct record_key key = function->key;
    key.version = version;
    return ask_engine(recorder, function->link, &key).service != FUNCTION_ABSENT;
}

static void
evaluate(struct recorder *recorder, struct record_subject *subject)
{
    struct record *record = recorder->record;
    const struct function_availability seen = ask_engine(recorder, subject->link, &subject->key);
    uint8_t party = !seen.lacks_provider && seen.service != FUNCTION_LACKS_WORKER
                        ? RECORD_PARTY_PATH
                    : has_remote_provider(record, subject) ? RECORD_PARTY_PARTNER_CLUSTER
                                                           : RECORD_PARTY_CLUSTER;
    switch (seen.service) {
    case FUNCTION_SERVES:
        note_served(recorder, subject);
        break;
    case FUNCTION_UNREACHABLE:
        note_unreachable(recorder, subject, party, seen.lost_ns);
        break;
    case FUNCTION_LACKS_WORKER:
        note_unusable(
            recorder, subject, party, (uint64_t)(record->now_ms - subject->touched_ms) * MS_NS);
        break;
    case FUNCTION_DISPLACED:
        note_hidden(recorder, subject, gone_for(PRUNE_SUPERSEDED, RECORD_PARTY_CLUSTER));
        break;
    case FUNCTION_CONFLICTS:
        note_hidden(recorder, subject, gone_for(PRUNE_FUNCTION_ID_CONFLICT, RECORD_PARTY_CLUSTER));
        break;
    case FUNCTION_OVER_LIMIT:
        note_hidden(recorder, subject, gone_for(PRUNE_LIMIT_EXCEEDED, RECORD_PARTY_BRIDGE));
        break;
    case FUNCTION_STALE:
    case FUNCTION_ABSENT:
        note_missing(recorder, subject, seen.service == FUNCTION_STALE);
        break;
    }
    /* After a start, a version is not gone before the tables are complete. */
    if (subject->link->is_settled ||
        !record_state_is_held(record_own_mark(record, subject).state)) {
        arrivals_keep(record, subject, is_in_tables, recorder);
    }
}

/* Whether a link whose name sorts earlier has lost a route of this import since that time. */
static bool
has_loss_on_earlier_link(const struct record_subject *whole, int64_t since_ms)
{
    for (const struct record_subject *other = record_next_namesake(whole); other != whole;
         other = record_next_namesake(other)) {
        if (other->loss_ms >= since_ms && span_compare(other->key.link, whole->key.link) < 0) {
            return true;
        }
    }
    return false;
}

static void
evaluate_version(struct recorder *recorder, const struct removed_version *version)
{
    struct record *record = recorder->record;
    struct record_key key = version->key;
    struct record_subject *subject = record_find(record, &key);
    const struct record_link *link = record_find_link(record, key.link);
    key.version = SPAN_NONE;
    if (subject == NULL && ask_engine(recorder, link, &key).service >= FUNCTION_LACKS_WORKER &&
        ask_engine(recorder, link, &version->key).service <= FUNCTION_STALE) {
        subject = record_ensure(record, &version->key);
    }
    const struct record_subject *whole = record_find(record, &key);
    if (subject == NULL || whole == NULL) {
        return;
    }
    if (record_own_mark(record, subject).at_ms == 0) {
        record_note(record, subject, RECORD_STATE(RECORD_UP, NONE), version->since_ms);
    }
    record_set_text(record, subject, &subject->source, whole->source);
    record_set_text(record, subject, &subject->rule, whole->rule);
    subject->loss = version->loss;
    subject->alive_ms = version->alive_ms;
    subject->touched_ms = subject->loss_ms = earlier_ms(version->loss_ms, record->now_ms);
    /* choose_pruned() needs the other link's subject for the version, which may still be queued. */
    if (has_loss_on_earlier_link(whole, version->loss_ms)) {
        recorder_touch(recorder, subject);
    } else {
        evaluate(recorder, subject);
    }
}

static void
free_version(struct recorder *recorder, struct removed_version *version)
{
    recorder->versions_size -= size_of(&version->key);
    list_remove(&version->in_all);
    mem_give(&recorder->record->mem, version, size_of(&version->key));
}

/* A time in the future is from before the clock was set back. */
static bool
is_due(const struct record *record, int64_t at_ms, int64_t touched_ms)
{
    return at_ms <= touched_ms || at_ms > record->now_ms;
}

bool
recorder_evaluate_next(struct recorder *recorder, int64_t touched_ms)
{
    struct record *record = recorder->record;
    struct record_subject *subject =
        LIST_FIRST(struct record_subject, &recorder->touched, in_touched);
    struct removed_version *version =
        LIST_FIRST(struct removed_version, &recorder->versions, in_all);
    /* A bridge that ends its links empties its tables. Until then, it counts as serving. */
    bool counts = !bridge_ends_links(recorder->bridge);
    if (version != NULL && is_due(record, version->loss_ms, touched_ms)) {
        if (counts) {
            evaluate_version(recorder, version);
        }
        free_version(recorder, version);
        return true;
    }
    if (subject == NULL || !is_due(record, subject->touched_ms, touched_ms)) {
        return false;
    }
    list_remove(&subject->in_touched);
    list_move(&record->unreported, &subject->in_unreported);
    subject->touched_ms = earlier_ms(subject->touched_ms, record->now_ms);
    if (counts) {
        evaluate(recorder, subject);
    } else if (subject->mark_count == 0) {
        /* The function arrived just before the stop. The next process must notice its loss. */
        enum function_service service = ask_engine(recorder, subject->link, &subject->key).service;
        if (service >= FUNCTION_LACKS_WORKER || service == FUNCTION_STALE) {
            record_note(record, subject, RECORD_STATE(RECORD_UP, NONE), subject->touched_ms);
        }
    }
    return true;
}

void
recorder_drop_versions(struct recorder *recorder)
{
    LIST_EACH (struct removed_version, version, &recorder->versions, in_all) {
        free_version(recorder, version);
    }
}
