/* SPDX-License-Identifier: Apache-2.0 */
/* Determines the tags that written rows will have, from the stored series or from the first row of
 * a new series. */
#include "sql/constraints/series_tags.h"

#include "sql/sql.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/query/row_lookup.h"

bool sql_has_series_tags(const struct table *table)
{
    return table->tag_count > table->primary_count && !table_traits(table)->tags_are_columns;
}

static bool has_key(const void *series, const void *key)
{
    return bytes_equal(((const struct write_series *)series)->key, *(const struct bytes *)key);
}

/* Gives all mentions of a series in the batch the tags of its first row, which are the tags that a
 * new series gets. */
static void take_first_tags(struct write_batch *w)
{
    struct index_map firsts = {0};
    for (struct write_series *s = w->series; s < w->series + w->series_count; s++) {
        const struct write_series *first = index_map_find(&firsts, s->hash, has_key, &s->key);
        if (first != NULL) {
            s->tags = first->tags;
        } else if (s->used) {
            index_map_put(&firsts, s->hash, s);
        }
    }
    index_map_deinit(&firsts);
}

/* Replaces the tags of the batch's series by their stored tags. Returns whether all series exist in
 * the view. */
static bool take_stored_tags(struct sql_context *c, const struct tsdb_view *view,
                             struct write_batch *w)
{
    const struct table *table = catalog_table_of_id(sql_view_catalog(view), w->table->id);
    if (table == NULL || table->version != w->table->version) {
        return false;
    }
    struct row_lookup *lookup = row_lookup_open(view, table, false);
    bool has_all = true;
    for (size_t i = 0; i < w->series_count; i++) {
        struct bytes tags;
        bool found = false;
        struct err e;
        if (row_lookup_find_tags(lookup, w->series[i].key, &tags, &found, &e) != ERR_OK) {
            sql_fail_with(c, &e);
            break;
        }
        if (found) {
            w->series[i].tags = arena_copy(&w->arena, tags);
        } else {
            has_all = false;
        }
    }
    row_lookup_close(lookup);
    return has_all;
}

/* Taking a snapshot exposes the transaction to write conflicts. So this takes one only if the
 * transaction's own earlier rows may have created a series. */
void sql_take_series_tags(struct sql_transaction *t, struct sql_context *c, struct write_batch *w)
{
    if (!sql_has_series_tags(w->table) || w->series_count == 0) {
        return;
    }
    take_first_tags(w);
    bool has_own_view = !t->reads.is_blind && t->now.deferred_count == 0;
    if (!has_own_view || (t->reads.snapshot == NULL && !table_is_temporary(w->table))) {
        struct tsdb_view *now = sql_transaction_pin_newer(t, c, SQL_ALL_COMMITS);
        if (now == NULL) {
            return;
        }
        bool has_all = take_stored_tags(c, now, w);
        t->backend->unpin(t->backend->self, now);
        if (has_all || t->steps.size == 0 || !has_own_view) {
            return;
        }
    }
    struct tsdb_view *own =
        sql_transaction_pin(t, c, false) ? sql_transaction_own_view(t, c) : NULL;
    if (own != NULL) {
        (void)take_stored_tags(c, own, w);
        sql_transaction_release(t, own);
    }
}
