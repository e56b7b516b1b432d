/* SPDX-License-Identifier: Apache-2.0 */
/* The definitions of all cluster settings: name, type, range, default and description. */
#include "base/check.h"
#include "base/limits.h"
#include "proto/cluster_version.h"
#include "tsdb/settings/settings.h"

enum { KIB = 1024, FRACTION_ONE = 1000 };

#define MIB (INT64_C(1024) * KIB)
#define GIB (INT64_C(1024) * MIB)
#define TIB (INT64_C(1024) * GIB)

#define SECOND INT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

/* Sorted by name (checked by a test). */
static const struct setting table[SETTING_KEY_COUNT] = {
    {.key = SETTING_KEY_ARCHIVE_COMMAND,
     .name = "archive_command",
     .type = SETTING_TEXT,
     .initial = "",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "The shell command that stores one file of the archive. %p is the file's path, and %f is "
         "its name. A node runs it only if it was started with --allow-archive-command."},
    {.key = SETTING_KEY_ARCHIVE_FILE_SIZE,
     .name = "archive_file_size",
     .type = SETTING_BYTES,
     .min = 64 * KIB,
     .max = GIB,
     .initial = "16MiB",
     .unit = "bytes",
     .postgres_unit = "kB",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "The size at which an archive file is closed, so that it can be stored. If a "
                    "quarter of archive_keep_size is less, that size applies."},
    {.key = SETTING_KEY_ARCHIVE_KEEP_SIZE,
     .name = "archive_keep_size",
     .type = SETTING_BYTES,
     .min = 4 * MIB,
     .max = 1024 * GIB,
     .initial = "4GiB",
     .unit = "bytes",
     .postgres_unit = "MB",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "How much log every node retains for archive files that are not stored yet. If more log "
         "waits, the oldest of those files are never stored, and the archive gets a gap."},
    {.key = SETTING_KEY_ARCHIVE_MODE,
     .name = "archive_mode",
     .is_common = true,
     .type = SETTING_ENUM,
     .choices = "off|on",
     .initial = "off",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "Whether the committed log is archived, for a restore to a point in time."},
    {.key = SETTING_KEY_ARCHIVE_TIMEOUT,
     .name = "archive_timeout",
     .is_common = true,
     .type = SETTING_DURATION,
     .min = 0,
     .max = 365 * DAY,
     .initial = "0ms",
     .unit = "ms",
     .postgres_unit = "s",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "The longest time from a change until the archive file that holds it is "
                    "closed, so that the file can be stored. 0 means no limit."},
    {.key = SETTING_KEY_AUTOVACUUM,
     .name = "autovacuum",
     .type = SETTING_BOOL,
     .initial = "on",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "Whether the leader starts a VACUUM of the tables that have enough deleted or "
                    "replaced rows."},
    {.key = SETTING_KEY_AUTOVACUUM_NAPTIME,
     .name = "autovacuum_naptime",
     .type = SETTING_DURATION,
     .min = SECOND,
     .max = 24 * DAY,
     .initial = "1m",
     .unit = "ms",
     .postgres_unit = "s",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "How often autovacuum looks for tables that need a VACUUM."},
    {.key = SETTING_KEY_AUTOVACUUM_VACUUM_SCALE_FACTOR,
     .name = "autovacuum_vacuum_scale_factor",
     .type = SETTING_FRACTION,
     .min = 0,
     .max = FRACTION_ONE,
     .initial = "0.2",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "The share of a table's stored rows that is added to autovacuum_vacuum_threshold."},
    {.key = SETTING_KEY_AUTOVACUUM_VACUUM_THRESHOLD,
     .name = "autovacuum_vacuum_threshold",
     .type = SETTING_INT,
     .min = 0,
     .max = INT32_MAX,
     .initial = "50",
     .unit = "rows",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "The number of deleted or replaced rows above which autovacuum starts a VACUUM "
                    "of a table. autovacuum_vacuum_scale_factor adds to this number."},
    {.key = SETTING_KEY_CHECKPOINT_COMPLETION_TARGET,
     .name = "checkpoint_completion_target",
     .type = SETTING_FRACTION,
     .min = 0,
     .max = FRACTION_ONE,
     .initial = "0.5",
     .unit = "",
     .scope = "cluster",
     .description = "The fraction of ts.wal.checkpoint_interval over which a checkpoint spreads "
                    "its writes, to leave disk bandwidth for clients. 0 writes at full speed. So "
                    "does a checkpoint that is late or that a request waits for."},
    {.key = SETTING_KEY_FSYNC,
     .name = "fsync",
     .type = SETTING_BOOL,
     .initial = "on",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "Whether a standalone node syncs written rows to disk, at a commit or in the background. "
         "With off, a power failure can lose acknowledged writes at every WAL level. DDL and "
         "checkpoints are still synced. The value off is refused at WAL level 3 and in a cluster."},
    {.key = SETTING_KEY_MAX_SLOT_WAL_KEEP_SIZE,
     .name = "max_slot_wal_keep_size",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 16 * TIB,
     .initial = "256MiB",
     .unit = "bytes",
     .postgres_unit = "MB",
     .scope = "cluster",
     .description = "The most Raft log that is retained for slow or absent replicas. It is counted "
                    "in complete segments, and the last 1,024 entries count toward it. A replica "
                    "that needs more installs a snapshot. 0 retains nothing for replicas. The same "
                    "limit applies to the changes that the reader of a replication slot has not "
                    "confirmed. A slot that exceeds the limit loses changes, and counts as lost."},
    {.key = SETTING_KEY_MAX_WAL_SENDERS,
     .name = "max_wal_senders",
     .type = SETTING_INT,
     .min = 0,
     .max = 262143,
     .initial = "10",
     .unit = "streams",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "How many change streams a node serves at the same time. Replication between "
                    "nodes does not count toward this limit."},
    {.key = SETTING_KEY_MAX_WAL_SIZE,
     .name = "max_wal_size",
     .type = SETTING_BYTES,
     .min = 32 * MIB,
     .max = 16 * TIB,
     .initial = "1GiB",
     .unit = "bytes",
     .postgres_unit = "MB",
     .scope = "cluster",
     .description =
         "How much the log may grow between two checkpoints. If the log grows quickly, a "
         "checkpoint starts ahead of schedule. It starts early enough to finish, at the pace set "
         "by checkpoint_completion_target, by the time the log has grown by this amount."},
    {.key = SETTING_KEY_MIN_WAL_SIZE,
     .name = "min_wal_size",
     .type = SETTING_BYTES,
     .min = 8 * MIB,
     .max = 16 * TIB,
     .initial = "80MiB",
     .unit = "bytes",
     .postgres_unit = "MB",
     .scope = "cluster",
     .description =
         "Segments that a checkpoint frees are retained for reuse while the log is smaller than "
         "this. The rest are deleted. The value must not exceed max_wal_size."},
    {.key = SETTING_KEY_NODE_REPLACE,
     .name = "node.replace",
     .type = SETTING_ENUM,
     .choices = "auto|manual",
     .initial = "auto",
     .unit = "",
     .scope = "cluster",
     .description = "What happens when a member comes back with an empty data directory. It then "
                    "counts as a new node with the old name. With auto, the new node replaces the "
                    "old one as a voter, once it has caught up and the old one does not respond. "
                    "With manual, it waits for \"tidemark node replace\"."},
    {.key = SETTING_KEY_RAFT_ELECTION_TIMEOUT,
     .name = "raft.election_timeout",
     .type = SETTING_DURATION,
     .min = 50,
     .max = MINUTE,
     .initial = "500ms",
     .unit = "ms",
     .scope = "cluster",
     .description =
         "A follower starts an election when it has not heard from the leader for one to two times "
         "this long. It must be at least three times raft.heartbeat_interval."},
    {.key = SETTING_KEY_RAFT_HEARTBEAT_INTERVAL,
     .name = "raft.heartbeat_interval",
     .type = SETTING_DURATION,
     .min = 10,
     .max = 20 * SECOND,
     .initial = "100ms",
     .unit = "ms",
     .scope = "cluster",
     .description = "How often an idle leader sends a heartbeat to its followers."},
    {.key = SETTING_KEY_SYNCHRONOUS_COMMIT,
     .name = "synchronous_commit",
     .type = SETTING_ENUM,
     .choices = "auto|off|local|remote_write|on|remote_apply",
     .initial = "auto",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "What a commit waits for on a SQL connection that has not set its own value. auto follows "
         "ts.wal.wal_level. On a standalone node, off skips the sync and the other values wait for "
         "it. In a cluster every value waits for a majority, and remote_apply also waits until all "
         "reachable voters have applied the commit."},
    {.key = SETTING_KEY_CHECKPOINT_KEEP,
     .name = "ts.checkpoint.keep",
     .is_common = true,
     .type = SETTING_DURATION,
     .min = 0,
     .max = 365 * DAY,
     .initial = "1d",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description =
         "How long a node keeps the checkpoint from before a drop, a large delete or a shortened "
         "retention, so that RESTORE can undo that change. Only the time in which the node runs "
         "counts. 0 keeps no checkpoints, and at once releases those that are kept already."},
    {.key = SETTING_KEY_CHECKPOINT_KEEP_SIZE,
     .name = "ts.checkpoint.keep_size",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1024 * TIB,
     .initial = "0",
     .unit = "bytes",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description = "The most disk space that kept checkpoints take on each node. 0 means half of "
                    "the space that would be free without them."},
    {.key = SETTING_KEY_DEDUP_RULE,
     .name = "ts.dedup.rule",
     .is_common = true,
     .type = SETTING_ENUM,
     .choices = "override|merge|discard",
     .initial = "override",
     .unit = "",
     .scope = "cluster",
     .description =
         "What happens when a row has the same series and timestamp as an existing row. override "
         "replaces the old row, merge replaces only the values that the new row has, and discard "
         "ignores the new row. In tables created by the line protocol, override acts like merge. A "
         "command that changes this setting waits for a checkpoint. The new rule applies to the "
         "rows that are written after that checkpoint."},
    {.key = SETTING_KEY_FUTURE_ROWS_AFTER,
     .name = "ts.future_rows.after",
     .type = SETTING_DURATION,
     .min = 0,
     .max = 36500 * DAY,
     .initial = "1d",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_4,
     .description =
         "A row whose time is more than this ahead of the leader's clock is reported to its "
         "writer, and counted in the view tidemark_write_account. 0 turns the check off."},
    {.key = SETTING_KEY_FUTURE_ROWS_REFUSE,
     .name = "ts.future_rows.refuse",
     .is_common = true,
     .type = SETTING_BOOL,
     .initial = "off",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_4,
     .description =
         "Whether a row is refused if its time lies more than ts.future_rows.after in the future."},
    {.key = SETTING_KEY_LINES_AUTO_CREATE,
     .name = "ts.line_protocol.auto_create",
     .is_common = true,
     .type = SETTING_BOOL,
     .initial = "on",
     .unit = "",
     .scope = "cluster",
     .description = "Whether the line protocol creates missing databases, tables, columns and "
                    "tags. When it is off, lines that need them are rejected."},
    {.key = SETTING_KEY_LINES_PARTIAL_WRITE_ON_EXPIRED,
     .name = "ts.line_protocol.partial_write_on_expired",
     .type = SETTING_BOOL,
     .initial = "off",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_3,
     .description = "Whether an HTTP write with rows that are older than the retention gets "
                    "InfluxDB's 400 (partial write) in place of 204. The other rows are stored."},
    {.key = SETTING_KEY_MANIFEST_PAGE_SIZE,
     .name = "ts.manifest.page_size",
     .type = SETTING_BYTES,
     .min = 256,
     .max = GIB,
     .initial = "64KiB",
     .unit = "bytes",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description = "The maximum size of a page of the manifest, which lists the tables and files "
                    "of a checkpoint. A checkpoint writes only the pages that have changed. A "
                    "manifest of over 128 times this size has larger pages."},
    {.key = SETTING_KEY_MEM_SEGMENT_SIZE,
     .name = "ts.mem_segment_size.max_limit",
     .type = SETTING_BYTES,
     .min = 1 * MIB,
     .max = 16 * TIB,
     .initial = "256MiB",
     .unit = "bytes",
     .scope = "cluster",
     .description =
         "The memory for rows that are not yet in a checkpoint. At half of it, a checkpoint starts "
         "early. At the limit, new writes wait for free memory and are rejected after 10 s. Unless "
         "you set a value, the limit is the default or a 64th of the smallest node's memory, "
         "whichever is more. The metric tidemark_rows_memory_limit_bytes has the value in force."},
    {.key = SETTING_KEY_PARTITION_INTERVAL,
     .name = "ts.partition_interval",
     .type = SETTING_DURATION,
     .min = MINUTE,
     .max = 36500 * DAY,
     .initial = "10d",
     .unit = "ms",
     .scope = "cluster",
     .description = "Stored rows are divided by time into partitions of this length. Compaction "
                    "does not join large parts of different partitions, so expiry can delete "
                    "complete files and a scan of a time range reads few files."},
    {.key = SETTING_KEY_SCAN_BATCH_SIZE,
     .name = "ts.scan.batch_size",
     .type = SETTING_INT,
     .min = 1,
     .max = 65536,
     .initial = "4096",
     .unit = "rows",
     .scope = "cluster",
     .description = "The maximum number of rows in one message of a scan's response."},
    {.key = SETTING_KEY_SCRUB_PERIOD,
     .name = "ts.scrub.period",
     .type = SETTING_DURATION,
     .min = 0,
     .max = 365 * DAY,
     .initial = "0ms",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description = "How often each node verifies all its logs and parts, at most once in 10 s. 0 "
                    "means every 7 days. But if you have changed ts.scrub.rate, 0 means every 10 "
                    "s, so that the node verifies continuously at your rate."},
    {.key = SETTING_KEY_SCRUB_RATE,
     .name = "ts.scrub.rate",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1 * TIB,
     .initial = "4MiB",
     .unit = "bytes/s",
     .scope = "cluster",
     .description =
         "How fast each node reads its logs and parts in the background to find corruption, which "
         "it then repairs from the other nodes. 0 turns scrubbing off."},
    {.key = SETTING_KEY_SERIES_MAX_COUNT,
     .name = "ts.series.max_count",
     .is_common = true,
     .type = SETTING_INT,
     .min = 1,
     .max = LIMIT_SERIES_SETTING_MAX,
     .initial = "20000000",
     .unit = "series",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "The maximum number of series in all tables together. Writes that would add "
                    "more are refused. At cluster version 1 the limit is 1,048,576."},
    {.key = SETTING_KEY_SERIES_MAX_PER_TABLE,
     .name = "ts.series.max_per_table",
     .is_common = true,
     .type = SETTING_INT,
     .min = 0,
     .max = LIMIT_SERIES_SETTING_MAX,
     .initial = "0",
     .unit = "series",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "The maximum number of series in each table, so that one table cannot use up "
                    "ts.series.max_count. 0 means no limit."},
    {.key = SETTING_KEY_SERIES_PER_FILE,
     .name = "ts.series.per_file",
     .type = SETTING_INT,
     .min = 2,
     .max = 1 * MIB,
     .initial = "65536",
     .unit = "series",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "The maximum number of series in one of the files in which a checkpoint stores "
                    "the tags of series. A checkpoint rewrites each file in which a series was "
                    "removed or had its tags changed, so smaller files make that cheaper."},
    {.key = SETTING_KEY_SERIES_RETIRE_AFTER,
     .name = "ts.series.retire_after",
     .type = SETTING_DURATION,
     .min = 0,
     .max = 36500 * DAY,
     .initial = "1d",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description =
         "A series ends, and moves from memory to disk, once its last row is this much older than "
         "the newest row of its table. It stays readable and writable. 0 means never."},
    {.key = SETTING_KEY_SERIES_RETIRE_INTERVAL,
     .name = "ts.series.retire_interval",
     .type = SETTING_DURATION,
     .min = 10,
     .max = DAY,
     .initial = "10m",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description = "How often the leader searches for series that can leave memory because of "
                    "ts.series.retire_after. A series that was written since the last search stays "
                    "in memory, whatever the times of its rows."},
    {.key = SETTING_KEY_SERIES_RETIRE_MIN_COUNT,
     .name = "ts.series.retire_min_count",
     .type = SETTING_INT,
     .min = 0,
     .max = LIMIT_SERIES_SETTING_MAX,
     .initial = "10000",
     .unit = "series",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_5,
     .description =
         "No series of a table leaves memory while the table has fewer series in memory than this. "
         "0 is for tests: every series without new rows leaves memory at the next checkpoint."},
    {.key = SETTING_KEY_SNAPSHOT_RATE,
     .name = "ts.snapshot.rate",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1 * TIB,
     .initial = "64MiB",
     .unit = "bytes/s",
     .scope = "cluster",
     .description = "How fast a node sends Raft snapshots to nodes that are catching up, for all "
                    "those nodes together. 0 means no limit."},
    {.key = SETTING_KEY_TIER_COLD_AFTER,
     .name = "ts.tier.cold_after",
     .is_common = true,
     .type = SETTING_DURATION,
     .min = 0,
     .max = 36500 * DAY,
     .initial = "0ms",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_3,
     .description = "A data file (part) moves to the object store once all its rows are older than "
                    "this. The store then has the only live copy of those rows. 0 turns tiering "
                    "off, and the moved parts return to the local disks as space allows."},
    {.key = SETTING_KEY_TIER_SCRUB_RATE,
     .name = "ts.tier.scrub_rate",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1 * TIB,
     .initial = "4MiB",
     .unit = "bytes/s",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_3,
     .description = "How fast each voter reads parts in the object store to find corruption. The "
                    "voters divide the parts among them. 0 turns that off."},
    {.key = SETTING_KEY_TIER_UPLOAD_RATE,
     .name = "ts.tier.upload_rate",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1 * TIB,
     .initial = "32MiB",
     .unit = "bytes/s",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_3,
     .description = "How fast the leader uploads parts to the object store. 0 means no limit."},
    {.key = SETTING_KEY_CHECKPOINT_INTERVAL,
     .name = "ts.wal.checkpoint_interval",
     .type = SETTING_DURATION,
     .min = 1,
     .max = 365 * DAY,
     .initial = "1m",
     .unit = "ms",
     .scope = "cluster",
     .description =
         "The time between checkpoints. A checkpoint moves rows from memory to parts, so that the "
         "log can be truncated. The setting also has PostgreSQL's name checkpoint_timeout."},
    {.key = SETTING_KEY_RECOVERY_MODE,
     .name = "ts.wal.recovery_mode",
     .type = SETTING_ENUM,
     .choices = "tolerate_corrupted_tail_records|absolute_consistency|point_in_time_recovery|"
                "skip_any_corrupted_records|auto",
     .initial = "auto",
     .initial_before_7 = "point_in_time_recovery",
     .unit = "",
     .scope = "cluster",
     .restart = true,
     .description =
         "What a node does at startup if its local WAL is corrupt. With auto, a standalone node "
         "refuses to start if a synced record is lost, and a cluster uses point_in_time_recovery. "
         "tolerate_corrupted_tail_records "
         "accepts corruption only at the end. absolute_consistency refuses to start. "
         "point_in_time_recovery recovers only what precedes the corruption. "
         "skip_any_corrupted_records skips the corrupt records."},
    {.key = SETTING_KEY_TS_WAL_LEVEL,
     .name = "ts.wal.wal_level",
     .is_common = true,
     .type = SETTING_INT,
     .min = 0,
     .max = 3,
     .initial = "1",
     .initial_before_7 = "2",
     .unit = "",
     .scope = "cluster",
     .description = "When a standalone node acknowledges a write. 0 (off): immediately, without "
                    "logging it. 1 (sync): when the local WAL is synced. 2 (flush): when the file "
                    "system has it. 3 (byrl): when the Raft log is synced. A cluster starts at "
                    "level 3 and waits for a synced majority at every level. In a cluster, levels "
                    "1 and 2 also copy each change to the node's local WAL. You can give a level "
                    "by its number or its name."},
    {.key = SETTING_KEY_WAL_BUFFERS,
     .name = "wal_buffers",
     .type = SETTING_BYTES,
     .min = 64 * KIB,
     .max = 16 * MIB,
     .initial = "1MiB",
     .unit = "bytes",
     .postgres_unit = "8kB",
     .scope = "cluster",
     .description = "The maximum size of the records that are batched into one log write. A larger "
                    "record is written alone. The metric tidemark_log_buffers_full_total counts "
                    "how often the buffer was full."},
    {.key = SETTING_KEY_WAL_COMPRESSION,
     .name = "wal_compression",
     .type = SETTING_ENUM,
     .choices = "off|lz4|zstd",
     .initial = "off",
     .unit = "",
     .scope = "cluster",
     .description =
         "How the node that accepts writes compresses their log entry. All nodes store and send "
         "the compressed form, and can read it whatever this setting says. An entry that shrinks "
         "by less than an eighth stays uncompressed. With off, samples from remote write and OTLP "
         "are still compressed with lz4, because each sample repeats the labels of its series."},
    {.key = SETTING_KEY_WAL_KEEP_SEGMENTS,
     .name = "wal_keep_segments",
     .type = SETTING_INT,
     .min = 0,
     .max = 65536,
     .initial = "0",
     .unit = "segments",
     .scope = "cluster",
     .description =
         "How many old segments of the Raft log are retained even if no replica needs them."},
    {.key = SETTING_KEY_WAL_LEVEL,
     .name = "wal_level",
     .is_common = true,
     .type = SETTING_ENUM,
     .choices = "minimal|replica|logical",
     .initial = "replica",
     .unit = "",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "What the log may be used for besides recovery and Raft. minimal allows "
                    "nothing else, replica allows the archive, and logical also allows the change "
                    "stream. Replication between nodes works with every value. Durability has a "
                    "separate setting, ts.wal.wal_level."},
    {.key = SETTING_KEY_WAL_SYNC_METHOD,
     .name = "wal_sync_method",
     .type = SETTING_ENUM,
     .choices = "fdatasync|fsync|open_datasync|open_sync",
     .initial = "fdatasync",
     .unit = "",
     .scope = "cluster",
     .description = "How log records are made durable. fdatasync and fsync make one call after a "
                    "batch of writes. open_datasync and open_sync sync each write, as O_DSYNC and "
                    "O_SYNC do. At WAL level 2 (flush), these two do not sync each write of the "
                    "local WAL, because that log is synced in the background."},
    {.key = SETTING_KEY_WAL_WRITER_DELAY,
     .name = "wal_writer_delay",
     .type = SETTING_DURATION,
     .min = 1,
     .max = 10 * SECOND,
     .initial = "200ms",
     .unit = "ms",
     .scope = "cluster",
     .description = "At WAL level 2 (flush), how long after a write the local WAL is synced in the "
                    "background. A power failure can lose the writes of this period."},
    {.key = SETTING_KEY_XACT_LOGGED_DELETE_ROWS,
     .name = "xact_logged_delete_rows",
     .type = SETTING_INT,
     .min = 0,
     .max = INT32_MAX,
     .initial = "1000",
     .unit = "rows",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "A DELETE by time and tags logs the old values of up to this many rows. If it "
                    "deletes more rows, it logs only the deleted time range of each series."},
    {.key = SETTING_KEY_XACT_LOGGED_DELETE_SIZE,
     .name = "xact_logged_delete_size",
     .type = SETTING_BYTES,
     .min = 0,
     .max = GIB,
     .initial = "48MiB",
     .unit = "bytes",
     .postgres_unit = "MB",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "Once a transaction is this large, a DELETE logs no old values of further rows, so that "
         "more rows fit into the transaction. With wal_level = logical it always logs them."},
    {.key = SETTING_KEY_XACT_RETRY_TIMEOUT,
     .name = "xact_retry_timeout",
     .type = SETTING_DURATION,
     .min = 0,
     .max = HOUR,
     .initial = "30s",
     .unit = "ms",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description =
         "For how long the node retries a single statement outside a transaction if it conflicts "
         "with other writes. After that time, the statement fails with SQLSTATE 40001."},
    {.key = SETTING_KEY_XACT_UNDO_LIST_SIZE,
     .name = "xact_undo_list_size",
     .type = SETTING_INT,
     .min = 0,
     .max = 4096,
     .initial = "256",
     .unit = "rows",
     .scope = "cluster",
     .cluster_version = CLUSTER_VERSION_2,
     .description = "How many committed changes pg_stat_undo lists one by one. For older changes, "
                    "that view shows only the totals of each table."},
};

size_t settings_count(void)
{
    return sizeof table / sizeof table[0];
}

const struct setting *settings_at(size_t i)
{
    CHECK(i < settings_count());
    CHECK(table[i].key == i);
    return &table[i];
}
