/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses a table whose old rows could be wrong or doubled in the live one.
 *
 * An updated row looks like a missing row beside a new one, so a refusal needs both such rows and a
 * trace of an update (kept_list.h). An earlier RESTORE can bring in other versions of rows too. If
 * the table has traces, it therefore leaves a merge mark in the first column's restore_mark:
 *
 *   mark:  log index of the oldest source so far, 40 bits | low 24 bits of the present index */
#include <inttypes.h>

#include "proto/cluster_version.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/row_matcher.h"
#include "sql/tables/table_changes.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/state/loss_recovery.h"

enum { MARK_SHIFT = 24 };

/* --- recorded changes --- */

/* The log index of the table's last such trace, or 0. Only times compare between clusters. */
static uint64_t last_trace(const struct restorer *r, const struct table *t, enum kept_kind kind)
{
    uint64_t index = 0;
    for (uint32_t i = 0; i < r->lists.count; i++) {
        const struct kept_causes *all = &((const struct kept_list *)r->lists.items[i])->traces;
        for (size_t j = 0; j < all->count; j++) {
            const struct kept_cause *c = &all->items[j];
            if (c->kind == kind && c->index > index &&
                (c->relation_id == 0 || c->relation_id == table_lineage(t)) &&
                (!r->is_foreign || c->time_us > r->source.time_us)) {
                index = c->index;
            }
        }
    }
    return index;
}

/* The same for a change that has a kept checkpoint. */
static uint64_t last_cause(const struct restorer *r, const struct table *t, enum kept_kind kind)
{
    for (size_t i = r->kept.count; i-- > 0;) {
        for (size_t j = 0; j < r->kept.items[i].causes.count; j++) {
            const struct kept_cause *c = &r->kept.items[i].causes.items[j];
            if (c->kind == kind && c->relation_id == table_relation_id(t)) {
                return c->index;
            }
        }
    }
    return 0;
}

static uint64_t merge_mark_of(const struct table *t)
{
    return t->columns[0].declared.lineage.restore_mark;
}

/* Whether a RESTORE has brought data into the live table that the old one does not share. */
static bool is_merged(const struct field_map *map)
{
    return merge_mark_of(map->live) != 0 && merge_mark_of(map->live) != merge_mark_of(map->old);
}

/* The index in the merge mark of a table that has only the data of this source. */
static uint64_t own_source(const struct restorer *r, const struct field_map *map)
{
    uint64_t mark = merge_mark_of(map->old);
    return mark != 0 ? mark >> MARK_SHIFT : r->source.view->index;
}

static uint64_t oldest_source(const struct restorer *r, const struct field_map *map)
{
    const uint64_t marks[] = {merge_mark_of(map->old), merge_mark_of(map->live)};
    uint64_t index = r->source.view->index;
    for (size_t i = 0; i < SQL_COUNT(marks); i++) {
        index = marks[i] != 0 && marks[i] >> MARK_SHIFT < index ? marks[i] >> MARK_SHIFT : index;
    }
    return index;
}

/* Whether such a change may lie between an old row and a live one. */
static bool lies_between(const struct restorer *r, const struct field_map *map, enum kept_kind kind)
{
    uint64_t index = last_trace(r, map->live, kind);
    if (r->is_foreign) {
        return index > 0;
    }
    if (is_merged(map)) {
        return index > oldest_source(r, map) ||
               last_trace(r, map->old, kind) > oldest_source(r, map);
    }
    return index > r->source.view->index && index >= last_cause(r, map->live, KEPT_TRUNCATE);
}

static uint64_t next_merge_mark(const struct restorer *r, const struct field_map *map)
{
    bool has_versions = last_trace(r, map->old, KEPT_MOVED) > 0 ||
                        (!row_matcher_has_key(map) && last_trace(r, map->old, KEPT_EDITED) > 0);
    if (!has_versions || r->is_foreign) {
        return 0;
    }
    return oldest_source(r, map) << MARK_SHIFT | r->plan.snapshot->index % (1U << MARK_SHIFT);
}

/* --- the names in another cluster's backup --- */

/* Returns the live name whose former one means something else in the source, or NULL. */
static const char *find_contradiction(const struct restorer *r, const struct field_map *map,
                                      const struct kept_cause *rename)
{
    if (rename->relation_id == table_lineage(map->live)) {
        const struct table *t = catalog_named(r->source.catalog, r->old_database, rename->name);
        return t != NULL && t != map->old && !restore_is_copy(r) ? map->live->name : NULL;
    }
    struct stored_index former;
    if (!table_find_field(map->old, bytes_str(rename->name), &former)) {
        return NULL;
    }
    struct table_field old = table_field(map->old, former);
    for (struct stored_index i = {1}; i.in_storage < table_field_count(map->live); i.in_storage++) {
        struct table_field f = table_field(map->live, i);
        if (table_field_origin(map->live, f) == rename->relation_id &&
            strcmp(f.name, old.name) != 0) {
            /* Two sites may run the same migration. */
            size_t place = (f.is_tag ? field_map_old_tag : field_map_old_column)(map, f.place);
            return place == f.place && map->old->version > 1 ? NULL : f.name;
        }
    }
    return NULL;
}

static bool check_former_names(const struct restorer *r, const struct field_map *map)
{
    for (uint32_t i = 0; r->is_foreign && i < r->lists.count; i++) {
        const struct kept_causes *all = &((const struct kept_list *)r->lists.items[i])->traces;
        for (size_t j = 0; j < all->count; j++) {
            const struct kept_cause *c = &all->items[j];
            const char *name = c->kind == KEPT_RENAMED ? find_contradiction(r, map, c) : NULL;
            if (name != NULL) {
                sql_fail(r->x->context, SQLSTATE_DATATYPE_MISMATCH,
                         "cannot match \"%s\" by name with a backup of another cluster, because "
                         "\"%.63s\" was renamed to \"%s\"",
                         map->live->name, c->name, name);
                sql_hint(r->x->context, RESTORE_HINT_AS);
                return false;
            }
        }
    }
    return true;
}

/* --- rewrites below cluster version 6, which have not recorded a USING --- */

/* Whether its fields seem to be younger than the table, because a rewrite has recorded no origin. */
static bool has_lost_lineage(const struct table *t)
{
    return table_field_origin(t, table_field(t, table_column_index(0))) >> 32 >
           table_relation_id(t);
}

static bool is_rewritten_without_lineage(const struct field_map *map)
{
    return !map->is_traced && field_map_may_descend(map->old, map->live) &&
           map->old->id != map->live->id;
}

/* A table that was created again may have repeated the old one's migrations, and it takes a rewrite
 * to create a hypertable. */
static bool may_be_converted(const struct field_map *map)
{
    return series_set_total(map->old->series) > 0 &&
           (is_rewritten_without_lineage(map) ||
            (!map->is_traced && has_lost_lineage(map->live) && !has_lost_lineage(map->old) &&
             !table_traits(map->live)->keeps_equal_times));
}

/* Whether new fields and constraints account for each later definition, and for a rewrite. */
static bool is_only_extended(const struct restorer *r, const struct field_map *map,
                             const struct table *before)
{
    size_t count = before->declared.constraint_count;
    count -=
        count < map->old->declared.constraint_count ? count : map->old->declared.constraint_count;
    if (table_has_row_ids(before) && last_cause(r, before, KEPT_TRUNCATE) > r->source.view->index) {
        count++; /* it gives an ordinary table a new version too */
    }
    bool has_default = false;
    for (struct stored_index i = {0}; i.in_storage < table_field_count(before); i.in_storage++) {
        struct table_field f = table_field(before, i);
        if ((f.is_tag ? field_map_old_tag : field_map_old_column)(map, f.place) == FIELD_MISSING) {
            count++;
            has_default |= declared_has_default(f.declared);
        }
    }
    return has_default && before->version <= map->old->version + count;
}

/* Judges by the rows that both tables have whether values were converted. */
static bool check_common_rows(struct restorer *r, const struct field_map *map,
                              const struct table *before, const struct restore_counts *n)
{
    bool is_plausible = is_only_extended(r, map, before) ? 2 * n->differing <= n->present
                                                         : n->differing == 0 && n->present > 0;
    if (may_be_converted(map) && !is_plausible) {
        sql_fail(r->x->context, SQLSTATE_DATATYPE_MISMATCH,
                 "\"%s\" may have converted values now, because it was rewritten before cluster "
                 "version 6",
                 before->name);
        sql_hint(r->x->context, RESTORE_HINT_AS);
        return false;
    }
    if (!map->is_traced && (restore_is_same(r, map->old, before) || has_lost_lineage(before))) {
        RESTORE_WARN(r,
                     "\"%s\" was rewritten before cluster version 6, so its columns are matched by "
                     "name: if USING has converted one, use AS",
                     before->name);
    }
    return true;
}

/* --- rows --- */

/* Whether the rows of an ordinary table that match no old row can be taken for new ones. A
 * successor that lacks the old key, as after CREATE TABLE AS, may have changed copies. */
static bool can_tell_new_rows(const struct restorer *r, const struct field_map *map)
{
    bool is_created_again = restore_find_descendant(r, map->old) == NULL &&
                            map->live->index_created > r->source.view->index;
    return !r->is_foreign && r->tree->as.name == NULL &&
           (map->old->id == map->live->id ||
            (is_created_again && primary_key_of(map->old) == NULL));
}

static const char *find_required_field(const struct field_map *map)
{
    for (struct stored_index i = {0}; i.in_storage < table_field_count(map->live); i.in_storage++) {
        struct table_field f = table_field(map->live, i);
        if (f.not_null && !f.is_tag && !declared_has_default(f.declared) &&
            field_map_old_column(map, f.place) == FIELD_MISSING) {
            return f.name;
        }
    }
    return NULL;
}

/* A column that was dropped and added again before this statement, or NULL. */
static const char *find_emptied_column(const struct field_map *map, const struct table *before)
{
    for (size_t i = 1; i < map->old->column_count; i++) {
        if (!map->columns[i].is_compared && map->columns[i].place < before->column_count) {
            return map->live->columns[map->columns[i].place].name;
        }
    }
    return NULL;
}

/* Whether some live row equals no old one. */
static bool has_other_rows(struct restorer *r, const struct restore_item *trial)
{
    struct sql_context *c = r->x->context;
    const struct tsdb_view *v = restore_plan_view(r);
    uint64_t count = trial->counts.differing;
    struct row_batches b;
    struct err e;
    row_batches_init(&b, v, catalog_table_of_id(v->version->catalog, trial->live_id), INT64_MAX);
    while (count <= trial->counts.present && !b.is_done && sql_continue(c) &&
           (row_batches_next(&b, &e) == ERR_OK || sql_fail_with(c, &e))) {
        count += b.rows.count;
    }
    row_batches_deinit(&b);
    return count > trial->counts.present;
}

/* An older release has left no traces of its updates. */
static bool precedes_traces(const struct restorer *r)
{
    return catalog_cluster_version(r->source.catalog) < CLUSTER_VERSION_6;
}

/* Whether a RESTORE from this source has filled the live table, and no row has moved in it. */
static bool is_resumed(const struct restorer *r, const struct field_map *map)
{
    return merge_mark_of(map->live) >> MARK_SHIFT == own_source(r, map) &&
           last_trace(r, map->live, KEPT_MOVED) < map->live->index_created;
}

/* The old view whose boundary compares with that of a live one, or NULL. A view that an earlier
 * run has created has another id. One from another source may count a moved row at any time. */
static const struct table *find_old_view(const struct restorer *r, const struct field_map *map,
                                         const struct table *view)
{
    const struct table *old = catalog_table_of_id(r->source.catalog, view->id);
    bool goes_by_name = map->columns[0].factor == 1 && is_resumed(r, map);
    for (uint32_t i = 0; old == NULL && goes_by_name && i < r->items.count; i++) {
        const struct restore_item *item = r->items.items[i];
        if (table_is_rollup(item->old) && item->old->declared.rollup.source_id == map->old->id &&
            strcmp(item->name, view->name) == 0) {
            old = item->old;
        }
    }
    return old;
}

/* Whether buckets have frozen since the source was taken. They may count moved rows that are gone. */
static bool has_frozen_since(struct restorer *r, const struct field_map *map)
{
    const struct tsdb_view *v = restore_plan_view(r);
    const struct table *view = NULL;
    for (size_t at = 0; (view = sql_next_view_of(v->version->catalog, map->live, &at)) != NULL;) {
        const struct table *old = r->is_foreign ? NULL : find_old_view(r, map, view);
        if (rollup_frozen_in(v, view) >
            (old != NULL ? rollup_frozen_in(r->source.view, old) : INT64_MIN)) {
            return true;
        }
    }
    return false;
}

/* A truncation leaves the frozen buckets of a view, so they may count a moved row even then. */
static bool may_view_count_moved_row(struct restorer *r, const struct field_map *map)
{
    if (r->is_foreign || last_trace(r, map->live, KEPT_MOVED) <= r->source.view->index) {
        return false;
    }
    const struct tsdb_view *v = restore_plan_view(r);
    const struct table *view = NULL;
    for (size_t at = 0; (view = sql_next_view_of(v->version->catalog, map->live, &at)) != NULL;) {
        const struct table *old = catalog_table_of_id(r->source.catalog, view->id);
        if (!table_is_history(view) && old != NULL &&
            rollup_frozen_in(v, view) > rollup_frozen_in(r->source.view, old)) {
            return true;
        }
    }
    return false;
}

/* Whether a RESTORE may have brought back a row that this source has only in a frozen bucket, and
 * the row has moved in either table. */
static bool may_have_moved_from_bucket(const struct restorer *r, const struct field_map *map)
{
    uint64_t source = r->source.view->index;
    uint64_t refill = last_trace(r, map->live, KEPT_REFILLED);
    bool has_earlier = oldest_source(r, map) < own_source(r, map);
    return (has_earlier && lies_between(r, map, KEPT_MOVED)) ||
           (refill > source && last_trace(r, map->live, KEPT_MOVED) > refill);
}

/* The bucket of such a row looks missing, even if no row is. */
static bool check_frozen_buckets(const struct restorer *r, const struct field_map *map)
{
    if (r->is_foreign || !may_have_moved_from_bucket(r, map)) {
        return true;
    }
    const struct table *old = NULL;
    for (size_t at = 0; (old = sql_next_view_of(r->source.catalog, map->old, &at)) != NULL;) {
        if (restore_item_of(r, table_relation_id(old)) != NULL &&
            restore_has_rows(r, r->source.view, old, rollup_frozen_in(r->source.view, old))) {
            sql_fail(r->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "the aggregates of \"%s\" could count rows twice, because it has restored "
                     "rows, and an UPDATE or a conversion has changed keys, times or tags",
                     map->live->name);
            sql_hint(r->x->context, RESTORE_HINT_AS);
            return false;
        }
    }
    return true;
}

/* Whether the traces add nothing to the row ids, or concern only rows that came after the loss of all old ones. Neither holds once RESTORE or the user has copied old rows or buckets back. */
static bool can_ignore_traces(const struct restorer *r, const struct field_map *map,
                              const struct restore_counts *n)
{
    uint64_t source = r->source.view->index;
    uint64_t drop = last_cause(r, map->old, KEPT_DROP);
    return !r->is_foreign && !precedes_traces(r) && !is_merged(map) &&
           last_trace(r, map->live, KEPT_REFILLED) <= source &&
           n->present - n->differing <= n->untouched &&
           (row_matcher_shares_ids(map) || last_cause(r, map->live, KEPT_TRUNCATE) > source ||
            (drop > source && map->live->index_created >= drop));
}

/* For a table without a key: whether its doubtful rows (row_matcher.h) may be updated ones. */
static bool may_be_edited(const struct restorer *r, const struct field_map *map, bool by_traces)
{
    return (by_traces && lies_between(r, map, KEPT_EDITED)) || is_rewritten_without_lineage(map) ||
           (precedes_traces(r) && last_cause(r, map->live, KEPT_UPDATE) > r->source.view->index) ||
           (table_has_row_ids(map->live) && !can_tell_new_rows(r, map));
}

/* A restored cluster has the tables of its predecessor, but no traces of their updates. */
static bool is_inherited(const struct field_map *map)
{
    return map->is_foreign &&
           (field_map_may_descend(map->old, map->live) ||
            (map->old->id == map->live->id && map->old->index_created == map->live->index_created));
}

/* Such rows are nearly always new ones, so they are no reason to refuse the table. */
static void warn_of_other_rows(struct restorer *r, const struct field_map *map,
                               const struct restore_item *trial)
{
    bool is_updated = lies_between(r, map, KEPT_MOVED);
    if ((is_updated || is_inherited(map)) && has_other_rows(r, trial)) {
        RESTORE_WARN(r,
                     "\"%s\" has a row twice if an UPDATE has changed its key, time or tags %s: "
                     "use AS with an unused name to compare the rows",
                     trial->name,
                     is_updated ? "after you inserted it again"
                                : "before this cluster was restored");
    }
}

static void check_missing_rows(struct restorer *r, const struct field_map *map,
                               const struct restore_item *trial)
{
    struct sql_context *c = r->x->context;
    const char *required = find_required_field(map);
    bool by_traces = !can_ignore_traces(r, map, &trial->counts);
    bool is_moved = trial->counts.updated > 0 || may_view_count_moved_row(r, map) ||
                    (by_traces && lies_between(r, map, KEPT_MOVED) &&
                     (has_frozen_since(r, map) || has_other_rows(r, trial)));
    if (required != NULL) {
        sql_fail(c, SQLSTATE_NOT_NULL_VIOLATION,
                 "the old rows of \"%s\" have no value for its column \"%s\"", trial->name,
                 required);
        sql_hint(c, "Give the column a default, drop its NOT NULL, or use AS.");
    } else if (trial->counts.doubtful > 0 && (is_moved || may_be_edited(r, map, by_traces))) {
        sql_fail(
            c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
            "cannot tell which rows \"%s\" lacks, because it has new or changed rows and no key",
            trial->name);
        sql_hint(c, RESTORE_HINT_AS);
    } else if (is_moved) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "\"%s\" could have up to %" PRIu64
                 " rows twice, because an UPDATE or a conversion has changed keys, times or tags",
                 trial->name, trial->restored_count);
        sql_hint(c, RESTORE_HINT_AS);
    } else {
        warn_of_other_rows(r, map, trial);
    }
}

/* --- ids that two clusters have issued --- */

static bool is_in_key(const struct table *t, struct table_field f)
{
    bool is = f.is_key && table_traits(t)->replaces_duplicates;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        is |= constraint_is_unique(k) && constraint_lists(k, f.name);
    }
    return is;
}

/* Whether the source may have issued more values than a recovery has skipped (rule S9). The start
 * of the leap is not recorded. A source that has passed a full leap shows that by its many rows. */
static bool may_have_passed_leap(const struct restorer *r, const struct table *sequence,
                                 uint64_t missing_count)
{
    const struct sequence_options *s = &sequence->declared.sequence;
    struct counter counter = sql_sequence_get(NULL, r->source.view, sequence);
    uint64_t leap_count = loss_recovery_leap_count(sequence, counter);
    double issued_count = 1 + (((double)counter.value - (double)s->start) / (double)s->increment);
    return leap_count < LOSS_RECOVERY_LEAP_MAX ? s->cycles || issued_count > (double)leap_count
                                               : missing_count >= leap_count / 2;
}

/* An old row whose id was issued again would pass for an earlier version of the live row. */
static bool check_repeated_ids(const struct restorer *r, const struct field_map *map,
                               const struct restore_item *trial)
{
    uint64_t count = trial->counts.differing + trial->counts.displaced;
    if (count == 0 || !is_inherited(map) || precedes_traces(r)) {
        return true;
    }
    for (struct stored_index i = {0}; i.in_storage < table_field_count(map->old); i.in_storage++) {
        struct table_field f = table_field(map->old, i);
        uint64_t id = f.declared->sequence_id;
        const struct table *sequence = id != 0 ? catalog_relation(r->source.catalog, id) : NULL;
        if (sequence != NULL && is_in_key(map->old, f) &&
            may_have_passed_leap(r, sequence, trial->restored_count)) {
            sql_fail(r->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "up to %" PRIu64 " old rows of \"%s\" would be lost, because both clusters "
                     "may have drawn their ids from \"%s\"",
                     count, trial->name, sequence->name);
            sql_hint(r->x->context, RESTORE_HINT_AS);
            return false;
        }
    }
    return true;
}

/* Compares the rows only if the result can be a refusal, a warning or a mark. */
void restore_check_rows(struct restorer *r, struct restore_item *item, const struct field_map *map,
                        const struct table *before)
{
    item->merge_mark = next_merge_mark(r, map);
    if (before == NULL || !check_former_names(r, map) || !check_frozen_buckets(r, map)) {
        return;
    }
    bool has_key = row_matcher_has_key(map);
    const char *emptied = has_key ? NULL : find_emptied_column(map, before);
    bool may_double = lies_between(r, map, KEPT_MOVED) || may_view_count_moved_row(r, map) ||
                      is_inherited(map) || (!has_key && may_be_edited(r, map, true)) ||
                      (table_has_row_ids(before) && (!has_key || precedes_traces(r)));
    bool compares = may_double || may_be_converted(map) || find_required_field(map) != NULL ||
                    emptied != NULL || map->is_stricter || item->merge_mark != 0;
    struct restore_item trial = *item;
    if ((compares && !restore_rows(&r->source, &trial, item->old, INT64_MAX)) ||
        !check_common_rows(r, map, before, &trial.counts) || !check_repeated_ids(r, map, &trial)) {
        return;
    }
    if (emptied != NULL && trial.counts.present > 0) {
        RESTORE_WARN(r,
                     "%" PRIu64
                     " present rows of \"%s\" may lack their old values, because column \"%s\" was "
                     "dropped and added again: use AS with an unused name to see them",
                     trial.counts.present, item->name, emptied);
    }
    if (trial.restored_count > 0) {
        check_missing_rows(r, map, &trial);
    } else if (item->merge_mark != 0 &&
               (trial.counts.present > 0 || !restore_has_data(r, r->source.view, item->old))) {
        item->merge_mark = 0; /* a source with only history needs the mark too */
    }
}
