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

#include "base/index_map.h"
#include "ingest/lines/line_limits.h"
#include "ingest/lines/row_draft.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/point_name.h"
#include "tsdb/catalog/catalog.h"

/* A field name that a line has used. */
struct line_column {
    struct bytes written; /* the name as written, including escapes */
    struct draft_column *column;

    /* The remaining fields belong to line_fields.c. */
    struct line_column *renamed; /* the same name with a suffix; NULL: not needed so far */
    uint64_t line;               /* the last line with a value for the column */
    size_t place;                /* position among the fields of line 'line' */
    const uint8_t *source;       /* name, as written, of the field that supplied the value */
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
    size_t usual_misses;   /* lines since the last one that matched 'usual' */
    int64_t unit_ns;       /* unit of the table's times */
    size_t not_null_count; /* columns that each row must have, besides the time */
    uint64_t line;         /* the line whose field is being resolved */

    /* These fields belong to line_account.c. */
    uint64_t line_count;    /* accepted lines */
    bool has_falling_times; /* some row is not later than the one before it in its series */
    bool has_floor;
    int64_t floor; /* retention cutoff: earlier rows have expired */

    /* These fields belong to line_series.c. */
    bool keyed; /* the table's series are also in the map under their canonical keys */
    struct line_series *unkeyed; /* the table's series, newest first, until 'keyed' is set */
};

/* A struct of zeros is ready for line_tables_begin(). */
struct line_tables {
    const struct catalog *catalog; /* borrowed */
    struct bytes database;
    bool create;     /* tables, tags and columns that the catalog lacks may be added */
    bool is_literal; /* names and texts have no escapes (line_source.h) */
    /* As in struct line_options. JSON has them too, because it may be an export. */
    bool has_stored_names;
    struct line_limits limits;
    struct arena arena;
    struct buf scratch;
    struct index_map by_name;
    struct line_table *recent; /* the table that was found last, or NULL */
    struct line_table **items; /* in the order of first use */
    size_t count;
    size_t capacity;
};

void line_tables_begin(struct line_tables *set, const struct catalog *catalog,
                       struct bytes database, bool create, const struct series_limits *limits,
                       size_t text_size);
void line_tables_end(struct line_tables *set); /* frees the tables and the arena */
void line_tables_deinit(struct line_tables *set);

/* Finds or adds the table of a measurement. ERR_NOT_FOUND: it does not exist and may not be
 * created. ERR_INVALID: no table can have that name. ERR_UNSUPPORTED, without a message: only SQL
 * can write the table. */
MUST_CHECK enum err_code line_tables_find(struct line_tables *set, struct bytes name,
                                          struct line_table **out, struct err *e);
/* 'written' without its escapes, valid until line_tables_end(). */
struct bytes line_tables_unescape(struct line_tables *set, enum line_part part,
                                  struct bytes written);
/* Returns 'name' with 'suffix' appended, valid until line_tables_end(). */
struct bytes line_tables_suffixed(struct line_tables *set, struct bytes name, const char *suffix);

/* The entry of a field name, created on first use. It adds no column to the table. */
struct line_column *line_table_column(struct line_tables *set, struct line_table *t,
                                      struct bytes written);
/* Returns the name under which a tag or field is stored, given the table and the rows drafted so
 * far (proto/ingest/point_name.h). A name that needs a suffix is built in set->scratch. */
struct bytes line_table_resolve(struct line_tables *set, const struct line_table *t,
                                enum point_part part, struct bytes name);

/* The precision for "%.*s" that prints a name in a message. */
int line_table_shown(struct bytes name);

#endif
