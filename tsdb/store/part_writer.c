/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the blocks, indexes and footer of a part. Short series are buffered per table, and written
 * together as shared blocks or bundles. */
#include "tsdb/store/part_writer.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/store/block_queue.h"

/* When all tables together have buffered this many values, all their shared blocks are written. */
enum { WAITING_VALUES_MAX = 1024 * 1024 };

/* All shared blocks are also written when the buffers retain capacity for this many values from
 * earlier bundles and large blocks. */
enum { KEPT_VALUES_MAX = 2 * WAITING_VALUES_MAX };

/* Limits on bundling the series of tables that do not hold metrics. */
enum {
    BUNDLED_ROWS_MAX = 1024, /* scans read a longer series faster from a block of its own */
    /* This many long series get their own blocks first, so that a table with few series keeps
     * per-series statistics. */
    UNBUNDLED_SERIES = 8,
};

/* The rows of one table that wait for their shared block. */
struct waiting {
    struct shared_rows shared;
    bool is_bundle;
    struct bundle_tally tally; /* all zero if the table uses no bundles */
    /* Series so far that are too long for a plain shared block but fit a bundle. */
    size_t long_count;
    size_t kept_values;   /* values in the table's largest bundle or large block so far */
    struct waiting *next; /* tables are listed in the order of their first series */
};

struct part_writer {
    struct io *io;
    struct file *file; /* owned; NULL once finished */
    struct part_info info;
    struct content_hash hash;
    struct buf pending; /* buffered output, which starts at file offset 'written' */
    uint64_t written;
    struct block_queue *queue; /* the blocks that follow 'pending'; may be NULL */
    struct index_builder index;
    struct part_block last; /* the last single-series block; size 0: none yet */
    uint16_t version;
    struct index_map waiting_by_table;
    struct waiting *waiting_first;
    struct waiting *waiting_last;
    size_t waiting_values; /* buffered values; eight bytes of strings count as one */
    size_t kept_values;
    struct extents extents;
    char dir[IO_PATH_MAX];
    char path[IO_PATH_MAX]; /* path of the unfinished file */
};

static enum err_code write_pending(struct part_writer *w, struct err *e)
{
    struct bytes b = buf_bytes(&w->pending);
    if (b.size == 0) {
        return ERR_OK;
    }
    enum err_code code = file_write_at(w->file, w->written, &b, 1, e);
    if (code == ERR_OK) {
        content_hash_add(&w->hash, b);
        w->written += b.size;
        buf_reset(&w->pending);
    }
    return code;
}

static void put_header(struct part_writer *w)
{
    size_t at = w->pending.size;
    buf_put_u32(&w->pending, PART_MAGIC);
    buf_put_u16(&w->pending, w->version);
    buf_put_u16(&w->pending, (uint16_t)vgroup_number(w->info.vgroup));
    buf_put_u64(&w->pending, w->info.index_from);
    buf_put_u64(&w->pending, w->info.index_until);
    buf_put_zeros(&w->pending, PART_CRC_AT - (w->pending.size - at));
    buf_put_u32(&w->pending, crc32c(0, w->pending.data + at, PART_CRC_AT));
}

static void put_footer(struct part_writer *w, uint64_t index_offset)
{
    size_t at = w->pending.size;
    buf_put_u64(&w->pending, index_offset);
    buf_put_u64(&w->pending, w->index.own_count);
    buf_put_u64(&w->pending, w->info.row_count);
    buf_put_u32(&w->pending, crc32c_bytes(index_builder_finish(&w->index)));
    buf_put_u64(&w->pending, w->index.shared_count);
    buf_put_zeros(&w->pending, 20);
    buf_put_u32(&w->pending, PART_MAGIC);
    buf_put_u32(&w->pending, crc32c(0, w->pending.data + at, PART_CRC_AT));
}

void part_writer_name(const struct part_info *info, char dst[PART_NAME_SIZE])
{
    (void)snprintf(dst, PART_NAME_SIZE, "writing-%u-%016" PRIx64 ".tmp",
                   vgroup_number(info->vgroup), info->index_until);
}

enum err_code part_writer_open(struct io *io, const char *dir, const struct part_info *info,
                               struct part_writer **out, struct err *e)
{
    CHECK(info->vgroup < PART_GROUP_COUNT);
    CHECK(info->index_from <= info->index_until);
    *out = NULL;
    struct part_writer *w = mem_zalloc(sizeof *w);
    w->io = io;
    w->info = *info;
    w->info.row_count = 0;
    w->version = PART_VERSION;
    char name[PART_NAME_SIZE];
    part_writer_name(info, name);
    (void)snprintf(w->dir, sizeof w->dir, "%s", dir);
    enum err_code code = io_join(w->path, dir, name, e);
    if (code == ERR_OK) {
        code = io_open(io, w->path, IO_WRITE | IO_CREATE, &w->file, e);
    }
    if (code == ERR_OK) {
        code = file_resize(w->file, 0, e); /* an earlier attempt may have left data in the file */
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "writing a part");
        part_writer_close(w);
        return code;
    }
    put_header(w);
    *out = w;
    return ERR_OK;
}

void part_writer_set_version(struct part_writer *w, uint16_t version)
{
    CHECK(part_writer_size(w) == PART_HEADER_SIZE);
    CHECK(w->written == 0);
    w->version = version;
    buf_reset(&w->pending);
    put_header(w);
}

/* Metrics are kept for a long time and rarely read, so small size matters more than fast scans. */
static bool favours_size(uint16_t version, const struct table *t)
{
    return version >= PART_VERSION_BUNDLES &&
           table_find_tag(t, bytes_str("__name__"), 0) != SIZE_MAX;
}

static enum encoding_set encodings_of(uint16_t version, const struct table *t)
{
    if (version < PART_VERSION_TEXT) {
        return version < PART_VERSION_EQUAL_TIMES ? ENCODINGS_BASIC : ENCODINGS_SMALL_STEPS;
    }
    /* A lookup in an ordinary table decodes a block for one row. */
    return table_has_row_ids(t) ? ENCODINGS_LONG_TEXT : ENCODINGS_ALL;
}

/* Readers judge by a block's size whether it is too large to cache. So a row that far exceeds the
 * limit on the strings of a block, and is alone in it, is not compressed. */
static enum encoding_set choose_encodings(uint16_t version, const struct block_plan *p)
{
    const struct table *t = p->rows->table;
    bool is_huge = version >= PART_VERSION_TEXT && p->entry.row_count == 1 &&
                   rows_string_size(p->rows, p->from) > 2 * rows_block_heap_max(t);
    return is_huge ? ENCODINGS_SMALL_STEPS : encodings_of(version, t);
}

bool part_writer_encodes_like(const struct part_writer *w, const struct part *p,
                              const struct table *t)
{
    const struct part_indexes *x = part_indexes(p);
    return x != NULL && (favours_size(w->version, t)
                             ? favours_size(x->version, t)
                             : !favours_size(x->version, t) &&
                                   encodings_of(x->version, t) == encodings_of(w->version, t));
}

/* Appends the block to w->pending, and adds it to the index, the row count and the extents. */
static enum err_code write_block(struct part_writer *w, const struct block_plan *p, struct err *e)
{
    size_t before = w->pending.size;
    block_plan_encode(p, &w->pending);
    struct part_block b = p->entry;
    b.size = (uint32_t)(w->pending.size - before);
    b.offset = w->written + before;
    CHECK(part_block_follows(&b, w->last.size == 0 || b.table_id != 0 ? NULL : &w->last,
                             w->version >= PART_VERSION_EQUAL_TIMES));
    if (b.table_id == 0) {
        w->last = b;
    }
    w->info.row_count += b.row_count;
    const struct extent more = {.table_id = p->table_id,
                                .time_first = b.time_first,
                                .time_last = b.time_last,
                                .row_count = b.row_count,
                                .size = b.size};
    extents_add(&w->extents, &more);
    index_builder_add(&w->index, &b);
    enum err_code code = w->pending.size < CONTENT_PIECE_SIZE ? ERR_OK : write_pending(w, e);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "writing %s", w->path);
}

static enum err_code write_queued(struct part_writer *w, struct err *e)
{
    enum err_code code = ERR_OK;
    for (struct block_plan oldest; code == ERR_OK && block_queue_pop(w->queue, &oldest);) {
        code = write_block(w, &oldest, e);
    }
    return code;
}

/* Queues the block, or writes it once no earlier block is queued. */
static enum err_code add_block(struct part_writer *w, struct block_plan p, struct err *e)
{
    if (p.rows != NULL) {
        p.encodings = choose_encodings(w->version, &p);
    }
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !block_queue_push(w->queue, &p)) {
        struct block_plan oldest;
        if (!block_queue_pop(w->queue, &oldest)) {
            return write_block(w, &p, e);
        }
        code = write_block(w, &oldest, e);
    }
    return code;
}

void part_writer_use_threads(struct part_writer *w)
{
    CHECK(w->queue == NULL);
    w->queue = block_queue_open();
}

enum err_code part_writer_add(struct part_writer *w, uint64_t series_id, const struct rows *rows,
                              size_t from, size_t to, struct err *e)
{
    const struct part_block b = {
        .series_id = series_id,
        .time_first = rows->times[from],
        .time_last = rows->times[to - 1],
        .row_count = (uint32_t)(to - from),
    };
    const struct block_plan p = {.form = favours_size(w->version, rows->table) ? FORM_STRANDS
                                                                               : FORM_COLUMNS,
                                 .table_id = rows->table->id,
                                 .entry = b,
                                 .rows = rows,
                                 .from = from};
    return add_block(w, p, e);
}

enum err_code part_writer_add_block(struct part_writer *w, uint64_t table_id,
                                    const struct block_header *h, struct bytes block, struct err *e)
{
    CHECK(h->size == block.size);
    const struct part_block b = {
        .series_id = h->series_id,
        .time_first = h->time_first,
        .time_last = h->time_last,
        .row_count = h->row_count,
    };
    const struct block_plan p = {
        .form = FORM_ENCODED, .table_id = table_id, .entry = b, .encoded = block};
    return add_block(w, p, e);
}

/* --- shared blocks --- */

static size_t count_values(const struct rows *rows)
{
    return rows->count * (rows->table->column_count + 1) + rows->heap.size / sizeof(uint64_t);
}

static bool has_large_blocks(const struct part_writer *w, const struct table *t)
{
    return w->version >= PART_VERSION_TEXT && shared_block_is_large(t);
}

static void note_kept(struct part_writer *w, struct waiting *x)
{
    size_t count = count_values(&x->shared.rows);
    if (count > x->kept_values) {
        w->kept_values += count - x->kept_values;
        x->kept_values = count;
    }
}

static enum err_code add_shared(struct part_writer *w, struct waiting *x, struct err *e)
{
    struct shared_rows *s = &x->shared;
    enum block_form form = x->is_bundle ? FORM_BUNDLE : FORM_SHARED;
    if (x->is_bundle || has_large_blocks(w, s->rows.table)) {
        note_kept(w, x);
    }
    x->is_bundle = false;
    x->tally = (struct bundle_tally){0};
    struct part_block b = {
        .series_id = s->series_ids[0],
        .time_first = INT64_MAX,
        .time_last = INT64_MIN,
        .row_count = (uint32_t)s->rows.count,
        .table_id = s->rows.table->id,
        .series_last = s->series_ids[s->rows.count - 1],
    };
    for (size_t i = 0; i < s->rows.count; i++) {
        b.time_first = s->rows.times[i] < b.time_first ? s->rows.times[i] : b.time_first;
        b.time_last = s->rows.times[i] > b.time_last ? s->rows.times[i] : b.time_last;
    }
    w->waiting_values -= count_values(&s->rows);
    const struct block_plan p = {
        .form = form, .table_id = b.table_id, .entry = b, .rows = &s->rows, .shared = s};
    enum err_code code = add_block(w, p, e);
    rows_clear(&s->rows);
    return code;
}

static void free_waiting(struct part_writer *w)
{
    while (w->waiting_first != NULL) {
        struct waiting *x = w->waiting_first;
        w->waiting_first = x->next;
        shared_rows_deinit(&x->shared);
        mem_free(x);
    }
    w->waiting_last = NULL;
    w->kept_values = 0;
    index_map_deinit(&w->waiting_by_table);
}

static enum err_code add_all_waiting(struct part_writer *w, struct err *e)
{
    enum err_code code = ERR_OK;
    for (struct waiting *x = w->waiting_first; x != NULL && code == ERR_OK; x = x->next) {
        code = x->shared.rows.count > 0 ? add_shared(w, x, e) : ERR_OK;
    }
    free_waiting(w);
    return code;
}

static bool is_of_table(const void *waiting, const void *table)
{
    return ((const struct waiting *)waiting)->shared.rows.table == table;
}

static struct waiting *find_waiting(struct part_writer *w, const struct rows *rows)
{
    const struct table *t = rows->table;
    struct waiting *x = index_map_find(&w->waiting_by_table, t->id, is_of_table, t);
    if (x != NULL) {
        return x;
    }
    x = mem_zalloc(sizeof *x);
    rows_init_like(&x->shared.rows, rows);
    *(w->waiting_last != NULL ? &w->waiting_last->next : &w->waiting_first) = x;
    w->waiting_last = x;
    index_map_put(&w->waiting_by_table, t->id, x);
    return x;
}

/* Returns whether this series of a narrow table requires its shared block to be a bundle. */
static bool needs_bundle(struct part_writer *w, const struct rows *rows)
{
    if (favours_size(w->version, rows->table)) {
        return rows->count < LIMIT_BLOCK_ROWS_MAX;
    }
    return rows->count > SHARED_SERIES_ROWS_MAX && rows->count <= BUNDLED_ROWS_MAX &&
           ++find_waiting(w, rows)->long_count > UNBUNDLED_SERIES;
}

enum err_code part_writer_share(struct part_writer *w, uint64_t series_id, const struct rows *rows,
                                bool *taken, struct err *e)
{
    /* The rows of a wide table may lack its unused columns, which must not change the part. */
    bool has_bundles = w->version >= PART_VERSION_BUNDLES && bundle_suits(rows) &&
                       rows->column_count + 1 == rows->table->column_count;
    bool is_bundled = has_bundles && needs_bundle(w, rows);
    bool is_large = has_large_blocks(w, rows->table);
    *taken = w->version >= PART_VERSION_SHARED && rows->count > 0 &&
             (is_bundled || shared_rows_accept(rows, is_large));
    if (!*taken) {
        return ERR_OK;
    }
    struct waiting *x = find_waiting(w, rows);
    struct shared_rows *s = &x->shared;
    w->waiting_values -= count_values(&s->rows);
    shared_rows_append(s, series_id, rows);
    w->waiting_values += count_values(&s->rows);
    if (has_bundles) {
        x->is_bundle = x->is_bundle || is_bundled;
        bundle_tally_add(&x->tally, s);
    }
    if (w->waiting_values >= WAITING_VALUES_MAX || w->kept_values >= KEPT_VALUES_MAX) {
        return add_all_waiting(w, e);
    }
    bool is_full = x->is_bundle ? bundle_is_full(&x->tally) : shared_rows_are_full(s, is_large);
    return is_full ? add_shared(w, x, e) : ERR_OK;
}

/* --- finishing --- */

uint64_t part_writer_size(const struct part_writer *w)
{
    return w->written + w->pending.size;
}

uint64_t part_writer_rows(const struct part_writer *w)
{
    return w->info.row_count;
}

struct extents part_writer_take_extents(struct part_writer *w)
{
    struct extents x = w->extents;
    w->extents = (struct extents){0};
    return x;
}

enum err_code part_writer_sync(struct part_writer *w, struct err *e)
{
    enum err_code code = write_queued(w, e);
    if (code != ERR_OK) {
        return code;
    }
    code = write_pending(w, e);
    if (code == ERR_OK) {
        code = file_sync(w->file, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "writing %s", w->path);
}

/* Writes the index and footer, syncs the file, and renames it to its content hash. */
static enum err_code seal(struct part_writer *w, struct err *e)
{
    uint64_t index_offset = w->written + w->pending.size;
    buf_put_bytes(&w->pending, index_builder_finish(&w->index));
    put_footer(w, index_offset);
    enum err_code code = write_pending(w, e);
    if (code == ERR_OK) {
        code = file_sync(w->file, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    w->info.hash = content_hash_end(&w->hash);
    w->info.size = w->written;
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    part_name(w->info.hash, name);
    code = io_join(path, w->dir, name, e);
    return code == ERR_OK ? io_rename(w->io, w->path, path, e) : code;
}

enum err_code part_writer_finish(struct part_writer *w, struct part_info *info, struct err *e)
{
    enum err_code code = add_all_waiting(w, e);
    if (code == ERR_OK) {
        code = write_queued(w, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (w->info.row_count > 0) {
        code = seal(w, e);
        if (code != ERR_OK) {
            (void)err_wrap(e, "writing %s", w->path);
            return code;
        }
        file_close(w->file);
        w->file = NULL;
    }
    *info = w->info;
    return ERR_OK;
}

enum err_code part_writer_finish_and_open(struct part_writer *w, struct part **out, struct err *e)
{
    *out = NULL;
    struct part_info info;
    enum err_code code = part_writer_finish(w, &info, e);
    if (code == ERR_OK && info.row_count > 0) {
        code = part_open(w->io, w->dir, &info, out, e);
    }
    if (code == ERR_OK && *out != NULL) {
        part_set_extents(*out, &w->extents);
    }
    return code;
}

void part_writer_close(struct part_writer *w)
{
    if (w == NULL) {
        return;
    }
    if (w->file != NULL) {
        file_close(w->file);
        (void)!io_unlink(w->io, w->path, NULL); /* if this fails, tsdb_clean() removes the file */
    }
    block_queue_close(w->queue);
    content_hash_deinit(&w->hash);
    buf_deinit(&w->pending);
    index_builder_deinit(&w->index);
    free_waiting(w);
    extents_deinit(&w->extents);
    mem_free(w);
}
