/* SPDX-License-Identifier: Apache-2.0 */
/* The format of the change log: the effects of commands, readable without the catalog.
 *
 *   record:       kind u8 | body blob
 *   transaction:  BEGIN, other records ..., COMMIT
 *
 *   kind             body
 *   BEGIN            lsn varint | xid varint | commit time varint (microseconds)
 *   COMMIT           nothing
 *   SHAPE            database str | table str | precision u8 | dedup rule u8
 *                    | tags varint | (id varint, type u8, primary u8, name str) ...
 *                    | columns varint | (type u8, name str) ...        the first is the timestamp
 *                    | declared shape, if the table needs SQL (cluster version 3)
 *   SERIES           tags (series.h)
 *   INSERT           series varint | time u64 | values
 *   UPDATE           series varint | time u64 | old values | new values
 *   DELETE           series varint | time u64 | old values
 *   DELETE_RANGE     series varint (0: all) | first u64 | last u64     both included
 *   SET_TAGS         series varint | new tags
 *   EXPIRE           the new retention cutoff u64
 *   *_DATABASE       database (database.h)
 *   CREATE_TABLE     table (table.h)
 *   ALTER_TABLE      old table | new table
 *   DROP_TABLE       table
 *   RELOAD_TABLE     old table | new table                  no record has added the new rows
 *
 *   declared shape:  table kind u8 | (type OID varint, modifier u32, key part u8) ...
 *                    for each tag and then each column. The parts of a primary key count from 1
 *   values:  for each column after the timestamp: 0 u8 for a null, or 1 u8 and a blob (STRING,
 *            BYTES), a u8 (BOOL) or a u64
 *
 * A SHAPE describes the records that follow it in its transaction. The SERIES after a SHAPE are
 * numbered from 1. In an ordinary table, the time is the row id. The records of tables also serve
 * views and sequences, for which the decoder has kinds of their own. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_RECORD_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_RECORD_H

/* The values below CHANGE_SHAPE equal those of tidemark.v1.ChangeKind. */
enum change_kind {
    CHANGE_NONE = 0,
    CHANGE_BEGIN = 1,
    CHANGE_COMMIT = 2,
    CHANGE_INSERT = 3,
    CHANGE_UPDATE = 4,
    CHANGE_DELETE = 5,
    CHANGE_DELETE_RANGE = 6,
    CHANGE_SET_TAGS = 7,
    CHANGE_EXPIRE = 8,
    CHANGE_CREATE_DATABASE = 9,
    CHANGE_ALTER_DATABASE = 10,
    CHANGE_DROP_DATABASE = 11,
    CHANGE_CREATE_TABLE = 12,
    CHANGE_ALTER_TABLE = 13,
    CHANGE_DROP_TABLE = 14,
    CHANGE_RELOAD_TABLE = 15,
    /* These kinds are never stored. The decoder derives them from the *_TABLE records. */
    CHANGE_CREATE_VIEW = 16,
    CHANGE_ALTER_VIEW = 17,
    CHANGE_DROP_VIEW = 18,
    CHANGE_CREATE_SEQUENCE = 19,
    CHANGE_ALTER_SEQUENCE = 20,
    CHANGE_DROP_SEQUENCE = 21,
    /* Internal records that the decoder does not pass to consumers. */
    CHANGE_SHAPE = 64,
    CHANGE_SERIES = 65,
};

#endif
