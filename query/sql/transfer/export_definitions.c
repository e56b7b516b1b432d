/* SPDX-License-Identifier: Apache-2.0 */
/* The statements of meta.sql, and the order in which the rows of the tables can be imported. */
#include <inttypes.h>

#include "base/check.h"
#include "base/text/quote.h"
#include "sql/access/sql_rights.h"
#include "sql/statements/definitions.h"
#include "sql/tables/sql_relation_names.h"
#include "sql/transaction/sql_relations.h"
#include "sql/transfer/export_state.h"

/* --- sequences --- */

static bool draws_from(const struct table *t, const struct table *sequence)
{
    bool draws = false;
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        draws |= table_field(t, i).declared->sequence_id == table_relation_id(sequence);
    }
    return draws;
}

void export_add_sequences(struct sql_arena *a, const struct table *t, struct sql_list *relations)
{
    CHECK(t != NULL);
    const struct catalog *catalog = a->context->catalog;
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        struct table *other = catalog_table(catalog, i);
        if (table_is_sequence(other) &&
            (sql_owner_of(catalog, other) == t ||
             (draws_from(t, other) &&
              sql_need_rights(a->context, ACCESS_SELECT, other->database, other->name)))) {
            sql_list_add(a, relations, other);
        }
    }
}

static void print_value(const struct sql_execution *x, const struct table *t, struct buf *out)
{
    struct counter counter = sql_sequence_get(x->transaction, x->view, t);
    if (counter.is_used || counter.value != t->declared.sequence.start) {
        struct buf name = {0};
        sql_quote_name(bytes_str(t->name), &name);
        buf_printf(out, "SELECT setval(");
        quote_put(out, buf_bytes(&name), '\'', '\'');
        buf_printf(out, ", %" PRId64 ", %s);\n", counter.value, counter.is_used ? "true" : "false");
        buf_deinit(&name);
    }
}

/* --- statements --- */

/* Prints CREATE SEQUENCE IF NOT EXISTS, because a sequence that other tables also use may already
 * exist at import. */
static void print_shared_sequence(struct sql_arena *a, const struct table *t, struct buf *out)
{
    struct buf text = {0};
    size_t start = strlen("CREATE SEQUENCE ");
    sql_print_relation(a, t, true, &text);
    buf_printf(out, "CREATE SEQUENCE IF NOT EXISTS ");
    buf_put(out, text.data + start, text.size - start);
    buf_deinit(&text);
}

static bool is_shared(const struct catalog *catalog, const struct table *t,
                      const struct table *only)
{
    return only != NULL && t != only && sql_owner_of(catalog, t) != only;
}

/* A table states its retention even if it has none, because the database that it is imported into
 * may have a default. */
void export_print_relations(const struct exporter *e, struct sql_list relations, bool of_table,
                            struct buf *out)
{
    struct sql_arena *a = e->x->arena;
    const struct catalog *catalog = a->context->catalog;
    const struct table *only = of_table ? relations.items[0] : NULL;
    struct sql_list created = sql_order_relations(a, relations);
    for (uint32_t i = 0; i < created.count; i++) {
        if (is_shared(catalog, created.items[i], only)) {
            print_shared_sequence(a, created.items[i], out);
        } else {
            sql_print_relation(a, created.items[i], true, out);
        }
        buf_printf(out, ";\n");
    }
    for (unsigned addition = SQL_ADD_OWNER; addition < SQL_ADD_ALL; addition <<= 1) {
        for (uint32_t i = 0; i < relations.count; i++) {
            if (!is_shared(catalog, relations.items[i], only)) {
                sql_print_additions(a, relations.items[i], addition, out);
            }
        }
    }
    for (uint32_t i = 0; i < relations.count; i++) {
        const struct table *t = relations.items[i];
        if (table_is_sequence(t) && !transfer_has(e->options, TRANSFER_META_ONLY)) {
            print_value(e->x, t, out);
        }
    }
}

/* --- the order of rows --- */

static bool has_parent_among(const struct table *t, struct sql_list tables)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        for (uint32_t j = 0; k->kind == CONSTRAINT_FOREIGN_KEY && j < tables.count; j++) {
            if (tables.items[j] != t && table_relation_id(tables.items[j]) == k->parent_id) {
                return true;
            }
        }
    }
    return false;
}

/* Lists the tables with foreign key parents before their children. Tables in a cycle are not
 * listed. */
void export_print_order(struct sql_arena *a, struct sql_list relations, struct buf *out)
{
    struct sql_list left = relations;
    for (bool goes_on = true; goes_on && sql_continue(a->context);) {
        struct sql_list waiting = {0};
        for (uint32_t i = 0; i < left.count; i++) {
            const struct table *t = left.items[i];
            char dir[EXPORT_TABLE_DIR_SIZE];
            if (has_parent_among(t, left)) {
                sql_list_add(a, &waiting, left.items[i]);
            } else if (table_is_base_table(t)) {
                export_table_dir(t->name, dir);
                buf_printf(out, "%s\n", dir);
            }
        }
        if (left.count == relations.count && waiting.count == 0) {
            buf_reset(out);
        }
        goes_on = waiting.count > 0 && waiting.count < left.count;
        left = waiting;
    }
}
