/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of the system, and assertions on how they depend on each other. A function that
 * reaches a limit returns an error and never truncates. Each limit has a test.
 *
 * _SIZE means bytes, _COUNT or a plural means items, and _MS means milliseconds. */
#ifndef TIDEMARK_BASE_LIMITS_H
#define TIDEMARK_BASE_LIMITS_H

enum {
    LIMIT_KIB = 1024,
    LIMIT_MIB = 1024 * 1024,

    /* --- one change, one message --- */

    /* Payload of one log record. A larger command is split into fragments. */
    LIMIT_ENTRY_SIZE_MAX = 1 * LIMIT_MIB,
    /* All headers that a record or a peer message adds to an entry. */
    LIMIT_ENTRY_OVERHEAD_SIZE_MAX = 4 * LIMIT_KIB,
    /* One client request or response. */
    LIMIT_MESSAGE_SIZE_MAX = 4 * LIMIT_MIB,
    /* One frame between nodes: several entries, or one chunk of a snapshot. */
    LIMIT_FRAME_SIZE_MAX = 8 * LIMIT_MIB,
    /* One chunk of a part in a snapshot transfer: small, as heartbeats wait behind it. */
    LIMIT_CHUNK_SIZE_MAX = 256 * LIMIT_KIB,

    /* --- cluster --- */

    LIMIT_VOTERS_MAX = 7,
    LIMIT_NODES_MAX = 16, /* voters, standbys and spares together */
    LIMIT_ADDRESS_SIZE_MAX = 255,

    /* --- schema and values --- */

    LIMIT_NAME_SIZE_MAX = 63,         /* node and user names */
    LIMIT_SCHEMA_NAME_SIZE_MAX = 255, /* database, table, column and tag names */
    LIMIT_COLUMNS_MAX = 4096,         /* per table, including the timestamp but not the tags */
    LIMIT_TAGS_MAX = 512,             /* per table, including primary tags */
    LIMIT_FILTER_VALUES_MAX = 65536,  /* values per tag in a scan's filter */
    /* Cluster version 1 has lower limits (tsdb/catalog/schema_rules.h). */
    LIMIT_V1_SCHEMA_NAME_SIZE_MAX = 63,
    LIMIT_V1_TAGS_MAX = 128,
    LIMIT_V1_PRIMARY_TAGS_MAX = 32,
    LIMIT_STRING_SIZE_MAX = 64 * LIMIT_KIB, /* one string value, of a column or a tag */
    /* The encoded key of a series, which holds all its primary tags. */
    LIMIT_SERIES_KEY_SIZE_MAX = 256 * LIMIT_KIB,

    LIMIT_WRITE_ROWS_MAX = 256 * LIMIT_KIB,        /* per write request */
    LIMIT_WRITE_MEMORY_SIZE_MAX = 128 * LIMIT_MIB, /* memory for the rows of one write */
    LIMIT_DATABASES_MAX = 1024,
    LIMIT_DATABASE_SETTINGS_SIZE_MAX = 1024, /* all setting names and values of one database */
    LIMIT_TABLES_MAX = 4096,                 /* in all databases together */
    LIMIT_CATALOG_COLUMNS_MAX = 256 * 1024,  /* columns and tags of all tables */
    /* The series of all tables at cluster version 1, and the bytes of their tags. Version 2 has
     * settings instead (tsdb/series/series_limits.h). */
    LIMIT_SERIES_MAX = 1024 * 1024,
    LIMIT_SERIES_SIZE_MAX = 256 * LIMIT_MIB,
    LIMIT_SERIES_SETTING_MAX = 500 * 1000 * 1000,
    LIMIT_REMOVED_NODES_MAX = 4096, /* ids of removed nodes that are remembered and refused */

    /* --- checkpoints --- */

    LIMIT_BLOCK_ROWS_MAX = 4096,            /* rows of one series in one block */
    LIMIT_BLOCK_SIZE_MAX = 272 * LIMIT_MIB, /* one encoded block: it may be one row */
    LIMIT_PARTS_PER_VGROUP = 8,             /* more parts are compacted, one VGroup at a time */
    LIMIT_PARTS_APART = 1024, /* parts per VGroup above which compaction crosses partitions */
    /* A smaller part is compacted regardless of its time range. */
    LIMIT_PART_SIZE_SMALL = 4 * LIMIT_MIB,
    LIMIT_MERGE_SIZE_MAX = 1024 * LIMIT_MIB,    /* a larger part is not compacted again */
    LIMIT_MANIFEST_SIZE_MAX = 1024 * LIMIT_MIB, /* all replicated state but the rows */

    LIMIT_TOMBSTONES = 1024, /* deletes whose rows no checkpoint has removed yet */
    /* Ranges of consecutive series in all tombstones together. */
    LIMIT_TOMBSTONE_RUNS = 1024 * 1024,

    /* --- reading --- */

    LIMIT_BUCKETS_SIZE_MAX = 256 * LIMIT_MIB, /* aggregates that a scan has not returned yet */
    LIMIT_SORTED_SIZE_MAX = 64 * LIMIT_MIB,   /* rows that a scan sorts by time */
    /* Total memory of a node's scans that aggregate or sort by time. */
    LIMIT_SCANS_SIZE_MAX = 1024 * LIMIT_MIB,
    /* Memory reserved when an aggregating or sorting scan starts. Reservations may use half of
     * the total for scans, and the other half is left for growth. A scan waits for its
     * reservation. */
    LIMIT_SCAN_SIZE_BEGIN = 8 * LIMIT_MIB,
    LIMIT_SCANS_WAITING = 512,
    /* Scans that may produce their first batch concurrently. Each then holds a response and the
     * data that it has read. */
    LIMIT_SCANS_OPENING = 64,
    /* The cache of the last rows of blocks, which serves queries for the newest row of a series. */
    LIMIT_LAST_ROWS_SIZE_MAX = 64 * LIMIT_MIB,
    /* Pages of block indexes and decoded shared blocks, of all parts. */
    LIMIT_PART_CACHE_SIZE_MAX = 64 * LIMIT_MIB,

    /* --- at-most-once writes (responses kept in the replicated state) --- */

    LIMIT_SESSIONS = 4096,
    LIMIT_SESSION_ANSWERS = 64, /* for each session */

    /* --- log --- */

    /* Bytes that a log writes to a slow disk before it waits for a sync. A larger batch could
     * take so long that the disk would seem hung. A fast disk gets up to 16 times as much. */
    LIMIT_UNSYNCED_SIZE = 2 * LIMIT_MIB,
    /* Disk space that a checkpoint may need for new deletes, tables and sessions. Its rows, its
     * new series and the size of the previous manifest are counted separately. */
    LIMIT_ROOM_MARGIN_SIZE = 1 * LIMIT_MIB,
    /* Entries that a leader has submitted and not yet seen committed. */
    LIMIT_UNCOMMITTED_ENTRIES = 1024,
    /* Entries in flight to one peer, and entries in one AppendEntries message. */
    LIMIT_APPEND_ENTRIES_MAX = 4096,
    /* Unapplied entries in memory. At the limit, a leader refuses proposals and a follower
     * ignores further entries. */
    LIMIT_UNAPPLIED_SIZE_MAX = 128 * LIMIT_MIB,
    /* Changes that wait while ts.wal.wal_level is changed. */
    LIMIT_HELD_COMMANDS = 65536,
    LIMIT_HELD_SIZE_MAX = 64 * LIMIT_MIB,
    /* Linearizable reads that wait for a leadership round. */
    LIMIT_READS_WAITING = 65536,
    /* The size of a log segment is a power of two in this range. */
    LIMIT_SEGMENT_SIZE_MIN = 4 * LIMIT_MIB,
    LIMIT_SEGMENT_SIZE_MAX = 1024 * LIMIT_MIB,

    /* --- repair of a damaged log --- */

    /* One repair response, with a description of the peer's log and the requested entries. At
     * least one entry always fits. */
    LIMIT_REPAIR_ANSWER_SIZE_MAX = 4 * LIMIT_MIB,
    LIMIT_REPAIR_ENTRIES = 1024, /* per response, and per repair step */
    LIMIT_REPAIR_RANGES = 64,    /* index ranges per request */
    LIMIT_REPAIR_WANTS = 64,     /* runs of entries to fetch per request */
    LIMIT_REPAIR_RUNS = 16384,   /* runs of equal slots per response */
    LIMIT_REPAIR_PEERS = 32,     /* peers queried at once */
    /* Entries that replace the end of a log in one step, in memory together. */
    LIMIT_REPAIR_REPLACE_SIZE_MAX = 256 * LIMIT_MIB,

    /* --- connections (configurable defaults) --- */

    LIMIT_CONNECTIONS = 1024,  /* client connections per port */
    LIMIT_STREAMS = 1024,      /* calls under way on one connection */
    LIMIT_CALLS = 65536,       /* unanswered calls of all clients */
    LIMIT_CLIENT_CALLS = 4096, /* outstanding calls per client channel */
    LIMIT_HEADERS_SIZE_MAX = 16 * LIMIT_KIB,
    LIMIT_REQUESTS_SIZE = 256 * LIMIT_MIB,  /* all buffered requests together */
    LIMIT_ANSWERS_SIZE = 256 * LIMIT_MIB,   /* responses that are not yet sent */
    LIMIT_PEER_QUEUE_SIZE = 32 * LIMIT_MIB, /* the send queue of one peer */
    LIMIT_PEER_LINKS = 64,                  /* connections between nodes, in every state */

    /* --- buffers of one vectored write --- */

    LIMIT_WRITE_PARTS_MAX = 4096
};

_Static_assert(LIMIT_ENTRY_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX <= LIMIT_SEGMENT_SIZE_MIN / 2,
               "a record is at most half of the smallest segment");
_Static_assert(LIMIT_ENTRY_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX <= LIMIT_FRAME_SIZE_MAX,
               "an entry fits in one frame between nodes");
_Static_assert(LIMIT_MESSAGE_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX <= LIMIT_FRAME_SIZE_MAX,
               "a follower can forward any request in one frame");
_Static_assert(LIMIT_CHUNK_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX <= LIMIT_FRAME_SIZE_MAX,
               "a chunk of a part fits in one frame");
_Static_assert(LIMIT_UNCOMMITTED_ENTRIES < LIMIT_APPEND_ENTRIES_MAX,
               "a leader's own limit comes before libraft's limit per peer");
_Static_assert(LIMIT_FRAME_SIZE_MAX <= LIMIT_UNAPPLIED_SIZE_MAX / 2, "one append always has room");
_Static_assert(LIMIT_ENTRY_SIZE_MAX + LIMIT_REPAIR_RUNS * 64 <= LIMIT_REPAIR_ANSWER_SIZE_MAX,
               "an answer about the longest list of runs has room for an entry");
_Static_assert(LIMIT_REPAIR_ANSWER_SIZE_MAX <= LIMIT_FRAME_SIZE_MAX, "an answer fits in a frame");
_Static_assert(LIMIT_NODES_MAX < LIMIT_REPAIR_PEERS, "every node of a cluster can be asked");
_Static_assert(LIMIT_PEER_QUEUE_SIZE >= 2 * LIMIT_FRAME_SIZE_MAX,
               "one frame waits while another leaves");
_Static_assert(LIMIT_REQUESTS_SIZE >= LIMIT_MESSAGE_SIZE_MAX, "any request fits");
_Static_assert(LIMIT_ANSWERS_SIZE >= LIMIT_MESSAGE_SIZE_MAX, "any answer fits");
_Static_assert(LIMIT_PEER_LINKS >= 2 * LIMIT_NODES_MAX, "both sides of each pair may dial");
_Static_assert(LIMIT_STRING_SIZE_MAX < LIMIT_ENTRY_SIZE_MAX,
               "a row of one string fits in one record");
_Static_assert(LIMIT_SERIES_KEY_SIZE_MAX < LIMIT_ENTRY_SIZE_MAX, "a new series fits in one record");
_Static_assert(1LL * LIMIT_COLUMNS_MAX * (LIMIT_STRING_SIZE_MAX + 64) < LIMIT_BLOCK_SIZE_MAX,
               "a row that was merged from many writes is one block at worst");
_Static_assert(LIMIT_BUCKETS_SIZE_MAX <= LIMIT_SCANS_SIZE_MAX / 2, "no scan needs all the room");
_Static_assert(LIMIT_VOTERS_MAX % 2 == 1, "an even number of voters tolerates no more");
_Static_assert(LIMIT_VOTERS_MAX < LIMIT_NODES_MAX, "room for standbys beside the voters");
_Static_assert(LIMIT_V1_PRIMARY_TAGS_MAX <= LIMIT_V1_TAGS_MAX, "primary tags are tags");
_Static_assert(LIMIT_NAME_SIZE_MAX <= LIMIT_ADDRESS_SIZE_MAX, "a node's name can be its address");
_Static_assert((LIMIT_SEGMENT_SIZE_MIN & (LIMIT_SEGMENT_SIZE_MIN - 1)) == 0, "a power of two");
_Static_assert((LIMIT_SEGMENT_SIZE_MAX & (LIMIT_SEGMENT_SIZE_MAX - 1)) == 0, "a power of two");

#endif
