/* SPDX-License-Identifier: Apache-2.0 */
/* The views of the log and its replication: pg_stat_wal, pg_stat_bgwriter,
 * pg_stat_wal_receiver and pg_stat_replication. */
#include <stdlib.h>

#include "proto/cluster_status.h"
#include "sql/catalog/sql_virtual.h"
#include "sql/session/sql_backend.h"
#include "sql/session/sql_figures.h"
#include "sql/types/sql_time.h"

static void set_time_us(struct sql_row *r, const char *column, int64_t time_us)
{
    if (time_us != 0) {
        sql_row_integer(r, column, time_us * 1000);
    }
}

static int64_t now_us(const struct sql_row *r)
{
    const struct sql_backend *b = r->context->settings->backend;
    return b->now_ns(b->self) / 1000;
}

static void set_address(struct sql_row *r, const char *host_column, const char *port_column,
                        const char *address)
{
    const char *colon = strrchr(address, ':');
    if (colon == NULL) {
        return;
    }
    size_t bracket = address[0] == '[' && colon - address >= 2 ? 1 : 0;
    struct bytes host = bytes_of(address + bracket, (size_t)(colon - address) - (2 * bracket));
    sql_row_text(r, host_column, sql_string(r->arena, host));
    sql_row_integer(r, port_column, (uint16_t)strtoul(colon + 1, NULL, 10));
}

static void fill_wal(struct sql_row *r)
{
    struct sql_log_figures f = {0};
    if (!sql_figures_read(r->context, SQL_FIGURES_LOG, &f)) {
        return;
    }
    const struct sql_activities *all = r->context->settings->activities;
    sql_row_integer(r, "wal_records", (int64_t)f.records);
    sql_row_value(r, "wal_bytes",
                  (union sql_value){.numeric = sql_numeric_of(r->arena, f.size, 0)});
    sql_row_integer(r, "wal_buffers_full", (int64_t)f.buffers_full);
    sql_row_integer(r, "wal_write", (int64_t)f.writes.count);
    sql_row_integer(r, "wal_sync", (int64_t)f.syncs.count);
    sql_row_value(r, "wal_write_time", sql_real((double)f.writes.us / 1000));
    sql_row_value(r, "wal_sync_time", sql_real((double)f.syncs.us / 1000));
    if (all != NULL) {
        sql_row_integer(r, "stats_reset", sql_activities_start_time(all));
    }
    sql_row_add(r);
}

/* Fills pg_stat_bgwriter. It reports no sync time, because a checkpoint syncs each file as it
 * writes it. There are no shared buffers to count. */
static void fill_checkpoints(struct sql_row *r)
{
    struct sql_progress_figures f;
    if (!sql_figures_read(r->context, SQL_FIGURES_NODE, &f)) {
        return;
    }
    const struct sql_activities *all = r->context->settings->activities;
    sql_row_integer(r, "checkpoints_timed", (int64_t)f.checkpoints_timed);
    sql_row_integer(r, "checkpoints_req", (int64_t)f.checkpoints_requested);
    sql_row_value(r, "checkpoint_write_time", sql_real((double)f.checkpoints_ms));
    if (all != NULL) {
        sql_row_integer(r, "stats_reset", sql_activities_start_time(all));
    }
    sql_row_add(r);
}

static void describe_stream(struct sql_row *r, const struct sql_progress_figures *f)
{
    if (f->standalone || f->leads) {
        sql_row_text(r, "status", "stopped");
        return;
    }
    sql_row_text(r, "status", f->has_leader ? "streaming" : "waiting");
    sql_row_integer(r, "latest_end_lsn", (int64_t)f->commit_index);
    if (f->age_ms != UINT64_MAX) {
        set_time_us(r, "latest_end_time", now_us(r) - ((int64_t)f->age_ms * 1000));
    }
    set_address(r, "sender_host", "sender_port", f->leader_address);
}

static void set_replay_lag(struct sql_row *r, const struct sql_progress_figures *f)
{
    bool behind = f->applied_index < f->commit_index;
    if (behind && f->applied_time_us == 0) {
        return;
    }
    int64_t lag_us = behind ? now_us(r) - (int64_t)f->applied_time_us : 0;
    struct sql_interval lag =
        sql_interval_make(r->context, 0, 0, lag_us > 0 ? (sql_wide)lag_us * 1000 : 0);
    sql_row_value(r, "replay_lag", sql_interval_value(r->arena, lag));
}

/* Fills pg_stat_wal_receiver. Every node has a row, even the leader, because KingbaseES reports
 * crash recovery in this view. */
static void fill_receiver(struct sql_row *r)
{
    struct sql_progress_figures f;
    struct sql_log_figures log = {0};
    if (!sql_figures_read(r->context, SQL_FIGURES_LOG, &log) ||
        !sql_figures_read(r->context, SQL_FIGURES_NODE, &f)) {
        return;
    }
    describe_stream(r, &f);
    sql_row_integer(r, "written_lsn", (int64_t)f.last_index);
    sql_row_integer(r, "flushed_lsn", (int64_t)log.durable_index);
    sql_row_integer(r, "received_tli", f.timeline);
    set_time_us(r, "recovery_start_time", f.recovery_start_us);
    set_time_us(r, "recovery_end_time", f.recovery_end_us);
    sql_row_integer(r, "current_lsn", (int64_t)f.commit_index);
    sql_row_integer(r, "last_lsn", (int64_t)f.last_index);
    sql_row_integer(r, "received_lsn", (int64_t)f.last_index);
    sql_row_integer(r, "replayed_lsn", (int64_t)f.applied_index);
    set_replay_lag(r, &f);
    set_time_us(r, "last_replay_time", (int64_t)f.applied_time_us);
    sql_row_add(r);
}

static const char *replica_state(const struct node_progress *n, uint64_t commit_index)
{
    if (n->installs_snapshot) {
        return "backup";
    }
    if (!n->replicates) {
        return "startup";
    }
    return n->last_index >= commit_index ? "streaming" : "catchup";
}

static void add_replica(struct sql_row *r, const struct node_progress *n, uint64_t commit_index)
{
    sql_row_text(r, "application_name", sql_string(r->arena, n->name));
    set_address(r, "client_addr", "client_port", sql_string(r->arena, n->peer_address));
    sql_row_text(r, "state", replica_state(n, commit_index));
    sql_row_integer(r, "sent_lsn", (int64_t)n->last_index);
    sql_row_integer(r, "write_lsn", (int64_t)n->last_index);
    sql_row_integer(r, "flush_lsn", (int64_t)n->durable_index);
    sql_row_integer(r, "replay_lsn", (int64_t)n->applied_index);
    sql_row_integer(r, "sync_priority", n->votes);
    sql_row_text(r, "sync_state", n->votes ? "quorum" : "async");
    set_time_us(r, "reply_time", now_us(r));
    sql_row_add(r);
}

static void fill_replication(struct sql_row *r)
{
    struct sql_progress_figures f;
    if (!sql_figures_read(r->context, SQL_FIGURES_NODE, &f) || !f.leads) {
        return;
    }
    const struct sql_backend *b = r->context->settings->backend;
    struct buf status = {0};
    struct err e;
    if (b->cluster_status(b->self, &status, &e) != ERR_OK) {
        sql_fail_with(r->context, &e);
    }
    struct cursor in = cursor_of(buf_bytes(&status));
    for (struct node_progress n; cluster_status_next(&in, &n);) {
        if (n.reachable && n.id != f.node_id) {
            add_replica(r, &n, f.commit_index);
        }
    }
    buf_deinit(&status);
}

static const struct sql_virtual_table tables[] = {
    {"pg_stat_wal", 12305, 'v',
     "wal_records:int8 wal_fpi:int8=0 wal_bytes:numeric wal_buffers_full:int8 wal_write:int8 "
     "wal_sync:int8 wal_write_time:float8 wal_sync_time:float8 stats_reset:timestamptz",
     fill_wal},
    {"pg_stat_bgwriter", 12293, 'v',
     "checkpoints_timed:int8 checkpoints_req:int8 checkpoint_write_time:float8 "
     "checkpoint_sync_time:float8=0 buffers_checkpoint:int8=0 buffers_clean:int8=0 "
     "maxwritten_clean:int8=0 buffers_backend:int8=0 buffers_backend_fsync:int8=0 "
     "buffers_alloc:int8=0 stats_reset:timestamptz",
     fill_checkpoints},
    {"pg_stat_wal_receiver", 12236, 'v',
     "pid:int4 status:text receive_start_lsn:pg_lsn receive_start_tli:int4 written_lsn:pg_lsn "
     "flushed_lsn:pg_lsn received_tli:int4 last_msg_send_time:timestamptz "
     "last_msg_receipt_time:timestamptz latest_end_lsn:pg_lsn latest_end_time:timestamptz "
     "slot_name:text sender_host:text sender_port:int4 conninfo:text "
     "recovery_start_time:timestamptz recovery_end_time:timestamptz current_lsn:pg_lsn "
     "last_lsn:pg_lsn received_lsn:pg_lsn replayed_lsn:pg_lsn replay_lag:interval "
     "last_replay_time:timestamptz",
     fill_receiver},
    {"pg_stat_replication", 12227, 'v',
     "pid:int4 usesysid:oid usename:name application_name:text client_addr:text "
     "client_hostname:text client_port:int4 backend_start:timestamptz backend_xmin:oid "
     "state:text sent_lsn:pg_lsn write_lsn:pg_lsn flush_lsn:pg_lsn replay_lsn:pg_lsn "
     "write_lag:interval flush_lag:interval replay_lag:interval sync_priority:int4 "
     "sync_state:text reply_time:timestamptz",
     fill_replication},
};

const struct sql_virtual_set sql_log_tables = {tables, SQL_COUNT(tables), false};
