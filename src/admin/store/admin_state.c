/* SPDX-License-Identifier: Apache-2.0 */
/* admin_state.c - start, rounds and stop. A round runs each second, and in the step after a change. */
#include "admin/store/admin_state.h"

#include <stdlib.h>

#include "admin/store/admin_state_parts.h"
#include "base/build_info.h"
#include "host/system/file_system.h"

/* The stability record takes at most this part of state_max. */
#define RECORD_SHARE    4u
#define RECORD_SIZE_MIN ((uint64_t)1024 * 1024)

static void
note_use(struct record *record, const struct usage_row *row)
{
    bool is_import = row->direction == POLICY_IMPORT;
    struct record_subject *subject =
        record_find(record, &(struct record_key){ .kind = is_import ? RECORD_IMPORT : RECORD_EXPORT,
                                .link = session_name_link(row->key.link),
                                .name = is_import ? row->key.function : row->key.link_function });
    if (subject != NULL) {
        record_note_use(record, subject, (uint32_t)(record->now_ms / RECORD_DAY_MS));
    }
}

static void
on_call(void *owner, const struct call_record *call, struct now now)
{
    struct admin_state *state = owner;
    const struct usage_row *row = usage_count(&state->usage, call, now);
    /* The record needs only the day, so the first call of each period is enough. */
    if (row != NULL && row->total.calls == row->period_start[1].calls + 1) {
        note_use(state->admin->record, row);
    }
    if (state->access_log.path != NULL) {
        access_log_write(&state->access_log, call, row, now);
    }
}

static void
on_requirement(void *owner, struct span function, struct span version_constraint,
    const struct text_list *resources, struct now now)
{
    struct admin_state *state = owner;
    requirements_count(&state->requirements, function, version_constraint, resources, now.mono);
}

static void
on_block_learned(struct admin_bridge *admin, json_t *record)
{
    if (record != NULL) {
        audit_take(&admin->state->audit, record, admin_now(admin));
    }
    admin->state->due.ns = 0;
}

static void
log_applied(const struct admin_state *state)
{
    const struct policy_store *store = state->admin->policies;
    const struct policy_set_bridge *bridge = policy_store_files(store)->bridge;
    for (size_t i = 0; i < bridge->link_count; i++) {
        if (!policy_store_is_applied(store, i)) {
            continue;
        }
        LOG_WARN(state->log, "policy.applied_kept", LOG_TEXT("link", bridge->links[i].name),
            LOG_TEXT("advice", "the policy in use differs from the files; mpregctl policy "
                               "reload returns to them"));
    }
}

static void
add_crash(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    crashes_add(&state->crashes,
        wall_between(stored_wall(columns[0].number), state->admin->admin.started.wall));
}

static bool
restore(struct admin_state *state, struct now now, struct reason *reason)
{
    const struct bridge *bridge = state->admin->bridge;
    json_t *settings = stored_get(state->disk, STATE_GET_SETTINGS);
    state->absent_links = json_object();
    bool done = settings != NULL && state->absent_links != NULL;
    state->link_indexes = json_object();
    for (uint32_t i = 0; done && admin_bridge_seek_link(state->admin, &i); i++) {
        struct span name = bridge_link_stats(bridge, i).name;
        done = json_object_setn_new(
                   state->link_indexes, (const char *)name.data, name.size, json_integer(i)) == 0;
    }
    state_read(state->disk, STATE_GET_OPEN_STARTS, add_crash, state);
    audit_init(&state->audit, state->disk, state->log);
    audit_take(&state->audit,
        json_pack("{s:s,s:s,s:s}", "action", "start", "subject", BUILD_INFO_VERSION, "outcome",
            json_object_size(settings) == 0 ? "new" : "restored"),
        now);
    audit_sources_attach(state);
    done = done && stored_policies_restore(state, settings, now) &&
           stored_decisions_merge(state, settings, NULL) && stored_inbox_restore(state) &&
           stored_changes_restore(state, settings, now);
    if (done) {
        stored_events_restore(state);
        stored_history_restore(state, now);
        stored_record_restore(state, now);
        recorder_start(&state->recorder, state->admin->record, state->admin->bridge, now);
        stored_books_restore(state, settings);
        stored_gaps_restore(state, settings, now);
        stored_checkpoints_restore(state, settings, now);
        stored_readers_restore(state, settings);
        stored_losses_restore(state, settings);
        stored_uses_restore(state, json_object_get(settings, "in_use"), now);
        stored_usage_restore(state, json_object_get(settings, "in_use") != NULL);
        flow_table_restore(&state->flows, json_object_get(settings, "flows"), now);
        log_applied(state);
    } else {
        reason_set(reason, "%s/" STATE_FILE_NAME " is damaged, or there is no memory to load it",
            state->directory);
    }
    json_decref(state->link_indexes);
    state->link_indexes = NULL;
    json_decref(settings);
    return done;
}

bool
admin_state_start(struct admin_bridge *admin, const struct config_bridge *config, struct log *log,
    struct reason *reason)
{
    struct admin_state *state = calloc(1, sizeof(*state));
    if (state == NULL) {
        reason_set(reason, "no memory for the bridge's records");
        return false;
    }
    admin->state = state;
    admin->alerts.judge_state = findings_check_records;
    state->admin = admin;
    state->log = log;
    mem_init(&state->mem, SIZE_MAX);
    usage_init(&state->usage, admin, &state->mem, admin_now(admin));
    ledger_keep_messages(&state->usage.ledger, config->error_messages);
    function_uses_init(&state->uses, &state->usage, admin_now(admin).mono);
    requirements_init(&state->requirements, state->usage.hash_key, admin_now(admin).mono);
    flow_table_init(&state->flows, state->usage.hash_key);
    stored_books_init(state);
    access_log_init(&state->access_log, admin, &state->mem);
    access_log_follow(&state->access_log, &config->access_log);
    bridge_observe_calls(admin->bridge, (struct call_observer){ state, on_call, on_requirement });
    admin->record = record_create(admin->name,
        max_u64(config->state_max / RECORD_SHARE, RECORD_SIZE_MIN), state->usage.hash_key);
    if (admin->record == NULL) {
        reason_set(reason, "no memory for the bridge's records");
        return false;
    }
    if (config->state_dir == NULL) {
        recorder_start(&state->recorder, admin->record, admin->bridge, admin_now(admin));
        return true;
    }
    state->directory = config->state_dir;
    state->size_max = config->state_max;
    state->disk = state_open(config->state_dir, config->state_max, reason);
    state->is_remote = file_system_is_remote(config->state_dir);
    admin->admin.on_answered = admin_state_on_answered;
    admin->blocks.audit = on_block_learned;
    return state->disk != NULL && restore(state, admin_now(admin), reason) &&
           state_start(state->disk, reason);
}

void
admin_state_follow(struct admin_bridge *admin, const struct config_bridge *config)
{
    if (admin->state != NULL) {
        access_log_follow(&admin->state->access_log, &config->access_log);
        ledger_keep_messages(&admin->state->usage.ledger, config->error_messages);
        log_applied(admin->state);
        admin->state->was_reloaded = true;
        admin->state->due.ns = 0;
    }
}

void
admin_state_save_statistics(struct admin_bridge *admin)
{
    if (admin->state != NULL && admin->state->disk != NULL && admin->state->changed > 0) {
        json_memory_begin_task();
        stored_statistics_submit(admin->state, admin_now(admin));
    }
}

static void
store(struct admin_state *state, struct now now)
{
    bool was_failing = state->fault.text[0] != '\0';
    json_memory_begin_task();
    audit_sources_flush(state, now);
    audit_summarize(&state->audit, false, now);
    stored_changes_scan(state, now);
    stored_inbox_poll(state);
    /* The calls that led to a change are stored with it. */
    if (state->due.ns == 0 || instant_reached(state->statistics_due, now.mono) ||
        usage_is_due(&state->usage, now)) {
        stored_statistics_submit(state, now);
    }
    stored_record_submit(state);
    state->due = now.mono;
    (void)stored_changes_submit(state, &state->fault);
    if (state->fault.text[0] != '\0' && !was_failing) {
        LOG_ERROR(state->log, "state.not_stored", LOG_TEXT("reason", state->fault.text),
            LOG_TEXT("advice", "calls and changes still work, but a restart would undo the changes "
                               "that are not in the files"));
    } else if (state->fault.text[0] == '\0' && was_failing) {
        state->saved_record = 0;
        LOG_INFO(state->log, "state.stored_again", LOG_TEXT("directory", state->directory));
    }
}

void
admin_state_notice(struct admin_bridge *admin, struct now now)
{
    struct admin_state *state = admin->state;
    if (state == NULL) {
        return;
    }
    bool is_round = instant_reached(state->due, now.mono);
    if (is_round) {
        state->recorder.due.ns = state->recorder.round_due.ns = 0;
    }
    recorder_poll(&state->recorder, now);
    record_exchange_poll(&state->exchange, &admin->siblings, &state->recorder, now.mono);
    if (!is_round) {
        return;
    }
    if (state->disk != NULL) {
        store(state, now);
    }
    ledger_update(&state->usage.ledger, now.mono);
    usage_turn(&state->usage, now);
    if (state->was_reloaded) {
        admin->history.due.ns = 0;
    }
    state->due = instant_after(now.mono, state->was_reloaded ? 0 : SEC_NS);
    state->was_reloaded = false;
}

struct instant
admin_state_deadline(const struct admin_bridge *admin)
{
    const struct admin_state *state = admin->state;
    return state == NULL ? INSTANT_NEVER
                         : instant_earlier(state->due,
                               instant_earlier(state->recorder.due, state->exchange.due));
}

void
admin_state_refresh(struct admin_bridge *admin)
{
    if (admin->state != NULL) {
        recorder_refresh(&admin->state->recorder, admin_now(admin));
    }
}

static void
store_last(struct admin_state *state)
{
    struct admin_bridge *admin = state->admin;
    const struct now now = admin_now(admin);
    json_memory_begin_task();
    ledger_update(&state->usage.ledger, now.mono);
    state->ledger_due.ns = 0;
    state->is_stopping = true;
    recorder_refresh(&state->recorder, now);
    stored_statistics_submit(state, now);
    /* The slot that has begun. */
    admin->history.due.ns = 0;
    admin_bridge_note_history(admin, now.mono);
    state->saved_history.ns = 0;
    audit_summarize(&state->audit, true, now);
    audit_take(&state->audit, json_pack("{s:s,s:s}", "action", "stop", "outcome", "applied"), now);
    state_flush(state->disk);
    state->due.ns = 0;
    store(state, now);
}

void
admin_state_stop(struct admin_bridge *admin)
{
    struct admin_state *state = admin->state;
    if (state == NULL) {
        return;
    }
    /* Before the first round the engine has not taken over what was restored, and must not replace it. */
    if (state->changed > 0) {
        store_last(state);
    }
    bridge_observe_calls(admin->bridge, (struct call_observer){ .owner = NULL });
    admin->admin.on_answered = NULL;
    admin->blocks.audit = NULL;
    admin->state = NULL;
    state_close(state->disk);
    record_exchange_end(&state->exchange);
    recorder_stop(&state->recorder);
    record_free(admin->record);
    admin->record = NULL;
    access_log_destroy(&state->access_log);
    flow_table_destroy(&state->flows);
    stored_books_destroy(state);
    json_decref(state->gaps);
    json_decref(state->losses);
    usage_destroy(&state->usage); /* first, since its rows point to the uses */
    function_uses_destroy(&state->uses);
    requirements_destroy(&state->requirements);
    audit_destroy(&state->audit);
    json_decref(state->disabled_links);
    json_decref(state->absent_links);
    json_decref(state->blocks);
    json_decref(state->unshares);
    json_decref(state->inbox.files);
    json_decref(state->saved_files);
    json_decref(state->guarded_files);
    json_decref(state->acknowledged);
    json_decref(state->silences);
    json_decref(state->firing_alerts);
    json_decref(state->siblings);
    json_decref(state->members);
    json_decref(state->awaited_alerts);
    json_decref(state->event_reasons);
    json_decref(state->policy_actor);
    json_decref(state->reload_actor);
    json_decref(state->policy_record);
    free(state);
}
