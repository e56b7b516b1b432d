/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax trees of the statements on tables, indexes and sequences. A run must not change its
 * tree, because the statement may run again. */
#ifndef TIDEMARK_SQL_TABLES_TABLE_SYNTAX_H
#define TIDEMARK_SQL_TABLES_TABLE_SYNTAX_H

#include "sql/statements/definitions.h"
#include "sql/tables/sql_expression_text.h"
#include "sql/temporary/temporary_tables.h"

/* The options up to SEQUENCE_CACHE take a number. */
enum sequence_option {
    SEQUENCE_INCREMENT,
    SEQUENCE_MINIMUM,
    SEQUENCE_MAXIMUM,
    SEQUENCE_START,
    SEQUENCE_RESTART,
    SEQUENCE_CACHE,
    SEQUENCE_CYCLE,
    SEQUENCE_TYPE,
    SEQUENCE_OWNER,
    SEQUENCE_NAME,
    SEQUENCE_OPTION_COUNT,
};

struct sequence_clause {
    struct {
        bool is_given;
        bool has_value; /* false for NO MINVALUE, NO CYCLE, OWNED BY NONE and a bare RESTART */
        int64_t number;
    } options[SEQUENCE_OPTION_COUNT];
    enum sql_type type;
    struct sql_table_name name;
    struct sql_table_name owner;
    const char *owner_column;
};

struct column_clause {
    struct sql_field field;
    bool is_serial;
    struct sql_fragment initial; /* the DEFAULT expression */
    enum identity identity;
    struct sequence_clause sequence; /* the sequence options of an identity column */
    const char *comment;
};

/* A table constraint. A column constraint is stored the same way, with that column in 'columns'. */
struct constraint_clause {
    struct constraint
        declared; /* only kind, name, comment, flags and actions are set; the name may be NULL */
    uint32_t position;
    struct sql_list columns; /* names */
    struct sql_fragment condition;
    struct sql_table_name parent;
    struct sql_list parent_columns; /* empty: the parent table's primary key */
    const char *index;              /* the name after USING INDEX */
};

struct index_element {
    struct sql_fragment value;  /* a column or an expression */
    const char *operator_class; /* may be NULL */
    bool descending;
    bool nulls_first;
};

struct index_clause {
    const char *name; /* may be NULL */
    bool is_unique;
    const char *method;
    struct sql_list elements;
    struct sql_fragment predicate;
    bool has_included;
    const char *comment;
};

enum like_option {
    LIKE_DEFAULTS = 1,
    LIKE_CONSTRAINTS = 2,
    LIKE_INDEXES = 4,
    LIKE_IDENTITY = 8,
    LIKE_COMMENTS = 16,
};

struct like_clause {
    struct sql_table_name source;
    unsigned options;
    uint32_t place; /* the number of columns declared before this LIKE clause */
};

/* The options of CREATE TABLE ... WITH. OPTION_PRIMARY_TAGS to OPTION_BYTE_LIMITS take lists of
 * columns. */
enum table_option {
    OPTION_KIND,
    OPTION_TIME,
    OPTION_TIME_PRECISION,
    OPTION_PRIMARY_TAGS,
    OPTION_TAGS,
    OPTION_NULLABLE_TAGS,
    OPTION_UNSIGNED,
    OPTION_BYTE_LIMITS,
    OPTION_TAGS_LAST,
    OPTION_JOINS_ROWS,
    OPTION_RETENTION_START,
    OPTION_KEEP,
    OPTION_INHERITED_KEEP,
    OPTION_COUNT,
};

/* The options tsdb.* and timescaledb.*, or those that follow kind = hypertable. */
struct hypertable_options {
    bool is_given; /* at least one hypertable option was given */
    bool makes_one;
    const char *time; /* may be NULL */
    bool has_tags;
    struct sql_list tags; /* names */
    bool names_compression;
    bool has_unit;
    int64_t unit_ns;    /* the unit of an integer time column; 0: none */
    bool resets;        /* the options appear in RESET (...), and have no values */
    uint32_t precision; /* fractional digits of all timestamps; 0: derived from the column types */
};

struct create_table {
    struct sql_table_name name;
    bool if_not_exists;
    bool is_temporary; /* TEMPORARY was written; a name in pg_temp also makes the table temporary */
    bool has_on_commit;
    enum sql_on_commit on_commit;
    struct sql_list columns;     /* struct column_clause, as declared */
    struct sql_list constraints; /* struct constraint_clause */
    struct sql_list likes;       /* struct like_clause */
    struct sql_list indexes;     /* struct index_clause; only LIKE adds them */
    bool has_primary_tags;
    bool has_retention;
    uint64_t retention_ms;
    bool joins_rows;
    /* The WITH options as written; the parser applies them to the other fields. */
    const char *options[OPTION_COUNT];
    bool has_kind;
    enum table_kind kind;
    struct hypertable_options hypertable;
    struct sql_list ignored; /* names of the clauses that were accepted but have no effect */

    struct sql_select *query; /* the query of CREATE TABLE AS, in which case 'columns' is empty */
    struct sql_list labels;
    bool skips_rows;
};

/* In the order in which the actions of one statement run. */
enum action_kind {
    ACTION_DROP_COLUMN,
    ACTION_DROP_CONSTRAINT,
    ACTION_DROP_DEFAULT,
    ACTION_DROP_NOT_NULL,
    ACTION_DROP_IDENTITY,
    ACTION_RETYPE,
    ACTION_ADD_COLUMN,
    ACTION_SET_NOT_NULL,
    ACTION_ADD_CONSTRAINT,
    ACTION_SET_DEFAULT,
    ACTION_ADD_IDENTITY,
    ACTION_SET_IDENTITY,
    ACTION_ALTER_CONSTRAINT,
    ACTION_VALIDATE_CONSTRAINT,
    ACTION_RETAIN,
    ACTION_SET_OPTIONS,
    ACTION_DISABLE_TRIGGERS,
    ACTION_ENABLE_TRIGGERS,
    ACTION_OWNER,
    ACTION_IGNORED,
    ACTION_RENAME_COLUMN, /* the three renames cannot be combined with other actions */
    ACTION_RENAME_CONSTRAINT,
    ACTION_RENAME,
};

struct table_action {
    enum action_kind kind;
    /* column.field.name is the affected column or constraint. The other members hold the values
     * that the action sets. */
    struct column_clause column;
    struct sql_list constraints;
    struct sql_fragment transform;
    bool tolerant; /* IF EXISTS or IF NOT EXISTS */
    bool cascades;
    const char *text; /* the new name, or the name of an ignored clause */
    uint64_t retention_ms;
    struct hypertable_options hypertable;
};

struct alter_history;

struct alter_table {
    struct sql_table_name name;
    bool if_exists;
    struct sql_list actions;
    const struct alter_history *history; /* see alter_history.h; may be NULL */
};

/* --- parse_clauses.c --- */

/* Parses a column's name, type and constraints. Appends its checks and keys to 'constraints'. */
void parse_column(struct sql_parser *p, struct column_clause *column, struct sql_list *constraints);
/* Parses the text after GENERATED. */
void parse_identity(struct sql_parser *p, struct column_clause *column);
enum identity parse_identity_kind(struct sql_parser *p); /* ALWAYS or BY DEFAULT */
bool at_table_constraint(const struct sql_parser *p);
/* Parses "[CONSTRAINT name] NOT NULL column" and returns the column. Returns NULL if something else
 * comes next. */
const char *parse_table_not_null(struct sql_parser *p);
struct constraint_clause *parse_table_constraint(struct sql_parser *p);
/* Parses attributes such as DEFERRABLE, INITIALLY DEFERRED and NOT VALID. */
void parse_constraint_attributes(struct sql_parser *p, struct constraint *k);
/* Returns false if no sequence option comes next. */
bool parse_sequence_option(struct sql_parser *p, struct sequence_clause *s);
/* Parses a parenthesized option list. Pass NULL for 't' or 'hypertable' where their options are not
 * allowed. */
void parse_storage_options(struct sql_parser *p, struct create_table *t,
                           struct hypertable_options *hypertable);
/* Each parses an optional clause, and does nothing if it is absent. */
void parse_column_collation(struct sql_parser *p);
void parse_tablespace(struct sql_parser *p);
void parse_nulls_distinct(struct sql_parser *p);
/* Parses TABLE.COLUMN, and returns the column's name. */
const char *parse_column_of_table(struct sql_parser *p, struct sql_table_name *table);
/* Parses "a, b" into a list of struct sql_table_name. */
struct sql_list parse_table_names(struct sql_parser *p);
/* Fails with 0A000. */
void refuse_clause(struct sql_parser *p, const char *what, const char *hint);

/* --- table_options.c --- */

/* Parses the value of option 'name'. Returns false if it is not in enum table_option. */
bool parse_table_option(struct sql_parser *p, const char *name, struct create_table *t);
const char *parse_option_value(struct sql_parser *p); /* "true" if no value is given */
/* NULL gives an empty list. */
struct sql_list read_option_names(struct sql_arena *a, const char *value);
void apply_table_options(struct sql_arena *a, struct create_table *t);

/* --- parse_create_table.c, parse_alter_table.c, indexes.c --- */

void *parse_create_table(struct sql_parser *p);
/* NULL if not found. */
struct sql_field *find_field_clause(const struct create_table *t, const char *name);
/* Fails on a duplicate name or too many columns. */
void add_column_clause(struct sql_arena *a, struct create_table *t, struct column_clause *column);
/* Marks the fields of a key as primary. */
void mark_primary_fields(struct sql_context *c, const struct create_table *t, struct sql_list names,
                         uint32_t position);
void *parse_alter_table(struct sql_parser *p);
/* Parses the text after the table name in CREATE INDEX. */
void parse_index(struct sql_parser *p, struct index_clause *index);

#endif
