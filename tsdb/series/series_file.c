/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and loads series files, which store the ids and tags of series in the format of a part.
 * series_file.h describes the layout. */
#include "tsdb/series/series_file.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/text_copies.h"
#include "tsdb/store/part_source.h"
#include "tsdb/store/part_writer.h"

enum { CREATED, TAGS }; /* the columns of the rows, without the time */

/* The rows of a series file, with the synthetic table definition that the block codec needs. */
struct series_rows {
    struct table table;
    struct rows rows;
};

static struct series_rows *open_rows(uint64_t table_id, size_t piece_count)
{
    struct series_rows *r = mem_zalloc(sizeof *r);
    struct table *t = &r->table;
    t->id = table_id;
    t->column_count = 1 + TAGS + piece_count;
    t->columns = mem_array(t->column_count, sizeof *t->columns);
    uint32_t *places = mem_array(t->column_count, sizeof *places);
    for (uint32_t i = 1; i < t->column_count; i++) {
        t->columns[i].id = i;
        t->columns[i].type = i == 1 + CREATED ? VALUE_INT64 : VALUE_BYTES;
        places[i - 1] = i;
    }
    rows_init(&r->rows, t, places, t->column_count - 1);
    mem_free(places);
    return r;
}

static void close_rows(struct series_rows *r)
{
    rows_deinit(&r->rows);
    mem_free(r->table.columns);
    mem_free(r);
}

static bool is_compressed(uint16_t part_version)
{
    return part_version >= PART_VERSION_BUNDLES;
}

/* --- writing --- */

static void add_row(struct rows *rows, const struct series *s, struct bytes stored)
{
    struct cursor tags = cursor_of(stored);
    rows_reserve(rows, 1);
    size_t at = rows->count++;
    rows->times[at] = (int64_t)s->id;
    rows->columns[CREATED].words[at] = s->index_created;
    rows->columns[CREATED].nulls[at] = 0;
    for (size_t i = TAGS; i < rows->column_count; i++) {
        size_t size = tags.size < LIMIT_STRING_SIZE_MAX ? tags.size : LIMIT_STRING_SIZE_MAX;
        rows->columns[i].words[at] = rows_put_string(rows, cursor_take(&tags, size));
        rows->columns[i].nulls[at] = 0;
    }
}

/* Writes a block of the series from position *at on, and advances *at. */
static enum err_code write_block(struct part_writer *w, const struct table *t,
                                 const struct series_file_content *c, size_t *at, size_t end,
                                 struct err *e)
{
    struct text_copies *copies = is_compressed(c->part_version) ? text_copies_open() : NULL;
    struct buf pieces = {0};
    struct buf stored = {0}; /* a blob for each series */
    size_t first = *at;
    size_t size = 0;
    size_t largest = 0;
    for (; *at < end && *at - first < LIMIT_BLOCK_ROWS_MAX && size < ROWS_HEAP_SIZE; (*at)++) {
        struct bytes tags = series_tags(active_series_at(t->series, *at), c->index);
        size += tags.size;
        if (copies != NULL) {
            buf_reset(&pieces);
            text_copies_put(copies, tags, &pieces);
            tags = buf_bytes(&pieces);
        }
        buf_put_blob(&stored, tags);
        largest = tags.size > largest ? tags.size : largest;
    }
    struct series_rows *r = open_rows(t->id, 1 + largest / LIMIT_STRING_SIZE_MAX);
    struct cursor blobs = cursor_of(buf_bytes(&stored));
    for (size_t i = first; i < *at; i++) {
        add_row(&r->rows, active_series_at(t->series, i), cursor_blob(&blobs));
    }
    text_copies_close(copies);
    buf_deinit(&pieces);
    buf_deinit(&stored);
    enum err_code code = part_writer_add(w, t->id, &r->rows, 0, r->rows.count, e);
    close_rows(r);
    return code;
}

static enum err_code write_table(struct part_writer *w, const struct table *t,
                                 const struct series_file_content *c, struct err *e)
{
    size_t at = active_series_position(t->series, c->id_first);
    size_t end = active_series_position(t->series, c->id_last + 1);
    enum err_code code = ERR_OK;
    while (at < end && code == ERR_OK) {
        code = write_block(w, t, c, &at, end, e);
    }
    return code;
}

enum err_code series_file_write(struct io *io, const char *dir,
                                const struct series_file_content *content, struct part **out,
                                struct err *e)
{
    *out = NULL;
    const struct part_info info = {.vgroup = PART_GROUP_SERIES,
                                   .index_from = content->id_first,
                                   .index_until = content->id_last,
                                   .index_deletes = content->id_last};
    struct part_writer *w = NULL;
    enum err_code code = part_writer_open(io, dir, &info, &w, e);
    if (code == ERR_OK) {
        part_writer_set_version(w, content->part_version);
    }
    for (size_t i = 0; i < content->tables->table_count && code == ERR_OK; i++) {
        code = write_table(w, content->tables->tables[i], content, e);
    }
    if (code == ERR_OK) {
        code = part_writer_finish_and_open(w, out, e);
    }
    CHECK(code != ERR_OK || *out != NULL);
    part_writer_close(w);
    return code;
}

/* --- loading --- */

/* Builds a series key from the primary tags in 'tags'. The input may contain dropped tags, which
 * were never primary. */
static bool make_key(const struct table *t, struct bytes tags, struct buf *key)
{
    buf_reset(key);
    size_t place = 0;
    struct cursor c = cursor_of(tags);
    struct bytes value;
    uint32_t id = 0;
    uint32_t id_min = 0;
    for (const uint8_t *start = c.data; tags_next(&c, &id, &value); start = c.data) {
        if (id < id_min || id >= t->tag_id_next) {
            return false;
        }
        id_min = id + 1;
        while (place < t->tag_count && t->tags[place].id < id) {
            place++;
        }
        if (place < t->tag_count && t->tags[place].id == id && t->tags[place].primary) {
            buf_put(key, start, (size_t)(c.data - start));
        }
    }
    return !c.bad && key->size <= LIMIT_SERIES_KEY_SIZE_MAX;
}

bool series_file_add(const struct table *t, const struct stored_series *s, struct buf *key)
{
    size_t count = active_series_count(t->series);
    const struct series *before = count == 0 ? NULL : active_series_at(t->series, count - 1);
    bool rising =
        before == NULL || (s->id > before->id && s->index_created >= before->index_created);
    if (s->id == 0 || !rising || count >= LIMIT_SERIES_SETTING_MAX || !make_key(t, s->tags, key) ||
        series_set_find(t->series, series_key_hash(buf_bytes(key)), buf_bytes(key)) != NULL) {
        return false;
    }
    (void)series_set_add(t->series, s->id, s->index_created, buf_bytes(key), s->tags);
    return true;
}

/* The tags of all series of a block. */
struct block_tags {
    struct buf text;
    size_t *starts; /* offset of each series' tags in 'text', followed by the end offset */
};

static bool read_tags(const struct rows *rows, uint16_t part_version, struct block_tags *out)
{
    struct buf pieces = {0};
    struct buf *joined = is_compressed(part_version) ? &pieces : &out->text;
    bool good = true;
    out->starts = mem_array(rows->count + 1, sizeof *out->starts);
    buf_reserve(&out->text, rows->heap.size + 1);
    for (size_t i = 0; i < rows->count && good; i++) {
        buf_reset(&pieces);
        for (size_t column = TAGS; column < rows->column_count; column++) {
            buf_put_bytes(joined, rows_string(rows, rows->columns[column].words[i]));
        }
        good = text_copies_get(buf_bytes(&pieces), LIMIT_BLOCK_SIZE_MAX, &out->text);
        out->starts[i + 1] = out->text.size;
    }
    buf_deinit(&pieces);
    return good;
}

static struct bytes tags_at(const struct block_tags *tags, size_t row)
{
    return bytes_of(tags->text.data + tags->starts[row], tags->starts[row + 1] - tags->starts[row]);
}

static bool add_rows(const struct table *t, const struct rows *rows, const struct part *file,
                     uint64_t index)
{
    const struct part_info *info = part_info(file);
    struct buf key = {0};
    struct block_tags tags = {0};
    const struct part_indexes *x = part_indexes(file);
    bool good = t != NULL && x != NULL && read_tags(rows, x->version, &tags);
    for (size_t i = 0; i < rows->count && good; i++) {
        if (i + SERIES_PREFETCH_DISTANCE < rows->count) {
            /* Prefetch by the tags, which equal the key in the usual case that all tags are
             * primary. */
            struct bytes ahead = tags_at(&tags, i + SERIES_PREFETCH_DISTANCE);
            series_set_prefetch_new(t->series, series_key_hash(ahead), ahead);
        }
        const struct stored_series s = {(uint64_t)rows->times[i], rows->columns[CREATED].words[i],
                                        tags_at(&tags, i)};
        good = s.id >= info->index_from && s.id <= info->index_until && s.index_created <= index &&
               series_file_add(t, &s, &key);
    }
    buf_deinit(&key);
    buf_deinit(&tags.text);
    mem_free(tags.starts);
    return good;
}

/* Adds the series of the next block to *count. Malformed series are not counted. */
static enum err_code load_block(struct part_source *source, const struct table *t, uint64_t index,
                                uint64_t *count, struct err *e)
{
    struct block_header h;
    struct block_column *columns = NULL;
    enum err_code code = part_source_columns(source, &h, &columns, e);
    mem_free(columns);
    if (code != ERR_OK) {
        return code;
    }
    struct series_rows *r =
        open_rows(0, h.column_count > 1 + TAGS ? h.column_count - 1U - TAGS : 0);
    code = part_source_next(source, &r->rows, e);
    if (code == ERR_OK && add_rows(t, &r->rows, source->part, index)) {
        *count += r->rows.count;
    }
    close_rows(r);
    return code;
}

static enum err_code load_table(struct part *file, const struct extent *x, const struct table *t,
                                uint64_t index, struct err *e)
{
    struct part_source source;
    part_source_init(&source, file, x->table_id, INT64_MIN, INT64_MAX);
    uint64_t count = 0;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && part_source_peek(&source) != NULL) {
        code = load_block(&source, t, index, &count, e);
    }
    if (code == ERR_OK && count != x->row_count) {
        char name[PART_NAME_SIZE];
        part_name(part_info(file)->hash, name);
        code = err_set(e, ERR_CORRUPT, "the series file %s is missing or corrupt", name);
    }
    part_source_deinit(&source);
    return code;
}

enum err_code series_file_load(struct part *file, const struct compaction_rules *tables,
                               uint64_t index, struct err *e)
{
    const struct extents *x = part_extents(file);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < x->count && code == ERR_OK; i++) {
        const struct table *t = compaction_rules_table(tables, x->items[i].table_id);
        code = load_table(file, &x->items[i], t, index, e);
    }
    return code;
}
