/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that one batch of lines (line_batch.h) names, each with the draft of its rows.
 *
 *   line_tables_begin ──► line_tables_find ... ──► line_tables_end ──► line_tables_begin ...
 *
 * A line table holds the definition from the catalog, if there is one, and the tags and columns
 * that the lines have added to it. line_series.h reads the tags of a line into such a table, and
 * line_fields.h reads the fields. Both take their memory from the arena of the set. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_TABLE_H
#define TIDEMARK_TSDB_LINES_LINE_TABLE_H

#include "ingest/lines/line_limits.h"
#include "ingest/lines/row_draft.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/point_name.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/core/index_map.h"

/* A field name that a line has used. */
struct line_column {
    struct bytes written; /* with its escapes */
    struct draft_column *column;

    /* For line_fields.c. */
    struct line_column *renamed; /* the same name with a suffix; NULL: not needed so far */
    uint64_t line;               /* the last line with a value for the column */
    size_t place;                /* among the fields of that line */
    const uint8_t *source;       /* 'written' of the field that gave the value */
};

struct line_series;

struct line_table {
    struct row_draft draft;
    struct index_map columns; /* struct line_column, by written and by unescaped name */
    /* The fields of the previous line: lines of one table mostly repeat them in this order. */
    struct line_column **order;
    size_t order_count;
    size_t order_capacity;
    /* The fields of an earlier line, if all are of the kinds that line_take_usual() reads. */
    struct line_usual *usual;
    struct draft_column **usual_columns;
    size_t usual_count;
    size_t usual_capacity;
    size_t usual_misses;   /* lines since the last one that had these fields */
    int64_t unit_ns;       /* of the table's times */
    size_t not_null_count; /* columns that each row must have, besides the time */

    /* For line_account.c. */
    uint64_t line_count;    /* that are not refused */
    bool has_falling_times; /* some row is not later than the one before it in its series */
    bool has_floor;
    int64_t floor; /* earlier rows have expired */

    /* For line_series.c. */
    bool keyed;                  /* its series are in the map by key, too */
    struct line_series *unkeyed; /* until then: the newest of its series */
};

/* A struct of zeros is ready for line_tables_begin(). */
struct line_tables {
    const struct catalog *catalog; /* borrowed */
    uint32_t cluster_version;
    struct bytes database;
    bool create;     /* tables, tags and columns that the catalog lacks may be added */
    bool is_literal; /* names and texts have no escapes (line_source.h) */
    struct line_limits limits;
    struct arena arena;
    struct buf scratch;
    struct index_map by_name;
    struct line_table *recent; /* found last; NULL: none */
    struct line_table **items; /* in the order of first use */
    size_t count;
    size_t capacity;
};

void line_tables_begin(struct line_tables *set, const struct catalog *catalog,
                       struct bytes database, bool create, size_t text_size);
void line_tables_end(struct line_tables *set); /* frees the tables and the arena */
void line_tables_deinit(struct line_tables *set);

/* The table of a measurement. ERR_NOT_FOUND: it does not exist and may not be created.
 * ERR_INVALID: no table can have that name. ERR_UNSUPPORTED, without a text: it is not plain. */
MUST_CHECK enum err_code line_tables_find(struct line_tables *set, struct bytes name,
                                          struct line_table **out, struct err *e);
/* 'written' without its escapes, valid until line_tables_end(). */
struct bytes line_tables_unescape(struct line_tables *set, enum line_part part,
                                  struct bytes written);
/* 'name' with 'suffix' appended, valid as long. */
struct bytes line_tables_suffixed(struct line_tables *set, struct bytes name, const char *suffix);

/* The entry of a field name, created on first use. It adds no column to the table. */
struct line_column *line_table_column(struct line_tables *set, struct line_table *t,
                                      struct bytes written);
/* The name under which the table and its rows so far store a tag or field (proto/ingest/point_name.h).
 * A name with a suffix is in the set's scratch buffer. */
struct bytes line_table_resolve(struct line_tables *set, const struct line_table *t,
                                enum point_part part, struct bytes name);

/* The precision for "%.*s" that prints a name in a message. */
int line_table_shown(struct bytes name);

#endif
