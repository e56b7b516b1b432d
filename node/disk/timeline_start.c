/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the fixed sequence of commands that starts a new timeline after a restore or salvage. */
#include "node/disk/timeline_start.h"

#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/lease_change.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/settings/settings.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/last_backup.h"
#include "tsdb/state/leases.h"

struct start {
    struct tsdb *db;
    uint64_t term;
    struct buf body; /* the body of the next command to apply */
};

static enum err_code apply(struct start *s, enum command_kind kind, struct err *e)
{
    struct buf entry = {0};
    struct tsdb_results results = {0};
    command_put(&entry, &(struct command){.kind = kind, .body = buf_bytes(&s->body)});
    enum err_code code =
        tsdb_apply(s->db, tsdb_applied_index(s->db) + 1, s->term, buf_bytes(&entry), &results, e);
    CHECK(code != ERR_OK || results.items[0].code == ERR_OK);
    tsdb_results_deinit(&results);
    buf_deinit(&entry);
    buf_reset(&s->body);
    return code;
}

static enum err_code apply_setting(struct start *s, enum setting_key key, const char *value,
                                   struct err *e)
{
    wire_put_str(&s->body, PB_SET_SETTING_NAME, settings_at(key)->name);
    wire_put_str(&s->body, PB_SET_SETTING_VALUE, value);
    return apply(s, COMMAND_SET_SETTING, e);
}

enum err_code timeline_start(struct tsdb *db, uint64_t term,
                             const struct archive_timeline *timeline,
                             const struct timeline_options *options, struct err *e)
{
    struct start s = {.db = db, .term = term};
    const struct archive_status old = archive_state_status(db);
    struct archive_timeline next = *timeline;
    next.origin.is_continuous = next.origin.timeline != 0 && (old.on || old.holds);
    enum err_code code =
        apply_setting(&s, SETTING_KEY_TS_WAL_LEVEL, options->is_synced ? "1" : "2", e);
    /* Turn archiving off. The operator must choose where the new cluster archives. */
    if (code == ERR_OK && old.on) {
        code = apply_setting(&s, SETTING_KEY_ARCHIVE_MODE, "off", e);
    }
    if (code == ERR_OK && !next.origin.keeps_tiering &&
        tsdb_setting_value(db, SETTING_KEY_TIER_COLD_AFTER) != 0) {
        code = apply_setting(&s, SETTING_KEY_TIER_COLD_AFTER, "0ms", e);
    }
    /* Drop all replication slots. Their consumers may have seen changes that the new cluster
     * lacks. */
    if (code == ERR_OK && change_log_has_slots(db)) {
        slot_change_put(&s.body, &(struct slot_change){.action = SLOT_DROP_ALL});
        code = apply(&s, COMMAND_SLOT, e);
    }
    /* The old cluster's sessions are gone. Ending all leases lifts their write bans on tables and
     * drops their hidden tables. */
    if (code == ERR_OK && tsdb_lease_count(db) > 0) {
        lease_change_put(&s.body, &(struct lease_change){.action = LEASE_END_ALL});
        code = apply(&s, COMMAND_LEASE, e);
    }
    if (code == ERR_OK && tsdb_cluster_version(db) >= CLUSTER_VERSION_2) {
        uint64_t checkpoint_index = tsdb_applied_index(db) + 1;
        archive_state_begin_timeline(db, &next, checkpoint_index + 1);
        last_backup_forget(db); /* the old cluster's backups do not count for the new one */
    }
    if (code == ERR_OK) {
        wire_put_uint(&s.body, PB_CHECKPOINT_MERGE_GOES_ON, options->merge_goes_on ? 1 : 0);
        if (options->tier_steps.size > 0) {
            wire_put_bytes(&s.body, PB_CHECKPOINT_TIER, options->tier_steps);
        }
        code = apply(&s, COMMAND_CHECKPOINT, e);
    }
    buf_deinit(&s.body);
    return code;
}
