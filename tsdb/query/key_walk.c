/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the sorted runs of a view's key indexes into one ordered stream of candidate rows. */
#include "tsdb/query/key_walk.h"

#include "base/mem.h"

struct key_walk {
    struct key_subject subject;
    struct key_indexes indexes;
    struct key_span *spans; /* the unread rest of each sorted run; none is empty */
    size_t span_count;
    bool descending;
    struct row_lookup *rows; /* NULL: no row was reread yet */
    struct buf key;
};

enum err_code key_walk_open(const struct key_subject *s, struct key_walk **out, struct err *e)
{
    *out = NULL;
    struct key_indexes indexes = {0};
    enum err_code code =
        key_is_indexable(s->table, s->fields) ? key_indexes_init(&indexes, s, e) : ERR_OK;
    if (code != ERR_OK || !indexes.is_complete) {
        return code;
    }
    size_t run_count = 0;
    for (size_t i = 0; i < indexes.count; i++) {
        run_count += key_index_run_count(indexes.uses[i].index);
    }
    struct key_walk *w = mem_zalloc(sizeof *w);
    w->subject = *s;
    w->indexes = indexes;
    w->spans = mem_array(run_count + 1, sizeof *w->spans);
    *out = w;
    return ERR_OK;
}

void key_walk_close(struct key_walk *w)
{
    if (w == NULL) {
        return;
    }
    key_indexes_deinit(&w->indexes);
    row_lookup_close(w->rows);
    buf_deinit(&w->key);
    mem_free(w->spans);
    mem_free(w);
}

size_t key_walk_row_count(const struct key_walk *w)
{
    size_t count = key_walk_null_count(w);
    for (size_t i = 0; i < w->indexes.count; i++) {
        count += key_index_entry_count(w->indexes.uses[i].index);
    }
    return count;
}

size_t key_walk_null_count(const struct key_walk *w)
{
    size_t count = 0;
    for (size_t i = 0; i < w->indexes.count; i++) {
        count += key_index_null_count(w->indexes.uses[i].index);
    }
    return count;
}

size_t key_walk_seek(struct key_walk *w, int64_t low, int64_t high, bool descending)
{
    size_t count = 0;
    w->span_count = 0;
    w->descending = descending;
    for (size_t i = 0; i < w->indexes.count && low <= high; i++) {
        const struct key_index *x = w->indexes.uses[i].index;
        for (size_t run = 0; run < key_index_run_count(x); run++) {
            struct key_span s = key_index_find(x, run, low, high);
            w->spans[w->span_count] = s;
            w->span_count += s.first < s.end ? 1 : 0;
            count += (size_t)(s.end - s.first);
        }
    }
    return count;
}

static struct key_entry head_of(const struct key_walk *w, size_t span)
{
    return w->descending ? w->spans[span].end[-1] : *w->spans[span].first;
}

static bool comes_before(const struct key_walk *w, struct key_entry a, struct key_entry b)
{
    return w->descending ? key_entry_is_before(b, a) : key_entry_is_before(a, b);
}

bool key_walk_next(struct key_walk *w, struct key_entry *out)
{
    if (w->span_count == 0) {
        return false;
    }
    *out = head_of(w, 0);
    for (size_t i = 1; i < w->span_count; i++) {
        if (comes_before(w, head_of(w, i), *out)) {
            *out = head_of(w, i);
        }
    }
    for (size_t i = w->span_count; i-- > 0;) {
        struct key_span *s = &w->spans[i];
        if (comes_before(w, *out, head_of(w, i))) {
            continue;
        }
        s->first += w->descending ? 0 : 1;
        s->end -= w->descending ? 1 : 0;
        if (s->first == s->end) {
            *s = w->spans[--w->span_count];
        }
    }
    return true;
}

static struct row_lookup *open_rows(const struct key_subject *s)
{
    uint32_t places[KEY_FIELDS_MAX];
    for (size_t i = 0; i < s->fields->count; i++) {
        places[i] = (uint32_t)s->fields->indexes[i].in_storage;
    }
    return row_lookup_open_columns(s->view, s->table, places, s->fields->count);
}

enum err_code key_walk_reread(struct key_walk *w, int64_t row_id, struct bytes *key, struct err *e)
{
    struct found_row row;
    if (w->rows == NULL) {
        w->rows = open_rows(&w->subject);
    }
    buf_reset(&w->key);
    enum err_code code = row_lookup_find_id(w->rows, row_id, &row, e);
    if (row.rows != NULL && key_of_found(w->subject.table, &row, w->subject.fields, &w->key) > 0) {
        buf_reset(&w->key);
    }
    *key = buf_bytes(&w->key);
    return code;
}
