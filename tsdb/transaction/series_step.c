/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/series_step.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/catalog/series.h"

static int compare_keys(const void *a, const void *b)
{
    const struct bytes *x = a;
    const struct bytes *y = b;
    if (x->size != y->size) {
        return x->size < y->size ? -1 : 1;
    }
    return x->size == 0 ? 0 : memcmp(x->data, y->data, x->size);
}

static void read_keys(struct series_step *s, struct bytes body, size_t count)
{
    s->keys = mem_array(count + 1, sizeof *s->keys);
    struct cursor c = cursor_of(body);
    for (size_t i = 0; i < count; i++) {
        bool found = transaction_next_key(&c, &s->keys[i]);
        CHECK(found);
    }
    qsort(s->keys, count, sizeof *s->keys, compare_keys);
    for (size_t i = 0; i < count; i++) {
        if (s->key_count == 0 || !bytes_equal(s->keys[s->key_count - 1], s->keys[i])) {
            s->keys[s->key_count++] = s->keys[i];
        }
    }
}

enum err_code series_step_init(struct series_step *s, const struct catalog *catalog,
                               const struct step *step, bool after_gaps, struct err *e)
{
    CHECK(step->kind != STEP_WRITE);
    *s = (struct series_step){0};
    if (step->kind > STEP_SET_TAGS) {
        return err_set(e, ERR_INVALID, "a step of the transaction is not supported");
    }
    struct series_change change;
    enum err_code code = transaction_read_change(step->body, &change, e);
    if (code == ERR_OK) {
        code = catalog_find(catalog, change.database, change.table, &s->table, e);
    }
    if (code == ERR_OK) {
        code = table_need_id(s->table, change.table_id, after_gaps, e);
    }
    if (code == ERR_OK && change.key_count > LIMIT_SERIES_MAX) {
        code = err_set(e, ERR_RANGE, "a step may name at most %d series", LIMIT_SERIES_MAX);
    }
    if (code == ERR_OK && step->kind == STEP_SET_TAGS) {
        code = change.all_series
                   ? err_set(e, ERR_INVALID, "a tag change must name its series")
                   : tag_values_init(&s->values, s->table, step->body, PB_SERIES_CHANGE_VALUES, e);
    }
    if (code == ERR_OK) {
        s->all_series = change.all_series;
        s->first = change.first;
        s->last = change.last;
        read_keys(s, step->body, change.key_count);
    }
    return code;
}

void series_step_deinit(struct series_step *s)
{
    tag_values_deinit(&s->values);
    mem_free(s->keys);
    *s = (struct series_step){0};
}

bool series_step_names(const struct series_step *s, struct bytes key)
{
    return s->all_series ||
           bsearch(&key, s->keys, s->key_count, sizeof *s->keys, compare_keys) != NULL;
}

static int compare_runs(const void *a, const void *b)
{
    const struct series_run *x = a;
    const struct series_run *y = b;
    return x->first < y->first ? -1 : x->first > y->first;
}

/* The ids of the named series, with neighbours joined. Returns the number of runs. */
static size_t find_runs(const struct series_step *s, uint64_t created_max, struct series_run *runs)
{
    size_t count = 0;
    for (size_t i = 0; i < s->key_count; i++) {
        const struct series *x =
            series_set_find(s->table->series, series_key_hash(s->keys[i]), s->keys[i]);
        if (x != NULL && x->index_created <= created_max) {
            runs[count++] = (struct series_run){x->id, x->id};
        }
    }
    qsort(runs, count, sizeof *runs, compare_runs);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && runs[kept - 1].last + 1 == runs[i].first) {
            runs[kept - 1].last = runs[i].last;
        } else {
            runs[kept++] = runs[i];
        }
    }
    return kept;
}

struct tombstones *series_step_hide(const struct series_step *s, struct tombstones *t,
                                    uint64_t index, uint64_t created_max)
{
    const struct series_set *set = s->table->series;
    struct series_run *runs = mem_array(s->key_count + 1, sizeof *runs);
    size_t count = find_runs(s, created_max, runs);
    if (s->all_series && series_set_count(set) > 0 &&
        series_set_at(set, 0)->index_created <= created_max) {
        runs[count++] = (struct series_run){1, UINT64_MAX};
    }
    struct hidden hidden = {index, s->first, s->last};
    struct tombstones *after =
        count == 0 ? tombstones_ref(t) : tombstones_with(t, s->table->id, &hidden, runs, count);
    mem_free(runs);
    return after;
}
