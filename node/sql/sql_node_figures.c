/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the member's statistics on logs, archive, clocks, slots, tiering and erasure into the
 * structs that SQL functions and views read. */
#include "node/sql/sql_node_figures.h"

#include <stdio.h>

#include "base/check.h"
#include "node/archive/archiver.h"
#include "node/member/checkpoint/member_checkpoint.h"
#include "node/member/checkpoint/member_compaction.h"
#include "node/member/checkpoint/member_erasure.h"
#include "node/member/commit/member_clock.h"
#include "node/member/commit/member_log.h"
#include "node/member/commit/member_recall.h"
#include "node/member/commit/member_streams.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_recover.h"
#include "node/member/tier/member_tier.h"
#include "proto/cluster_version.h"
#include "sql/session/sql_figures.h"
#include "wal/wal_segment.h"

static void read_progress(struct member *m, void *figures)
{
    struct member_status s = member_status(m);
    struct sql_progress_figures *f = figures;
    struct recovery_times recovery = member_recovery_times(m);
    struct member_checkpoint_totals checkpoints = member_checkpoint_totals(m);
    bool standalone = s.state == MEMBER_STANDALONE;
    *f = (struct sql_progress_figures){
        .last_index = s.replica.last_index,
        .durable_index = s.replica.durable_index,
        .commit_index = s.replica.commit_heard,
        .applied_index = s.applied_index,
        .checkpoint_index = s.checkpoint_index,
        .checkpoint_time_ms = s.checkpoint_time_ms,
        .applied_time_us = member_tsdb(m) != NULL ? tsdb_commit_time_us(member_tsdb(m)) : 0,
        .age_ms = member_age_ms(m),
        .recovery_start_us = recovery.start_us,
        .recovery_end_us = recovery.end_us,
        .checkpoints_timed = checkpoints.timed_count,
        .checkpoints_requested = checkpoints.requested_count,
        .checkpoints_ms = checkpoints.duration_ms,
        .node_id = s.directory_id,
        .segment_size = storage_segment_size(member_storage(m)),
        .timeline = archiver_status(m).timeline,
        .standalone = standalone,
        .has_leader = standalone || s.replica.leader != 0,
        .leads = !standalone && s.replica.role == REPLICA_LEADER,
        .log_is_busy = member_log_is_busy(m),
    };
    (void)snprintf(f->leader_address, sizeof f->leader_address, "%s",
                   member_addresses_of(m, s.replica.leader).peer);
}

static void add_calls(struct sql_log_calls *sum, const struct wal_latency *l)
{
    sum->count += l->count;
    sum->us += l->us;
    sum->us_max = l->us_max > sum->us_max ? l->us_max : sum->us_max;
}

_Static_assert((int)SQL_LOG_FILE_NAME_SIZE == (int)WAL_SEGMENT_NAME_SIZE, "the name of a segment");

static void locate(struct storage *storage, const struct wal *w, struct sql_log_figures *f)
{
    struct wal_layout layout = {.segment_size = storage_segment_size(storage)};
    uint64_t position = wal_position(w, f->index).lsn;
    wal_segment_name(&layout, storage_control(storage)->timeline,
                     wal_lsn_segment(&layout, position), f->file);
    f->offset = wal_lsn_offset(&layout, position);
}

/* Takes the last index from the member, because at WAL level 0 the local WAL omits entries. */
static void begin_log(struct member *m, void *figures)
{
    struct sql_log_figures *f = figures;
    struct member_status s = member_status(m);
    *f = (struct sql_log_figures){.index = f->index,
                                  .last_index = s.replica.last_index,
                                  .is_local = s.state == MEMBER_STANDALONE};
}

static void read_log(struct member *m, void *figures)
{
    struct sql_log_figures *f = figures;
    struct storage *storage = member_storage(m);
    for (int i = STORAGE_RAFT; i <= STORAGE_LOCAL && storage_failed(storage) == NULL; i++) {
        const struct wal *w = storage_wal(storage, (enum storage_log)i);
        if (w == NULL) {
            continue;
        }
        struct wal_stats stats = wal_stats(w);
        f->records += stats.records;
        f->size += stats.bytes;
        f->buffers_full += stats.buffers_full;
        add_calls(&f->writes, &stats.writes);
        add_calls(&f->syncs, &stats.syncs);
        if (f->is_local != (i == STORAGE_LOCAL)) {
            continue;
        }
        f->durable_index = wal_index_durable(w);
        if (f->index >= wal_extent(w).index_cut && f->index <= f->last_index) {
            locate(storage, w, f);
        }
    }
}

static void read_archive(struct member *m, void *figures)
{
    *(struct archive_status *)figures = archiver_status(m);
}

static void read_clock(struct member *m, void *figures)
{
    struct sql_clock_figures *f = figures;
    f->voters_ms = member_time_of_voters_ms(m);
    f->trusted_ms = member_trusted_time_ms(m);
}

static void read_slot(struct member *m, void *figures)
{
    struct sql_slot_figures *f = figures;
    f->active = member_streams_count(m, f->slot) > 0;
}

static void read_blocker(const struct tier_blocker *b, struct sql_tier_blocker *out)
{
    out->cause = tier_cause_name(b->cause);
    (void)snprintf(out->text, sizeof out->text, "%s", b->text);
}

static void read_tier(struct member *m, void *figures)
{
    struct sql_tier_figures *f = figures;
    struct member_tier_status s;
    member_tier_status(m, &s);
    const struct sql_tier_number numbers[] = {
        {"cold_parts", s.cold.count},
        {"cold_bytes", s.cold.size},
        {"due_parts", s.due.count},
        {"due_bytes", s.due.size},
        {"uploading_parts", s.uploading.count},
        {"thaw_due_parts", s.due_thaw.count},
        {"thawed_parts", s.thawed.count},
        {"borrowed_parts", s.borrowed.count},
        {"damaged_parts", s.damaged_count},
        {"retired_keys", s.retired.count},
        {"retired_bytes", s.retired.size},
        {"released_keys", s.released.count},
        {"released_bytes", s.released.size},
        {"orphan_objects", s.orphans.count},
        {"orphan_bytes", s.orphans.size},
        {"unverified_parts", s.unverified.count},
        {"uploaded_bytes", s.counters.uploaded_size},
        {"downloaded_bytes", s.counters.downloaded_size},
        {"scrubbed_bytes", s.counters.scrubbed_size},
        {"fetched_bytes", s.cache.fetched_size},
        {"cache_bytes", s.cache.cache_size},
        {"cache_hits", s.cache.hit_count},
        {"cache_misses", s.cache.miss_count},
        {"recalled_writes", member_recall_count(m)},
        {"failed_requests", s.counters.failure_count + s.cache.failure_count},
        {"failing_ms", s.failing_ms},
        {"held_parts", s.held.count},
        {"held_bytes", s.held.size},
    };
    _Static_assert(sizeof numbers <= sizeof f->numbers, "room for all numbers");
    _Static_assert(sizeof s.foreign_claims == sizeof f->foreign_claims, "room for all claims");
    memcpy(f->numbers, numbers, sizeof numbers);
    (void)snprintf(f->held_detail, sizeof f->held_detail, "%s", s.held_text);
    f->number_count = SQL_COUNT(numbers);
    memcpy(f->foreign_claims, s.foreign_claims, sizeof s.foreign_claims);
    f->foreign_claim_count = s.foreign_claim_count;
    read_blocker(&s.blockers[TIER_COOLING], &f->cooling);
    read_blocker(&s.blockers[TIER_THAWING], &f->thawing);
    read_blocker(&s.blockers[TIER_DELETING], &f->deleting);
    (void)snprintf(f->store, sizeof f->store, "%s", s.url);
    (void)snprintf(f->last_error, sizeof f->last_error, "%s", s.last_error);
}

static void read_erasure(struct member *m, void *figures)
{
    struct sql_erasure_figures *f = figures;
    struct erasure_member all[LIMIT_NODES_MAX];
    f->count = member_erasure_list(m, all);
    for (size_t i = 0; i < f->count; i++) {
        const struct erasure_report *r = &all[i].report;
        f->members[i] = (struct sql_erasure_member){
            .is_spare = all[i].role == SERVER_SPARE,
            .is_down = all[i].is_down,
            .has_set_aside = r->has_set_aside,
            .waits_for_archive = r->wait == ERASURE_WAITS_FOR_ARCHIVE,
            .index_done = r->index_done,
            .wait = erasure_wait_text(r->wait),
        };
        memcpy(f->members[i].name, all[i].name, sizeof all[i].name);
    }
}

static void read_kept(struct member *m, void *figures)
{
    struct sql_kept_figures *f = figures;
    const struct kept_list *list = member_kept_list(m);
    if (f->list != NULL) {
        kept_list_encode(list, CLUSTER_VERSION_MAX, f->list);
    }
    f->count = list->count;
    f->size = member_kept_size(m);
    f->is_read_replica = member_is_read_replica(m, member_status(m).directory_id);
    f->pin = f->pin_index != 0 ? member_kept_pin(m, f->pin_index) : NULL;
}

static void read_space(struct member *m, void *figures)
{
    struct sql_space_figures *f = figures;
    if (f->retries && member_checkpoint_lacks_space(m)) {
        member_checkpoint_again(m);
    }
    f->err.code = member_checkpoint_check_space(m, &f->err);
    f->compaction.code = member_compaction_check_space(m, &f->compaction);
}

static const struct sql_figures_source sources[SQL_FIGURES_END] = {
    [SQL_FIGURES_SLOT] = {.on_loop = read_slot},
    [SQL_FIGURES_NODE] = {.on_loop = read_progress},
    [SQL_FIGURES_LOG] = {begin_log, read_log, LANE_LOG},
    [SQL_FIGURES_ARCHIVE] = {.on_loop = read_archive},
    [SQL_FIGURES_CLOCK] = {.on_loop = read_clock},
    [SQL_FIGURES_TIER] = {.on_loop = read_tier},
    [SQL_FIGURES_ERASURE] = {.on_loop = read_erasure},
    [SQL_FIGURES_KEPT] = {.on_loop = read_kept},
    [SQL_FIGURES_SPACE] = {.on_loop = read_space},
};

const struct sql_figures_source *sql_node_figures_source(unsigned kind)
{
    CHECK(kind < SQL_FIGURES_END);
    return &sources[kind];
}
