/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, fetches and searches the summary of a cold part: its index page heads and its
 * delta-encoded series ids. */
#include "tsdb/store/part_summary.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "io/content_hash.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/cold/cold_file.h"

#define SUMMARY_MAGIC UINT32_C(0x55534d54) /* "TMSU" */

enum { SUMMARY_VERSION = 1, MARK_DISTANCE = 32 };

/* A seek point in the delta-encoded list of series ids, one for every MARK_DISTANCE series. It has
 * nothing to do with deletes. */
struct seek_mark {
    uint64_t id;
    size_t next_at; /* offset of the delta to the next id */
};

/* --- encoding --- */

struct id_list {
    uint64_t *items;
    size_t count;
    size_t capacity;
};

static void add_id(struct id_list *l, uint64_t id)
{
    if (l->count == 0 || l->items[l->count - 1] != id) {
        l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
        l->items[l->count++] = id;
    }
}

static enum err_code add_ids_of_rows(struct id_list *l, const struct block_input *in, struct err *e)
{
    /* No column is decoded, so any table will do that allows equal times. */
    const struct table table = {.declared.kind = TABLE_HYPERTABLE};
    struct shared_rows shared = {0};
    rows_init(&shared.rows, &table, NULL, 0);
    enum err_code code = shared_block_decode(in, &shared, e);
    for (size_t i = 0; code == ERR_OK && i < shared.rows.count; i++) {
        add_id(l, shared.series_ids[i]);
    }
    shared_rows_deinit(&shared);
    return code;
}

static enum err_code add_shared_ids(struct id_list *l, const struct part_file *file,
                                    const struct part_block *b, struct err *e)
{
    struct buf scratch = {0};
    struct block_reader r;
    struct block_header h;
    struct block_column *columns = NULL;
    struct bundle *bundle = NULL;
    const struct block_input in = part_block_input(&r, file, b, &scratch);
    enum err_code code = part_open_block(&in, b, false, &h, &columns, e);
    if (code == ERR_OK) {
        code = bundle_is_one(&h, columns) ? bundle_open(&in, &h, columns, &bundle, e)
                                          : add_ids_of_rows(l, &in, e);
    }
    for (size_t i = 0; bundle != NULL && i < h.row_count; i++) {
        add_id(l, bundle_series_at(bundle, i));
    }
    bundle_close(bundle);
    mem_free(columns);
    buf_deinit(&scratch);
    return code;
}

static enum err_code add_ids(struct id_list *l, const struct part_index *x, struct err *e)
{
    struct index_cursor cursor = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < x->count && code == ERR_OK; i++) {
        struct part_block b;
        code = part_index_item(x, &cursor, i, &b, e);
        if (code == ERR_OK && b.table_id != 0) {
            code = add_shared_ids(l, x->file, &b, e);
        } else if (code == ERR_OK) {
            add_id(l, b.series_id);
        }
    }
    index_cursor_deinit(&cursor);
    return code;
}

static void put_ids(struct id_list *l, struct buf *out)
{
    if (l->count > 1) {
        qsort(l->items, l->count, sizeof *l->items, sorted_compare_u64);
    }
    size_t count = 0;
    for (size_t i = 0; i < l->count; i++) {
        if (count == 0 || l->items[count - 1] != l->items[i]) {
            l->items[count++] = l->items[i];
        }
    }
    buf_put_varint(out, count);
    for (size_t i = 0; i < count; i++) {
        buf_put_varint(out, l->items[i] - (i == 0 ? 0 : l->items[i - 1]));
    }
}

enum err_code part_summary_encode(struct part *p, struct buf *out, struct err *e)
{
    const struct part_indexes *x = part_indexes(p);
    CHECK(x != NULL);
    struct id_list ids = {0};
    enum err_code code = add_ids(&ids, &x->own, e);
    if (code == ERR_OK) {
        code = add_ids(&ids, &x->shared, e);
    }
    if (code == ERR_OK) {
        buf_put_u32(out, SUMMARY_MAGIC);
        buf_put_u16(out, SUMMARY_VERSION);
        buf_put_u16(out, x->version);
        buf_put_varint(out, x->own.offset);
        part_index_put_heads(&x->own, out);
        part_index_put_heads(&x->shared, out);
        put_ids(&ids, out);
    }
    mem_free(ids.items);
    return code;
}

/* --- decoding --- */

static void release_summary(struct cached *cached)
{
    struct part_summary *s = (struct part_summary *)cached;
    file_close(s->file.file);
    part_index_deinit(&s->indexes.own);
    part_index_deinit(&s->indexes.shared);
    mem_free(s->differences);
    mem_free(s->marks);
    mem_free(s);
}

static size_t count_marks(const struct part_summary *s)
{
    return (s->series_count + MARK_DISTANCE - 1) / MARK_DISTANCE;
}

static void take_ids(struct part_summary *s, struct cursor *in)
{
    uint64_t count = cursor_varint(in);
    if (in->bad || count == 0 || count > in->size) {
        in->bad = true;
        return;
    }
    s->series_count = (size_t)count;
    s->differences_size = in->size;
    s->differences = memcpy(mem_alloc(in->size), in->data, in->size);
    s->marks = mem_array(count_marks(s), sizeof *s->marks);
    uint64_t id = 0;
    for (size_t i = 0; i < count && !in->bad; i++) {
        uint64_t next = id + cursor_varint(in);
        in->bad = in->bad || (i > 0 && next <= id);
        id = next;
        if (i % MARK_DISTANCE == 0) {
            s->marks[i / MARK_DISTANCE] = (struct seek_mark){id, s->differences_size - in->size};
        }
    }
}

static void take_indexes(struct part_summary *s, uint64_t part_size, struct cursor *in)
{
    struct part_indexes *x = &s->indexes;
    x->own = (struct part_index){.file = &s->file,
                                 .offset = cursor_varint(in),
                                 .item_size = PART_INDEX_ITEM_SIZE,
                                 .has_equal_times = x->version >= PART_VERSION_EQUAL_TIMES};
    part_index_take_heads(&x->own, in);
    x->shared = (struct part_index){.file = &s->file,
                                    .offset = x->own.offset + x->own.count * PART_INDEX_ITEM_SIZE,
                                    .item_size = PART_SHARED_ITEM_SIZE};
    part_index_take_heads(&x->shared, in);
    uint64_t end = x->shared.offset + x->shared.count * PART_SHARED_ITEM_SIZE;
    in->bad = in->bad || x->own.offset < PART_HEADER_SIZE || x->own.offset > part_size ||
              end + PART_FOOTER_SIZE != part_size;
}

enum err_code part_summary_decode(struct bytes encoded, uint64_t part_size,
                                  struct part_summary **out, struct err *e)
{
    *out = NULL;
    struct cursor in = cursor_of(encoded);
    bool is_summary = cursor_u32(&in) == SUMMARY_MAGIC;
    unsigned version = cursor_u16(&in);
    uint16_t part_version = cursor_u16(&in);
    if (is_summary && !in.bad &&
        (version != SUMMARY_VERSION || part_version < PART_VERSION ||
         part_version > PART_VERSION_TEXT)) {
        return err_set(e, ERR_UNSUPPORTED,
                       "a cold part has summary version %u and part version %u, which this program "
                       "does not know; upgrade it",
                       version, part_version);
    }
    struct part_summary *s = mem_zalloc(sizeof *s);
    s->indexes.version = part_version;
    take_indexes(s, part_size, &in);
    take_ids(s, &in);
    if (!is_summary || !cursor_done(&in)) {
        release_summary(&s->cached);
        return err_set(e, ERR_CORRUPT, "the summary is malformed");
    }
    s->cached.size = sizeof *s + part_index_size(&s->indexes.own) +
                     part_index_size(&s->indexes.shared) + s->differences_size +
                     count_marks(s) * sizeof *s->marks;
    s->cached.release = release_summary;
    atomic_init(&s->cached.references, 1);
    *out = s;
    return ERR_OK;
}

uint64_t part_summary_seek(const struct part_summary *s, uint64_t series_id)
{
    size_t count = count_marks(s);
    size_t at = sorted_place(s->marks, count, SORTED_BY(struct seek_mark, id), series_id);
    if (at == 0 || (at < count && s->marks[at].id == series_id)) {
        return s->marks[at].id;
    }
    const struct seek_mark *mark = &s->marks[at - 1];
    struct cursor in =
        cursor_of(bytes_of(s->differences + mark->next_at, s->differences_size - mark->next_at));
    uint64_t id = mark->id;
    while (id < series_id && in.size > 0) {
        id += cursor_varint(&in);
    }
    return id >= series_id ? id : UINT64_MAX;
}

bool part_summary_lists(const struct part_summary *s, uint64_t series_id)
{
    return series_id != UINT64_MAX && part_summary_seek(s, series_id) == series_id;
}

/* --- opening --- */

/* The summary's cache key uses offset 0, which no block or index page has. */
static struct cache_key key_of(const struct cold_location *l)
{
    return (struct cache_key){.part = l->key.hash, .reopened = l->key.random | UINT64_C(1) << 63};
}

static enum err_code read_checked(struct file *f, const struct cold_location *l, uint8_t *dst,
                                  struct err *e)
{
    enum err_code code = file_read_exact(f, 0, dst, l->summary_size, e);
    if (code != ERR_OK) {
        return code;
    }
    struct content_hash h = {0};
    content_hash_add(&h, bytes_of(dst, l->summary_size));
    bool is_right = hash128_equal(content_hash_end(&h), l->summary_hash);
    content_hash_deinit(&h);
    if (is_right) {
        return ERR_OK;
    }
    char key[COLD_KEY_TEXT_SIZE];
    cold_key_text(&l->key, key);
    return err_set(e, ERR_CORRUPT, "checksum mismatch in %s/summary", key);
}

static enum err_code fetch(const struct part *p, struct part_summary **out, struct err *e)
{
    const struct cold_location *l = part_location(p);
    struct file *f = cold_file_open_summary(part_store(p), l);
    uint8_t *bytes = mem_alloc(l->summary_size);
    enum err_code code = read_checked(f, l, bytes, e);
    if (code == ERR_CORRUPT) {
        file_forget(f, 0, l->summary_size);
        code = cold_file_judge(f, read_checked(cold_file_origin(f), l, bytes, e), e);
    }
    if (code == ERR_OK) {
        code = part_summary_decode(bytes_of(bytes, l->summary_size), part_info(p)->size, out, e);
    }
    mem_free(bytes);
    file_close(f);
    return code;
}

enum err_code part_summary_open(const struct part *p, struct part_summary **out, struct err *e)
{
    const struct cold_location *l = part_location(p);
    CHECK(l != NULL);
    const struct cache_key key = key_of(l);
    *out = (struct part_summary *)part_cache_find(part_cache_of(p), &key);
    if (*out != NULL) {
        return ERR_OK;
    }
    if (part_store(p) == NULL) {
        return err_set(e, ERR_UNAVAILABLE,
                       "old rows are in an object store, but none is configured here; give the "
                       "option --object-store, as on the other nodes");
    }
    enum err_code code = fetch(p, out, e);
    struct part_summary *s = *out;
    if (s != NULL) {
        struct file *file = cold_file_open(part_store(p), l, part_info(p)->size);
        s->file = (struct part_file){file, part_cache_of(p), key, cold_file_origin(file)};
        s->cached.key = key;
        part_cache_put(part_cache_of(p), &s->cached);
    }
    return code;
}

bool part_summary_plan(const struct part *p)
{
    const struct cold_location *l = part_location(p);
    const struct cache_key key = key_of(l);
    struct cached *open = part_cache_find(part_cache_of(p), &key);
    if (open != NULL || part_store(p) == NULL) {
        cached_unref(open);
        return false;
    }
    struct file *summary = cold_file_open_summary(part_store(p), l);
    cold_file_plan(summary, 0, l->summary_size);
    file_close(summary);
    struct file *part = cold_file_open(part_store(p), l, part_info(p)->size);
    cold_file_plan(part, part_info(p)->size - PART_FOOTER_SIZE - 1, 1);
    file_close(part);
    return true;
}
