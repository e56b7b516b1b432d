/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up and counts rows by key, through the key indexes or by scanning. */
#include "tsdb/query/key_lookup.h"

#include "base/hash.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "tsdb/query/key_search.h"
#include "tsdb/query/key_walk.h"
#include "tsdb/view.h"

enum {
    /* Computing a struct frontier costs about as much as one search. */
    SEARCHES_BEFORE_FRONTIERS = 4,
    FRONTIERS_SIZE_MAX = 16 * LIMIT_MIB,
};

/* A cached result of key_search_distinct_after(): keys with these tags are known to be unique after
 * 'time'. */
struct frontier {
    struct frontier *next;
    int64_t time;
    size_t size;
    uint8_t tags[];
};

struct key_lookup {
    struct key_subject subject;
    struct key_fields fields;
    const struct key_condition *condition; /* may be NULL */
    bool has_begun;
    struct key_walk *walk;   /* NULL if the lookup scans instead of using indexes */
    struct row_lookup *rows; /* reads whole rows; opened on first use */
    struct buf key;
    size_t search_count; /* searches made by key_lookup_repeats() */
    struct frontier *frontiers;
    struct index_map by_tags;
    size_t frontiers_size;
};

struct key_lookup *key_lookup_open(const struct tsdb_view *v, const struct table *table,
                                   const struct key_fields *fields)
{
    struct key_lookup *l = mem_zalloc(sizeof *l);
    v = view_of_table(v, &table);
    l->fields = *fields;
    l->subject = (struct key_subject){.view = v, .table = table, .fields = &l->fields};
    return l;
}

void key_lookup_close(struct key_lookup *l)
{
    if (l != NULL) {
        key_walk_close(l->walk);
        row_lookup_close(l->rows);
        buf_deinit(&l->key);
        while (l->frontiers != NULL) {
            struct frontier *f = l->frontiers;
            l->frontiers = f->next;
            mem_free(f);
        }
        index_map_deinit(&l->by_tags);
        mem_free(l);
    }
}

void key_lookup_set_stop(struct key_lookup *l, struct scan_stop stop)
{
    l->subject.stop = stop;
}

void key_lookup_set_condition(struct key_lookup *l, const struct key_condition *condition)
{
    l->condition = condition;
}

/* Decides between indexes and a scan for the next key. */
static enum err_code begin(struct key_lookup *l, struct err *e)
{
    if (!l->has_begun && key_indexes_defer(&l->subject)) {
        return ERR_OK;
    }
    enum err_code code = l->has_begun ? ERR_OK : key_walk_open(&l->subject, &l->walk, e);
    l->has_begun = code == ERR_OK;
    return code;
}

/* Positions the walk at a key. It visits the newest rows first, because older rows are more often
 * deleted. */
static enum err_code seek(struct key_lookup *l, struct bytes key, struct err *e)
{
    int64_t code = key_code(l->subject.table, &l->fields, key);
    size_t count = 0;
    return key_walk_seek(l->walk, (struct key_range){code, code, true}, &count, e);
}

static enum err_code search(struct key_lookup *l, struct bytes key, size_t limit,
                            struct key_matches *out, struct err *e)
{
    const struct key_subject *s = &l->subject;
    return key_search_run(
        &(struct key_search){s->view, s->table, s->fields, key, limit, s->stop, l->condition}, out,
        e);
}

static struct row_lookup *need_rows(struct key_lookup *l)
{
    if (l->rows == NULL) {
        l->rows = row_lookup_open(l->subject.view, l->subject.table, true);
    }
    return l->rows;
}

static bool has_key(struct key_lookup *l, const struct found_row *row, struct bytes key)
{
    return key_matches_found(l->subject.table, row, &l->fields, l->condition, key, &l->key);
}

/* Walks on to the next row with the key. out->rows NULL: there is none. */
static enum err_code find_next(struct key_lookup *l, struct bytes key, struct found_row *out,
                               struct err *e)
{
    enum err_code code = ERR_OK;
    *out = (struct found_row){0};
    while (code == ERR_OK && out->rows == NULL) {
        const struct key_entry *candidate = NULL;
        code = key_walk_next(l->walk, &candidate, e);
        if (candidate == NULL) {
            break;
        }
        code = row_lookup_find_id(need_rows(l), candidate->row_id, out, e);
        if (out->rows != NULL && !has_key(l, out, key)) {
            *out = (struct found_row){0};
        }
    }
    return code;
}

static enum err_code count_whole_rows(struct key_lookup *l, struct bytes key, size_t limit,
                                      size_t *count, struct err *e)
{
    for (; *count < limit; ++*count) {
        struct found_row row;
        enum err_code code = find_next(l, key, &row, e);
        if (code != ERR_OK || row.rows == NULL) {
            return code;
        }
    }
    return ERR_OK;
}

static enum err_code count_key(struct key_lookup *l, struct bytes key, size_t limit, size_t *count,
                               struct err *e)
{
    enum err_code code = ERR_OK;
    if (l->walk == NULL) {
        struct key_matches matches;
        code = search(l, key, limit, &matches, e);
        *count = matches.count;
        return code;
    }
    code = seek(l, key, e);
    if (code == ERR_OK && l->condition != NULL) {
        return count_whole_rows(l, key, limit, count, e);
    }
    while (code == ERR_OK && *count < limit) {
        const struct key_entry *candidate = NULL;
        code = key_walk_next(l->walk, &candidate, e);
        if (candidate == NULL) {
            break;
        }
        struct bytes found;
        code = key_walk_reread(l->walk, candidate->row_id, &found, e);
        *count += bytes_equal(found, key) ? 1 : 0;
    }
    return code;
}

enum err_code key_lookup_count(struct key_lookup *l, struct bytes key, size_t limit, size_t *count,
                               struct err *e)
{
    *count = 0;
    enum err_code code = begin(l, e);
    return code == ERR_OK && limit > 0 ? count_key(l, key, limit, count, e) : code;
}

/* Puts the tags of the key into l->key. Returns its time, or INT64_MIN if it has none. */
static int64_t split_key(struct key_lookup *l, struct bytes key)
{
    int64_t time = INT64_MIN;
    struct cursor in = cursor_of(key);
    buf_reset(&l->key);
    for (size_t i = 0; i < l->fields.count; i++) {
        struct table_field field = table_field(l->subject.table, l->fields.indexes[i]);
        const uint8_t *start = in.data;
        if (value_is_long(field.type)) {
            (void)key_next_long(&in);
        } else {
            uint64_t word = key_next_word(&in, field.type);
            if (!field.is_tag && field.place == 0) {
                time = (int64_t)word;
            }
        }
        buf_put(&l->key, start, field.is_tag ? (size_t)(in.data - start) : 0);
    }
    return time;
}

static bool has_tags(const void *item, const void *tags)
{
    const struct frontier *f = item;
    return bytes_equal(bytes_of(f->tags, f->size), *(const struct bytes *)tags);
}

/* Returns whether the key's time is past the point after which keys with its tags are known to be
 * unique, so that no search is needed. This holds for all keys of a bulk load in time order. */
static bool is_beyond_frontier(struct key_lookup *l, struct bytes key)
{
    int64_t time = split_key(l, key);
    struct bytes tags = buf_bytes(&l->key);
    uint64_t hash = hash64(tags);
    struct frontier *f = index_map_find(&l->by_tags, hash, has_tags, &tags);
    if (f == NULL && l->frontiers_size < FRONTIERS_SIZE_MAX) {
        const struct key_subject *s = &l->subject;
        f = mem_alloc(sizeof *f + tags.size);
        f->next = l->frontiers;
        f->time = key_search_distinct_after(
            &(struct key_search){s->view, s->table, s->fields, key, 1, s->stop, NULL});
        f->size = tags.size;
        if (tags.size > 0) {
            memcpy(f->tags, tags.data, tags.size);
        }
        l->frontiers = f;
        l->frontiers_size += sizeof *f + tags.size;
        index_map_put(&l->by_tags, hash, f);
    }
    return f != NULL && time > f->time;
}

enum err_code key_lookup_repeats(struct key_lookup *l, struct bytes key, bool *repeats,
                                 struct err *e)
{
    size_t count = 0;
    enum err_code code = begin(l, e);
    bool is_possible = true;
    if (l->walk != NULL) {
        code = seek(l, key, e);
        for (int i = 0; i < 2 && code == ERR_OK && is_possible; i++) {
            const struct key_entry *candidate = NULL;
            code = key_walk_next(l->walk, &candidate, e);
            is_possible = candidate != NULL;
        }
    } else if (code == ERR_OK && l->has_begun && ++l->search_count > SEARCHES_BEFORE_FRONTIERS) {
        is_possible = !is_beyond_frontier(l, key);
    }
    if (code == ERR_OK && is_possible) {
        code = count_key(l, key, 2, &count, e);
    }
    *repeats = count == 2;
    return code;
}

/* Among a hypertable's rows with the same time, advances to the first that has the key. */
static void pick_row(struct key_lookup *l, struct bytes key, struct found_row *row)
{
    while (row->count > 1 && !has_key(l, row, key)) {
        row->at++;
        row->count--;
    }
}

enum err_code key_lookup_find(struct key_lookup *l, struct bytes key, struct found_row *out,
                              struct err *e)
{
    *out = (struct found_row){0};
    enum err_code code = begin(l, e);
    if (code != ERR_OK) {
        return code;
    }
    if (l->walk != NULL) {
        code = seek(l, key, e);
        return code == ERR_OK ? find_next(l, key, out, e) : code;
    }
    struct key_matches matches;
    code = search(l, key, 1, &matches, e);
    if (code != ERR_OK || matches.count == 0) {
        return code;
    }
    code = row_lookup_find(need_rows(l), matches.series->key, matches.time, matches.time, out, e);
    pick_row(l, key, out);
    return code;
}
