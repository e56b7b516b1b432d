/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the label indexes of an ended file in one pass, and caches them. */
#include "tsdb/metrics/ended_labels.h"

#include <stdlib.h>

#include "base/check.h"

static bool has_text(const void *value, const void *text)
{
    return bytes_equal(((const struct ended_value *)value)->text, *(const struct bytes *)text);
}

const struct ended_value *ended_label_find(const struct ended_label *x, struct bytes text)
{
    return index_map_find(&x->values, hash64(text), has_text, &text);
}

void ended_label_locate(const struct ended_label *x, uint32_t record, struct ended_place *place)
{
    CHECK(record <= x->record_count);
    while (x->page_ends[place->page] < record) {
        place->page++;
    }
    place->slot = record - 1 - (place->page > 0 ? x->page_ends[place->page - 1] : 0);
}

/* --- building --- */

static struct ended_value *put_value(struct ended_label *x, struct bytes text)
{
    if (x->recent != NULL && bytes_equal(x->recent->text, text)) {
        return x->recent;
    }
    uint64_t hash = hash64(text);
    struct ended_value *v = index_map_find(&x->values, hash, has_text, &text);
    if (v == NULL) {
        v = arena_take(&x->arena, sizeof *v);
        *v = (struct ended_value){arena_copy(&x->arena, text), INT64_MAX, INT64_MIN, .last = 0};
        x->sorted = (struct ended_value **)mem_grow((void *)x->sorted, &x->sorted_capacity,
                                                    x->values.count + 1, sizeof(void *));
        x->sorted[x->values.count] = v;
        index_map_put(&x->values, hash, v);
    }
    x->recent = v;
    return v;
}

/* 'text' is the record's value of the label, or NULL if its labels are invalid. */
static void add_record(struct ended_label *x, const struct ended_record *r, size_t page,
                       const struct bytes *text)
{
    while (x->page_count <= page) {
        x->page_ends = mem_grow(x->page_ends, &x->page_capacity, page + 1, sizeof *x->page_ends);
        x->page_ends[x->page_count++] = x->record_count;
    }
    x->page_ends[page] = ++x->record_count;
    if (text != NULL && text->size == 0) {
        return;
    }
    struct ended_value *v = text != NULL ? put_value(x, *text) : &x->malformed;
    x->before = mem_grow(x->before, &x->record_capacity, x->record_count + 1, sizeof *x->before);
    x->before[x->record_count] = v->last;
    v->last = x->record_count;
    if (v->newest == 0 || r->time_last > v->time_last) {
        v->newest = x->record_count;
        v->series_id = r->id;
        v->series_hash = series_key_hash(r->key);
    }
    v->time_first = r->time_first < v->time_first ? r->time_first : v->time_first;
    v->time_last = r->time_last > v->time_last ? r->time_last : v->time_last;
}

static bool parse_key(const struct ended_labels *l, struct bytes key, struct metric_labels *out)
{
    struct bytes tags[METRIC_TAG_COUNT] = {0};
    struct cursor in = cursor_of(key);
    uint32_t id = 0;
    for (struct bytes value; tags_next(&in, &id, &value);) {
        for (size_t tag = 0; tag < METRIC_TAG_COUNT; tag++) {
            if (l->tag_ids[tag] == id) {
                tags[tag] = value;
            }
        }
    }
    struct err e;
    return metric_labels_from_tags(out, tags, &e) == ERR_OK;
}

static struct bytes value_of(const struct metric_labels *labels, struct bytes name,
                             struct buf *room)
{
    if (name.size > 0) {
        return metric_labels_get(labels, name);
    }
    buf_reset(room);
    for (size_t i = 0; i < labels->count; i++) {
        buf_put_blob(room, labels->items[i].name);
    }
    return buf_bytes(room);
}

static bool is_of_chosen_metric(const struct ended_scan *scan, const struct metric_labels *labels)
{
    struct bytes metric = metric_labels_get(labels, bytes_str("__name__"));
    bool is_chosen = scan->choice.value_count == 0;
    for (size_t i = 0; i < scan->choice.value_count && !is_chosen; i++) {
        is_chosen = bytes_equal(scan->choice.values[i], metric);
    }
    return is_chosen;
}

static int compare_series_ids(const void *a, const void *b)
{
    uint64_t x = (*(const struct ended_value *const *)a)->series_id;
    uint64_t y = (*(const struct ended_value *const *)b)->series_id;
    return (x > y) - (x < y);
}

static void fill(const struct ended_labels *l, struct ended_scan *scan)
{
    struct metric_labels labels = {0};
    struct buf room = {0};
    for (struct ended_place place; l->count > 0 && ended_scan_next_record(scan, &place);) {
        bool is_valid = parse_key(l, scan->record.key, &labels);
        bool is_chosen = is_valid && is_of_chosen_metric(scan, &labels);
        for (size_t i = 0; i < l->count; i++) {
            const struct bytes text =
                is_chosen ? value_of(&labels, l->names[i], &room) : (struct bytes){0};
            add_record(l->indexes[i], &scan->record, place.page, is_valid ? &text : NULL);
        }
    }
    buf_deinit(&room);
    metric_labels_deinit(&labels);
}

/* --- the cache --- */

static void free_index(struct cached *cached)
{
    struct ended_label *x = (struct ended_label *)cached;
    index_map_deinit(&x->values);
    arena_deinit(&x->arena);
    mem_free((void *)x->sorted);
    mem_free(x->before);
    mem_free(x->page_ends);
    mem_free(x);
}

/* A hash of all that the index depends on takes the place of the offset and the variant. */
static struct cache_key key_of(struct cache_key key, const struct ended_labels *l,
                               const struct series_choice *choice, struct bytes name)
{
    struct hash128 hash = hash128_chain(hash128(bytes_of(l->tag_ids, sizeof l->tag_ids)), name);
    for (size_t i = 0; i < choice->value_count; i++) {
        hash = hash128_chain(hash, choice->values[i]);
    }
    key.offset = hash.low;
    key.variant = hash.high;
    return key;
}

enum err_code ended_labels_load(struct ended_labels *l, struct ended_scan *scan, struct err *e)
{
    CHECK(ended_scan_reads_files(scan));
    const struct part *part = ended_scan_part(scan);
    const struct part_indexes *blocks = part != NULL ? part_indexes(part) : NULL;
    const struct part_file file = blocks != NULL ? *blocks->own.file : (struct part_file){0};
    struct ended_labels missing = *l;
    missing.count = 0;
    for (size_t i = 0; i < l->count; i++) {
        const struct cache_key key = key_of(file.key, l, &scan->choice, l->names[i]);
        l->indexes[i] = (struct ended_label *)part_cache_find(file.cache, &key);
        if (l->indexes[i] == NULL) {
            l->indexes[i] = mem_zalloc(sizeof(struct ended_label));
            l->indexes[i]->cached = (struct cached){.key = key, .release = free_index};
            missing.names[missing.count] = l->names[i];
            missing.indexes[missing.count++] = l->indexes[i];
        }
    }
    fill(&missing, scan);
    enum err_code code = ended_scan_end(scan, e);
    for (size_t i = 0; i < missing.count; i++) {
        struct ended_label *x = missing.indexes[i];
        if (x->values.count > 1) {
            qsort((void *)x->sorted, x->values.count, sizeof(void *), compare_series_ids);
        }
        x->cached.size = sizeof *x + x->arena.size + x->values.size +
                         (x->sorted_capacity * sizeof(void *)) +
                         ((x->record_capacity + x->page_capacity) * sizeof(uint32_t));
        part_cache_put(code == ERR_OK ? file.cache : NULL, &x->cached);
    }
    return code;
}

void ended_labels_release(struct ended_labels *l)
{
    for (size_t i = 0; i < l->count; i++) {
        cached_unref((struct cached *)l->indexes[i]);
        l->indexes[i] = NULL;
    }
}
