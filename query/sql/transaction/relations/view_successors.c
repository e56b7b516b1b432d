/* SPDX-License-Identifier: Apache-2.0 */
/* Recreates the materialized views of a rewritten table on its replacement, and copies their frozen
 * buckets. */
#include "sql/transaction/relations/view_successors.h"

#include "sql/catalog/sql_class.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/dml/row_changes.h"
#include "sql/sql.h"
#include "sql/states/view_engine.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

struct successor {
    const struct table *old;
    struct table *new;     /* the finished definition of the replacement view */
    uint64_t hidden_index; /* log index at which its hidden view was created; 0: there is none */
};

/* --- the definitions --- */

/* Whether the field has the same stored values and the same role in both tables. */
static bool keeps_field(const struct view_successors *s, const char *name)
{
    struct stored_index before = {0};
    struct stored_index after = {0};
    if (!table_find_field(s->removed, bytes_str(name), &before) ||
        !table_find_field(s->added, bytes_str(name), &after)) {
        return false;
    }
    return !sql_names_have(s->converted, name) &&
           table_field(s->removed, before).is_tag == table_field(s->added, after).is_tag &&
           (before.in_storage == 0) == (after.in_storage == 0);
}

/* Whether a tag stays primary or non-primary. That matters for a view with aggregate states, which
 * filters on primary tags when it computes a bucket, and on other tags when it is read. */
static bool keeps_primacy(const struct view_successors *s, const struct table *view,
                          const char *name)
{
    struct stored_index before = {0};
    struct stored_index after = {0};
    return !rollup_has_states(&view->declared.rollup) ||
           (table_find_field(s->removed, bytes_str(name), &before) &&
            table_find_field(s->added, bytes_str(name), &after) &&
            table_field(s->removed, before).is_key == table_field(s->added, after).is_key);
}

static bool check_fields(const struct view_successors *s, const struct table *view)
{
    struct sql_context *c = s->x->context;
    for (size_t i = 0; i < view->declared.dependency_count; i++) {
        const struct dependency *d = &view->declared.dependencies[i];
        if (d->relation_id == table_relation_id(s->removed) && d->field != NULL &&
            !(keeps_field(s, d->field) && keeps_primacy(s, view, d->field))) {
            sql_fail(c, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                     "cannot change how \"%s\" is stored, because a materialized view reads it",
                     d->field);
            sql_hint(c, "The time, the tags and the aggregated columns of a view keep their roles. "
                        "DROP MATERIALIZED VIEW removes the view with its frozen buckets.");
            return false;
        }
    }
    return true;
}

static bool check_view(const struct view_successors *s, const struct table *view)
{
    struct sql_context *c = s->x->context;
    if (sql_has_bucket_steps(s->x->transaction, view)) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "cannot rewrite table \"%s\", because this transaction has changed the buckets of "
                 "its materialized views",
                 s->removed->name);
        sql_hint(c, "Commit the transaction first, or change the table at its start.");
    }
    return !sql_failed(c) && check_fields(s, view);
}

bool view_successors_are_possible(struct sql_execution *x, const struct table *t)
{
    const struct catalog *catalog = x->context->catalog;
    struct tsdb_view *v = sql_transaction_own_view(x->transaction, x->context);
    if (v == NULL) {
        return false;
    }
    bool is_refused = false;
    bool has_new_level = false;
    bool has_frozen_level = false;
    const struct table *view = NULL;
    for (size_t place = 0; (view = sql_next_view_of(catalog, t, &place)) != NULL;) {
        is_refused |= sql_has_bucket_steps(x->transaction, view);
        if (table_is_history(view)) {
            has_new_level |= rollups_find(v->version->rollups, view->id) == NULL;
            has_frozen_level |= rollup_frozen_in(v, view) > INT64_MIN;
        }
    }
    sql_transaction_release(x->transaction, v);
    return !is_refused && !(has_new_level && has_frozen_level);
}

/* Locks a materialized view and closes it to other sessions. The user's right on the rewritten
 * table authorizes that. */
static bool close_view(const struct view_successors *s, const struct table *view)
{
    struct sql_execution *x = s->x;
    struct sql_statement_run *run = x->transaction->statement;
    const struct table *before = run->parent;
    run->parent = s->removed;
    bool ok = sql_relation_lock_both(x, view, NULL) &&
              sql_transaction_close_table(x->transaction, x->context, view);
    run->parent = before;
    return ok;
}

static void release_table(void *t)
{
    table_unref(t);
}

/* Builds the replacement for 'view'. 'parent' is the replacement of the view that it is stacked on,
 * or NULL. */
static void add_successor(struct view_successors *s, const struct table *view,
                          const struct table *parent)
{
    struct sql_execution *x = s->x;
    if (!check_view(s, view) || !close_view(s, view)) {
        return;
    }
    struct table *t = table_copy(view);
    sql_defer(x->context, release_table, t);
    struct rollup_definition *d = &t->declared.rollup;
    d->source_id = s->added->id;
    d->parent_id = parent != NULL ? parent->id : 0;
    for (size_t i = 0; i < d->measure_count; i++) {
        size_t place = table_place_of_id(s->removed, d->measures[i].column_id);
        place = table_find_column(s->added, bytes_str(s->removed->columns[place].name), place);
        d->measures[i].column_id = s->added->columns[place].id;
    }
    t->id = sql_relation_new_id(x, t->database);
    if (t->id != 0 && sql_relation_succeed(x, view, t)) {
        struct successor *item = sql_take(x->arena, sizeof *item);
        *item = (struct successor){.old = view, .new = t};
        sql_list_add(x->arena, &s->items, item);
    }
}

/* Adds replacements for the views that are stacked on 'parent', or that read the table directly if
 * 'parent' is NULL. */
static void add_readers(struct view_successors *s, const struct catalog *catalog,
                        const struct successor *parent)
{
    for (size_t i = 0; i < catalog_table_count(catalog) && !sql_failed(s->x->context); i++) {
        const struct table *view = catalog_table(catalog, i);
        const struct rollup_definition *d = &view->declared.rollup;
        if (table_is_rollup(view) && !table_is_history(view) && d->source_id == s->removed->id &&
            d->parent_id == (parent != NULL ? parent->old->id : 0)) {
            add_successor(s, view, parent != NULL ? parent->new : NULL);
        }
    }
}

bool view_successors_begin(struct view_successors *s)
{
    const struct catalog *catalog = s->x->context->catalog;
    if (s->removed == NULL) {
        return !sql_failed(s->x->context);
    }
    add_readers(s, catalog, NULL);
    for (uint32_t i = 0; i < s->items.count; i++) {
        add_readers(s, catalog, s->items.items[i]);
    }
    return !sql_failed(s->x->context);
}

/* --- the frozen buckets --- */

bool view_successors_need_copy(const struct view_successors *s)
{
    for (uint32_t i = 0; i < s->items.count; i++) {
        const struct successor *item = s->items.items[i];
        if (rollup_frozen_in(s->x->view, item->old) > INT64_MIN) {
            return true;
        }
    }
    return history_successors_need_copy(s);
}

/* Decides where each tag of a copied bucket's series comes from. A series keeps the tags that it
 * was created with, so a new tag gets its default even in a series that has only buckets. A tag
 * whose values come from the rows is null in such a series. */
static struct rollup_tag_source *tag_sources(const struct view_successors *s)
{
    struct rollup_tag_source *tags = sql_new(s->x->arena, s->added->tag_count, sizeof *tags);
    for (size_t i = 0; i < s->added->tag_count && !sql_failed(s->x->context); i++) {
        const char *name = s->added->tags[i].name;
        struct stored_index before = {0};
        tags[i].name = name;
        if (!table_find_field(s->removed, bytes_str(name), &before)) {
            tags[i].text = sql_tag_default(s->x->arena, s->x->view, s->added, i);
        } else if (keeps_field(s, name)) {
            tags[i].kept = &s->removed->tags[table_field(s->removed, before).place];
        }
    }
    return tags;
}

void view_successors_commit_apart(const struct bucket_writer *w, struct bytes change)
{
    const struct table *authority = w->owner;
    struct buf step = {0};
    struct buf steps = {0};
    definition_step_put(&step, &(struct definition_step){.database = bytes_str(w->view->database),
                                                         .table = bytes_str(authority->name),
                                                         .command = COMMAND_ROLLUP,
                                                         .body = change});
    transaction_put_step(&steps, &(struct step){STEP_DEFINITION, buf_bytes(&step)});
    sql_relation_commit_hidden(w->x, &steps);
    buf_deinit(&steps);
    buf_deinit(&step);
}

void view_successors_copy_buckets(const struct view_successors *s, const struct table *view,
                                  const struct table *hidden, const struct rollup_tag_source *tags,
                                  struct copy_pace *pace, struct bucket_converter *converter)
{
    struct sql_context *c = s->x->context;
    struct rollup_engine *engine = sql_view_engine_open(c->settings->io);
    struct rollup_copy *copy = rollup_copy_open(s->buckets != NULL ? s->buckets : s->x->view, view,
                                                tags, s->added->tag_count, engine);
    struct bucket_writer w = {.x = s->x,
                              .view = hidden,
                              .commit = view_successors_commit_apart,
                              .owner = s->removed,
                              .pace = pace};
    for (bool done = false; !done && sql_continue(c);) {
        struct bytes record = {0};
        struct err e;
        if (rollup_copy_next(copy, &record, &done, &e) != ERR_OK ||
            (converter != NULL && bucket_convert_record(converter, &record, &e) != ERR_OK)) {
            sql_fail_with(c, &e);
            break;
        }
        bucket_writer_put_record(&w, record);
    }
    view_successors_put_gaps(s, view, copy, &w, converter);
    bucket_writer_end(&w);
    rollup_copy_close(copy);
    sql_view_engine_close(engine);
}

/* A replacement view keeps the old retention cutoff, so that the remainder of an expired bucket
 * stays hidden. */
bool view_successors_copy(struct view_successors *s, struct copy_pace *pace)
{
    struct sql_execution *x = s->x;
    const struct rollup_tag_source *tags = tag_sources(s);
    for (uint32_t i = 0; i < s->items.count && !sql_failed(x->context); i++) {
        struct successor *item = s->items.items[i];
        const struct table *view = catalog_table_of_id(sql_view_catalog(x->view), item->old->id);
        if (view == NULL) {
            return sql_transaction_ask_rerun(x->transaction, x->context, "a view was dropped");
        }
        struct table *hidden = sql_relation_hidden_copy(item->new, true);
        if (hidden->retention_ms > 0) {
            hidden->time_floor = view->time_floor;
        }
        item->hidden_index = sql_relation_begin_hidden(x, hidden, s->removed);
        if (item->hidden_index != 0) {
            view_successors_copy_buckets(s, view, hidden, tags, pace, NULL);
        }
        table_unref(hidden);
    }
    if (!sql_failed(x->context) && history_successors_need_copy(s)) {
        history_successors_copy(s, tags, pace);
    }
    return !sql_failed(x->context);
}

bool view_successors_exchange(struct view_successors *s)
{
    struct sql_execution *x = s->x;
    for (uint32_t i = 0; i < s->items.count && !sql_failed(x->context); i++) {
        const struct successor *item = s->items.items[i];
        /* Identifies the hidden view; see table_exchange.h. */
        item->new->declared.closed_index = item->hidden_index;
        (void)sql_relation_exchange(x, item->old, item->new, s->removed->name);
    }
    if (s->items.count > 0 && !sql_failed(x->context) && x->row_count > 0) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "the materialized views of \"%.63s\" stay exact, but are slower until "
                           "their buckets are stored again. Frozen buckets are kept",
                           s->added->name);
    }
    return !sql_failed(x->context);
}
