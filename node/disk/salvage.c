/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the intact checkpoint and log entries of a corrupt data directory into
 * a new one. */
#include "node/disk/salvage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/io_twin.h"
#include "node/disk/salvage_state.h"
#include "node/disk/storage.h"
#include "node/disk/timeline_start.h"
#include "proto/backup_description.h"
#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/settings/settings.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/loss_recovery.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/tsdb_rescue.h"
#include "wal/wal_inspect.h"
#include "wal/wal_promise.h"

/* --- preconditions --- */

/* Locks the source, so that no node runs in it. The lock needs no write access, because the source
 * may be on a read-only medium, where no node can run. */
static enum err_code lock_source(struct salvage *s, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, s->options->from, "lock", e);
    if (code == ERR_OK) {
        code = io_lock_read(s->options->io, path, &s->lock, e);
    }
    if (code == ERR_STATE) {
        return err_wrap(e, "a node is running in %s, and must be stopped first", s->options->from);
    }
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

/* Hard state may be corrupt or missing. If it is intact and of a newer program, that program has
 * to salvage the directory: this one would drop all that it cannot read. */
static enum err_code check_version(const struct salvage *s, struct err *e)
{
    struct buf payload = {0};
    struct hard_state *hard = mem_alloc(sizeof *hard);
    enum err_code code =
        io_twin_read(s->options->io, s->options->from, "hard-state", HARD_STATE_MAGIC, &payload, e);
    if (code == ERR_OK) {
        code = hard_state_decode(buf_bytes(&payload), hard, e);
    }
    mem_free(hard);
    buf_deinit(&payload);
    return code == ERR_UNSUPPORTED ? err_wrap(e, "%s", s->options->from) : ERR_OK;
}

static enum err_code check_target(struct salvage *s, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    size_t size = strlen(s->options->from);
    /* Ignore trailing slashes, which shell completion adds. */
    while (size > 1 && s->options->from[size - 1] == '/') {
        size--;
    }
    bool begins =
        s->options->succession == NULL && strncmp(s->options->to, s->options->from, size) == 0;
    if (begins && (s->options->to[size] == '\0' || s->options->to[size] == '/')) {
        return err_set(e, ERR_INVALID,
                       "%s is inside %s, which must not change: choose a directory outside it",
                       s->options->to, s->options->from);
    }
    enum err_code code = io_list(s->options->io, s->options->to, &names, &count, e);
    mem_free(names);
    if (code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    if (code == ERR_OK && count > 0) {
        return err_set(e, ERR_EXISTS, "%s is not empty: choose a new or empty directory",
                       s->options->to);
    }
    return code;
}

/* --- the checkpoint --- */

/* The backups of a directory share their files. The name of an earlier one gives its checkpoint,
 * because its description may be corrupt. */
static enum err_code choose_backup(struct salvage *s, struct err *e)
{
    const char *from = s->options->from;
    if (s->options->strict || !backup_is_earlier(from)) {
        return ERR_OK;
    }
    bool exists = false;
    uint64_t index = backup_earlier_index(from);
    enum err_code code = io_exists(s->options->io, from, &exists, e);
    s->until = index < s->until ? index : s->until;
    return code != ERR_OK || exists
               ? code
               : err_set(e, ERR_NOT_FOUND, "%s does not exist: see 'tidemark backup list'", from);
}

static enum err_code open_state(struct salvage *s, struct err *e)
{
    struct tsdb_rescued r;
    struct salvage_figures *f = s->figures;
    s->cold.dirs = (struct tsdb_rescue_options){.io = s->options->io,
                                                .from = s->from,
                                                .to = storage_tsdb_dir(s->storage),
                                                .index_max = s->until,
                                                .strict = s->options->strict,
                                                .progress = s->options->progress,
                                                .context = s->options->context};
    enum err_code code = backup_files_dir(s->options->from, s->from, IO_PATH_MAX, e);
    code = code == ERR_OK ? tsdb_rescue(&s->cold.dirs, &r, e) : code;
    if (code == ERR_OK && s->options->strict && r.index != s->until) {
        return err_set(e, ERR_CORRUPT, "checkpoint %" PRIu64 " cannot be read: %s", s->until,
                       r.manifests_bad > 0 ? r.reason : "its manifest is missing");
    }
    if (code != ERR_OK) {
        return code;
    }
    f->checkpoint_index = r.index;
    f->parts_kept = r.parts_kept;
    f->parts_dropped = r.parts_dropped;
    f->rows_dropped = r.rows_dropped;
    s->has_holes = r.parts_dropped > 0 || r.series_dropped > 0 || r.cold_dropped > 0;
    if (r.manifests_bad > 0) {
        buf_printf(s->text, "dropped: %u newer checkpoints: %s\n", r.manifests_bad, r.reason);
    }
    if (r.manifests_bad == 0 && s->options->until == 0 &&
        r.index < backup_earlier_index(s->options->from)) {
        buf_printf(s->text, "dropped: checkpoint %" PRIu64 ": its manifest is missing\n", s->until);
    }
    if (r.index == 0) {
        buf_printf(s->text, "kept: no checkpoint\n");
    } else {
        buf_printf(s->text, "kept: checkpoint %" PRIu64 " with %u parts, %" PRIu64 " rows\n",
                   r.index, r.parts_kept, r.rows_kept);
    }
    if (r.parts_dropped > 0) {
        buf_printf(s->text, "dropped: %u parts with %" PRIu64 " rows: %s\n", r.parts_dropped,
                   r.rows_dropped, r.reason);
    }
    if (r.series_dropped > 0) {
        buf_printf(s->text, "dropped: %" PRIu64 " series with all their rows\n", r.series_dropped);
    }
    if (r.cold_dropped > 0) {
        buf_printf(s->text, "dropped: %" PRIu64 " cold parts, whose list file is corrupt\n",
                   r.cold_dropped);
    }
    const struct tsdb_options options = {.io = s->options->io,
                                         .log = s->options->log,
                                         .dir = storage_tsdb_dir(s->storage),
                                         .checkpoint_index = r.index,
                                         .tier_weaken = s->options->tier_weaken,
                                         .ignores_keys = s->options->strict};
    s->term = r.term;
    code = tsdb_open(&options, &s->db, e);
    s->cold.db = s->db;
    return code;
}

/* --- entries --- */

static bool is_of_members(enum command_kind kind)
{
    return kind == COMMAND_NODE_START || kind == COMMAND_NODE_REMOVED ||
           kind == COMMAND_CLUSTER_FORMED;
}

/* Whether the new cluster needs this command. Membership commands and changes of the WAL level
 * concern only the old cluster. */
static bool is_wanted(const struct command *c)
{
    if (c->kind == COMMAND_SET_SETTING) {
        struct setting_change change;
        return settings_read_change(c->body, &change, NULL) != ERR_OK ||
               change.key != SETTING_KEY_TS_WAL_LEVEL;
    }
    return !is_of_members(c->kind) && c->kind != COMMAND_CHECKPOINT;
}

/* Copies the commands that the new cluster needs into s->entry. Returns false if the payload is not
 * a valid list of commands. */
static bool filter_entry(struct salvage *s, struct bytes payload)
{
    struct cursor cursor = cursor_of(payload);
    size_t count = 0;
    bool part = false;
    buf_reset(&s->entry);
    while (cursor.size > 0) {
        struct command command;
        if (command_next(&cursor, &command, NULL) != ERR_OK) {
            return false;
        }
        count++;
        part = part || command.kind == COMMAND_PART;
        if (is_wanted(&command)) {
            command_put(&s->entry, &command);
        }
    }
    uint64_t time_us = commit_time_of_entry(payload);
    if (s->entry.size > 0 && time_us != 0) {
        commit_time_write(buf_extend(&s->entry, COMMIT_TIME_SIZE), time_us);
    }
    return count > 0 && !(part && count > 1);
}

static enum err_code write_checkpoint(struct salvage *s, struct err *e)
{
    struct tsdb_checkpoint made;
    enum err_code code = tsdb_checkpoint_write(s->db, &made, e);
    code = code == ERR_OK ? tsdb_checkpoint_finish(s->db, e) : code;
    return code == ERR_OK ? tsdb_clean(s->db, &made.index, 1, e) : code;
}

static bool is_checkpoint(struct bytes payload)
{
    return payload.size > 0 && payload.data[0] == COMMAND_CHECKPOINT;
}

/* Applies an entry without filtering. Checkpoints are written wherever the old node wrote them, so
 * salvage needs no more memory than that node did. */
static enum err_code apply_as_it_is(struct salvage *s, const struct wal_entry *entry, struct err *e)
{
    enum err_code code = is_checkpoint(entry->payload) ? salvage_cold_supply(&s->cold, e) : ERR_OK;
    if (code == ERR_OK) {
        code = tsdb_apply(s->db, entry->index, entry->term, entry->payload, &s->results, e);
    }
    return code == ERR_OK && tsdb_frozen(s->db) ? write_checkpoint(s, e) : code;
}

/* Whether the command is the empty transaction with which a leader has a commit refused, so that
 * it is repeated after a checkpoint (kept_forcing.c). */
static bool is_meant_to_fail(const struct command *c)
{
    struct stamp stamp;
    return c->kind == COMMAND_TRANSACTION && transaction_find_stamp(c->body, &stamp) &&
           stamp.snapshot == UINT64_MAX;
}

/* Conflicts and lost locks follow from the earlier entries alone. While nothing is missing, the old
 * cluster has refused the command too, so it is no loss. */
static bool was_refused_before(const struct salvage *s, const struct command *c, enum err_code code)
{
    bool is_conflict = c->kind == COMMAND_TRANSACTION && code == ERR_STATE;
    return (is_conflict || code == ERR_FENCED) && !s->has_holes &&
           s->figures->commands_refused == 0;
}

static void count_refused(struct salvage *s)
{
    struct cursor commands = cursor_of(buf_bytes(&s->entry));
    for (size_t i = 0; i < s->results.count; i++) {
        struct command command;
        if (commands.size > 0 && command_next(&commands, &command, NULL) == ERR_OK &&
            (is_meant_to_fail(&command) ||
             was_refused_before(s, &command, s->results.items[i].code))) {
            continue;
        }
        if (s->results.items[i].code != ERR_OK && s->figures->commands_refused++ < LINES_MAX) {
            buf_printf(s->text, "dropped: a command of entry %" PRIu64 ": %s\n",
                       tsdb_applied_index(s->db), s->results.items[i].text);
        }
    }
}

static enum err_code apply_entry(struct salvage *s, struct source *source, struct err *e)
{
    const struct wal_entry *entry = &source->entry;
    bool command = entry->type == WAL_COMMAND || entry->type == WAL_METADATA;
    enum err_code code = ERR_OK;
    if (entry->index <= tsdb_applied_index(s->db)) {
        return ERR_OK; /* the checkpoint already covers this entry */
    }
    if (entry->term < s->term ||
        (command && !is_checkpoint(entry->payload) && !filter_entry(s, entry->payload))) {
        buf_printf(s->text, "dropped: %s: entry %" PRIu64 " of term %" PRIu64 ": %s\n",
                   source->name, entry->index, entry->term,
                   entry->term < s->term ? "its term is lower than that of an earlier entry"
                                         : "it has no valid command");
        return ERR_OK;
    }
    s->term = entry->term;
    if (entry->index > tsdb_applied_index(s->db) + 1) {
        tsdb_expect_gaps(s->db, UINT64_MAX); /* a missing entry may have opened a client session */
        s->has_holes = true;
    }
    if (command && is_checkpoint(entry->payload)) {
        code = apply_as_it_is(s, entry, e);
    } else if (command && s->entry.size > 0) {
        code = tsdb_apply(s->db, entry->index, entry->term, buf_bytes(&s->entry), &s->results, e);
        count_refused(s);
    } else {
        tsdb_apply_barrier(s->db, entry->index, entry->term);
    }
    source->kept += code == ERR_OK;
    return code;
}

struct tsdb *salvage_state(const struct salvage *s)
{
    return s->db;
}

enum err_code salvage_apply(struct salvage *s, const struct wal_entry *entry,
                            const struct tsdb_results **results, struct err *e)
{
    CHECK(entry->index > tsdb_applied_index(s->db));
    CHECK(entry->payload.size > 0);
    if (entry->term < s->term) {
        return err_set(e, ERR_CORRUPT, "the term falls at entry %" PRIu64, entry->index);
    }
    s->term = entry->term;
    s->results.count = 0;
    *results = &s->results;
    /* Skip membership commands. Every other command is applied unchanged, since later results may
     * depend on it. */
    if (is_of_members((enum command_kind)entry->payload.data[0])) {
        tsdb_apply_barrier(s->db, entry->index, entry->term);
        return ERR_OK;
    }
    return apply_as_it_is(s, entry, e);
}

/* Returns the index just before the start of the logs. Entries up to it existed, but no log reports
 * their loss. Later losses were reported when the logs were inspected, and a local WAL may skip
 * indexes legitimately. */
static uint64_t index_before(const struct salvage *s)
{
    const struct wal_inspection *raft = s->sources[RAFT].inspection;
    const struct wal_inspection *local = s->sources[LOCAL].inspection;
    if (raft == NULL && local == NULL) {
        return 0;
    }
    return wal_inspection_before(raft != NULL ? raft : local);
}

static void note_missing(struct salvage *s, uint64_t first, uint64_t last)
{
    if (first > last) {
        return;
    }
    if (s->missing.count == 0) {
        s->missing.first = first;
    }
    s->missing.last = last;
    s->missing.count += last - first + 1;
}

static void report_missing(struct salvage *s)
{
    if (s->missing.count > 0) {
        s->figures->slots_lost++;
        buf_printf(s->text,
                   "dropped: entries %" PRIu64 " to %" PRIu64 ": %" PRIu64
                   " of them are in no log\n",
                   s->missing.first, s->missing.last, s->missing.count);
    }
}

static uint64_t lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static enum err_code apply_entries(struct salvage *s, struct err *e)
{
    /* Declare the local WAL's gaps, even though they may be below the checkpoint by now. Pass at
     * least 1, because closed sessions must be tracked from the first entry on, and 0 turns that
     * off. */
    bool local = s->sources[RAFT].inspection == NULL;
    uint64_t gaps = local ? s->sources[LOCAL].report.index_gaps : 0;
    tsdb_expect_gaps(s->db, gaps > 1 ? gaps : 1);
    s->has_holes |= gaps > tsdb_applied_index(s->db) && s->until > tsdb_applied_index(s->db);
    uint64_t before = index_before(s);
    uint64_t next = tsdb_applied_index(s->db) + 1;
    struct source *source = salvage_logs_next(s);
    for (; source != NULL && source->entry.index <= s->until; source = salvage_logs_next(s)) {
        uint64_t index = source->entry.index;
        note_missing(s, next, lower(index - 1, before));
        enum err_code code = apply_entry(s, source, e);
        if (code != ERR_OK) {
            return code;
        }
        next = index < next ? next : index + 1;
        salvage_logs_step_over(s, index);
    }
    /* The logs are exhausted, perhaps before --until. */
    bool ended = source == NULL && s->options->until != 0;
    /* An earlier copy of a log has no corruption that would show its missing end. */
    bool looks_whole = source == NULL && s->sources[RAFT].lost + s->sources[LOCAL].lost == 0;
    uint64_t synced = looks_whole ? storage_index_synced(s->options->io, s->options->from) : 0;
    note_missing(s, next, ended ? s->until : lower(s->until, synced > before ? synced : before));
    report_missing(s);
    s->figures->index = tsdb_applied_index(s->db);
    for (size_t i = 0; i < SOURCES; i++) {
        s->figures->entries_kept += s->sources[i].kept;
        s->figures->slots_lost += s->sources[i].lost;
        buf_printf(s->text, "kept: %s: %" PRIu64 " entries\n", s->sources[i].name,
                   s->sources[i].kept);
    }
    return ERR_OK;
}

/* --- the new node --- */

static bool skips_rule(const struct salvage *s, enum succession_weaken rule)
{
    return succession_is_weakened(s->options->succession_weaken, rule);
}

/* Rule S8. */
static bool starts_synced(const struct salvage *s)
{
    return !skips_rule(s, SUCCESSION_WEAKEN_SYNCED);
}

/* Names the protections that timeline_start() is about to end. */
static void report_turned_off(struct salvage *s, const struct archive_timeline *next)
{
    s->figures->archive_was_on = archive_state_status(s->db).on;
    if (s->sources[RAFT].kept > 0 ||
        tsdb_setting_value(s->db, SETTING_KEY_TS_WAL_LEVEL) == WAL_LEVEL_BYRL) {
        buf_printf(s->text, "turned off: replication; set ts.wal.wal_level to 3, and add nodes\n");
    }
    if (s->figures->archive_was_on) {
        buf_printf(s->text, "turned off: the archive; set archive_mode to on, and take a backup\n");
    }
    if (!next->origin.keeps_tiering &&
        tsdb_setting_value(s->db, SETTING_KEY_TIER_COLD_AFTER) != 0) {
        buf_printf(s->text, "turned off: tiering; give the node --object-store, and set %s\n",
                   settings_at(SETTING_KEY_TIER_COLD_AFTER)->name);
    }
    struct slots *slots = change_log_slots(s->db);
    for (size_t i = 0; slots != NULL && i < slots->count; i++) {
        buf_printf(s->text, "turned off: the slot %s; its consumer must copy the data again\n",
                   slots->items[i].name);
    }
    mem_free(slots);
}

static enum err_code doubt_constraints(struct salvage *s, struct err *e)
{
    struct buf body = {0};
    enum err_code code = ERR_OK;
    bool has_doubts = s->has_holes && loss_recovery_has_doubts(s->db);
    if (s->has_holes && loss_recovery_body(s->db, &body)) {
        buf_reset(&s->entry);
        command_put(&s->entry,
                    &(struct command){.kind = COMMAND_TABLE_CONTROL, .body = buf_bytes(&body)});
        code = tsdb_apply(s->db, tsdb_applied_index(s->db) + 1, s->term, buf_bytes(&s->entry),
                          &s->results, e);
    }
    if (code == ERR_OK && s->has_holes && loss_recovery_has_views(s->db)) {
        buf_printf(s->text, "note: materialized views are computed again from the rows that are "
                            "left; frozen buckets in lost parts are gone\n");
    }
    if (code == ERR_OK && has_doubts) {
        buf_printf(s->text,
                   "note: %" PRIu64 " constraints are now NOT VALID, and sequences may repeat "
                   "values: run ALTER TABLE ... VALIDATE CONSTRAINT for each, and see the log\n",
                   s->results.items[0].rows);
    }
    buf_deinit(&body);
    return code;
}

static enum err_code choose_timeline_and_replay(struct salvage *s, struct archive_timeline *next,
                                                struct err *e)
{
    const struct salvage_options *o = s->options;
    const struct archive_status old = archive_state_status(s->db);
    next->number = old.timeline < o->timeline ? o->timeline : old.timeline + 1;
    next->cluster_id = io_entropy_u64(o->io);
    next->cluster_id += next->cluster_id == 0;
    if (o->succession != NULL && skips_rule(s, SUCCESSION_WEAKEN_NEW_ID)) {
        next->cluster_id = o->succession->next.replaced.items[0];
    }
    if (o->cluster_id != 0) {
        next->origin = (struct archive_origin){.timeline = old.timeline,
                                               .cluster_id = o->cluster_id,
                                               .index = tsdb_applied_index(s->db),
                                               .chain = old.open.chain};
    }
    if (o->replay == NULL) {
        return ERR_OK;
    }
    tsdb_expect_gaps(s->db, 0);
    return o->replay(o->replay_context, s, next, e);
}

static enum err_code start_timeline(struct salvage *s, const struct archive_timeline *t,
                                    struct bytes tier_steps, struct err *e)
{
    s->term += s->term == 0;
    const struct timeline_options options = {.is_synced = starts_synced(s),
                                             .merge_goes_on = s->options->strict,
                                             .tier_steps = tier_steps};
    enum err_code code = timeline_start(s->db, s->term, t, &options, e);
    return code == ERR_OK ? write_checkpoint(s, e) : code;
}

enum err_code salvage_start_timeline(struct salvage *s, const struct archive_timeline *t,
                                     struct err *e)
{
    struct buf steps = {0};
    enum err_code code = salvage_cold_follow(&s->cold, t, &steps, e);
    code = code == ERR_OK ? start_timeline(s, t, buf_bytes(&steps), e) : code;
    buf_deinit(&steps);
    return code;
}

static enum err_code start_new_cluster(struct salvage *s, struct archive_timeline *next,
                                       struct err *e)
{
    struct buf steps = {0};
    s->figures->timeline = next->number;
    s->figures->cluster_id = next->cluster_id;
    next->origin.keeps_tiering = salvage_cold_keeps_tiering(&s->cold);
    enum err_code code = salvage_cold_fork(&s->cold, next, &steps, e);
    s->has_holes |= s->figures->parts_dropped > 0;
    s->figures->has_losses = s->has_holes || s->figures->slots_lost > 0;
    report_turned_off(s, next);
    if (s->options->succession != NULL && !skips_rule(s, SUCCESSION_WEAKEN_SEQUENCES)) {
        loss_recovery_leap_sequences(s->db, s->options->succession->sequence_leaps);
    }
    code = code == ERR_OK ? doubt_constraints(s, e) : code;
    code = code == ERR_OK ? start_timeline(s, next, buf_bytes(&steps), e) : code;
    buf_deinit(&steps);
    return code;
}

/* Writes the hard state and the control file of the new node. The era is recorded last, because the
 * directory counts as bootstrapped from then on. */
static enum err_code found(struct salvage *s, struct err *e)
{
    uint64_t index = tsdb_applied_index(s->db);
    struct hard_state *hard = mem_dup(storage_hard(s->storage), sizeof *hard);
    struct control control = *storage_control(s->storage);
    const struct control_era era = {
        .log = CONTROL_LOG_LOCAL, .index_first = index + 1, .term_first = s->term};
    hard->cluster_id = s->figures->cluster_id;
    hard->term = s->term;
    control.cluster_id = hard->cluster_id;
    control.wal_level = starts_synced(s) ? WAL_LEVEL_SYNC : WAL_LEVEL_FLUSH;
    (void)control_set_recovery_mode(&control, tsdb_setting_value(s->db, SETTING_KEY_RECOVERY_MODE),
                                    tsdb_cluster_version(s->db));
    control.checkpoint_index = index;
    control.checkpoint_term = s->term;
    control.local_applied = index;
    s->figures->directory_id = hard->directory_id;
    enum err_code code = control_add_era(&control, &era, e);
    if (code == ERR_OK) {
        /* The first start raises an older state to the version of the directory. */
        uint32_t version = tsdb_cluster_version(s->db);
        code = storage_require_version(
            s->storage, version > CLUSTER_VERSION_MIN ? version : CLUSTER_VERSION_MIN, e);
    }
    if (code == ERR_OK) {
        code = storage_put_hard(s->storage, hard, e);
    }
    if (code == ERR_OK) {
        code = storage_make_log(s->storage, STORAGE_LOCAL, index, s->term, e);
    }
    if (code == ERR_OK) {
        code = storage_put_control(s->storage, &control, e);
    }
    mem_free(hard);
    return code;
}

static void sum_up(struct salvage *s)
{
    const struct salvage_figures *f = s->figures;
    if (f->commands_refused > LINES_MAX) {
        buf_printf(s->text, "dropped: and %" PRIu64 " more commands\n",
                   f->commands_refused - LINES_MAX);
    }
    if (f->index > f->commit && f->index > f->checkpoint_index) {
        uint64_t known = f->commit > f->checkpoint_index ? f->commit : f->checkpoint_index;
        buf_printf(s->text,
                   "note: entries %" PRIu64 " to %" PRIu64 " are not known to be committed\n",
                   known + 1, f->index);
    }
    buf_printf(s->text,
               "salvaged %s into %s: cluster %016" PRIx64 ", node id %016" PRIx64
               ", up to entry %" PRIu64 "\n",
               s->options->from, s->options->to, f->cluster_id, f->directory_id, f->index);
}

/* --- the salvage procedure --- */

/* Fails if there is nothing to salvage. 'checkpoint' tells whether the source may have a
 * checkpoint. */
static enum err_code check_sources(const struct salvage *s, bool checkpoint, struct err *e)
{
    if (!checkpoint && s->sources[RAFT].inspection == NULL &&
        s->sources[LOCAL].inspection == NULL) {
        return err_set(e, ERR_NOT_FOUND,
                       "%s: no log and no checkpoint can be read; check that it is a data "
                       "directory or a backup, and that this user may read it",
                       s->options->from);
    }
    return ERR_OK;
}

/* Checks that the source has usable data. This runs before NEWDIR is created, so that a wrong
 * source leaves nothing behind. */
static enum err_code check_any(const struct salvage *s, struct err *e)
{
    char path[IO_PATH_MAX];
    bool exists = false;
    enum err_code code = backup_files_dir(s->options->from, path, sizeof path, e);
    if (code == ERR_OK) {
        code = io_exists(s->options->io, path, &exists, e);
    }
    uint64_t oldest = code == ERR_OK && exists ? tsdb_rescue_oldest(s->options->io, path) : 0;
    if (oldest > s->until && s->options->until == 0) {
        return err_set(e, ERR_NOT_FOUND, "%s lacks the manifest of this backup: use another backup",
                       path);
    }
    if (oldest > s->until) {
        return err_set(e, ERR_NOT_FOUND,
                       "the oldest checkpoint in %s is at entry %" PRIu64 ", after --until %" PRIu64
                       ": replace that directory with the tsdb/ of an older backup",
                       path, oldest, s->until);
    }
    return code == ERR_OK ? check_sources(s, exists, e) : code;
}

static enum err_code fill_target(struct salvage *s, struct err *e)
{
    const struct storage_options options = {.io = s->options->io,
                                            .log = s->options->log,
                                            .dir = s->options->to,
                                            .name = s->options->name,
                                            .segment_size = s->options->segment_size,
                                            .recovery_mode = -1,
                                            .timeline = s->options->timeline,
                                            .filling = true};
    enum err_code code = storage_open(&options, &s->storage, e);
    if (code == ERR_OK) {
        code = open_state(s, e);
    }
    if (code == ERR_OK) {
        code = check_sources(s, s->figures->checkpoint_index != 0, e);
    }
    if (code == ERR_OK) {
        code = apply_entries(s, e);
    }
    struct archive_timeline next = {0};
    if (code == ERR_OK) {
        code = choose_timeline_and_replay(s, &next, e);
    }
    if (code == ERR_OK) {
        code = start_new_cluster(s, &next, e);
    }
    if (code == ERR_OK && s->options->timeline != 0) {
        struct control control = *storage_control(s->storage);
        control.timeline = s->figures->timeline;
        code = storage_put_control(s->storage, &control, e);
    }
    bool is_command = !s->options->strict && s->options->succession == NULL;
    if (code == ERR_OK && is_command && s->figures->has_losses) {
        buf_printf(s->text, "note: the new node fails its health checks until you run 'tidemark "
                            "node acknowledge'\n");
        code = storage_mark_loss(s->storage, "a salvage has dropped data, as its report shows", e);
    }
    return code == ERR_OK ? found(s, e) : code;
}

static enum err_code salvage(struct salvage *s, struct err *e)
{
    enum err_code code = s->options->succession == NULL ? lock_source(s, e) : ERR_OK;
    if (code == ERR_OK) {
        code = choose_backup(s, e);
    }
    if (code == ERR_OK) {
        code = check_version(s, e);
    }
    if (code == ERR_OK) {
        code = check_target(s, e);
    }
    if (code == ERR_OK) {
        code = salvage_logs_open(s, e);
    }
    if (code == ERR_OK) {
        code = check_any(s, e);
    }
    if (code == ERR_OK) {
        code = fill_target(s, e);
    }
    bool good = code == ERR_OK;
    enum err_code closed = storage_close(s->storage, good, good ? e : NULL);
    code = good ? closed : code;
    return code == ERR_OK ? storage_mark_filled(s->options->io, s->options->to, e) : code;
}

enum err_code salvage_run(const struct salvage_options *options, struct salvage_figures *figures,
                          struct buf *text, struct err *e)
{
    CHECK(options->io != NULL);
    CHECK(options->from != NULL && options->to != NULL);
    struct salvage s = {.options = options,
                        .figures = figures,
                        .text = text,
                        .cold = {.options = options,
                                 .figures = figures,
                                 .text = options->notes != NULL ? options->notes : text},
                        .until = options->until != 0 ? options->until : UINT64_MAX};
    *figures = (struct salvage_figures){0};
    enum err_code code = salvage(&s, e);
    if (code == ERR_OK) {
        sum_up(&s);
    }
    tsdb_close(s.db);
    tsdb_results_deinit(&s.results);
    for (size_t i = 0; i < SOURCES; i++) {
        wal_inspection_close(s.sources[i].inspection);
    }
    buf_deinit(&s.entry);
    file_close(s.lock);
    return code;
}
