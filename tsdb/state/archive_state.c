/* SPDX-License-Identifier: Apache-2.0 */
/* Assigns applied entries to archive files, and tracks which files are pending, stored or lost. All
 * of this is replicated state. */
#include "tsdb/state/archive_state.h"

#include <pthread.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/state/db.h"

/* How many more bytes a record takes in a log than in an archive file. */
enum { LOG_RECORD_EXTRA_SIZE = 72 };

enum { LEVEL_RAFT = 3 }; /* the value of ts.wal.wal_level that commits through Raft */

struct archive_state {
    pthread_mutex_t mutex; /* the apply lane holds it to change 'now' or 'pending' */
    struct archive_status now;
    /* The now.pending_count files that wait to be stored, oldest first. */
    struct archive_range *pending;
    size_t pending_capacity;

    /* The following fields are not replicated. */
    bool seal_wanted; /* the entry that is being applied must end the open file */
    /* The settings that file_size and keep_size were read from; one reference. */
    struct settings *settings;
    uint64_t file_size;
    uint64_t keep_size;
};

struct archive_state *archive_state_open(void)
{
    struct archive_state *a = mem_zalloc(sizeof *a);
    int rv = pthread_mutex_init(&a->mutex, NULL);
    CHECK(rv == 0);
    a->now.timeline = 1;
    return a;
}

void archive_state_close(struct archive_state *a)
{
    if (a != NULL) {
        (void)pthread_mutex_destroy(&a->mutex);
        settings_unref(a->settings);
        mem_free(a->pending);
        mem_free(a);
    }
}

static void lock(struct archive_state *a)
{
    int rv = pthread_mutex_lock(&a->mutex);
    CHECK(rv == 0);
}

static void unlock(struct archive_state *a)
{
    int rv = pthread_mutex_unlock(&a->mutex);
    CHECK(rv == 0);
}

struct archive_status archive_state_status(const struct tsdb *db)
{
    struct archive_state *a = db->archive;
    lock(a);
    struct archive_status s = a->now;
    if (s.pending_count > 0) {
        s.next = a->pending[0];
    }
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_3) {
        s.plain_last = UINT64_MAX;
    }
    unlock(a);
    if (s.on || s.holds) {
        s.held_index = s.pending_count > 0 ? s.next.index_first : s.open.index_first;
    }
    return s;
}

struct archive_header archive_state_header(const struct archive_status *s, uint64_t number)
{
    return (struct archive_header){.cluster_id = s->cluster_id,
                                   .timeline = s->timeline,
                                   .names_cluster = number > s->plain_last,
                                   .origin = s->origin,
                                   .range.number = number};
}

/* --- pending files --- */

static uint64_t log_size_of(const struct archive_range *r)
{
    return r->size + r->count * LOG_RECORD_EXTRA_SIZE;
}

static void push_pending(struct archive_state *a, const struct archive_range *r)
{
    a->pending =
        mem_grow(a->pending, &a->pending_capacity, a->now.pending_count + 1, sizeof *a->pending);
    a->pending[a->now.pending_count++] = *r;
    a->now.held_size += log_size_of(r);
}

static struct archive_range pop_pending(struct archive_state *a)
{
    CHECK(a->now.pending_count > 0);
    struct archive_range r = a->pending[0];
    a->now.pending_count--;
    a->now.held_size -= log_size_of(&r);
    memmove(a->pending, a->pending + 1, a->now.pending_count * sizeof *a->pending);
    return r;
}

static void seal(struct archive_state *a)
{
    push_pending(a, &a->now.open);
    a->now.open = archive_range_after(&a->now.open);
    a->now.open_has_changes = false;
}

static struct archive_range drop_oldest(struct archive_state *a)
{
    struct archive_range r = pop_pending(a);
    if (a->now.marker_number == 0) {
        a->now.marker_number = r.number;
        a->now.marker_index = r.index_first;
    }
    return r;
}

static void lose_oldest(struct archive_state *a, uint64_t time_us)
{
    struct archive_range r = drop_oldest(a);
    struct archive_gaps *gaps = &a->now.gaps;
    if (gaps->count == 0 || gaps->index_last + 1 != r.index_first) {
        gaps->count++;
        gaps->index_first = r.index_first;
    }
    gaps->index_last = r.index_last;
    gaps->time_us = time_us;
}

/* --- commands --- */

static enum err_code read_event(const struct settings *settings, struct bytes body,
                                struct archive_event *event, struct err *e)
{
    enum err_code code = archive_event_read(body, event, e);
    if (code == ERR_OK && event->kind == ARCHIVE_POINT &&
        settings_value(settings, SETTING_KEY_WAL_LEVEL) == SETTING_WAL_MINIMAL) {
        return err_set(e, ERR_STATE, "a restore point needs wal_level replica or logical");
    }
    return code;
}

enum err_code archive_state_check(const struct settings *settings, struct bytes body, struct err *e)
{
    struct archive_event event;
    return read_event(settings, body, &event, e);
}

static void forget_failure(struct archive_state *a)
{
    a->now.failure[0] = '\0';
    a->now.lost_place_id = 0;
}

static void note_stored(struct archive_state *a, uint64_t time_us)
{
    struct archive_range r = pop_pending(a);
    a->now.stored_index = r.index_last;
    a->now.stats.stored_count++;
    a->now.stats.stored_number = r.number;
    a->now.stats.stored_us = time_us;
    forget_failure(a);
}

static void note_failed(struct archive_state *a, const struct archive_event *event,
                        uint64_t time_us)
{
    a->now.stats.failed_count++;
    a->now.stats.failed_number = event->number;
    a->now.stats.failed_us = time_us;
    memset(a->now.failure, 0, sizeof a->now.failure);
    if (event->text.size > 0) {
        memcpy(a->now.failure, event->text.data, event->text.size);
    }
    a->now.lost_place_id = event->lost_place_id;
}

/* Applies an archive event. A report about any file but the next one is a late one from an earlier
 * leader, and is ignored. */
static void take_event(struct archive_state *a, const struct archive_event *event, uint64_t time_us)
{
    bool is_next = a->now.pending_count > 0 && a->pending[0].number == event->number;
    bool is_marker =
        a->now.on && a->now.marker_number != 0 && a->now.marker_number == event->number;
    if (event->kind == ARCHIVE_SWITCH || event->kind == ARCHIVE_POINT) {
        a->seal_wanted = true;
    } else if (event->kind == ARCHIVE_STORED && is_next) {
        note_stored(a, time_us);
    } else if (event->kind == ARCHIVE_GAP_STORED && is_marker) {
        a->now.marker_number = 0;
        a->now.marker_index = 0;
        forget_failure(a);
    } else if (event->kind == ARCHIVE_FAILED && (is_next || is_marker)) {
        note_failed(a, event, time_us);
    } else if (event->kind == ARCHIVE_LOST && is_next) {
        lose_oldest(a, time_us);
    }
}

void archive_state_accept_clock(struct tsdb *db)
{
    struct archive_state *a = db->archive;
    uint64_t *times_us[] = {&a->now.stats.stored_us, &a->now.stats.failed_us, &a->now.gaps.time_us};
    lock(a);
    for (size_t i = 0; i < sizeof times_us / sizeof times_us[0]; i++) {
        if (*times_us[i] > tsdb_commit_time_us(db)) {
            *times_us[i] = tsdb_commit_time_us(db);
        }
    }
    a->seal_wanted = true;
    unlock(a);
}

enum err_code archive_state_apply(struct tsdb *db, struct bytes body, struct err *e)
{
    struct archive_event event;
    enum err_code code = read_event(db->versions.current->settings, body, &event, e);
    if (code == ERR_OK) {
        lock(db->archive);
        take_event(db->archive, &event, tsdb_commit_time_us(db));
        if (tsdb_cluster_version(db) < CLUSTER_VERSION_4) {
            db->archive->now.lost_place_id =
                archive_lost_place_of_version_3(db->archive->now.failure);
        }
        unlock(db->archive);
    }
    return code;
}

/* --- entries --- */

static void turn_on(struct archive_state *a, uint64_t index)
{
    a->now.on = true;
    if (a->now.holds) {
        /* The entries kept since the restore get their own file, because nodes that have joined
         * since may lack them. */
        a->now.holds = false;
        if (a->now.open.count > 0) {
            seal(a);
        }
        return;
    }
    a->now.open.number += a->now.open.number == 0 ? 1 : 0;
    a->now.open.index_first = index;
    a->now.open.index_last = index - 1;
}

static void turn_off(struct archive_state *a)
{
    seal(a);
    while (a->now.pending_count > 0) {
        (void)drop_oldest(a);
    }
    a->now.on = false;
    forget_failure(a);
}

static void stop_holding(struct archive_state *a)
{
    a->now.holds = false;
    a->now.origin.is_continuous = false;
    a->now.open = (struct archive_range){0};
}

static bool is_changed(const struct settings *settings, enum setting_key key, uint64_t index)
{
    return settings_changed(settings, key) == index;
}

/* Whether a settings change ends the keeping of a restored cluster's first entries for the archive.
 * A restored node is standalone, and only a change to level 3 is sure to keep the rows in its
 * logs. */
static bool ends_holding(const struct settings *settings, uint64_t index)
{
    return is_changed(settings, SETTING_KEY_ARCHIVE_MODE, index) ||
           settings_value(settings, SETTING_KEY_WAL_LEVEL) == SETTING_WAL_MINIMAL ||
           (is_changed(settings, SETTING_KEY_TS_WAL_LEVEL, index) &&
            settings_value(settings, SETTING_KEY_TS_WAL_LEVEL) != LEVEL_RAFT);
}

static void follow_settings(struct archive_state *a, struct settings *settings, uint64_t index)
{
    settings_unref(a->settings);
    a->settings = settings_ref(settings);
    a->file_size = (uint64_t)settings_value(settings, SETTING_KEY_ARCHIVE_FILE_SIZE);
    a->keep_size = (uint64_t)settings_value(settings, SETTING_KEY_ARCHIVE_KEEP_SIZE);
    bool on = settings_value(settings, SETTING_KEY_ARCHIVE_MODE) != 0;
    if (on && !a->now.on) {
        turn_on(a, index);
    } else if (!on && a->now.on) {
        turn_off(a);
    } else if (a->now.holds && ends_holding(settings, index)) {
        stop_holding(a);
    }
    /* A WAL level change ends the open file, because the previous level's log is needed until its
     * last entries are archived. */
    a->seal_wanted = a->seal_wanted || is_changed(settings, SETTING_KEY_TS_WAL_LEVEL, index);
}

/* Whether the entry is only housekeeping, which does not start archive_timeout. Otherwise the
 * report of each stored file would cause another file, forever. */
static bool is_upkeep(const struct tsdb_results *results)
{
    if (results->count != 1) {
        return false;
    }
    enum command_kind kind = results->items[0].kind;
    return kind == COMMAND_ARCHIVE || kind == COMMAND_CHECKPOINT || kind == COMMAND_NODE_START ||
           kind == COMMAND_RECORD_BACKUP;
}

/* Whether the open file has reached a quarter of archive_keep_size. Several files must fit within
 * that limit, or the first one would exceed it at once. */
static bool is_largest(const struct archive_state *a)
{
    return log_size_of(&a->now.open) >= a->keep_size / 4;
}

static void hold_record(struct archive_state *a, const struct archive_record *record,
                        uint64_t time_us)
{
    archive_range_add(&a->now.open, record, NULL);
    a->now.open.time_last_us = time_us;
    if (is_largest(a)) {
        stop_holding(a);
    }
}

static void add_record(struct archive_state *a, const struct archive_record *record,
                       uint64_t time_us)
{
    struct archive_range *open = &a->now.open;
    archive_range_add(open, record, NULL);
    open->time_last_us = time_us;
    bool full = open->size >= a->file_size || is_largest(a);
    a->now.open_has_changes = a->now.open_has_changes || a->seal_wanted;
    if (full && a->now.pending_count == ARCHIVE_PENDING_MAX &&
        a->now.held_size + log_size_of(open) > a->keep_size) {
        lose_oldest(a, time_us);
    }
    if ((full || a->seal_wanted) && a->now.pending_count < ARCHIVE_PENDING_MAX) {
        seal(a);
    }
    while (a->now.held_size > a->keep_size) {
        lose_oldest(a, time_us);
    }
}

void archive_state_add_entry(struct tsdb *db, const struct archive_record *entry,
                             const struct tsdb_results *results)
{
    struct archive_state *a = db->archive;
    if (a->settings != db->versions.current->settings) {
        lock(a);
        follow_settings(a, db->versions.current->settings, entry->index);
        unlock(a);
    }
    if (a->now.on || (a->now.holds && entry->index >= a->now.open.index_first)) {
        struct archive_record record = *entry;
        record.crc = crc32c_bytes(entry->payload);
        lock(a);
        if (a->now.holds) {
            hold_record(a, &record, tsdb_commit_time_us(db));
        } else {
            a->now.open_has_changes = a->now.open_has_changes || !is_upkeep(results);
            add_record(a, &record, tsdb_commit_time_us(db));
        }
        unlock(a);
    }
    a->seal_wanted = false;
}

/* The entry that raises the cluster version to 3 ends the last file of format 1. A restore by
 * release 0.2.0 thus meets that entry and refuses it, and does not take the change of names for the
 * end of the archive. */
void archive_state_raise_version(struct tsdb *db, uint32_t version)
{
    struct archive_state *a = db->archive;
    if (tsdb_cluster_version(db) >= CLUSTER_VERSION_3 || version < CLUSTER_VERSION_3) {
        return;
    }
    lock(a);
    uint64_t open = a->now.open.number;
    a->now.plain_last = a->now.on || open == 0 ? open : open - 1;
    unlock(a);
    a->seal_wanted = true;
}

uint64_t archive_state_restore_index(const struct tsdb *db)
{
    const struct archive_origin origin = archive_state_status(db).origin;
    return origin.timeline != 0 ? origin.index + 1 : 0;
}

void archive_state_begin_timeline(struct tsdb *db, const struct archive_timeline *timeline,
                                  uint64_t index_first)
{
    struct archive_state *a = db->archive;
    CHECK(!a->now.on);
    CHECK(timeline->number > timeline->origin.timeline);
    struct archive_status s = {.timeline = timeline->number};
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_3) {
        s.open.number = archive_number_base(timeline->cluster_id) + 1;
    } else {
        s.origin = timeline->origin;
        s.holds = s.origin.is_continuous;
    }
    if (s.holds) {
        s.open = archive_range_after(&(struct archive_range){.index_last = index_first - 1});
    }
    lock(a);
    a->now = s;
    unlock(a);
}

/* --- the manifest section, in which every number is a varint --- */

static void put_range(struct buf *out, const struct archive_range *r)
{
    const uint64_t numbers[] = {r->number, r->index_first,  r->index_last,   r->count,
                                r->size,   r->time_last_us, r->chain_before, r->chain};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        buf_put_varint(out, numbers[i]);
    }
}

static struct archive_range read_range(struct cursor *in)
{
    struct archive_range r;
    r.number = cursor_varint(in);
    r.index_first = cursor_varint(in);
    r.index_last = cursor_varint(in);
    r.count = cursor_varint(in);
    r.size = cursor_varint(in);
    r.time_last_us = cursor_varint(in);
    r.chain_before = (uint32_t)cursor_varint(in);
    r.chain = (uint32_t)cursor_varint(in);
    return r;
}

enum { COUNTERS = 13 };

static void list_counters(struct archive_status *s, uint64_t *counters[COUNTERS])
{
    uint64_t *const all[COUNTERS] = {
        &s->stored_index,       &s->marker_number,       &s->marker_index,
        &s->stats.stored_count, &s->stats.stored_number, &s->stats.stored_us,
        &s->stats.failed_count, &s->stats.failed_number, &s->stats.failed_us,
        &s->gaps.count,         &s->gaps.index_first,    &s->gaps.index_last,
        &s->gaps.time_us};
    memcpy((void *)counters, (const void *)all, sizeof all);
}

static void put_version_3(struct buf *out, const struct archive_status *s)
{
    buf_put_varint(out, s->plain_last);
    buf_put_varint(out, s->holds ? 1 : 0);
    buf_put_varint(out, s->origin.timeline);
    buf_put_varint(out, s->origin.cluster_id);
    buf_put_varint(out, s->origin.index);
    buf_put_varint(out, s->origin.chain);
    buf_put_varint(out, archive_origin_flags(&s->origin));
}

static void read_version_3(struct cursor *in, struct archive_status *s)
{
    s->plain_last = cursor_varint(in);
    s->holds = cursor_varint(in) != 0;
    s->origin.timeline = (uint32_t)cursor_varint(in);
    s->origin.cluster_id = cursor_varint(in);
    s->origin.index = cursor_varint(in);
    s->origin.chain = (uint32_t)cursor_varint(in);
    archive_origin_set_flags(&s->origin, cursor_varint(in));
    in->bad = in->bad || (s->holds && s->on) || s->origin.timeline >= s->timeline;
}

void archive_state_encode(const struct tsdb *db, struct buf *out)
{
    struct archive_status s = db->archive->now;
    if (s.timeline == 1 && s.open.number == 0) {
        return;
    }
    buf_put_varint(out, s.timeline);
    buf_put_varint(out, s.on ? 1 : 0);
    buf_put_varint(out, s.open_has_changes ? 1 : 0);
    uint64_t *counters[COUNTERS];
    list_counters(&s, counters);
    for (size_t i = 0; i < COUNTERS; i++) {
        buf_put_varint(out, *counters[i]);
    }
    buf_put_str(out, s.failure);
    put_range(out, &s.open);
    buf_put_varint(out, s.pending_count);
    for (size_t i = 0; i < s.pending_count; i++) {
        put_range(out, &db->archive->pending[i]);
    }
    if (tsdb_cluster_version(db) >= CLUSTER_VERSION_3) {
        put_version_3(out, &s);
    }
    if (tsdb_cluster_version(db) >= CLUSTER_VERSION_4 && s.failure[0] != '\0') {
        buf_put_u64(out, s.lost_place_id);
    }
}

void archive_state_decode(struct tsdb *db, struct cursor *in)
{
    struct archive_state *a = db->archive;
    a->now = (struct archive_status){.timeline = (uint32_t)cursor_varint(in)};
    a->now.on = cursor_varint(in) != 0;
    a->now.open_has_changes = cursor_varint(in) != 0;
    uint64_t *counters[COUNTERS];
    list_counters(&a->now, counters);
    for (size_t i = 0; i < COUNTERS; i++) {
        *counters[i] = cursor_varint(in);
    }
    cursor_str(in, a->now.failure, sizeof a->now.failure);
    a->now.open = read_range(in);
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count > ARCHIVE_PENDING_MAX || a->now.timeline == 0 ||
              a->now.open.index_last > tsdb_applied_index(db);
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct archive_range r = read_range(in);
        push_pending(a, &r);
    }
    if (tsdb_cluster_version(db) >= CLUSTER_VERSION_3) {
        read_version_3(in, &a->now);
    }
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_4) {
        a->now.lost_place_id = archive_lost_place_of_version_3(a->now.failure);
    } else if (a->now.failure[0] != '\0') {
        a->now.lost_place_id = cursor_u64(in);
    }
}
