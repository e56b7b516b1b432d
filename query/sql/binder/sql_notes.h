/* SPDX-License-Identifier: Apache-2.0 */
/* What the binder has found out about the parts of a syntax tree, for sql/normal/. The binder takes
 * notes only if it is given a struct sql_notes. Everything is in its arena. */
#ifndef TIDEMARK_SQL_BINDER_SQL_NOTES_H
#define TIDEMARK_SQL_BINDER_SQL_NOTES_H

#include "sql/binder/binder.h"

/* Where the column of a name comes from. Aliases of joins and of stored columns do not change it. */
struct sql_reference {
    const struct sql_from *from; /* NULL: the table of a default, a check or an index */
    const char *column;
    enum sql_type type;
    const struct sql_reference *sides[2]; /* if 'from' is a join, whose USING has merged them */
};

/* Of a node or an item of FROM. What the binder has not reached stays zero. */
struct sql_note {
    const struct sql_expr *value;
    const struct sql_expr *converted; /* the value in the type that its user has asked for */
    bool is_implicit;                 /* that conversion */
    bool has_several_types;           /* it was converted to different ones */
    uint32_t target; /* in ORDER BY and its like: the item of the select list, from 1 */

    /* struct sql_name: the column of a name, the columns of a star, a whole row or an item of FROM,
     * or those that a join has merged. */
    struct sql_list names;
    bool is_whole_row;
    struct sql_list labels;       /* of (record).* */
    struct sql_relation relation; /* of a table in FROM, unless it is a query of WITH */
    const char *alias;            /* for sql/normal/ */
};

struct sql_note_slot;

/* Starts as {.arena = a}. */
struct sql_notes {
    struct sql_arena *arena;
    struct sql_note_slot *slots;
    size_t capacity;
    size_t count;
};

/* Makes an empty note if there is none. */
struct sql_note *sql_note_of(struct sql_notes *notes, const void *part);

/* --- for the binder --- */

/* Returns a copy of the value that only this node has, so that conversions can be told apart. */
struct sql_expr *sql_note_value(struct sql_notes *notes, const struct sql_node *node,
                                const struct sql_expr *value);
void sql_note_conversion(struct sql_notes *notes, const struct sql_expr *value,
                         const struct sql_expr *converted, enum sql_cast_level level);
/* Gives the names of a table, a subquery or a function their references. */
void sql_note_item(struct sql_binder *b, const struct sql_from *from, struct sql_list names);
void sql_note_merged(struct sql_notes *notes, const struct sql_from *join, struct sql_name *merged,
                     const struct sql_name *left, const struct sql_name *right);

#endif
