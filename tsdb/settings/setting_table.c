/* SPDX-License-Identifier: Apache-2.0 */
/* The one table of all settings. */
#include "base/check.h"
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
static const struct setting table[] = {
    {.name = "checkpoint_completion_target",
     .type = SETTING_FRACTION,
     .min = 0,
     .max = FRACTION_ONE,
     .initial = "0.5",
     .unit = "",
     .scope = "cluster",
     .description = "The share of ts.wal.checkpoint_interval over which a checkpoint spreads its "
                    "writing, so that it does not stand in the way of writers. 0: as fast as the "
                    "disk can. One that somebody waits for, or that is late, does not wait."},
    {.name = "max_slot_wal_keep_size",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 16 * TIB,
     .initial = "256MiB",
     .unit = "bytes",
     .scope = "cluster",
     .description = "How much of the Raft log is kept, at most, for replicas that are slow or "
                    "away, in whole files, beside the last 1,024 entries. One that needs more than "
                    "that gets a checkpoint instead. 0: nothing is kept for them."},
    {.name = "max_wal_size",
     .type = SETTING_BYTES,
     .min = 32 * MIB,
     .max = 16 * TIB,
     .initial = "1GiB",
     .unit = "bytes",
     .scope = "cluster",
     .description = "Log between two checkpoints: it asks for the next one before its time, so "
                    "early that it is done, as checkpoint_completion_target spreads it, when the "
                    "log has grown by this much."},
    {.name = "min_wal_size",
     .type = SETTING_BYTES,
     .min = 8 * MIB,
     .max = 16 * TIB,
     .initial = "80MiB",
     .unit = "bytes",
     .scope = "cluster",
     .description = "Files that a checkpoint has made free are kept for use again while a log "
                    "takes less than this; more are removed. At most max_wal_size."},
    {.name = "node.replace",
     .type = SETTING_ENUM,
     .choices = "auto|manual",
     .initial = "auto",
     .unit = "",
     .scope = "cluster",
     .description = "Whether a new directory of a node's name takes the old one's seat by itself, "
                    "once it holds everything and the old one is silent, or waits for "
                    "\"tidemark node replace\"."},
    {.name = "raft.election_timeout",
     .type = SETTING_DURATION,
     .min = 50,
     .max = MINUTE,
     .initial = "500ms",
     .unit = "ms",
     .scope = "cluster",
     .description = "A follower that hears nothing from its leader for one to two times this long "
                    "asks to be elected. At least three times raft.heartbeat_interval."},
    {.name = "raft.heartbeat_interval",
     .type = SETTING_DURATION,
     .min = 10,
     .max = 20 * SECOND,
     .initial = "100ms",
     .unit = "ms",
     .scope = "cluster",
     .description = "How often an idle leader tells its followers that it is there."},
    {.name = "ts.dedup.rule",
     .type = SETTING_ENUM,
     .choices = "override|merge|discard",
     .initial = "override",
     .unit = "",
     .scope = "cluster",
     .description = "What becomes of a row when one of the same series and time comes: override "
                    "puts the whole new row in its place, merge only the values that the new "
                    "row has, discard keeps the old row. In tables that lines of the line "
                    "protocol made, override does as merge. A change holds for rows that come "
                    "after the next checkpoint, which begins at once."},
    {.name = "ts.line_protocol.auto_create",
     .type = SETTING_BOOL,
     .initial = "on",
     .unit = "",
     .scope = "cluster",
     .description =
         "What lines of the line protocol name and the catalog lacks is made: databases, "
         "tables, columns and tags. off: such lines are refused."},
    {.name = "ts.mem_segment_size.max_limit",
     .type = SETTING_BYTES,
     .min = 1 * MIB,
     .max = 16 * TIB,
     .initial = "256MiB",
     .unit = "bytes",
     .scope = "cluster",
     .description = "Rows in memory, not yet in a checkpoint. At half of it a checkpoint is asked "
                    "for before its time; at all of it new writes wait until there is room, and "
                    "are refused after 10 s."},
    {.name = "ts.partition_interval",
     .type = SETTING_DURATION,
     .min = MINUTE,
     .max = 36500 * DAY,
     .initial = "10d",
     .unit = "ms",
     .scope = "cluster",
     .description = "Rows of one such interval are kept in files of their own, once these are not "
                    "small, so that what expires goes as whole files and a scan of a range of time "
                    "reads few."},
    {.name = "ts.scan.batch_size",
     .type = SETTING_INT,
     .min = 1,
     .max = 65536,
     .initial = "4096",
     .unit = "rows",
     .scope = "cluster",
     .description = "Rows in one message of a scan's answer, at most."},
    {.name = "ts.scrub.rate",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1 * TIB,
     .initial = "4MiB",
     .unit = "bytes/s",
     .scope = "cluster",
     .description = "How fast each node reads its logs and parts in the background to find "
                    "damage before it is needed; what it finds is repaired from the other nodes. "
                    "0: not at all."},
    {.name = "ts.snapshot.rate",
     .type = SETTING_BYTES,
     .min = 0,
     .max = 1 * TIB,
     .initial = "64MiB",
     .unit = "bytes/s",
     .scope = "cluster",
     .description = "How fast a node takes a checkpoint from others, and how fast it gives files "
                    "of its own, to all who ask together. 0: as fast as disks and network can."},
    {.name = "ts.wal.checkpoint_interval",
     .type = SETTING_DURATION,
     .min = 1,
     .max = 365 * DAY,
     .initial = "1m",
     .unit = "ms",
     .scope = "cluster",
     .description = "Time between checkpoints: how often rows move from memory to parts, which "
                    "lets the log be cut."},
    {.name = "ts.wal.recovery_mode",
     .type = SETTING_ENUM,
     .choices = "tolerate_corrupted_tail_records|absolute_consistency|point_in_time_recovery|"
                "skip_any_corrupted_records",
     .initial = "point_in_time_recovery",
     .unit = "",
     .scope = "cluster",
     .restart = true,
     .description = "What a start does about damage in the local write-ahead log: accept it at the "
                    "very end only, refuse any, stop before the first, or leave out what is "
                    "damaged."},
    {.name = "ts.wal.wal_level",
     .type = SETTING_INT,
     .min = 0,
     .max = 3,
     .initial = "2",
     .unit = "",
     .scope = "cluster",
     .description = "What a write waits for on a node alone. 0 off: nothing, it is not logged. "
                    "1 sync: the local log, synced. 2 flush: the local log, handed to the file "
                    "system. 3 byrl: the Raft log, synced. In a cluster every level waits for a "
                    "synced majority, and 1 and 2 add a local copy; it is founded with 3."},
    {.name = "wal_buffers",
     .type = SETTING_BYTES,
     .min = 64 * KIB,
     .max = 16 * MIB,
     .initial = "1MiB",
     .unit = "bytes",
     .scope = "cluster",
     .description = "Records gathered into one write of a log, at most; a larger record is a "
                    "write of its own. How often it was full is in the status."},
    {.name = "wal_compression",
     .type = SETTING_ENUM,
     .choices = "off|lz4|zstd",
     .initial = "off",
     .unit = "",
     .scope = "cluster",
     .description = "Writes are compressed in their log entry, once, by the node that accepts "
                    "them; every node stores and sends them so. Any node reads every choice. What "
                    "gets less than an eighth smaller stays as it is."},
    {.name = "wal_keep_segments",
     .type = SETTING_INT,
     .min = 0,
     .max = 65536,
     .initial = "0",
     .unit = "segments",
     .scope = "cluster",
     .description = "Files of the Raft log that are kept behind the one that is written to, even "
                    "when no replica is known to need them."},
    {.name = "wal_sync_method",
     .type = SETTING_ENUM,
     .choices = "fdatasync|fsync|open_datasync|open_sync",
     .initial = "fdatasync",
     .unit = "",
     .scope = "cluster",
     .description = "How the records of a log become durable: by a call after a group of writes, "
                    "or written through, as with O_DSYNC and O_SYNC. At level flush a local log "
                    "is never written through."},
    {.name = "wal_writer_delay",
     .type = SETTING_DURATION,
     .min = 1,
     .max = 10 * SECOND,
     .initial = "200ms",
     .unit = "ms",
     .scope = "cluster",
     .description = "At level flush the local log is synced in the background when something was "
                    "written this long ago: how much a power failure can take."},
};

size_t settings_count(void)
{
    return sizeof table / sizeof table[0];
}

const struct setting *settings_at(size_t i)
{
    CHECK(i < settings_count());
    return &table[i];
}
