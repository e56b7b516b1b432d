/* SPDX-License-Identifier: Apache-2.0 */
/* Follows changes of the replicated settings. */
#include "node/member/member_settings.h"

#include "node/member/member_internal.h"
#include "tsdb/settings/settings.h"

static void follow_settings(struct member *m)
{
    struct member_settings *s = &m->settings;
    unsigned heartbeat_ms = s->heartbeat_ms;
    unsigned election_ms = s->election_ms;
    uint64_t interval_ms = s->checkpoint_interval_ms;
    s->wal_level = (unsigned)settings_value(m->settings.values, "ts.wal.wal_level");
    s->heartbeat_ms = (unsigned)settings_value(m->settings.values, "raft.heartbeat_interval");
    s->election_ms = (unsigned)settings_value(m->settings.values, "raft.election_timeout");
    s->checkpoint_interval_ms =
        (uint64_t)settings_value(m->settings.values, "ts.wal.checkpoint_interval");
    s->completion_target =
        (unsigned)settings_value(m->settings.values, "checkpoint_completion_target");
    s->wal_size_max = (uint64_t)settings_value(m->settings.values, "max_wal_size");
    s->scrub_rate = (uint64_t)settings_value(m->settings.values, "ts.scrub.rate");
    s->snapshot_rate = (uint64_t)settings_value(m->settings.values, "ts.snapshot.rate");
    s->slot_size_max = (uint64_t)settings_value(m->settings.values, "max_slot_wal_keep_size");
    s->segments_kept = (uint64_t)settings_value(m->settings.values, "wal_keep_segments");
    s->memory_size_max =
        (uint64_t)settings_value(m->settings.values, "ts.mem_segment_size.max_limit");
    if (s->memory_size_max > m->options.rows_size_max) {
        s->memory_size_max = m->options.rows_size_max;
    }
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
    if (settings_change(m->settings.values, c->name, c->reset ? NULL : &c->value, index, &next,
                        &e) != ERR_OK) {
        log_warn(m->log, "node", "setting-ignored", "name=%.*s reason=\"%s\"", (int)c->name.size,
                 (const char *)c->name.data, e.text);
        return;
    }
    settings_unref(m->settings.values);
    m->settings.values = next;
}

/* As a whole: one by one they would be judged beside defaults that are not in force. */
void member_load_settings(struct member *m)
{
    settings_unref(m->settings.values);
    m->settings.values = tsdb_settings(m->db);
    follow_settings(m);
}

/* What a restart needs before it can read the state is mirrored (safety-rules.md D3). */
static void mirror_settings(struct member *m)
{
    bool unfinished = m->state == MEMBER_STANDALONE && m->settings.wal_level == WAL_LEVEL_BYRL;
    enum wal_level level =
        unfinished ? member_control(m)->wal_level : (enum wal_level)m->settings.wal_level;
    enum wal_recovery_mode mode =
        (enum wal_recovery_mode)settings_value(m->settings.values, "ts.wal.recovery_mode");
    if (member_control(m)->wal_level != level || member_control(m)->recovery_mode != mode) {
        member_set_startup_settings(m, level, mode);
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
    CHECK(code == ERR_OK); /* the state has applied it */
    change_setting(m, &change, index);
    follow_settings(m);
    if (bytes_equal(change.name, bytes_str("ts.dedup.rule"))) {
        member_schedule_now(m); /* it takes effect with the next one */
    }
    member_settings_applied(m);
}
