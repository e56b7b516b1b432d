/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a live relation ready for the old rows: its columns, retention, history and sequences. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/field_map.h"
#include "sql/statements/definitions.h"
#include "sql/transaction/sql_relations.h"
#include "sql/transfer/import_state.h"
#include "tsdb/catalog/table_edit.h"

struct adaptation {
    struct restore_item *item;
    const struct table *old;
};

/* The field is null in the live rows, so it has no NOT NULL. */
static void add_field(const struct restorer *r, struct table *t, const struct table *old_table,
                      struct table_field old)
{
    struct declared_field declared = *old.declared;
    restore_drop_sequence(&declared);
    declared.lineage = restore_field_lineage(r, old_table, old);
    declared.lineage.restore_mark = t->id << 32 | t->version;
    declared.default_text = old.is_key ? NULL : declarations_keep_text(t, declared.default_text);
    declared.comment = declarations_keep_text(t, declared.comment);
    if (old.is_tag) {
        struct tag *g = table_edit_add_tag(t, old.name, old.type);
        g->size_max = old.size_max;
        g->primary = old.is_key;
        g->declared = declared;
    } else {
        struct column *c = table_edit_add_column(t, old.name, old.type);
        c->size_max = old.size_max;
        c->declared = declared;
    }
}

static void merge_levels(struct history_policy *p, const struct history_policy *old)
{
    for (size_t i = 0, at = 0; i < old->level_count; i++) {
        const struct history_period *level = &old->levels[i];
        while (at < p->level_count && p->levels[at].width_ms < level->width_ms) {
            at++;
        }
        if (at < p->level_count && p->levels[at].width_ms == level->width_ms) {
            if (restore_is_longer(level->retention_ms, p->levels[at].retention_ms)) {
                p->levels[at] = *level;
            }
        } else if (p->level_count < ROLLUP_LEVELS_MAX) {
            memmove(&p->levels[at + 1], &p->levels[at], (p->level_count++ - at) * sizeof *level);
            p->levels[at] = *level;
        }
    }
}

bool restore_merge_levels(struct history_policy *p, const struct history_policy *old)
{
    struct history_policy merged = *p;
    struct err e;
    merge_levels(&merged, old);
    if (history_policy_has_same_levels(&merged, p) || history_policy_check(&merged, &e) != ERR_OK) {
        return false;
    }
    *p = merged;
    return true;
}

/* A column gets history if either table has it. A KEEP of the table's own stays so, but DROP HISTORY is undone. */
static bool put_back_history(struct table *t, const struct field_map *map)
{
    const struct history_policy *old = &map->old->declared.history;
    struct history_policy *p = &t->declared.history;
    bool had_history = table_has_history(t);
    bool is_changed = restore_merge_levels(p, old);
    bool undoes_drop = is_changed && !had_history && map->is_traced;
    is_changed |= old->is_own && !p->is_own;
    p->is_own = old->is_own || (p->is_own && !undoes_drop);
    for (size_t i = 1; i < map->old->column_count && old->level_count > 0; i++) {
        if (map->columns[i].place != FIELD_MISSING) {
            struct declared_field *f = &t->columns[map->columns[i].place].declared;
            bool lacks =
                map->old->columns[i].declared.lacks_history && (f->lacks_history || !had_history);
            is_changed |= lacks != f->lacks_history;
            f->lacks_history = lacks;
        }
    }
    return is_changed;
}

static bool put_back_retention(struct restorer *r, struct restore_item *item, struct table *t)
{
    const struct table *old = item->old;
    bool is_longer = restore_keeps_longer(old, t);
    bool starts_later = t->retention_ms > 0 && old->retention_start_ms > t->retention_start_ms &&
                        old->retention_start_ms > sql_now_ms(r->x->context);
    if (is_longer) {
        item->cutoff_ms = t->time_floor > INT64_MIN ? table_time_ms(t, t->time_floor) : 0;
        t->retention_ms = old->retention_ms;
    }
    if (starts_later || (is_longer && t->retention_ms == 0)) {
        t->retention_start_ms = old->retention_start_ms;
    }
    return is_longer || starts_later;
}

/* Rows are matched by values in a hypertable, where the old ones would all be added. */
static bool check_target(struct restorer *r, const struct adaptation *a,
                         const struct field_map *map)
{
    struct sql_context *c = r->x->context;
    bool is_chosen = r->tree->checkpoint != 0 || restore_is_of_database(r);
    if (restore_is_copy(r) && !a->item->is_created && map->missing_count > 0) {
        return sql_fail(c, SQLSTATE_DUPLICATE_TABLE,
                        "relation \"%s\" already exists, with other columns", map->live->name);
    }
    if (restore_is_same(r, a->old, map->live) && restore_precedes_update(r, a->old) &&
        (!is_chosen || table_traits(map->live)->keeps_equal_times)) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "the checkpoint precedes an update or a rewrite of \"%s\", and RESTORE never "
                 "changes a live row",
                 map->live->name);
        restore_hint_at_earlier_loss(r);
    }
    return !sql_failed(c);
}

static void adapt_table(struct restorer *r, struct adaptation *a, const struct table *live)
{
    bool is_first = a->old == a->item->old;
    struct field_map map;
    if (field_map_init(&map, r, a->old, live) && (!is_first || check_target(r, a, &map))) {
        struct table *t = table_copy(live);
        for (size_t i = 0; i < table_declared_count(a->old); i++) {
            struct table_field f = table_declared_field(a->old, (struct declared_index){i});
            if ((f.is_tag ? map.tags : map.columns)[f.place].place == FIELD_MISSING) {
                add_field(r, t, a->old, f);
            }
        }
        bool is_changed = is_first && put_back_retention(r, a->item, t);
        is_changed |= is_first && put_back_history(t, &map);
        if (is_changed || map.missing_count > 0) {
            (void)restore_put(r, live, t);
        } else {
            table_unref(t);
        }
    }
    field_map_deinit(&map);
}

static void adapt_view(struct restorer *r, const struct table *old, const struct table *live)
{
    if (restore_keeps_longer(old, live) && restore_is_planning(r)) {
        struct table *t = table_copy(live);
        t->retention_ms = old->retention_ms;
        (void)restore_put(r, live, t);
    } else if (restore_keeps_longer(old, live)) {
        struct buf text = {0};
        buf_printf(&text, "ALTER MATERIALIZED VIEW ");
        sql_quote_name(bytes_str(live->name), &text);
        buf_printf(&text, " SET RETENTIONS ");
        sql_print_period(old->retention_ms, &text);
        restore_execute(r, sql_keep_buf(r->x->arena, &text));
    }
}

static void adapt(struct restorer *r, void *adaptation)
{
    struct adaptation *a = adaptation;
    const struct table *live = restore_find_live(r, a->item->name);
    const struct table *rival =
        live != NULL && r->tree->as.name == NULL ? restore_find_rival(r, a->old, live) : NULL;
    if (live == NULL && a->old == a->item->old) {
        restore_create(r, a->item);
    } else if (live == NULL) {
        (void)restore_need_live(r, a->item->name);
    } else if (table_traits(live)->relkind != table_traits(a->old)->relkind ||
               table_is_rollup(live) != table_is_rollup(a->old)) {
        sql_fail(r->x->context, SQLSTATE_DUPLICATE_TABLE, "the name \"%s\" belongs to a %s now",
                 live->name, sql_relation_noun(live));
        sql_hint(r->x->context, RESTORE_HINT_AS);
    } else if (rival != NULL) {
        sql_fail(r->x->context, SQLSTATE_DUPLICATE_TABLE,
                 "the name \"%s\" now belongs to the %s that was \"%s\"", live->name,
                 sql_relation_noun(live), rival->name);
        sql_hint(r->x->context, RESTORE_HINT_AS);
    } else if (table_is_view(live)) {
        adapt_view(r, a->old, live);
    } else if (table_is_base_table(live)) {
        adapt_table(r, a, live);
    }
}

bool restore_add_fields(struct restorer *r, struct restore_item *item, const struct table *old)
{
    struct adaptation a = {.item = item, .old = old};
    if (restore_is_planning(r)) {
        adapt(r, &a);
    }
    return restore_step(r, adapt, &a);
}

static void pass_counter(struct restorer *r, const struct table *old, const struct table *live)
{
    if (old != NULL && live != NULL && table_is_sequence(live) && !sql_failed(r->x->context)) {
        struct counter counter = sql_sequence_get(NULL, r->source.view, old);
        if (counter.is_used) {
            (void)import_sequence_pass(r->x, live, counter.value);
        }
    }
}

/* Sequences move past the old values, and never back. */
static void settle(struct restorer *r, void *argument)
{
    struct restore_item *item = argument;
    const struct table *live = restore_need_live(r, item->name);
    if (live == NULL) {
        return;
    }
    item->live_id = live->id;
    pass_counter(r, item->old, live);
    for (struct stored_index i = {0}, k; i.in_storage < table_field_count(item->old);
         i.in_storage++) {
        struct table_field f = table_field(item->old, i);
        if (f.declared->sequence_id != 0 && field_map_find(r, item->old, f, live, &k)) {
            pass_counter(r, catalog_relation(r->source.catalog, f.declared->sequence_id),
                         catalog_relation(r->x->context->catalog,
                                          table_field(live, k).declared->sequence_id));
        }
    }
    if (item->merge_mark != 0 && !sql_failed(r->x->context)) {
        struct table *t = table_copy(live);
        t->columns[0].declared.lineage.restore_mark = item->merge_mark;
        (void)restore_put(r, live, t);
    }
}

bool restore_define(struct restorer *r, struct restore_item *item)
{
    return (table_is_history(item->old) || restore_add_fields(r, item, item->old)) &&
           restore_step(r, settle, item);
}
