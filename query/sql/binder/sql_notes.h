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
    /* If 'from' is a join: the two columns that USING has merged. */
    const struct sql_reference *sides[2];
};

/* The binder's results for one syntax node or FROM item. Fields that the binder has not reached
 * stay zero. */
struct sql_note {
    const struct sql_expr *value;
    /* 'value' cast to the type that the enclosing construct needs. */
    const struct sql_expr *converted;
    bool is_implicit;       /* the cast to 'converted' is implicit */
    bool has_several_types; /* 'value' was cast to more than one type */
    /* In ORDER BY and similar clauses: the select list item that is meant, from 1. */
    uint32_t target;

    /* struct sql_name: the column of a name, the columns of a star, a whole row or an item of FROM,
     * or those that a join has merged. */
    struct sql_list names;
    bool is_whole_row;
    struct sql_list labels;       /* the field names that (record).* expands to */
    struct sql_relation relation; /* for a table in FROM, unless the name refers to a WITH query */
    const char *alias;            /* for use by sql/normal/ */
};

struct sql_note_slot;

/* A hash table of notes. Initialize it as {.arena = a}. */
struct sql_notes {
    struct sql_arena *arena;
    struct sql_note_slot *slots;
    size_t capacity;
    size_t count;
};

/* Returns the note for a syntax node or FROM item, creating an empty note if there is none. */
struct sql_note *sql_note_of(struct sql_notes *notes, const void *part);

/* --- for the binder --- */

/* Records a node's bound value. Returns a copy that is unique to this node, so that later casts can
 * be attributed to the node. */
struct sql_expr *sql_note_value(struct sql_notes *notes, const struct sql_node *node,
                                const struct sql_expr *value);
void sql_note_conversion(struct sql_notes *notes, const struct sql_expr *value,
                         const struct sql_expr *converted, enum sql_cast_level level);
/* Sets the 'reference' of each column name of a table, subquery or function in FROM. */
void sql_note_item(struct sql_binder *b, const struct sql_from *from, struct sql_list names);
void sql_note_merged(struct sql_notes *notes, const struct sql_from *join, struct sql_name *merged,
                     const struct sql_name *left, const struct sql_name *right);

#endif
