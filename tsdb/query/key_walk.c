/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a view's key indexes as one ordered stream of candidate rows, and recovers from bad
 * pages. */
#include "tsdb/query/key_walk.h"

#include "base/mem.h"
#include "tsdb/store/key_file.h"
#include "tsdb/view.h"

struct key_walk {
    struct key_subject subject;
    struct key_indexes indexes;
    struct key_merge merge;
    struct key_range range;
    size_t count; /* upper bound on the candidates in 'range' */
    struct key_entry last;
    bool has_last; /* the caller has got the candidates up to 'last' */
    size_t rebuilds_left;
    struct row_lookup *rows; /* NULL: no row was reread yet */
    struct buf key;
};

static void merge_indexes(struct key_walk *w)
{
    for (size_t i = 0; i < w->indexes.count; i++) {
        key_merge_add(&w->merge, w->indexes.uses[i].index);
    }
}

enum err_code key_walk_open(const struct key_subject *s, struct key_walk **out, struct err *e)
{
    *out = NULL;
    struct key_indexes indexes = {0};
    enum err_code code =
        key_is_indexable(s->table, s->fields) ? key_indexes_init(&indexes, s, e) : ERR_OK;
    if (code != ERR_OK || !indexes.is_complete) {
        return code;
    }
    struct key_walk *w = mem_zalloc(sizeof *w);
    w->subject = *s;
    w->indexes = indexes;
    w->rebuilds_left = indexes.count;
    merge_indexes(w);
    *out = w;
    return ERR_OK;
}

void key_walk_close(struct key_walk *w)
{
    if (w == NULL) {
        return;
    }
    key_merge_deinit(&w->merge);
    key_indexes_deinit(&w->indexes);
    row_lookup_close(w->rows);
    buf_deinit(&w->key);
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

/* Replaces the index whose page has failed with the error 'e', and seeks the range again. */
static enum err_code rebuild(struct key_walk *w, struct err *e)
{
    key_merge_deinit(&w->merge);
    key_indexes_deinit(&w->indexes);
    while (w->rebuilds_left > 0) {
        w->rebuilds_left--;
        const struct err cause = *e;
        enum err_code code = key_indexes_init(&w->indexes, &w->subject, e);
        if (code != ERR_OK) {
            return code;
        }
        if (!w->indexes.is_complete) {
            *e = cause;
            return ERR_IO;
        }
        merge_indexes(w);
        if (key_merge_seek(&w->merge, w->range, &w->count, e) == ERR_OK) {
            return ERR_OK;
        }
        key_merge_deinit(&w->merge);
        key_indexes_deinit(&w->indexes);
    }
    key_space_pause(key_cache_space(w->subject.view->key_cache), e);
    return ERR_IO;
}

/* A failed walk has no indexes, and must not pass for an empty one. */
static enum err_code fail_again(const struct key_walk *w, struct err *e)
{
    return err_set(e, ERR_IO, "could not read an index of table \"%s\": retry the statement",
                   w->subject.table->name);
}

enum err_code key_walk_seek(struct key_walk *w, struct key_range range, size_t *count,
                            struct err *e)
{
    *count = 0;
    if (!w->indexes.is_complete) {
        return fail_again(w, e);
    }
    w->range = range;
    w->has_last = false;
    enum err_code code =
        key_merge_seek(&w->merge, range, &w->count, e) == ERR_OK ? ERR_OK : rebuild(w, e);
    *count = w->count;
    return code;
}

enum err_code key_walk_next(struct key_walk *w, const struct key_entry **out, struct err *e)
{
    *out = NULL;
    enum err_code code = w->indexes.is_complete ? ERR_OK : fail_again(w, e);
    while (code == ERR_OK && *out == NULL) {
        const struct key_entry *entry = NULL;
        if (key_merge_next(&w->merge, &entry, e) != ERR_OK) {
            code = rebuild(w, e);
        } else if (entry == NULL) {
            break;
        } else if (!w->has_last || key_range_is_before(&w->range, w->last, *entry)) {
            w->last = *entry;
            w->has_last = true;
            *out = &w->last;
        }
    }
    return code;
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
