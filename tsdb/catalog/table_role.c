/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the role of a relation from its stored flags, and chooses relations by purpose. */
#include "tsdb/catalog/table_role.h"

#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/temporary_catalog.h"

/* The last two columns affect the replicated state, so changing them needs a cluster version. */
/* clang-format off */
static const bool purposes[][TABLE_PURPOSE_COUNT] = {
    /*                   named  listed dumped restored kept   streamed counted */
    [ROLE_PLAIN]      = {true,  true,  true,  true,    true,  true,    true},
    [ROLE_ROLLUP]     = {true,  true,  true,  true,    true,  true,    true},
    [ROLE_LEVEL]      = {true,  false, false, false,   true,  false,   false},
    [ROLE_STORE]      = {true,  false, false, false,   false, false,   false},
    [ROLE_UNFINISHED] = {false, false, false, false,   false, false,   false},
    [ROLE_TEMPORARY]  = {true,  true,  false, false,   false, false,   true},
    [ROLE_HIDDEN]     = {true,  true,  false, false,   false, false,   true},
    [ROLE_CHANGE_LOG] = {false, false, false, false,   false, false,   false},
};
/* clang-format on */

_Static_assert(sizeof purposes / sizeof purposes[0] == TABLE_ROLE_COUNT, "each role has a row");

enum table_role table_role(const struct table *t)
{
    if (t->declared.is_filling) {
        return ROLE_UNFINISHED;
    }
    if (t->internal) {
        return ROLE_CHANGE_LOG;
    }
    if (t->is_store) {
        return ROLE_STORE;
    }
    if (table_is_rollup(t)) {
        return table_is_history(t) ? ROLE_LEVEL : ROLE_ROLLUP;
    }
    if (table_is_temporary(t)) {
        return ROLE_TEMPORARY;
    }
    return database_is_hidden(bytes_str(t->database)) ? ROLE_HIDDEN : ROLE_PLAIN;
}

bool table_is_among(const struct table *t, enum table_purpose purpose)
{
    return purposes[table_role(t)][purpose];
}

struct table *catalog_next(const struct catalog *c, enum table_purpose purpose,
                           const char *database, size_t *position)
{
    if (c == NULL) {
        return NULL;
    }
    if (database != NULL && *position == 0) {
        *position = catalog_tables_of(c, bytes_str(database)).first;
    }
    while (*position < catalog_table_count(c)) {
        struct table *t = catalog_table(c, *position);
        if (database != NULL && strcmp(t->database, database) != 0) {
            break;
        }
        (*position)++;
        if (table_is_among(t, purpose)) {
            return t;
        }
    }
    return NULL;
}

struct table *catalog_named(const struct catalog *c, const char *database, const char *name)
{
    struct table *t = NULL;
    bool exists = catalog_find(c, bytes_str(database), bytes_str(name), &t, NULL) == ERR_OK;
    return exists && table_is_among(t, TABLES_NAMED) ? t : NULL;
}
