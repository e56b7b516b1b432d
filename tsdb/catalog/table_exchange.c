/* SPDX-License-Identifier: Apache-2.0 */
/* Applies SQL's table definitions to a catalog. It decides which existing rows a new definition
 * keeps, and closes and reopens tables for validation and rewrites. */
#include "tsdb/catalog/table_exchange.h"

#include <inttypes.h>

#include "base/check.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/catalog/time_unit.h"

/* Takes over the reference to 'added'. */
static enum err_code exchange(struct catalog **c, const struct table *removed, struct table *added,
                              struct err *e)
{
    struct catalog *after = NULL;
    enum err_code code = catalog_exchange(*c, removed, added, &after, e);
    if (code == ERR_OK) {
        catalog_unref(*c);
        *c = after;
    }
    return code;
}

static enum err_code need_version(const struct catalog *c, uint64_t id, uint32_t version,
                                  const struct table **out, struct err *e)
{
    *out = catalog_table_of_id(c, id);
    if (*out == NULL) {
        return err_set(e, ERR_STATE, "table %" PRIu64 " was dropped or rewritten", id);
    }
    if ((*out)->version != version || version == UINT32_MAX) {
        return err_set(e, ERR_STATE, "table \"%s\" was altered", (*out)->name);
    }
    return table_need_open(*out, e);
}

/* Returns a copy of 't' with a new closed_index and closed_lease. It still needs table_finish(). */
static struct table *with_closure(const struct table *t, uint64_t index, uint64_t lease)
{
    struct table *n = table_copy(t);
    n->declared.closed_index = index;
    n->declared.closed_lease = lease;
    return n;
}

/* Takes over the reference to 'n'. */
static enum err_code finish_and_exchange(struct catalog **c, const struct table *removed,
                                         struct table *n, struct err *e)
{
    enum err_code code = table_finish(n, e);
    if (code != ERR_OK) {
        table_unref(n);
        return code;
    }
    return exchange(c, removed, n, e);
}

static bool has_partial_index(const struct table *t)
{
    bool has = false;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        has |= t->declared.constraints[i].is_partial;
    }
    return has;
}

static bool has_lineage(const struct table *t)
{
    bool has = t->declared.lineage_id != 0;
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        has |= field_lineage_is_set(&table_field(t, i).declared->lineage);
    }
    return has;
}

/* Features of cluster version 4 are refused at lower versions, because release 0.3.0 would reject
 * the definition as malformed. */
static bool fits_cluster_version(const struct catalog *c, const struct table *t)
{
    if (has_lineage(t)) {
        return catalog_cluster_version(c) >= CLUSTER_VERSION_6;
    }
    if (table_has_history(t) || table_is_history(t) || t->declared.history.is_own) {
        return catalog_cluster_version(c) >= CLUSTER_VERSION_5;
    }
    return catalog_cluster_version(c) >= CLUSTER_VERSION_4 ||
           (t->retention_start_ms == 0 && !table_has_counted_time(t) && !has_partial_index(t) &&
            !t->declared.rollup.start_offset.is_set && !rollup_has_states(&t->declared.rollup));
}

static enum err_code decode(const struct catalog *c, struct bytes encoded, struct table **out,
                            struct err *e)
{
    struct cursor in = cursor_of(encoded);
    if (table_decode(&in, out, NULL) == ERR_OK && in.size == 0 && !(*out)->internal &&
        (*out)->id < UINT32_MAX && fits_cluster_version(c, *out)) {
        return ERR_OK;
    }
    table_unref(*out);
    *out = NULL;
    return err_set(e, ERR_INVALID, "the definition of a table is malformed");
}

/* --- deciding which existing rows a new definition keeps --- */

static bool reads_columns(const struct table *n, const struct table *t)
{
    bool reads = n->column_id_next >= t->column_id_next && n->columns[0].id == t->columns[0].id;
    for (size_t i = 0; reads && i < n->column_count && n->columns[i].id < t->column_id_next; i++) {
        size_t place = table_place_of_id(t, n->columns[i].id);
        reads = place != SIZE_MAX && value_can_widen(t->columns[place].type, n->columns[i].type);
    }
    return reads;
}

/* Returns whether new definition 'n' can read the tags stored under 't'. Both tag lists are sorted
 * by id. */
static bool reads_tags(const struct table *n, const struct table *t)
{
    size_t kept = 0;
    bool reads = n->tag_id_next >= t->tag_id_next;
    for (size_t i = 0; reads && i < t->tag_count; i++) {
        const struct tag *old = &t->tags[i];
        if (kept == n->tag_count || n->tags[kept].id != old->id) {
            reads = !old->primary;
            continue;
        }
        const struct tag *now = &n->tags[kept++];
        reads = now->primary == old->primary && value_can_widen(old->type, now->type) &&
                (old->type != VALUE_FLOAT || now->type == VALUE_FLOAT);
    }
    return reads && (kept == n->tag_count || n->tags[kept].id >= t->tag_id_next);
}

static bool keeps_longer(const struct table *n, const struct table *t)
{
    return n->retention_ms == 0 || n->retention_ms > t->retention_ms;
}

/* Refuses to extend a materialized view's retention if its cutoff has advanced since the definition
 * was prepared. A cutoff inside a bucket also hides the rest of that bucket, so the transaction
 * that clears the cutoff deletes that rest. It computed the range from the cutoff in 'n'. */
static enum err_code check_cutoff(const struct catalog *c, const struct table *n,
                                  const struct table *t, struct err *e)
{
    if (catalog_cluster_version(c) >= CLUSTER_VERSION_4 && table_is_rollup(t) &&
        keeps_longer(n, t) && n->time_floor < t->time_floor) {
        return err_set(e, ERR_STATE, "buckets of \"%s\" have expired since", t->name);
    }
    return ERR_OK;
}

static enum err_code take_rows(struct table *n, const struct table *t, struct err *e)
{
    if (n->declared.kind != t->declared.kind || n->precision != t->precision ||
        n->joins_rows != t->joins_rows ||
        !rollup_definitions_equal(&n->declared.rollup, &t->declared.rollup) ||
        !reads_columns(n, t) || !reads_tags(n, t)) {
        return err_set(e, ERR_INVALID, "the new definition of \"%s\" cannot read its rows",
                       n->name);
    }
    if (t->retention_ms > 0 && n->retention_ms > 0 &&
        table_time_unit_ns(n) != table_time_unit_ns(t)) {
        return err_set(e, ERR_INVALID,
                       "the time of \"%s\" cannot change its unit while rows expire", n->name);
    }
    /* A longer retention clears the cutoff (alteration.h). */
    n->time_floor = keeps_longer(n, t) ? INT64_MIN : t->time_floor;
    n->index_created = t->index_created;
    series_set_unref(n->series);
    n->series = series_set_ref(t->series);
    return ERR_OK;
}

/* Gives new definition 'n' the existing rows that it keeps, if any. A nonzero 'closed_index'
 * identifies the hidden filling table that holds them. */
static enum err_code find_rows(struct catalog **c, const struct table *removed, struct table *n,
                               uint64_t closed_index, struct err *e)
{
    const struct table *source = catalog_table_of_id(*c, n->id);
    if (closed_index == 0 && source == NULL) {
        return ERR_OK;
    }
    if (closed_index == 0 && source == removed && n->version == source->version + 1) {
        enum err_code code = check_cutoff(*c, n, source, e);
        return code == ERR_OK ? take_rows(n, source, e) : code;
    }
    if (source == NULL || !source->declared.is_filling ||
        source->declared.closed_index != closed_index) {
        return err_set(e, ERR_STATE, "the rows that were copied for \"%s\" are gone", n->name);
    }
    enum err_code code = take_rows(n, source, e);
    return code == ERR_OK ? exchange(c, source, NULL, e) : code;
}

enum err_code table_exchange_apply(struct catalog **c, const struct definition_step *d,
                                   uint64_t index, struct err *e)
{
    const struct table *removed = NULL;
    struct table *sent = NULL;
    enum err_code code = d->removed_id == 0
                             ? ERR_OK
                             : need_version(*c, d->removed_id, d->removed_version, &removed, e);
    if (code != ERR_OK || d->added.size == 0) {
        return code == ERR_OK ? exchange(c, removed, NULL, e) : code;
    }
    if (decode(*c, d->added, &sent, e) != ERR_OK) {
        return ERR_INVALID;
    }
    CHECK(sent != NULL);
    struct catalog *after = catalog_ref(*c);
    struct table *n = with_closure(sent, 0, 0);
    n->index_created = index;
    code = find_rows(&after, removed, n, sent->declared.closed_index, e);
    table_unref(sent);
    if (code == ERR_OK) {
        code = finish_and_exchange(&after, removed, n, e);
    } else {
        table_unref(n);
    }
    catalog_unref(code == ERR_OK ? *c : after);
    if (code == ERR_OK) {
        *c = after;
    }
    return code;
}

/* --- closing tables to writes --- */

enum err_code table_exchange_close(struct catalog **c, const struct table_control *k,
                                   uint64_t index, struct err *e)
{
    const struct table *t = NULL;
    enum err_code code = need_version(*c, k->table_id, k->table_version, &t, e);
    return code == ERR_OK ? finish_and_exchange(c, t, with_closure(t, index, k->lease), e) : code;
}

/* Checks the hidden materialized view of a rewrite. Its hidden source table no longer exists if the
 * rewrite's lease has ended. */
static enum err_code check_hidden_view(const struct catalog *c, const struct table *view,
                                       struct err *e)
{
    return catalog_cluster_version(c) < CLUSTER_VERSION_4
               ? cluster_version_refuse(e, ERR_STATE, CLUSTER_VERSION_4, "a hidden view")
               : rollup_check_references(c, view, e);
}

enum err_code table_exchange_begin_filling(struct catalog **c, const struct table_control *k,
                                           uint64_t index, struct err *e)
{
    struct table *sent = NULL;
    if (decode(*c, k->added, &sent, e) != ERR_OK) {
        return ERR_INVALID;
    }
    struct table *n = with_closure(sent, index, k->lease);
    table_unref(sent);
    n->declared.is_filling = true;
    n->index_created = index;
    if (table_is_rollup(n) && check_hidden_view(*c, n, e) != ERR_OK) {
        table_unref(n);
        return ERR_STATE;
    }
    if (catalog_table_of_id(*c, n->id) != NULL) {
        table_unref(n);
        return err_set(e, ERR_STATE, "the id of a new table is in use");
    }
    return finish_and_exchange(c, NULL, n, e);
}

/* Drops all hidden relations of a rewrite together, so that no view is left without its source. */
static enum err_code drop_hidden(struct catalog **c, const struct table *t, struct err *e)
{
    uint64_t source_id = table_is_rollup(t) ? t->declared.rollup.source_id : t->id;
    struct catalog *before = catalog_ref(*c);
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < catalog_table_count(before); i++) {
        const struct table *other = catalog_table(before, i);
        if (other->declared.is_filling &&
            (other->id == source_id || other->declared.rollup.source_id == source_id)) {
            code = exchange(c, other, NULL, e);
        }
    }
    catalog_unref(before);
    return code;
}

void table_exchange_reopen(struct catalog **c, const struct table *t)
{
    CHECK(t->declared.closed_index != 0);
    struct err e;
    enum err_code code = t->declared.is_filling
                             ? drop_hidden(c, t, &e)
                             : finish_and_exchange(c, t, with_closure(t, 0, 0), &e);
    CHECK(code == ERR_OK); /* cannot fail, because the catalog does not grow */
}
