/* SPDX-License-Identifier: Apache-2.0 */
/* Follows changes of the replicated settings. */
#include "node/member/member_settings.h"

#include <string.h>

#include "node/member/member_internal.h"
#include "tsdb/settings/settings.h"
#include "tsdb/state/archive_state.h"

/* A user who sets only a rate asks for continuous scrubbing at that rate. */
static uint64_t scrub_period_ms(const struct settings *values)
{
    int64_t period_ms = settings_value(values, SETTING_KEY_SCRUB_PERIOD);
    bool has_default_rate = strcmp(settings_value_text(values, SETTING_KEY_SCRUB_RATE),
                                   settings_at(SETTING_KEY_SCRUB_RATE)->initial) == 0;
    return period_ms == 0 && has_default_rate ? MEMBER_SCRUB_PERIOD_MS : (uint64_t)period_ms;
}

/* Asks the replicated state, because the member's copy records a reset as a change. */
static bool is_set_by_user(const struct member *m, enum setting_key key)
{
    struct settings *values = m->db != NULL ? tsdb_settings(m->db) : NULL;
    bool is_set = values != NULL && settings_changed(values, key) != 0;
    settings_unref(values);
    return is_set;
}

static void follow_settings(struct member *m)
{
    struct member_settings *s = &m->settings;
    unsigned heartbeat_ms = s->heartbeat_ms;
    unsigned election_ms = s->election_ms;
    uint64_t interval_ms = s->checkpoint_interval_ms;
    s->wal_level = (unsigned)settings_value(m->settings.values, SETTING_KEY_TS_WAL_LEVEL);
    s->fsync = settings_value(m->settings.values, SETTING_KEY_FSYNC) != 0;
    s->heartbeat_ms =
        (unsigned)settings_value(m->settings.values, SETTING_KEY_RAFT_HEARTBEAT_INTERVAL);
    s->election_ms =
        (unsigned)settings_value(m->settings.values, SETTING_KEY_RAFT_ELECTION_TIMEOUT);
    s->checkpoint_interval_ms =
        (uint64_t)settings_value(m->settings.values, SETTING_KEY_CHECKPOINT_INTERVAL);
    s->completion_target =
        (unsigned)settings_value(m->settings.values, SETTING_KEY_CHECKPOINT_COMPLETION_TARGET);
    s->wal_size_max = (uint64_t)settings_value(m->settings.values, SETTING_KEY_MAX_WAL_SIZE);
    s->scrub_rate = (uint64_t)settings_value(m->settings.values, SETTING_KEY_SCRUB_RATE);
    s->scrub_period_ms = scrub_period_ms(m->settings.values);
    s->snapshot_rate = (uint64_t)settings_value(m->settings.values, SETTING_KEY_SNAPSHOT_RATE);
    s->slot_size_max =
        (uint64_t)settings_value(m->settings.values, SETTING_KEY_MAX_SLOT_WAL_KEEP_SIZE);
    s->segments_kept = (uint64_t)settings_value(m->settings.values, SETTING_KEY_WAL_KEEP_SEGMENTS);
    s->memory_size_max = (uint64_t)settings_value(m->settings.values, SETTING_KEY_MEM_SEGMENT_SIZE);
    if (s->memory_size_max > m->options.rows_size_max) {
        s->memory_size_max = m->options.rows_size_max;
    }
    m->proposer.memory.is_limit_set = is_set_by_user(m, SETTING_KEY_MEM_SEGMENT_SIZE);
    member_schedule_interval_changed(m, interval_ms);
    if (m->replica != NULL && (heartbeat_ms != s->heartbeat_ms || election_ms != s->election_ms)) {
        struct event ev = {
            .type = EVENT_TIMERS, .heartbeat_ms = s->heartbeat_ms, .election_ms = s->election_ms};
        (void)member_raft_step(m, &ev, NULL);
    }
    member_log_follow(m);
}

static void change_setting(struct member *m, const struct setting_change *c, uint64_t index)
{
    struct settings *next = NULL;
    struct err e;
    if (settings_apply(m->settings.values, c, m->upgrade.version, index, &next, &e) != ERR_OK) {
        log_warn(m->log, "node", "setting-ignored", "name=%.*s reason=\"%s\"", (int)c->name.size,
                 (const char *)c->name.data, e.text);
        return;
    }
    settings_unref(m->settings.values);
    m->settings.values = next;
}

/* Copies all settings at once. Set one by one, they would be validated against defaults that are
 * not in effect. */
void member_load_settings(struct member *m)
{
    settings_unref(m->settings.values);
    m->settings.values = tsdb_settings(m->db);
    follow_settings(m);
}

/* Copies the WAL level and the recovery mode to the control file. A restart needs them before it
 * can read the state (safety-rules.md D3). */
static void mirror_settings(struct member *m)
{
    bool unfinished = m->state == MEMBER_STANDALONE && m->settings.wal_level == WAL_LEVEL_BYRL;
    enum wal_level level =
        unfinished ? member_control(m)->wal_level : (enum wal_level)m->settings.wal_level;
    int64_t mode = settings_value(m->settings.values, SETTING_KEY_RECOVERY_MODE);
    if (member_set_startup_settings(m, level, mode)) {
        member_put_control(m);
    }
}

void member_settings_applied(struct member *m)
{
    mirror_settings(m);
    m->host.settings_changed(m->host.context);
}

void member_apply_setting(struct member *m, const struct command *command, uint64_t index)
{
    struct setting_change change;
    enum err_code code = settings_read_change(command->body, &change, NULL);
    CHECK(code == ERR_OK); /* the tsdb has already accepted this command */
    bool was_tiering = settings_value(m->settings.values, SETTING_KEY_TIER_COLD_AFTER) != 0;
    change_setting(m, &change, index);
    if (!was_tiering && settings_value(m->settings.values, SETTING_KEY_TIER_COLD_AFTER) != 0) {
        log_warn(m->log, "node", "tier-on", "note=\"%s\"",
                 "the object store will have the only live copy of old rows, and a copy of a data "
                 "directory is no longer a backup");
    }
    follow_settings(m);
    if (settings_needs_checkpoint(change.key)) {
        member_schedule_now(m);
    }
    member_settings_applied(m);
}

void member_upgrade_settings(struct member *m, uint64_t index)
{
    struct settings *next =
        settings_upgrade_to_7(m->settings.values, archive_state_restore_index(m->db), index);
    settings_unref(m->settings.values);
    m->settings.values = next;
    follow_settings(m);
    /* A cluster's level is chosen, or is about to be set to 3. */
    if (m->state == MEMBER_STANDALONE) {
        member_settings_applied(m);
    }
}

bool member_is_level_chosen(const struct member *m)
{
    return settings_is_level_chosen(m->settings.values, archive_state_restore_index(m->db));
}

bool member_fsync_is_off(const struct member *m)
{
    return m->state == MEMBER_STANDALONE && m->settings.values != NULL && !m->settings.fsync;
}

static enum err_code check_change(const struct member *m, enum setting_key key,
                                  const struct settings *next, struct err *e)
{
    bool standalone = m->state == MEMBER_STANDALONE;
    bool of_level = key == SETTING_KEY_TS_WAL_LEVEL;
    int64_t level = settings_value(next, SETTING_KEY_TS_WAL_LEVEL);
    if (settings_value(next, SETTING_KEY_FSYNC) == 0 && !standalone && key == SETTING_KEY_FSYNC) {
        return err_set(e, ERR_STATE,
                       "fsync = off is refused in a cluster and at ts.wal.wal_level 3, because "
                       "Raft relies on synced logs");
    }
    if (settings_value(next, SETTING_KEY_FSYNC) == 0 && standalone && of_level &&
        level == WAL_LEVEL_BYRL) {
        return err_set(e, ERR_STATE, "ts.wal.wal_level 3 needs synced logs: set fsync to on first");
    }
    if (key == SETTING_KEY_TIER_COLD_AFTER && settings_value(next, key) != 0 &&
        m->options.tier.stores == NULL) {
        return err_set(e, ERR_STATE,
                       "ts.tier.cold_after needs an object store: start every node with "
                       "--object-store");
    }
    if (standalone && level == WAL_LEVEL_OFF &&
        settings_value(next, SETTING_KEY_SYNCHRONOUS_COMMIT) > SETTING_COMMIT_OFF &&
        (of_level || key == SETTING_KEY_SYNCHRONOUS_COMMIT)) {
        return err_set(e, ERR_STATE,
                       "synchronous_commit = %s needs a log, and ts.wal.wal_level 0 writes none",
                       settings_value_text(next, SETTING_KEY_SYNCHRONOUS_COMMIT));
    }
    return ERR_OK;
}

enum err_code member_settings_allow(const struct member *m, const struct command *command,
                                    const struct member_request *r, struct err *e)
{
    if (r->commit == MEMBER_COMMIT_SYNCED && m->state == MEMBER_STANDALONE &&
        m->settings.wal_level == WAL_LEVEL_OFF && !command_is_metadata(command->kind)) {
        return err_set(e, ERR_INVALID,
                       "synchronous_commit needs a log, and ts.wal.wal_level is 0: set "
                       "synchronous_commit to off, or raise the level");
    }
    struct setting_change c;
    struct settings *next = NULL;
    if (command->kind != COMMAND_SET_SETTING ||
        settings_read_change(command->body, &c, NULL) != ERR_OK ||
        settings_apply(m->settings.values, &c, m->upgrade.version, 0, &next, NULL) != ERR_OK) {
        return ERR_OK; /* applying the command will reject an invalid change */
    }
    enum err_code code = check_change(m, c.key, next, e);
    settings_unref(next);
    return code;
}
