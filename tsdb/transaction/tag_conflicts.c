/* SPDX-License-Identifier: Apache-2.0 */
/* Finds changed tags in the series that a transaction deletes from. */
#include "tsdb/catalog/series.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/transaction/conflicts.h"
#include "tsdb/transaction/row_step.h"
#include "tsdb/view.h"

/* One table in both views. */
struct comparison {
    const struct conflict_search *search; /* it has no views on the apply lane */
    const struct table *before;
    const struct table *now;
};

/* Returns false if no tag of the table has changed. 't' may be NULL. */
static bool begin(struct comparison *c, const struct table *t)
{
    const struct conflict_search *q = c->search;
    if (q->before == NULL) {
        c->now = t;
        return t != NULL && series_set_retagged_index(t->series) > q->snapshot;
    }
    c->before = t != NULL ? catalog_version(q->before->version->catalog, t) : NULL;
    c->now = t != NULL ? catalog_version(q->now->version->catalog, t) : NULL;
    return c->before != NULL && c->now != NULL &&
           series_set_retagged_index(c->now->series) > q->before->index;
}

static enum err_code refuse(const struct comparison *c, struct err *e)
{
    return err_set(e, ERR_STATE, "a concurrent transaction has changed tags of table \"%s\"",
                   c->now->name);
}

static enum err_code check_key(const struct comparison *c, struct bytes key, struct err *e)
{
    const struct conflict_search *q = c->search;
    if (q->before == NULL) { /* the series that the steps name have woken */
        const struct series *s = series_set_find(c->now->series, series_key_hash(key), key);
        return s != NULL && series_retagged_index(s, UINT64_MAX) > q->snapshot ? refuse(c, e)
                                                                               : ERR_OK;
    }
    const struct series *before = NULL;
    const struct series *now = NULL;
    enum err_code code = view_find_series(q->before, c->before, key, &before, e);
    if (code == ERR_OK) {
        code = view_find_series(q->now, c->now, key, &now, e);
    }
    bool differs =
        code == ERR_OK && before != NULL && now != NULL &&
        !bytes_equal(series_tags(before, q->before->index), series_tags(now, q->now->index));
    return differs ? refuse(c, e) : code;
}

static enum err_code check_rows(const struct comparison *c, const struct catalog *catalog,
                                const struct step *step, struct err *e)
{
    struct row_step rows = {0};
    enum err_code code = row_step_read(&rows, catalog, step, c->search->before == NULL, e);
    for (size_t i = 0; code == ERR_OK && i < rows.old.series_count; i++) {
        code = rows.old.series[i].used ? check_key(c, rows.old.series[i].key, e) : ERR_OK;
    }
    row_step_deinit(&rows);
    return code;
}

/* Ids stand for very many ended series, so any change in the table counts for them. */
static enum err_code check_selected(const struct comparison *c, const struct logged_effect *x,
                                    bool (*next_key)(struct cursor *, struct bytes *),
                                    struct err *e)
{
    enum err_code code = x->series == SERIES_BY_IDS ? refuse(c, e) : ERR_OK;
    struct cursor in = cursor_of(x->body);
    for (struct bytes key; code == ERR_OK && next_key(&in, &key);) {
        code = check_key(c, key, e);
    }
    return code;
}

static enum err_code check_effect(struct comparison *c, const struct catalog *catalog,
                                  const struct logged_effect *x, struct err *e)
{
    const struct table *t = logged_effect_table(x, catalog);
    switch (x->kind) {
    case EFFECT_REMOVE:
        return begin(c, t) ? check_rows(c, catalog, &x->step, e) : ERR_OK;
    case EFFECT_DELETE_RANGE:
        return begin(c, t) ? check_selected(c, x, transaction_next_key, e) : ERR_OK;
    case EFFECT_BUCKETS:
        t = t != NULL ? catalog_table_of_id(catalog, t->declared.rollup.source_id) : NULL;
        return x->action == ROLLUP_DELETE && begin(c, t)
                   ? check_selected(c, x, rollup_change_next_key, e)
                   : ERR_OK;
    case EFFECT_INSERT:
    case EFFECT_UPDATE:
    case EFFECT_RETAG:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
    return ERR_OK;
}

static enum err_code check_steps(const struct conflict_search *q, const struct catalog *catalog,
                                 uint64_t index, struct err *e)
{
    struct step_walk walk = step_walk_begin(catalog, NULL, index);
    walk.is_lenient = true;
    struct effect_reader r = effect_reader_of_steps(q->steps);
    r.walk = &walk;
    struct comparison c = {.search = q};
    enum err_code code = ERR_OK;
    for (struct logged_effect x; code == ERR_OK && effect_reader_next(&r, &x);) {
        code = check_effect(&c, walk.catalog, &x, e);
    }
    step_walk_end(&walk);
    return code;
}

enum err_code conflicts_check_deleted_tags(const struct conflict_search *q, struct err *e)
{
    return check_steps(q, q->catalog != NULL ? q->catalog : q->now->version->catalog, q->now->index,
                       e);
}

enum err_code conflicts_check_retagged(const struct catalog *catalog, struct bytes steps,
                                       uint64_t snapshot, uint64_t index, struct err *e)
{
    return check_steps(&(struct conflict_search){.steps = steps, .snapshot = snapshot}, catalog,
                       index, e);
}
