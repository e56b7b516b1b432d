/* SPDX-License-Identifier: Apache-2.0 */
/* Virtual tables: the tables of pg_catalog and information_schema, whose rows are computed each
 * time that a query reads them.
 *
 * A table has all the columns that it has in PostgreSQL 15. A column whose type does not exist
 * here, such as aclitem or xid, has the nearest type that does.
 *
 *   static void fill_squares(struct sql_row *r)
 *   {
 *       sql_row_integer(r, "n", 3);
 *       sql_row_add(r);
 *   }
 *   {"squares", 12345, 'v', "n:int4 exact:bool=t note:text", fill_squares}
 *
 * Each column is name:type or name:type=default, with the type's name in pg_type. A column that a
 * row does not set has its default, or else is null. A * before the first column makes it the key:
 * a query that groups by it may use the other columns. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_VIRTUAL_H
#define TIDEMARK_SQL_CATALOG_SQL_VIRTUAL_H

#include "sql/types/sql_rows.h"

/* The row that a table is about to append. */
struct sql_row {
    struct sql_arena *arena;     /* lives until the table is filled */
    struct sql_context *context; /* gives the catalog and the settings, and takes an error */
    struct sql_rows *rows;
    const struct sql_column *columns;
    const struct sql_datum *defaults;
    struct sql_datum *values;
    size_t count;
    size_t position; /* index of the column that was set last */
};

struct sql_virtual_table {
    const char *name;
    uint32_t oid; /* as in PostgreSQL 15; it decides the schema */
    char kind;    /* relkind: 'r' or 'v' */
    const char *columns;
    void (*fill)(struct sql_row *r); /* NULL: the table is empty */
};

/* The virtual tables of one source file. sql_virtual.c lists all sets. */
struct sql_virtual_set {
    const struct sql_virtual_table *tables;
    size_t count;
    bool reads_catalog; /* if false, the set's tables can be read while the cluster has no leader */
};

extern const struct sql_virtual_set sql_archive_tables;
extern const struct sql_virtual_set sql_type_tables;
extern const struct sql_virtual_set sql_server_tables;
extern const struct sql_virtual_set sql_role_tables;
extern const struct sql_virtual_set sql_slot_tables; /* defined in rollups/ */
extern const struct sql_virtual_set sql_lock_tables; /* in locks/ */
extern const struct sql_virtual_set sql_empty_tables;
extern const struct sql_virtual_set sql_undo_tables;
/* These sets are defined in monitoring/. */
extern const struct sql_virtual_set sql_relation_tables;
extern const struct sql_virtual_set sql_constraint_tables;
extern const struct sql_virtual_set sql_dependency_tables;
extern const struct sql_virtual_set sql_sequence_tables;
extern const struct sql_virtual_set sql_information_tables;
extern const struct sql_virtual_set sql_information_constraints;
/* In monitoring/. */
extern const struct sql_virtual_set sql_activity_tables;
extern const struct sql_virtual_set sql_disk_tables;
extern const struct sql_virtual_set sql_settings_tables;
extern const struct sql_virtual_set sql_log_tables;
extern const struct sql_virtual_set sql_statement_tables;
extern const struct sql_virtual_set sql_tier_tables;
extern const struct sql_virtual_set sql_rollup_tables; /* in rollups/ */
/* Defined in hypertables/. No catalog lists these tables or their schema, so that pg_dump leaves
 * them out. */
extern const struct sql_virtual_set sql_timescale_tables;

/* Returns virtual table number 'index', or NULL after the last. */
const struct sql_virtual_table *sql_virtual_table_at(size_t index);
const struct sql_virtual_table *sql_virtual_find(const char *schema,
                                                 const char *name); /* NULL if not found */
bool sql_virtual_reads_catalog(const struct sql_virtual_table *v);
const char *sql_virtual_schema(const struct sql_virtual_table *v);
bool sql_virtual_has_key(const struct sql_virtual_table *v);
size_t sql_virtual_width(const struct sql_virtual_table *v);
/* Returns the table's sql_virtual_width() column descriptions, allocated in the arena. */
const struct sql_column *sql_virtual_columns(struct sql_arena *a,
                                             const struct sql_virtual_table *v);
/* Appends all rows of the table. Each row ends with the system column tableoid. */
void sql_virtual_fill(struct sql_arena *scratch, const struct sql_virtual_table *v,
                      struct sql_rows *rows);

/* --- for fill() callbacks; the named column must exist --- */

void sql_row_value(struct sql_row *r, const char *column, union sql_value value);
void sql_row_integer(struct sql_row *r, const char *column, int64_t value);
void sql_row_char(struct sql_row *r, const char *column, char value);
/* Parses 'text' as a value of the column's type. A NULL pointer gives an SQL null. */
void sql_row_text(struct sql_row *r, const char *column, const char *text);
/* Like sql_row_text(), and frees the buffer. */
void sql_row_buf(struct sql_row *r, const char *column, struct buf *text);
/* Stores the number as decimal text. */
void sql_row_digits(struct sql_row *r, const char *column, int64_t value);
/* An empty list gives null. */
void sql_row_texts(struct sql_row *r, const char *column, struct sql_list texts);
/* Appends the row, and starts the next one with the defaults. */
void sql_row_add(struct sql_row *r);

#endif
