/* SPDX-License-Identifier: Apache-2.0 */
/* A table: its name, columns and tags, and the growing set of its series. The definition is
 * immutable once it is in a catalog. Any thread.
 *
 *   encoded:  id varint | version varint | index_created varint | next column id varint
 *             | next tag id varint | database str | name str | precision and flags u8
 *             | retention varint | retention start varint, if the flag says so | floor i64
 *             | columns varint | (id varint, type u8, flags u8, size_max varint, name str) ...
 *             | tags varint | (id varint, type u8, flags u8, size_max varint, name str) ...
 *             | declarations (declarations.h), if the table's flag says so
 *   flags:    1 not null, 2 primary, 4 a position varint follows size_max (cluster version 2);
 *             of the table, above the precision: 16 joins rows, 32 internal, 64 has declarations,
 *             128 has a retention start (cluster version 4)
 *
 * Column ids and tag ids are never reused within a table.
 *
 * The floor is the retention cutoff. Rows before it have expired: readers do not see them, and
 * checkpoints omit them. The cutoff advances only with a log command that carries the time
 * (log.v1.Expire), so that all nodes agree on it. It never moves back, but is cleared when the
 * retention is extended or removed (alteration.h). */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_H
#define TIDEMARK_TSDB_CATALOG_TABLE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "tsdb/catalog/declarations.h"
#include "tsdb/core/value.h"

struct declared_printer;
struct series_set;

struct column {
    uint32_t id;
    enum value_type type;
    uint32_t size_max; /* STRING, BYTES: maximum bytes of a value; otherwise 0 */
    uint32_t position; /* orders the columns and tags in SQL; 0: none */
    bool not_null;
    struct declared_field declared;
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
};

struct tag {
    uint32_t id;
    enum value_type type;
    uint32_t size_max; /* STRING, BYTES: maximum bytes of a value; otherwise 0 */
    uint32_t position;
    bool primary;
    bool not_null;
    struct declared_field declared;
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
};

struct table {
    atomic_uint references;
    uint64_t id;
    uint32_t version; /* starts at 1 and increases with each schema change */
    uint64_t index_created;
    uint32_t column_id_next;
    uint32_t tag_id_next;
    uint32_t precision; /* fractional digits of a second: 3, 6 or 9 */
    /* DEDUP_OVERRIDE acts as DEDUP_MERGE, because the columns of a row may arrive separately. */
    bool joins_rows;
    bool internal; /* the table holds the change log; its timestamps are positions in that log */
    bool is_store; /* the table holds the buckets of the materialized view with the same id */
    uint64_t retention_ms; /* 0: rows are kept for ever */
    /* The retention cutoff does not advance before this time (since 1970). Removing the retention
     * clears it. 0: none. */
    uint64_t retention_start_ms;
    int64_t time_floor; /* retention cutoff; INT64_MIN: nothing has expired */
    size_t column_count;
    size_t tag_count;
    size_t primary_count;
    struct column *columns; /* sorted by id; the first is the timestamp */
    struct tag *tags;       /* sorted by id */
    /* Byte offset of each column in a memory table row of 'row_size' bytes. */
    uint32_t *row_offsets;
    size_t row_size;
    uint32_t *columns_by_name; /* positions in 'columns', sorted by name */
    uint32_t *tags_by_name;
    uint32_t *fields_by_position; /* see table_field.h; NULL: nothing has a position */
    struct series_set *series;    /* one reference; grows while the table lives */
    struct declarations declared;
    /* The bucket table of a materialized view (rollup_definition.h); one reference. */
    struct table *store;
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
};

static inline const struct table_traits *table_traits(const struct table *t)
{
    return &table_kinds[t->declared.kind];
}

/* True for a materialized view too. */
static inline bool table_is_view(const struct table *t)
{
    return t->declared.kind == TABLE_VIEW;
}

static inline bool table_is_sequence(const struct table *t)
{
    return t->declared.kind == TABLE_SEQUENCE;
}

/* An ordinary table has two hidden fields. Its first column is an INT64 with the row id, which
 * storage treats as the time. Its only tag is the row id divided by ROW_IDS_PER_SERIES. Row ids
 * start at ROW_IDS_PER_SERIES and are never reused. Views and sequences have the same fields. */
#define TABLE_ROW_ID_NAME "ctid"
#define TABLE_ROW_BLOCK_NAME "ctid_block"
enum { ROW_IDS_PER_SERIES = 1024 };

static inline bool table_has_row_ids(const struct table *t)
{
    return !table_traits(t)->is_stored_by_time;
}

/* Returns whether 't' is a materialized view. It shares its retention, cutoff and series with its
 * store table. */
static inline bool table_is_rollup(const struct table *t)
{
    return t->declared.rollup.width > 0;
}

/* Whether 't' is a level of another table's history (history.h). It is a materialized view too. */
static inline bool table_is_history(const struct table *t)
{
    return t->declared.rollup.history.is_level;
}

/* Whether the table is under KEEP. */
static inline bool table_has_history(const struct table *t)
{
    return t->declared.history.level_count > 0;
}

static inline bool table_can_have_history(const struct table *t)
{
    return !table_has_row_ids(t) && !t->internal && t->columns[0].type == VALUE_TIMESTAMP;
}

/* False for a view, a sequence and a hidden table. */
static inline bool table_is_base_table(const struct table *t)
{
    return table_traits(t)->holds_rows && !t->declared.is_filling;
}

/* Returns whether limits and metrics count the table's series. They exclude ordinary tables, whose
 * series are only blocks of row ids, and the stores of materialized views, whose series mirror the
 * source table's. */
static inline bool table_counts_series(const struct table *t)
{
    return !table_has_row_ids(t) && !t->is_store;
}

/* Returns the relation id, which is the id of the original table. It survives rewrites, which copy
 * the rows into a table with a new id. */
static inline uint64_t table_relation_id(const struct table *t)
{
    return t->declared.origin_id != 0 ? t->declared.origin_id : t->id;
}

/* Returns the relation id. If RESTORE has created the relation in the place of a dropped one,
 * returns the lineage of that one. */
static inline uint64_t table_lineage(const struct table *t)
{
    return t->declared.lineage_id != 0 ? t->declared.lineage_id : table_relation_id(t);
}

/* Builds a table from an encoded tidemark.v1.TableDefinition. The caller owns it, and its id is
 * still 0. ERR_INVALID, ERR_RANGE: the message names the faulty column or tag. */
MUST_CHECK enum err_code table_parse(struct bytes definition, uint32_t cluster_version,
                                     struct table **out, struct err *e);
/* --- the next version of a table (alteration.h) --- */

/* Returns a copy with the same version that shares the series set. The caller owns it, edits it
 * (table_edit.h) and calls table_finish(). */
struct table *table_copy(const struct table *t);
/* Like table_copy(), but increments the version. */
struct table *table_next_version(const struct table *t);
/* These decode the definition of one column or tag, without assigning an id. 'place' is its
 * position, for error messages. */
MUST_CHECK enum err_code table_read_column(struct bytes definition, size_t place,
                                           uint32_t cluster_version, struct column *out,
                                           struct err *e);
MUST_CHECK enum err_code table_read_tag(struct bytes definition, size_t place,
                                        uint32_t cluster_version, struct tag *out, struct err *e);
/* Checks the names and the number of primary tags (schema_rules.h). Fails with ERR_INVALID. */
MUST_CHECK enum err_code table_check_rules(const struct table *t, uint32_t cluster_version,
                                           struct err *e);
/* Checks the rules of the newest cluster version, and builds the indexes. */
MUST_CHECK enum err_code table_finish(struct table *t, struct err *e);
/* Like table_finish(), but does not create the store table of a materialized view. */
MUST_CHECK enum err_code table_finish_plain(struct table *t, struct err *e);

/* --- retention --- */

/* ERR_RANGE: longer than a thousand years. */
MUST_CHECK enum err_code table_check_retention(uint64_t retention_ms, struct err *e);
/* Returns the retention cutoff that is due at 'now_ms' (since 1970). It is never below the current
 * cutoff. */
int64_t table_floor_at(const struct table *t, uint64_t now_ms);
/* Returns the logged time at which the retention cutoff last advanced (cutoff plus retention), in
 * the table's precision. Returns INT64_MAX if nothing has expired. After the retention is
 * shortened, the result is too early until the log carries a new time. */
int64_t table_time_said(const struct table *t);
/* Returns a copy with the same version and a new retention cutoff. The caller owns it. */
struct table *table_with_floor(const struct table *t, int64_t floor);
/* Returns a copy with the same version and another series set. The caller owns it. Takes over the
 * reference to the set. */
struct table *table_with_series(const struct table *t, struct series_set *series);
/* Returns the table's time units per millisecond, or 1 for a longer unit. This function and
 * table_time_ms() require a time with a unit (time_unit.h). */
int64_t table_units_per_ms(const struct table *t);
/* A time of the table in milliseconds since 1970, rounded down and kept within int64. */
int64_t table_time_ms(const struct table *t, int64_t time);

/* --- reference counting and lookups --- */

struct table *table_ref(struct table *t);
void table_unref(struct table *t); /* NULL is fine */

/* Returns the position of the column with that id, or SIZE_MAX. */
size_t table_place_of_id(const struct table *t, uint32_t column_id);
/* These return the position of a column or tag, or SIZE_MAX. 'hint' is a position to try first. */
size_t table_find_column(const struct table *t, struct bytes name, size_t hint);
size_t table_find_tag(const struct table *t, struct bytes name, size_t hint);
/* These find the position of a column or tag, or return ERR_NOT_FOUND with a message that names it
 * and the table. */
MUST_CHECK enum err_code table_need_column(const struct table *t, struct bytes name, size_t *place,
                                           struct err *e);
MUST_CHECK enum err_code table_need_tag(const struct table *t, struct bytes name, size_t *place,
                                        struct err *e);
/* Returns ERR_STATE unless the table has the expected id. An 'id' of 0 matches any table.
 * 'after_gaps' also accepts a table with a lower id, because lost log entries may have created
 * other tables and used up ids. */
MUST_CHECK enum err_code table_need_id(const struct table *t, uint64_t id, bool after_gaps,
                                       struct err *e);

/* Checks that a command other than a transaction may change the table's rows or columns. ERR_STATE:
 * only SQL can change the table. ERR_FULL: it is temporarily closed to writes. */
MUST_CHECK enum err_code table_need_plain(const struct table *t, struct err *e);
/* Returns ERR_STATE if the table has no time column, so that only SQL can read it. */
MUST_CHECK enum err_code table_need_time(const struct table *t, struct err *e);
/* Returns ERR_FULL if the table is temporarily closed to writes. */
MUST_CHECK enum err_code table_need_open(const struct table *t, struct err *e);

/* Appends the table's TableDefinition, without hidden fields, as protobuf field 'field'. 'printer'
 * may be NULL. */
void table_put_definition(const struct table *t, const struct declared_printer *printer,
                          struct buf *b, uint32_t field);
void table_encode(const struct table *t, struct buf *out);
/* Decodes the output of table_encode(). Returns ERR_CORRUPT if it is malformed. */
MUST_CHECK enum err_code table_decode(struct cursor *in, struct table **out, struct err *e);

#endif
