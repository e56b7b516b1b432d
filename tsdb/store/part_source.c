/* SPDX-License-Identifier: Apache-2.0 */
/* Locates and decodes the blocks of one series in a local or cold part, including shared blocks and
 * bundles. */
#include "tsdb/store/part_source.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "tsdb/cold/cold_file.h"
#include "tsdb/store/part_summary.h"

/* A cached block with some columns decoded. Only a shared block has series ids. The table pointer
 * in its rows may dangle and must not be used. */
struct decoded_block {
    struct cached cached;
    struct shared_rows shared;
    struct bundle *bundle; /* used instead of 'shared' for a bundle */
};

/* --- finding the blocks --- */

static void note_failure(struct part_source *s, enum err_code code, const struct err *why)
{
    if (code == ERR_OK) {
        return;
    }
    if (part_is_cold(s->part)) {
        if (s->failure == NULL) {
            s->failure = mem_alloc(sizeof *s->failure);
        }
        *s->failure = *why;
    } else {
        part_set_damaged(s->part);
    }
    s->lost = true;
    s->end = s->at;
}

const struct part_block *part_source_block_at(struct part_source *s, size_t i)
{
    if (s->block_at != i + 1) {
        struct index_cursor *c = s->index->item_size == PART_INDEX_ITEM_SIZE ? &s->own : &s->shared;
        struct err why;
        note_failure(s, part_index_item(s->index, c, i, &s->block, &why), &why);
        s->block_at = s->lost ? 0 : i + 1;
    }
    return s->lost ? NULL : &s->block;
}

static bool may_have(const struct part_index *x, uint64_t series_id)
{
    return series_id >= x->series_first && series_id <= x->series_last;
}

static void use_index(struct part_source *s, const struct part_index *x)
{
    if (s->index != x) {
        s->block_at = 0;
    }
    s->index = x;
}

static bool find_own(struct part_source *s, const struct part_index *x)
{
    size_t first = 0;
    size_t end = 0;
    struct err why;
    enum err_code code = part_index_find(x, &s->own, 0, s->series_id, &first, &why);
    if (code == ERR_OK) {
        code = part_index_find(x, &s->own, 0, s->series_id + 1, &end, &why);
    }
    note_failure(s, code, &why);
    if (code == ERR_OK && first < end) {
        use_index(s, x);
        s->at = first;
        s->end = end;
    }
    return s->lost || first < end;
}

static bool covers(const struct part_block *b, const struct part_range *r)
{
    return b->table_id == r->table_id && b->series_id <= r->series_id &&
           r->series_id <= b->series_last;
}

static void find_shared(struct part_source *s, const struct part_index *x,
                        const struct part_range *r)
{
    use_index(s, x);
    size_t end = s->block_at;
    if (end == 0 || !covers(&s->block, r)) {
        struct err why;
        note_failure(s, part_index_find(x, &s->shared, r->table_id, r->series_id + 1, &end, &why),
                     &why);
        const struct part_block *b = end == 0 ? NULL : part_source_block_at(s, end - 1);
        end = b != NULL && covers(b, r) ? end : 0;
    }
    s->at = end == 0 ? 0 : end - 1;
    s->end = end;
}

static void release_summary(struct part_source *s)
{
    if (s->summary != NULL) {
        cached_unref(&s->summary->cached);
        s->summary = NULL;
        s->index = NULL;
        s->block_at = 0;
    }
}

/* Returns the indexes of a cold part. Returns NULL if the part lacks the series, or if its summary
 * is unreadable. */
static const struct part_indexes *open_cold(struct part_source *s)
{
    if (s->summary == NULL) {
        struct err why;
        note_failure(s, part_summary_open(s->part, &s->summary, &why), &why);
    }
    bool has_series = s->summary != NULL && part_summary_lists(s->summary, s->series_id);
    return has_series ? &s->summary->indexes : NULL;
}

void part_source_move(struct part_source *s, struct part *p, const struct part_range *range)
{
    const struct part_indexes *x = part_indexes(p);
    bool is_cold = x == NULL && part_is_cold(p);
    if (s->part != p) {
        release_summary(s);
    }
    s->part = p;
    s->lost = x == NULL && !is_cold;
    s->at = 0;
    s->end = 0;
    s->table_id = range->table_id;
    s->series_id = range->series_id;
    s->from = range->from;
    s->until = range->until;
    s->rows_read = 0;
    if (is_cold) {
        x = open_cold(s);
    }
    if (x == NULL || (may_have(&x->own, s->series_id) && find_own(s, &x->own))) {
        return;
    }
    if (range->table_id != 0 && may_have(&x->shared, s->series_id)) {
        find_shared(s, &x->shared, range);
    }
}

void part_source_init(struct part_source *s, struct part *p, uint64_t series_id, int64_t from,
                      int64_t until)
{
    *s = (struct part_source){0};
    part_source_move(s, p, &(struct part_range){0, series_id, from, until});
}

static void release_decoded(struct part_source *s)
{
    cached_unref(s->decoded == NULL ? NULL : &s->decoded->cached);
    s->decoded = NULL;
}

void part_source_release(struct part_source *s)
{
    index_cursor_deinit(&s->own);
    index_cursor_deinit(&s->shared);
    release_decoded(s);
    bundle_cursor_deinit(&s->bundle);
    if (s->at == s->end) {
        release_summary(s);
    }
}

void part_source_deinit(struct part_source *s)
{
    part_source_release(s);
    release_summary(s);
    mem_free(s->failure);
    buf_deinit(&s->scratch);
    *s = (struct part_source){0};
}

const struct part_block *part_source_peek(struct part_source *s)
{
    for (; s->at < s->end; s->at++) {
        const struct part_block *b = part_source_block_at(s, s->at);
        if (b == NULL || b->time_first > s->until) {
            break;
        }
        if (b->time_last >= s->from) {
            return b;
        }
    }
    s->at = s->end;
    return NULL;
}

void part_source_skip(struct part_source *s)
{
    CHECK(s->at < s->end);
    s->at++;
}

/* --- reading a block --- */

/* The input of s->block. */
static struct block_input open_input(struct part_source *s, struct block_reader *r)
{
    const struct part_file *f = s->index->file;
    const struct part_block *b = &s->block;
    const struct block_input in = part_block_input(r, f, b, &s->scratch);
    if (s->reads_origin) {
        r->file = f->origin;
    } else if (f->origin != NULL && s->ahead != NULL &&
               !cold_file_has(f->file, b->offset, b->size)) {
        read_ahead_plan(s->ahead, &(struct read_position){s->index, s->block_at - 1, s->end,
                                                          s->table_id, s->from, s->until});
    }
    return in;
}

/* Handles the result of reading s->block. Returns true if a cold block may be corrupt only in the
 * cache, so that the caller must read it again. */
static bool rereads(struct part_source *s, enum err_code *code, struct err *e)
{
    const struct part_file *f = s->index->file;
    if (s->reads_origin) {
        s->reads_origin = false;
        *code = cold_file_judge(f->file, *code, e);
    } else if (*code == ERR_CORRUPT && f->origin != NULL) {
        file_forget(f->file, s->block.offset, s->block.size);
        s->reads_origin = true;
        return true;
    }
    *code = part_note_read(s->part, &s->block, *code, e);
    return false;
}

/* --- blocks of one series --- */

static enum err_code open_next(struct part_source *s, bool whole, struct block_header *h,
                               struct block_column **columns, struct err *e)
{
    CHECK(s->block_at == s->at + 1); /* the caller has peeked */
    enum err_code code = ERR_OK;
    do {
        struct block_reader r;
        const struct block_input in = open_input(s, &r);
        code = part_open_block(&in, &s->block, whole, h, columns, e);
    } while (rereads(s, &code, e));
    return code;
}

enum err_code part_source_columns(struct part_source *s, struct block_header *h,
                                  struct block_column **columns, struct err *e)
{
    return open_next(s, false, h, columns, e);
}

enum err_code part_source_block(struct part_source *s, struct block_header *h,
                                struct block_column **columns, struct bytes *block, struct err *e)
{
    enum err_code code = open_next(s, true, h, columns, e);
    *block = buf_bytes(&s->scratch);
    return code;
}

enum err_code part_source_decode(struct part_source *s, part_source_decoder *decoder, void *context,
                                 struct err *e)
{
    CHECK(s->block_at == s->at + 1);
    enum err_code code = ERR_OK;
    do {
        struct block_reader r;
        const struct block_input in = open_input(s, &r);
        struct block_header h;
        struct block_column *columns = NULL;
        code = part_open_block(&in, &s->block, false, &h, &columns, e);
        if (code == ERR_OK) {
            code = decoder(context, &in, &h, columns, e);
        }
        mem_free(columns);
    } while (rereads(s, &code, e));
    return code;
}

static enum err_code read_own(struct part_source *s, bool only_last, struct rows *rows,
                              struct err *e)
{
    const struct part_block *b = &s->block;
    enum err_code code = ERR_OK;
    do {
        struct block_reader r;
        const struct block_input in = open_input(s, &r);
        struct block_header h;
        code = only_last ? block_decode_last(&in, &h, rows, e) : block_decode(&in, &h, rows, e);
        if (code == ERR_OK && (h.series_id != b->series_id || h.row_count != b->row_count ||
                               h.time_first != b->time_first || h.time_last != b->time_last)) {
            rows_clear(rows);
            code = err_set(e, ERR_CORRUPT, "the block is not the one that the index names");
        }
    } while (rereads(s, &code, e));
    s->rows_read += only_last && rows->count == 1 ? 1 : b->row_count;
    return code;
}

/* --- decoded blocks --- */

/* Hashes the set of decoded columns for the cache key. The result is never 0, which index pages
 * use. */
static uint64_t variant_of(const struct rows *rows)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        uint64_t id = rows->table->columns[c->place].id;
        hash =
            (hash ^ (id << 32 | (uint64_t)c->place << 8 | c->type)) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 29;
    }
    return hash | 1;
}

static void free_decoded(struct cached *cached)
{
    struct decoded_block *d = (struct decoded_block *)cached;
    shared_rows_deinit(&d->shared);
    bundle_close(d->bundle);
    mem_free(d);
}

static enum err_code decode_rows(struct part_source *s, const struct block_input *in,
                                 struct shared_rows *shared, struct err *e)
{
    const struct part_block *b = &s->block;
    enum err_code code = shared_block_decode(in, shared, e);
    if (code == ERR_OK &&
        (shared->rows.count != b->row_count || shared->series_ids[0] != b->series_id ||
         shared->series_ids[b->row_count - 1] != b->series_last)) {
        code = err_set(e, ERR_CORRUPT, "the block is not the one that the index names");
    }
    s->rows_read += code == ERR_OK ? b->row_count : 0;
    return code;
}

static enum err_code decode_shared(struct part_source *s, struct decoded_block *d, struct err *e)
{
    enum err_code code = ERR_OK;
    do {
        struct block_reader r;
        const struct block_input in = open_input(s, &r);
        struct block_header h;
        struct block_column *columns = NULL;
        code = part_open_block(&in, &s->block, false, &h, &columns, e);
        if (code == ERR_OK) {
            code = bundle_is_one(&h, columns) ? bundle_open(&in, &h, columns, &d->bundle, e)
                                              : decode_rows(s, &in, &d->shared, e);
        }
        mem_free(columns);
    } while (rereads(s, &code, e));
    return code;
}

static enum err_code decode(struct part_source *s, const struct rows *wanted,
                            const struct cache_key *key, struct err *e)
{
    struct decoded_block *d = mem_zalloc(sizeof *d);
    struct shared_rows *shared = &d->shared;
    rows_init_like(&shared->rows, wanted);
    enum err_code code =
        s->block.table_id != 0 ? decode_shared(s, d, e) : read_own(s, false, &shared->rows, e);
    if (code != ERR_OK) {
        free_decoded(&d->cached);
        return code;
    }
    size_t size = sizeof *d + rows_size(&shared->rows) + shared->id_capacity * sizeof(uint64_t);
    size += d->bundle != NULL ? bundle_size(d->bundle) : 0;
    d->cached = (struct cached){.key = *key, .size = size, .release = free_decoded};
    part_cache_put(s->index->file->cache, &d->cached);
    s->decoded = d;
    return ERR_OK;
}

/* The first row of the series, which often follows the series that was read last. */
static size_t find_rows(const struct part_source *s, const struct shared_rows *shared)
{
    size_t next = s->decoded_next;
    bool follows = next > 0 && next < shared->rows.count &&
                   shared->series_ids[next - 1] < s->series_id &&
                   shared->series_ids[next] >= s->series_id;
    return follows ? next : shared_rows_find(shared, s->series_id);
}

/* Finding a series in a bundle makes a chain of dependent loads, so a small bundle is prefetched
 * whole. */
static void prefetch_bundle(const struct decoded_block *d)
{
    enum { CACHE_LINE_SIZE = 64, PREFETCHED_SIZE_MAX = 2048 };
    size_t size = d != NULL && d->bundle != NULL ? d->cached.size : 0;
    for (size_t at = 0; at < size && at < PREFETCHED_SIZE_MAX; at += CACHE_LINE_SIZE) {
        __builtin_prefetch((const void *)((uintptr_t)d->bundle + at));
    }
}

/* Sets s->decoded to the current block with the columns of 'rows'. After an error it is NULL. */
static enum err_code hold_decoded(struct part_source *s, const struct rows *rows, struct err *e)
{
    struct cache_key key = s->index->file->key;
    key.offset = s->block.offset;
    key.variant = variant_of(rows);
    if (s->decoded == NULL || !cache_key_equal(&s->decoded->cached.key, &key)) {
        release_decoded(s);
        s->decoded = (struct decoded_block *)part_cache_find(s->index->file->cache, &key);
        prefetch_bundle(s->decoded);
    }
    return s->decoded != NULL ? ERR_OK : decode(s, rows, &key, e);
}

static enum err_code read_bundle(struct part_source *s, struct rows *rows, struct err *e)
{
    const struct bundle_range range = {s->series_id, s->from, s->until};
    enum err_code code = bundle_read(s->decoded->bundle, &s->bundle, &range, rows, e);
    s->rows_read += s->bundle.count;
    return part_note_read(s->part, &s->block, code, e);
}

static enum err_code read_shared(struct part_source *s, struct rows *rows, struct err *e)
{
    enum err_code code = hold_decoded(s, rows, e);
    if (s->decoded == NULL) {
        return code;
    }
    if (s->decoded->bundle != NULL) {
        return read_bundle(s, rows, e);
    }
    const struct shared_rows *shared = &s->decoded->shared;
    size_t first = find_rows(s, shared);
    size_t end = first;
    while (end < shared->rows.count && shared->series_ids[end] == s->series_id) {
        end++;
    }
    s->decoded_next = end;
    s->rows_read += end - first;
    while (first < end && shared->rows.times[first] < s->from) {
        first++;
    }
    while (first < end && shared->rows.times[end - 1] > s->until) {
        end--;
    }
    if (first < end) {
        rows_append(rows, &shared->rows, first, end);
    }
    return ERR_OK;
}

/* --- rows --- */

/* Returns whether the block is a bundle whose series take longer to decode than a lookup in the
 * last-row cache (last_rows.h). */
static bool has_long_series(const struct part_block *b)
{
    return b->row_count > LIMIT_BLOCK_ROWS_MAX &&
           part_block_series_rows(b) > SHARED_SERIES_ROWS_MAX;
}

static enum err_code read_last(struct part_source *s, struct rows *rows, struct err *e)
{
    const struct cache_key *file = &s->index->file->key;
    bool is_shared = s->block.table_id != 0;
    const struct last_rows_key key = {file->part, file->reopened,
                                      is_shared ? ~s->series_id : s->block_at - 1};
    bool uses_cache = s->last_rows != NULL && fast_path_take(FAST_PATH_LAST_ROWS);
    if (uses_cache && last_rows_find(s->last_rows, &key, rows)) {
        s->rows_read++;
        return ERR_OK;
    }
    enum err_code code = is_shared ? read_shared(s, rows, e) : read_own(s, true, rows, e);
    if (code == ERR_OK && uses_cache && rows->count == 1) {
        last_rows_put(s->last_rows, &key, rows);
    }
    return code;
}

static enum err_code check_not_lost(const struct part_source *s, struct err *e)
{
    if (s->lost && part_is_cold(s->part)) {
        return err_set(e, s->failure->code, "%s", s->failure->text);
    }
    if (s->lost) {
        char name[PART_NAME_SIZE];
        part_name(part_info(s->part)->hash, name);
        if (part_is_awaited(s->part)) {
            return err_set(e, ERR_CORRUPT,
                           "the thawed %s waits for its file from the object store or a replica",
                           name);
        }
        return err_set(e, ERR_CORRUPT,
                       "part %s is corrupt, and it is not known which rows it contains", name);
    }
    return ERR_OK;
}

static enum err_code append_from_bundle(struct part_source *s, struct rows *rows, struct err *e)
{
    struct rows found;
    rows_init_like(&found, rows);
    enum err_code code = read_bundle(s, &found, e);
    rows_append(rows, &found, 0, found.count > 0 ? 1 : 0);
    rows_deinit(&found);
    return code;
}

enum err_code part_source_append_row(struct part_source *s, struct rows *rows, struct err *e)
{
    CHECK(s->from == s->until);
    if (part_source_peek(s) == NULL) {
        return check_not_lost(s, e);
    }
    enum err_code code = hold_decoded(s, rows, e);
    if (s->decoded == NULL) {
        return code;
    }
    if (s->decoded->bundle != NULL) {
        return append_from_bundle(s, rows, e);
    }
    const struct shared_rows *d = &s->decoded->shared;
    bool is_shared = s->block.table_id != 0;
    size_t at = is_shared ? shared_rows_find(d, s->series_id) : rows_find(&d->rows, 0, s->from);
    size_t end = is_shared ? shared_rows_find(d, s->series_id + 1) : d->rows.count;
    while (at < end && d->rows.times[at] < s->from) {
        at++;
    }
    if (at < end && d->rows.times[at] == s->from) {
        rows_append(rows, &d->rows, at, at + 1);
    }
    return ERR_OK;
}

enum err_code part_source_next(struct part_source *s, struct rows *rows, struct err *e)
{
    rows_clear(rows);
    while (rows->count == 0 && part_source_peek(s) != NULL) {
        const struct part_block *b = &s->block;
        s->at++;
        if (b->time_last == s->from && s->from <= s->until &&
            (b->table_id == 0 || has_long_series(b))) {
            return read_last(s, rows, e);
        }
        enum err_code code =
            b->table_id == 0 ? read_own(s, false, rows, e) : read_shared(s, rows, e);
        if (code != ERR_OK) {
            return code;
        }
        if (b->time_first < s->from || b->time_last > s->until) {
            size_t first = rows_find(rows, 0, s->from);
            rows_keep(rows, first,
                      b->time_last <= s->until ? rows->count
                                               : rows_find_after(rows, first, s->until));
        }
    }
    return check_not_lost(s, e);
}
