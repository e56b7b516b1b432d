/* SPDX-License-Identifier: Apache-2.0 */
/* GET /metrics. A job first reads the statistics of the logs on the log lane. The tables below
 * define the name and meaning of each metric. */
#include <inttypes.h>
#include <stdio.h>

#include "base/idle_memory.h"
#include "base/version.h"
#include "node/archive/archiver.h"
#include "node/member/tier/member_tier.h"
#include "node/service/alerting.h"
#include "node/service/metrics_text.h"
#include "node/service/readiness.h"
#include "node/service/service_account.h"
#include "node/service/service_internal.h"
#include "node/sql/sql_server.h"
#include "rpc/tls_context.h"
#include "tsdb/state/last_backup.h"

/* Describes a struct field that is exported as a metric family, or as one sample of a family. */
struct metric {
    const char *name;
    enum metrics_type type;
    const char *help;
    size_t offset; /* offset of the uint64_t field in its struct */
    bool is_us;    /* held in microseconds, shown in seconds */
};

static const struct metrics_label no_label = {0};

static void put_metric(struct buf *out, const struct metric *m, struct metrics_label label,
                       const void *values)
{
    uint64_t v = 0;
    memcpy(&v, (const char *)values + m->offset, sizeof v);
    if (m->is_us) {
        metrics_text_us(out, m->name, label, v);
    } else {
        metrics_text_uint(out, m->name, label, v);
    }
}

static void put_table(struct buf *out, const struct metric *table, size_t count, const void *values)
{
    for (size_t i = 0; i < count; i++) {
        metrics_text_family(out, table[i].name, table[i].type, table[i].help);
        put_metric(out, &table[i], no_label, values);
    }
}

#define COUNT(table) (sizeof(table) / sizeof(table)[0])

/* --- the node --- */

struct node_values {
    uint64_t rows_expired, rows_future, tags_dropped;
    uint64_t healthy, has_leader, draining, stalled, contradiction, writes_lost, fenced;
    uint64_t lagging, disk_stalled, handovers;
    uint64_t read_replica, voters_unreachable, read_replicas_unreachable;
    uint64_t clock_held_us, clock_behind_us, clock_skew_us;
    uint64_t disk_full, disk_free;
    uint64_t term, commit_index, applied_index, last_index;
    uint64_t checkpoint_index, checkpoint_time_us, checkpoint_us, checkpoint_size;
    uint64_t wal_level, cluster_version, starts;
    uint64_t writes, rows, reads;
    uint64_t parts_found, parts_refilled, parts_dropped, parts_waiting;
    uint64_t scrubbed, rounds_parts, rounds_logs;
    uint64_t recovery_us, recovery_left;
    uint64_t memory, memory_lent;
};

#define OF(field) offsetof(struct node_values, field)

static const struct metric node_metrics[] = {
    {"tidemark_healthy", METRICS_GAUGE, "1: reads and changes can be served.", OF(healthy), false},
    {"tidemark_has_leader", METRICS_GAUGE,
     "1: a leader is known. A standalone node is its own leader.", OF(has_leader), false},
    {"tidemark_read_replica", METRICS_GAUGE, "1: this node is a read replica.", OF(read_replica),
     false},
    {"tidemark_voters_unreachable", METRICS_GAUGE, "Voters to which this node has no connection.",
     OF(voters_unreachable), false},
    {"tidemark_read_replicas_unreachable", METRICS_GAUGE,
     "Read replicas to which this node has no connection.", OF(read_replicas_unreachable), false},
    {"tidemark_draining", METRICS_GAUGE, "1: the node was told to stop.", OF(draining), false},
    {"tidemark_stalled", METRICS_GAUGE,
     "1: this follower stores no new log entries although its leader has committed more, or this "
     "node waits for the object store.",
     OF(stalled), false},
    {"tidemark_lagging", METRICS_GAUGE,
     "1: this node is so much slower than its peers that it sends its clients away.", OF(lagging),
     false},
    {"tidemark_disk_stalled", METRICS_GAUGE, "1: the disk has not finished a write for 2 s.",
     OF(disk_stalled), false},
    {"tidemark_sick_handovers_total", METRICS_COUNTER,
     "How often this node has begun to give up the leadership, because it was slow, stalled or "
     "cut off from a voter.",
     OF(handovers), false},
    {"tidemark_contradiction", METRICS_GAUGE,
     "1: the cluster's log differed from entries that this node had committed. 'tidemark node "
     "acknowledge' resets it.",
     OF(contradiction), false},
    {"tidemark_writes_lost", METRICS_GAUGE,
     "1: a start or salvage has dropped data that no other node has. 'tidemark node "
     "acknowledge' resets it.",
     OF(writes_lost), false},
    {"tidemark_fenced", METRICS_GAUGE, "1: a recovery has replaced this node's cluster.",
     OF(fenced), false},
    {"tidemark_clock_held_seconds", METRICS_GAUGE,
     "After a clock jump that the cluster does not trust, how far the clock is ahead of the time "
     "by which rows expire; otherwise 0.",
     OF(clock_held_us), true},
    {"tidemark_clock_behind_log_seconds", METRICS_GAUGE,
     "How far the last commit time is ahead of the clock; 0 unless that exceeds two minutes.",
     OF(clock_behind_us), true},
    {"tidemark_clock_skew_seconds", METRICS_GAUGE,
     "How far this node's clock is from the voters' median; 0 unless that exceeds a minute.",
     OF(clock_skew_us), true},
    {"tidemark_disk_full", METRICS_GAUGE,
     "1: writes are refused, or a checkpoint waits for disk space.", OF(disk_full), false},
    {"tidemark_disk_free_bytes", METRICS_GAUGE,
     "Free space on the file system of the data directory.", OF(disk_free), false},
    {"tidemark_raft_term", METRICS_GAUGE, "Current term.", OF(term), false},
    {"tidemark_commit_index", METRICS_GAUGE, "Index of the last log entry known to be committed.",
     OF(commit_index), false},
    {"tidemark_applied_index", METRICS_GAUGE,
     "Index of the last log entry that this node has applied.", OF(applied_index), false},
    {"tidemark_last_index", METRICS_GAUGE, "Index of the last log entry.", OF(last_index), false},
    {"tidemark_checkpoint_index", METRICS_GAUGE,
     "Index of the last log entry in the newest checkpoint.", OF(checkpoint_index), false},
    {"tidemark_checkpoint_timestamp_seconds", METRICS_GAUGE,
     "When the newest checkpoint became durable, since 1970.", OF(checkpoint_time_us), true},
    {"tidemark_checkpoint_duration_seconds", METRICS_GAUGE, "How long the newest checkpoint took.",
     OF(checkpoint_us), true},
    {"tidemark_checkpoint_size_bytes", METRICS_GAUGE, "Bytes that the newest checkpoint wrote.",
     OF(checkpoint_size), false},
    {"tidemark_wal_level", METRICS_GAUGE, "ts.wal.wal_level: 0 off, 1 sync, 2 flush, 3 byrl.",
     OF(wal_level), false},
    {"tidemark_cluster_version", METRICS_GAUGE, "The cluster version that this node has applied.",
     OF(cluster_version), false},
    {"tidemark_starts_total", METRICS_COUNTER, "Starts of a node on this data directory.",
     OF(starts), false},
    {"tidemark_writes_total", METRICS_COUNTER, "Write requests acknowledged.", OF(writes), false},
    {"tidemark_rows_written_total", METRICS_COUNTER, "Rows in acknowledged write requests.",
     OF(rows), false},
    {"tidemark_rows_expired_on_arrival_total", METRICS_COUNTER,
     "Written rows that were already older than their table's retention.", OF(rows_expired), false},
    {"tidemark_rows_in_future_total", METRICS_COUNTER,
     "Stored rows whose time was further ahead than ts.future_rows.after.", OF(rows_future), false},
    {"tidemark_tag_values_dropped_total", METRICS_COUNTER,
     "Written values of non-primary tags that were not stored, because the series existed.",
     OF(tags_dropped), false},
    {"tidemark_scans_total", METRICS_COUNTER, "Scans served.", OF(reads), false},
    {"tidemark_parts_damaged_total", METRICS_COUNTER, "Corrupt parts found.", OF(parts_found),
     false},
    {"tidemark_parts_refilled_total", METRICS_COUNTER, "Corrupt parts repaired from replicas.",
     OF(parts_refilled), false},
    {"tidemark_parts_dropped_total", METRICS_COUNTER,
     "Corrupt parts that became obsolete before they were repaired.", OF(parts_dropped), false},
    {"tidemark_parts_waiting", METRICS_GAUGE, "Corrupt parts that wait for an intact copy.",
     OF(parts_waiting), false},
    {"tidemark_scrubbed_bytes_total", METRICS_COUNTER,
     "Bytes of logs and parts that the scrubber has read.", OF(scrubbed), false},
    {"tidemark_scrub_rounds_parts_total", METRICS_COUNTER, "Complete scrubs of all parts.",
     OF(rounds_parts), false},
    {"tidemark_scrub_rounds_logs_total", METRICS_COUNTER, "Complete scrubs of the Raft log.",
     OF(rounds_logs), false},
    {"tidemark_recovery_duration_seconds", METRICS_GAUGE,
     "How long this start took to open and replay the log of a standalone node.", OF(recovery_us),
     true},
    {"tidemark_recovery_left_bytes", METRICS_GAUGE, "Bytes of log that remain to be replayed.",
     OF(recovery_left), false},
    {"tidemark_memory_in_use_bytes", METRICS_GAUGE, "Memory allocated by the node's own code.",
     OF(memory), false},
    {"tidemark_memory_lent_bytes", METRICS_GAUGE,
     "Idle memory that the cache of decoded columns has borrowed until something else needs it.",
     OF(memory_lent), false},
};

#undef OF

static void count_unreachable(const struct member *m, uint64_t own_id, struct node_values *v)
{
    const struct configuration *c = member_configuration(m);
    for (size_t i = 0; i < c->count; i++) {
        const struct server *s = &c->servers[i];
        if (s->id != own_id && !member_peer_connected(m, s->id)) {
            v->voters_unreachable += s->role == SERVER_VOTER ? 1 : 0;
            v->read_replicas_unreachable += s->is_read_replica ? 1 : 0;
        }
    }
}

static void put_node(struct buf *out, const struct figures *f, const struct member_status *s)
{
    bool draining = f->service->draining;
    bool alone = s->state == MEMBER_STANDALONE;
    struct node_values v = {
        .healthy = readiness_is_healthy(s, draining) &&
                   service_certificate_expiry(f->service).state != CERTIFICATE_EXPIRED,
        .has_leader = alone || s->replica.leader != 0,
        .read_replica = member_is_read_replica(f->service->member, s->directory_id),
        .draining = draining,
        .stalled = s->stalled,
        .lagging = s->sickness.is_lagging,
        .disk_stalled = s->sickness.is_stalled,
        .handovers = s->sickness.handover_count,
        .contradiction = s->contradicted,
        .writes_lost = s->has_loss,
        .fenced = s->fenced,
        .clock_held_us = s->clock.held_ms * 1000,
        .clock_behind_us = s->clock.future_ms * 1000,
        .clock_skew_us =
            (uint64_t)(s->clock.skew_ms < 0 ? -s->clock.skew_ms : s->clock.skew_ms) * 1000,
        .disk_full = s->disk_full,
        .disk_free = f->disk_free,
        .term = s->replica.term,
        .commit_index = s->replica.commit_heard,
        .applied_index = s->applied_index,
        .last_index = s->replica.last_index,
        .checkpoint_index = s->checkpoint_index,
        .checkpoint_time_us = s->checkpoint_time_ms * 1000,
        .checkpoint_us = s->checkpoint_ms * 1000,
        .checkpoint_size = s->checkpoint_bytes,
        .wal_level = s->wal_level,
        .cluster_version = s->cluster_version,
        .starts = f->service->start_count,
        .writes = s->writes,
        .rows = s->rows_written,
        .rows_expired = s->losses.of[WRITE_LOSS_EXPIRED_ROWS].count,
        .rows_future = s->losses.of[WRITE_LOSS_FUTURE_ROWS].count,
        .tags_dropped = s->losses.of[WRITE_LOSS_TAG_VALUES].count,
        .reads = s->reads,
        .parts_found = s->damage.parts_found,
        .parts_refilled = s->damage.parts_refilled,
        .parts_dropped = s->damage.parts_dropped,
        .parts_waiting = s->damage.parts_waiting,
        .scrubbed = s->damage.scrubbed,
        .rounds_parts = s->damage.rounds_parts,
        .rounds_logs = s->damage.rounds_logs,
        .recovery_us = (s->recovery.analysis_ms + s->recovery.redo_ms) * 1000,
        .recovery_left = s->recovery_view.bytes_left,
        .memory = mem_in_use(),
        .memory_lent = idle_memory_size(),
    };
    count_unreachable(f->service->member, s->directory_id, &v);
    put_table(out, node_metrics, COUNT(node_metrics), &v);
}

/* Writes one series per role. The node's current role has the value 1. */
static void put_role(struct buf *out, enum service_role role)
{
    static const char name[] = "tidemark_role";
    static const char *const roles[] = {
        [ROLE_FOLLOWER] = "follower", [ROLE_CANDIDATE] = "candidate",
        [ROLE_LEADER] = "leader",     [ROLE_STANDALONE] = "standalone",
        [ROLE_FORMING] = "forming",   [ROLE_REPAIRING] = "repairing",
        [ROLE_SPARE] = "spare",
    };
    metrics_text_family(out, name, METRICS_GAUGE, "1 for the current role of this node.");
    for (size_t i = ROLE_FOLLOWER; i < COUNT(roles); i++) {
        metrics_text_uint(out, name, (struct metrics_label){"role", roles[i]}, role == i);
    }
}

static void put_slowness(struct buf *out, struct member_sickness s)
{
    static const char name[] = "tidemark_slow";
    metrics_text_family(out, name, METRICS_GAUGE,
                        "1 for the cause that makes this node far slower than its peers, or stalls "
                        "it.");
    for (unsigned i = 0; i < SLOW_CAUSE_COUNT; i++) {
        metrics_text_uint(out, name,
                          (struct metrics_label){"cause", slow_cause_name((enum slow_cause)i)},
                          (s.is_slow || s.is_stalled) && s.cause == i);
    }
}

static void put_info(struct buf *out, const struct member_status *s)
{
    struct metrics_label version = {"version", TIDEMARK_VERSION};
    struct metrics_label node = {"name", s->name};
    metrics_text_family(out, "tidemark_build_info", METRICS_GAUGE, "The running version.");
    metrics_text_uint(out, "tidemark_build_info", version, 1);
    metrics_text_family(out, "tidemark_node_info", METRICS_GAUGE, "The name of this node.");
    metrics_text_uint(out, "tidemark_node_info", node, 1);
}

/* --- the logs --- */

struct log_values {
    uint64_t index_first, index_last, index_durable, index_checkpoint;
    uint64_t lsn_end, lsn_durable, lsn_checkpoint;
    uint64_t segments, segments_recycled, segment_size;
    uint64_t records, size, buffers_full;
    uint64_t holes, found, filled, dropped, torn;
};

#define OF(field) offsetof(struct log_values, field)

static const struct metric log_metrics[] = {
    {"tidemark_log_first_index", METRICS_GAUGE, "First entry in the log.", OF(index_first), false},
    {"tidemark_log_last_index", METRICS_GAUGE, "Last entry in the log.", OF(index_last), false},
    {"tidemark_log_synced_index", METRICS_GAUGE, "Last entry synced.", OF(index_durable), false},
    {"tidemark_log_end_bytes", METRICS_GAUGE, "End of the log, as a position.", OF(lsn_end), false},
    {"tidemark_log_synced_bytes", METRICS_GAUGE, "Position up to which the log is synced.",
     OF(lsn_durable), false},
    {"tidemark_log_checkpoint_bytes", METRICS_GAUGE,
     "Position where a replay from the last checkpoint begins.", OF(lsn_checkpoint), false},
    {"tidemark_log_segments", METRICS_GAUGE, "Files in use.", OF(segments), false},
    {"tidemark_log_segments_recycled", METRICS_GAUGE, "Spare files, for new segments.",
     OF(segments_recycled), false},
    {"tidemark_log_segment_size_bytes", METRICS_GAUGE, "Size of one file.", OF(segment_size),
     false},
    {"tidemark_log_records_total", METRICS_COUNTER, "Records written.", OF(records), false},
    {"tidemark_log_written_bytes_total", METRICS_COUNTER, "Bytes of the records appended.",
     OF(size), false},
    {"tidemark_log_buffers_full_total", METRICS_COUNTER,
     "Writes made because wal_buffers was full.", OF(buffers_full), false},
    {"tidemark_log_holes", METRICS_GAUGE, "Corrupt entries that are not repaired yet.", OF(holes),
     false},
    {"tidemark_log_holes_found_total", METRICS_COUNTER, "Corrupt entries found.", OF(found), false},
    {"tidemark_log_holes_filled_total", METRICS_COUNTER, "Corrupt entries repaired from replicas.",
     OF(filled), false},
    {"tidemark_log_holes_dropped_total", METRICS_COUNTER,
     "Corrupt entries dropped because they were never committed.", OF(dropped), false},
    {"tidemark_log_torn_records", METRICS_GAUGE,
     "Partly written records that the last start discarded. They were never acknowledged.",
     OF(torn), false},
};

#undef OF

static const char *const log_names[] = {[STORAGE_RAFT] = "raft", [STORAGE_LOCAL] = "local"};

enum { LOGS = sizeof log_names / sizeof log_names[0] };

static struct log_values log_values(const struct log_figures *f, const struct wal_report *report)
{
    return (struct log_values){
        .index_first = f->index_first,
        .index_last = f->index_last,
        .index_durable = f->index_durable,
        .lsn_end = f->lsn_end,
        .lsn_durable = f->lsn_durable,
        .lsn_checkpoint = f->position.lsn,
        .segments = f->stats.segments,
        .segments_recycled = f->position.segments_recycled,
        .segment_size = f->segment_size,
        .records = f->stats.records,
        .size = f->stats.bytes,
        .buffers_full = f->stats.buffers_full,
        .holes = f->holes,
        .found = f->stats.holes_found,
        .filled = f->stats.holes_filled,
        .dropped = f->stats.holes_dropped,
        .torn = report->records_torn,
    };
}

static void put_latencies(struct buf *out, const struct figures *f, bool syncs)
{
    const char *name = syncs ? "tidemark_log_sync_seconds" : "tidemark_log_write_seconds";
    metrics_text_family(out, name, METRICS_HISTOGRAM,
                        syncs ? "How long syncs took." : "How long writes of records took.");
    for (size_t i = 0; i < LOGS; i++) {
        const struct wal_latency *l = syncs ? &f->logs[i].stats.syncs : &f->logs[i].stats.writes;
        struct metrics_times times = {l->buckets, WAL_LATENCY_BUCKETS, l->us};
        if (f->logs[i].has) {
            metrics_text_times(out, name, (struct metrics_label){"log", log_names[i]}, &times);
        }
    }
}

static void put_logs(struct buf *out, const struct figures *f)
{
    const struct storage *storage = member_storage(f->service->member);
    struct log_values values[LOGS];
    for (size_t i = 0; i < LOGS; i++) {
        if (f->logs[i].has) {
            values[i] = log_values(&f->logs[i], storage_report(storage, (enum storage_log)i));
        }
    }
    for (size_t m = 0; m < COUNT(log_metrics); m++) {
        const struct metric *metric = &log_metrics[m];
        metrics_text_family(out, metric->name, metric->type, metric->help);
        for (size_t i = 0; i < LOGS; i++) {
            if (f->logs[i].has) {
                put_metric(out, metric, (struct metrics_label){"log", log_names[i]}, &values[i]);
            }
        }
    }
    put_latencies(out, f, false);
    put_latencies(out, f, true);
}

/* --- the interfaces, and the process --- */

struct outer_values {
    uint64_t grpc_connections, grpc_open, grpc_started, grpc_refused, grpc_cancelled;
    uint64_t http_connections, http_open, http_taken, http_refused, http_lost;
    uint64_t login_failures;
    uint64_t cpu_us, resident, virtual_size, files, files_max, start_us;
};

#define OF(field) offsetof(struct outer_values, field)

static const struct metric outer_metrics[] = {
    {"tidemark_grpc_connections", METRICS_GAUGE, "Connections of clients.", OF(grpc_connections),
     false},
    {"tidemark_grpc_calls_open", METRICS_GAUGE, "Calls in progress.", OF(grpc_open), false},
    {"tidemark_grpc_calls_total", METRICS_COUNTER, "Calls begun.", OF(grpc_started), false},
    {"tidemark_grpc_calls_refused_total", METRICS_COUNTER,
     "Calls refused as too large, malformed or too many.", OF(grpc_refused), false},
    {"tidemark_grpc_calls_cancelled_total", METRICS_COUNTER,
     "Calls that were cancelled or timed out.", OF(grpc_cancelled), false},
    {"tidemark_http_connections", METRICS_GAUGE, "Connections of clients.", OF(http_connections),
     false},
    {"tidemark_http_requests_open", METRICS_GAUGE, "Requests in progress.", OF(http_open), false},
    {"tidemark_http_requests_total", METRICS_COUNTER, "Requests begun.", OF(http_taken), false},
    {"tidemark_http_requests_refused_total", METRICS_COUNTER,
     "Requests refused as too large or malformed, or for their path.", OF(http_refused), false},
    {"tidemark_http_requests_lost_total", METRICS_COUNTER,
     "Requests whose client disconnected before the response.", OF(http_lost), false},
    {"tidemark_login_failures_total", METRICS_COUNTER,
     "Logins with a wrong user, password or token.", OF(login_failures), false},
    {"process_cpu_seconds_total", METRICS_COUNTER, "User and system time of all threads.",
     OF(cpu_us), true},
    {"process_resident_memory_bytes", METRICS_GAUGE, "Resident memory.", OF(resident), false},
    {"process_virtual_memory_bytes", METRICS_GAUGE, "Address space.", OF(virtual_size), false},
    {"process_open_fds", METRICS_GAUGE, "Open file descriptors.", OF(files), false},
    {"process_max_fds", METRICS_GAUGE, "Limit on open file descriptors.", OF(files_max), false},
    {"process_start_time_seconds", METRICS_GAUGE, "When the process began to serve, since 1970.",
     OF(start_us), true},
};

#undef OF

static void put_outer(struct buf *out, const struct service *s, const struct process_stats *p)
{
    struct grpc_server_stats grpc;
    struct http_server_stats http = {0};
    grpc_server_stats(s->server, &grpc);
    if (s->http != NULL) {
        http_server_stats(s->http, &http);
    }
    struct outer_values v = {
        .grpc_connections = grpc.connections,
        .grpc_open = grpc.calls_open,
        .grpc_started = grpc.calls_started,
        .grpc_refused = grpc.calls_refused,
        .grpc_cancelled = grpc.calls_cancelled,
        .http_connections = http.connections,
        .http_open = http.requests_open,
        .http_taken = http.requests_taken,
        .http_refused = http.requests_refused,
        .http_lost = http.requests_lost,
        .login_failures = login_throttle_failure_count(s->access.throttle),
        .cpu_us = p->cpu_us,
        .resident = p->resident_size,
        .virtual_size = p->virtual_size,
        .files = p->files,
        .files_max = p->files_max,
        .start_us = s->started_wall_us,
    };
    put_table(out, outer_metrics, COUNT(outer_metrics), &v);
}

static void put_certificates(struct buf *out, const struct service *s)
{
    static const struct {
        const char *name, *help;
    } families[] = {
        {"tidemark_certificate_expiry_timestamp_seconds",
         "When a loaded certificate expires, since 1970."},
        {"tidemark_certificate_expiring", "1: a loaded certificate has expired, or expires within "
                                          "14 to 30 days, depending on its lifetime."},
    };
    if (s->tls == NULL) {
        return;
    }
    struct tls_node_facts facts = tls_context_facts(s->tls);
    int64_t now_s = io_wall_us(s->io) / 1000000;
    for (size_t f = 0; f < COUNT(families); f++) {
        metrics_text_family(out, families[f].name, METRICS_GAUGE, families[f].help);
        for (enum tls_certificate i = 0; i < TLS_CERTIFICATE_COUNT; i++) {
            struct tls_validity v = facts.validities[i];
            const uint64_t values[] = {(uint64_t)v.expiry_s,
                                       certificate_state_of(v, now_s) != CERTIFICATE_VALID};
            if (v.expiry_s != 0) {
                metrics_text_uint(out, families[f].name,
                                  (struct metrics_label){"certificate", certificate_name(i)},
                                  values[f]);
            }
        }
    }
}

#define OF_SQL(field) offsetof(struct sql_server_stats, field)

static const struct metric sql_metrics[] = {
    {"tidemark_sql_connections", METRICS_GAUGE, "Open SQL connections.", OF_SQL(connections),
     false},
    {"tidemark_sql_connections_total", METRICS_COUNTER, "SQL connections accepted.",
     OF_SQL(accepted), false},
    {"tidemark_sql_connections_refused_total", METRICS_COUNTER,
     "SQL connections refused at the connection limit.", OF_SQL(refused), false},
    {"tidemark_sql_statements_total", METRICS_COUNTER, "SQL statements that succeeded.",
     OF_SQL(statements), false},
    {"tidemark_sql_errors_total", METRICS_COUNTER, "Errors sent to SQL clients.", OF_SQL(errors),
     false},
    {"tidemark_sql_helper_threads_total", METRICS_COUNTER,
     "Times that a thread was asked to run a part of a query in parallel.", OF_SQL(helper_threads),
     false},
    {"tidemark_sql_memory_bytes", METRICS_GAUGE, "Memory that SQL statements hold.", OF_SQL(memory),
     false},
    {"tidemark_sql_spill_bytes", METRICS_GAUGE, "Disk space that spill files hold.",
     OF_SQL(spill_size), false},
    {"tidemark_sql_spill_written_bytes_total", METRICS_COUNTER, "Bytes written to spill files.",
     OF_SQL(spill_written), false},
    {"tidemark_sql_spill_files_total", METRICS_COUNTER,
     "Spill files created. A statement has one at a time.", OF_SQL(spill_files), false},
    {"tidemark_sql_spill_refused_total", METRICS_COUNTER,
     "Statements that failed at the spill limit or for lack of disk space.", OF_SQL(spill_refused),
     false},
    {"tidemark_sql_locks_held", METRICS_GAUGE, "Locks held in the cluster; 0 on a follower.",
     OF_SQL(locks_held), false},
    {"tidemark_sql_locks_awaited", METRICS_GAUGE,
     "Sessions of the cluster that wait for a lock; 0 on a follower.", OF_SQL(locks_awaited),
     false},
    {"tidemark_sql_lock_requests_total", METRICS_COUNTER,
     "Requests for locks that sessions of this node made.", OF_SQL(lock_requests), false},
    {"tidemark_sql_deadlocks_total", METRICS_COUNTER,
     "Statements of this node that failed with a deadlock.", OF_SQL(deadlocks), false},
    {"tidemark_sql_leases_lost_total", METRICS_COUNTER,
     "Times that this node lost the lease under which the leader grants it locks. Its sessions "
     "then lose their locks.",
     OF_SQL(leases_lost), false},
};

static void put_sql(struct buf *out, const struct service *s)
{
    struct sql_server_stats stats = {0};
    if (s->sql != NULL) {
        stats = sql_server_stats(s->sql);
    }
    put_table(out, sql_metrics, COUNT(sql_metrics), &stats);
}

/* --- the archive --- */

struct archive_values {
    struct archive_status status;
    uint64_t on, failing, keep_size, timeout_us;
};

#define OF_ARCHIVE(field) offsetof(struct archive_values, field)

static const struct metric archive_metrics[] = {
    {"tidemark_archive_on", METRICS_GAUGE, "1: archive_mode is on.", OF_ARCHIVE(on), false},
    {"tidemark_archive_failing", METRICS_GAUGE,
     "1: the last attempt to store a file failed, or this node finds that its archive directory is "
     "lost.",
     OF_ARCHIVE(failing), false},
    {"tidemark_archive_files_total", METRICS_COUNTER, "Archive files that the cluster has stored.",
     OF_ARCHIVE(status.stats.stored_count), false},
    {"tidemark_archive_failures_total", METRICS_COUNTER, "Failed attempts to store a file.",
     OF_ARCHIVE(status.stats.failed_count), false},
    {"tidemark_archive_index", METRICS_GAUGE, "The last log entry in the archive.",
     OF_ARCHIVE(status.stored_index), false},
    {"tidemark_archive_timestamp_seconds", METRICS_GAUGE, "When the last file was stored.",
     OF_ARCHIVE(status.stats.stored_us), true},
    {"tidemark_archive_waiting_files", METRICS_GAUGE, "Complete files that are not stored yet.",
     OF_ARCHIVE(status.pending_count), false},
    {"tidemark_archive_waiting_bytes", METRICS_GAUGE,
     "Log retained for archive files that are not stored yet.", OF_ARCHIVE(status.held_size),
     false},
    {"tidemark_archive_keep_bytes", METRICS_GAUGE, "The setting archive_keep_size.",
     OF_ARCHIVE(keep_size), false},
    {"tidemark_archive_timeout_seconds", METRICS_GAUGE, "The setting archive_timeout.",
     OF_ARCHIVE(timeout_us), true},
    {"tidemark_archive_gaps_total", METRICS_COUNTER, "Gaps in the archive.",
     OF_ARCHIVE(status.gaps.count), false},
    {"tidemark_archive_gap_timestamp_seconds", METRICS_GAUGE,
     "When the archive last got a gap, since 1970.", OF_ARCHIVE(status.gaps.time_us), true},
};

static void put_archive(struct buf *out, const struct member *m)
{
    struct tsdb *db = member_tsdb(m);
    if (db == NULL) {
        return;
    }
    struct archive_values v = {.status = archiver_status(m)};
    v.on = v.status.on;
    v.failing = archiver_is_failing(m);
    v.keep_size = (uint64_t)tsdb_setting_value(db, SETTING_KEY_ARCHIVE_KEEP_SIZE);
    v.timeout_us = (uint64_t)tsdb_setting_value(db, SETTING_KEY_ARCHIVE_TIMEOUT) * 1000;
    put_table(out, archive_metrics, COUNT(archive_metrics), &v);
}

/* --- the last backup --- */

struct backup_values {
    struct last_backup last;
    uint64_t verified;
};

#define OF_BACKUP(field) offsetof(struct backup_values, field)

static const struct metric backup_metrics[] = {
    {"tidemark_backup_timestamp_seconds", METRICS_GAUGE,
     "When the cluster's last backup was complete, since 1970; 0: none is recorded.",
     OF_BACKUP(last.time_us), true},
    {"tidemark_backup_index", METRICS_GAUGE, "The last log entry in the last backup.",
     OF_BACKUP(last.index), false},
    {"tidemark_backup_size_bytes", METRICS_GAUGE, "Size of the last backup.", OF_BACKUP(last.size),
     false},
    {"tidemark_backup_verified", METRICS_GAUGE,
     "1: the command that made the last backup has also verified it.", OF_BACKUP(verified), false},
};

static void put_backup(struct buf *out, const struct member *m)
{
    const struct tsdb *db = member_tsdb(m);
    if (db != NULL) {
        struct backup_values v = {.last = last_backup_of(db)};
        v.verified = v.last.is_verified;
        put_table(out, backup_metrics, COUNT(backup_metrics), &v);
    }
}

/* --- tiering --- */

struct tier_values {
    struct member_tier_status status;
    uint64_t foreign_claims, failing_us, failures;
};

#define OF_TIER(field) offsetof(struct tier_values, field)

static const struct metric tier_metrics[] = {
    {"tidemark_tier_cold_parts", METRICS_GAUGE, "Parts in the object store.",
     OF_TIER(status.cold.count), false},
    {"tidemark_tier_cold_bytes", METRICS_GAUGE, "Size of the parts in the object store.",
     OF_TIER(status.cold.size), false},
    {"tidemark_tier_due_bytes", METRICS_GAUGE, "Local parts that are ready to move to the store.",
     OF_TIER(status.due.size), false},
    {"tidemark_tier_thaw_due_bytes", METRICS_GAUGE,
     "Size of the cold parts that wait to be downloaded and rewritten.",
     OF_TIER(status.due_thaw.size), false},
    {"tidemark_tier_unverified_bytes", METRICS_GAUGE,
     "Local files of cold parts that this node retains until it has verified their objects.",
     OF_TIER(status.unverified.size), false},
    {"tidemark_tier_borrowed_parts", METRICS_GAUGE,
     "After a salvage, the parts that are still in the objects of the old cluster.",
     OF_TIER(status.borrowed.count), false},
    {"tidemark_tier_damaged_parts", METRICS_GAUGE,
     "Cold parts whose objects are missing or corrupt.", OF_TIER(status.damaged_count), false},
    {"tidemark_tier_retired_bytes", METRICS_GAUGE,
     "Objects of former cold parts, which some node may still read.", OF_TIER(status.retired.size),
     false},
    {"tidemark_tier_released_bytes", METRICS_GAUGE,
     "Objects that no node needs, and that wait for their deletion.", OF_TIER(status.released.size),
     false},
    {"tidemark_tier_orphan_bytes", METRICS_GAUGE,
     "Objects that the cluster found when it last listed the store, but has no record of.",
     OF_TIER(status.orphans.size), false},
    {"tidemark_tier_foreign_claims", METRICS_GAUGE,
     "Marker objects (claims) which show that a copy of this cluster uses the same store. They "
     "block the deletion of objects.",
     OF_TIER(foreign_claims), false},
    {"tidemark_tier_failing_seconds", METRICS_GAUGE,
     "How long this node's requests to the store have failed; 0: the last one was answered.",
     OF_TIER(failing_us), true},
    {"tidemark_tier_failures_total", METRICS_COUNTER, "Failed requests to the store.",
     OF_TIER(failures), false},
    {"tidemark_tier_uploaded_bytes_total", METRICS_COUNTER, "Bytes of parts uploaded.",
     OF_TIER(status.counters.uploaded_size), false},
    {"tidemark_tier_downloaded_bytes_total", METRICS_COUNTER,
     "Bytes downloaded to verify or thaw parts.", OF_TIER(status.counters.downloaded_size), false},
    {"tidemark_tier_scrubbed_bytes_total", METRICS_COUNTER,
     "Bytes of cold parts that the scrubber has read.", OF_TIER(status.counters.scrubbed_size),
     false},
    {"tidemark_tier_fetched_bytes_total", METRICS_COUNTER, "Bytes fetched for queries.",
     OF_TIER(status.cache.fetched_size), false},
    {"tidemark_tier_cache_bytes", METRICS_GAUGE, "Disk space of the cache for cold parts.",
     OF_TIER(status.cache.cache_size), false},
    {"tidemark_tier_cache_hits_total", METRICS_COUNTER, "Reads of cold parts from the cache.",
     OF_TIER(status.cache.hit_count), false},
    {"tidemark_tier_cache_misses_total", METRICS_COUNTER,
     "Reads of cold parts that needed the store.", OF_TIER(status.cache.miss_count), false},
};

static void put_tier(struct buf *out, const struct member *m)
{
    static const char blocked[] = "tidemark_tier_blocked";
    static const char *const works[TIER_WORK_COUNT] = {
        [TIER_COOLING] = "cooling", [TIER_THAWING] = "thawing", [TIER_DELETING] = "deleting"};
    struct tier_values v;
    member_tier_status(m, &v.status);
    v.foreign_claims = v.status.foreign_claim_count;
    v.failing_us = v.status.failing_ms * 1000;
    v.failures = v.status.counters.failure_count + v.status.cache.failure_count;
    put_table(out, tier_metrics, COUNT(tier_metrics), &v);
    metrics_text_family(
        out, blocked, METRICS_GAUGE,
        "1: cooling, thawing or deleting is blocked; pg_stat_tier names the cause.");
    for (size_t i = 0; i < TIER_WORK_COUNT; i++) {
        metrics_text_uint(out, blocked, (struct metrics_label){"work", works[i]},
                          v.status.blockers[i].cause != TIER_UNBLOCKED);
    }
}

/* --- the request --- */

void service_put_metrics(const struct figures *f, struct actor reader, struct buf *out)
{
    struct service *s = f->service;
    struct member_status status = service_member_status(s);
    put_info(out, &status);
    put_role(out, service_role_of(s->member, &status));
    put_node(out, f, &status);
    put_slowness(out, status.sickness);
    put_logs(out, f);
    put_outer(out, s, &f->process);
    if (s->put_host_metrics != NULL) {
        s->put_host_metrics(s->host, out);
    }
    put_sql(out, s);
    put_certificates(out, s);
    put_archive(out, s->member);
    put_backup(out, s->member);
    service_protection_metrics(s, out);
    put_tier(out, s->member);
    service_slots_metrics(s, reader, out);
    service_series_metrics(s, out);
    service_intake_metrics(s, out);
    service_account_metrics(s, reader, out);
    service_rollup_metrics(s, reader, out);
    alerting_put_metrics(s->alerting, out);
}

struct scrape {
    struct figures figures; /* must be the first field */
    struct http_request *request;
};

static void on_figures(struct figures *f)
{
    struct scrape *scrape = (struct scrape *)f;
    struct buf text = {0};
    if (!http_request_is_cancelled(scrape->request)) {
        service_put_metrics(f, http_request_pass(scrape->request)->actor, &text);
    }
    http_request_answer(scrape->request, HTTP_OK, METRICS_TEXT_TYPE, buf_bytes(&text));
    buf_deinit(&text);
    mem_free(scrape);
}

void service_http_metrics(struct http_request *r, struct bytes body, void *context)
{
    struct service *s = context;
    (void)body;
    if (service_http_is_ready(s, r)) {
        struct scrape *scrape = mem_zalloc(sizeof *scrape);
        scrape->request = r;
        service_read_figures(s, &scrape->figures, on_figures);
    }
}
