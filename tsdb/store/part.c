/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/part.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "io/content_hash.h"

/* Of a block: its head, and of few columns all, in one call. */
enum { READ_SIZE_MIN = 16 * 1024 };

/* The file as it was opened. One that was opened anew after a refill leaves the
 * older ones to those who are reading them, until the part is closed. */
struct content {
    struct content *before;
    uint64_t reopened; /* how many were before it */
    struct file *file; /* owned */
    struct part_block *blocks;
    size_t block_count;
};

struct part {
    unsigned references;
    struct part_info info;
    _Atomic(struct content *) content; /* NULL: it could not be opened */
    atomic_bool damaged;
    struct extents extents;
    char name[PART_NAME_SIZE];
};

void part_name(struct hash128 hash, char dst[PART_NAME_SIZE])
{
    char text[HASH128_TEXT_SIZE];
    hash128_text(hash, text);
    (void)snprintf(dst, PART_NAME_SIZE, "part-%s", text);
}

bool part_hash(const char *name, struct hash128 *hash)
{
    static const char digits[] = "0123456789abcdef";
    enum { HALF = 16 };
    uint64_t halves[2] = {0, 0};
    if (strncmp(name, "part-", 5) != 0 || strlen(name) != 5 + 2 * HALF) {
        return false;
    }
    for (size_t i = 0; i < 2 * HALF; i++) {
        const char *digit = strchr(digits, name[5 + i]);
        if (digit == NULL) {
            return false;
        }
        halves[i / HALF] = halves[i / HALF] << 4 | (uint64_t)(digit - digits);
    }
    *hash = (struct hash128){.high = halves[0], .low = halves[1]};
    return true;
}

/* --- opening --- */

static enum err_code check_header(const uint8_t b[PART_HEADER_SIZE], const struct part_info *info,
                                  struct err *e)
{
    if (bytes_get_u32(b + PART_CRC_AT) != crc32c(0, b, PART_CRC_AT) ||
        bytes_get_u32(b) != PART_MAGIC) {
        return err_set(e, ERR_CORRUPT, "the header is damaged");
    }
    unsigned version = bytes_get_u16(b + 4);
    if (version != PART_VERSION) {
        return err_set(e, ERR_UNSUPPORTED, "format version %u, this program knows %d", version,
                       PART_VERSION);
    }
    if (bytes_get_u16(b + 6) != info->vgroup || bytes_get_u64(b + 8) != info->index_from ||
        bytes_get_u64(b + 16) != info->index_until) {
        return err_set(e, ERR_CORRUPT, "the header is that of another part");
    }
    return ERR_OK;
}

/* Where the index is. */
struct footer {
    uint64_t index_offset;
    uint64_t block_count;
    uint32_t index_crc;
};

static enum err_code check_footer(const uint8_t b[PART_FOOTER_SIZE], const struct part_info *info,
                                  struct footer *out, struct err *e)
{
    if (bytes_get_u32(b + PART_CRC_AT) != crc32c(0, b, PART_CRC_AT) ||
        bytes_get_u32(b + 56) != PART_MAGIC) {
        return err_set(e, ERR_CORRUPT, "the footer is damaged");
    }
    out->index_offset = bytes_get_u64(b);
    out->block_count = bytes_get_u64(b + 8);
    out->index_crc = bytes_get_u32(b + 24);
    uint64_t index_end = info->size - PART_FOOTER_SIZE;
    bool fits = out->index_offset >= PART_HEADER_SIZE && out->index_offset <= index_end &&
                out->block_count == (index_end - out->index_offset) / PART_INDEX_ITEM_SIZE &&
                (index_end - out->index_offset) % PART_INDEX_ITEM_SIZE == 0;
    if (!fits || out->block_count == 0 || bytes_get_u64(b + 16) != info->row_count) {
        return err_set(e, ERR_CORRUPT, "the footer is that of another part");
    }
    return ERR_OK;
}

static void read_index_item(const uint8_t *b, struct part_block *out)
{
    out->series_id = bytes_get_u64(b);
    out->time_first = (int64_t)bytes_get_u64(b + 8);
    out->time_last = (int64_t)bytes_get_u64(b + 16);
    out->offset = bytes_get_u64(b + 24);
    out->size = bytes_get_u32(b + 32);
    out->row_count = bytes_get_u32(b + 36);
}

void part_block_encode(const struct part_block *b, struct buf *index)
{
    buf_put_u64(index, b->series_id);
    buf_put_u64(index, (uint64_t)b->time_first);
    buf_put_u64(index, (uint64_t)b->time_last);
    buf_put_u64(index, b->offset);
    buf_put_u32(index, b->size);
    buf_put_u32(index, b->row_count);
}

bool part_block_follows(const struct part_block *b, const struct part_block *before)
{
    uint64_t offset = before == NULL ? PART_HEADER_SIZE : before->offset + before->size;
    if (b->offset != offset || b->size < BLOCK_HEADER_SIZE || b->size > LIMIT_BLOCK_SIZE_MAX ||
        b->row_count == 0 || b->row_count > LIMIT_BLOCK_ROWS_MAX || b->time_first > b->time_last) {
        return false;
    }
    return before == NULL || b->series_id > before->series_id ||
           (b->series_id == before->series_id && b->time_first > before->time_last);
}

static enum err_code parse_index(const struct part_info *info, struct content *c,
                                 struct bytes index, const struct footer *f, struct err *e)
{
    if (crc32c_bytes(index) != f->index_crc) {
        return err_set(e, ERR_CORRUPT, "the index is damaged");
    }
    uint64_t rows = 0;
    for (size_t i = 0; i < c->block_count; i++) {
        read_index_item(index.data + i * PART_INDEX_ITEM_SIZE, &c->blocks[i]);
        if (!part_block_follows(&c->blocks[i], i == 0 ? NULL : &c->blocks[i - 1])) {
            return err_set(e, ERR_CORRUPT, "block %zu of the index is wrong", i);
        }
        rows += c->blocks[i].row_count;
    }
    const struct part_block *last = &c->blocks[c->block_count - 1];
    if (rows != info->row_count || last->offset + last->size != f->index_offset) {
        return err_set(e, ERR_CORRUPT, "the index does not match the part");
    }
    return ERR_OK;
}

static enum err_code read_index(const struct part_info *info, struct content *c,
                                const struct footer *f, struct err *e)
{
    struct buf index = {0};
    size_t size = (size_t)f->block_count * PART_INDEX_ITEM_SIZE;
    c->block_count = (size_t)f->block_count;
    c->blocks = mem_array(c->block_count, sizeof *c->blocks);
    enum err_code code =
        file_read_exact(c->file, f->index_offset, buf_extend(&index, size), size, e);
    if (code == ERR_OK) {
        code = parse_index(info, c, buf_bytes(&index), f, e);
    }
    buf_deinit(&index);
    return code;
}

static enum err_code read_ends(const struct part_info *info, struct file *file, struct footer *f,
                               struct err *e)
{
    uint8_t header[PART_HEADER_SIZE];
    uint8_t footer[PART_FOOTER_SIZE];
    uint64_t size = 0;
    enum err_code code = file_size(file, &size, e);
    if (code != ERR_OK) {
        return code;
    }
    if (size != info->size || size < PART_HEADER_SIZE + PART_FOOTER_SIZE) {
        return err_set(e, ERR_CORRUPT, "the file has %" PRIu64 " bytes, it should have %" PRIu64,
                       size, info->size);
    }
    code = file_read_exact(file, 0, header, sizeof header, e);
    if (code == ERR_OK) {
        code = file_read_exact(file, size - sizeof footer, footer, sizeof footer, e);
    }
    if (code == ERR_OK) {
        code = check_header(header, info, e);
    }
    return code == ERR_OK ? check_footer(footer, info, f, e) : code;
}

static void close_content(struct content *c)
{
    while (c != NULL) {
        struct content *before = c->before;
        file_close(c->file);
        mem_free(c->blocks);
        mem_free(c);
        c = before;
    }
}

static enum err_code open_content(struct io *io, const char *dir, const struct part *p,
                                  struct content **out, struct err *e)
{
    struct content *c = mem_zalloc(sizeof *c);
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, dir, p->name, e);
    if (code == ERR_OK) {
        code = io_open(io, path, IO_READ, &c->file, e);
    }
    struct footer f = {0};
    if (code == ERR_OK) {
        code = read_ends(&p->info, c->file, &f, e);
    }
    if (code == ERR_OK) {
        code = read_index(&p->info, c, &f, e);
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "part %s", p->name);
        close_content(c);
        return code;
    }
    *out = c;
    return ERR_OK;
}

static struct part *new_part(const struct part_info *info)
{
    struct part *p = mem_zalloc(sizeof *p);
    p->references = 1;
    p->info = *info;
    part_name(info->hash, p->name);
    return p;
}

enum err_code part_open(struct io *io, const char *dir, const struct part_info *info,
                        struct part **out, struct err *e)
{
    *out = NULL;
    struct part *p = new_part(info);
    struct content *c = NULL;
    enum err_code code = open_content(io, dir, p, &c, e);
    if (code != ERR_OK) {
        part_close(p);
        return code;
    }
    atomic_init(&p->content, c);
    *out = p;
    return ERR_OK;
}

struct part *part_lost(const struct part_info *info)
{
    struct part *p = new_part(info);
    atomic_init(&p->damaged, true);
    return p;
}

enum err_code part_reopen(struct io *io, const char *dir, struct part *p, struct err *e)
{
    struct content *c = NULL;
    enum err_code code = open_content(io, dir, p, &c, e);
    if (code != ERR_OK) {
        return code;
    }
    c->before = atomic_load_explicit(&p->content, memory_order_relaxed);
    c->reopened = c->before == NULL ? 0 : c->before->reopened + 1;
    atomic_store_explicit(&p->content, c, memory_order_release);
    atomic_store_explicit(&p->damaged, false, memory_order_release);
    return ERR_OK;
}

bool part_is_damaged(const struct part *p)
{
    return atomic_load_explicit(&p->damaged, memory_order_acquire);
}

void part_set_damaged(struct part *p)
{
    atomic_store_explicit(&p->damaged, true, memory_order_release);
}

/* What is wrong with the file is damage, whether its bytes are wrong or can't be had. */
static void note_failure(struct part *p, enum err_code code)
{
    if (code == ERR_CORRUPT || code == ERR_IO) {
        part_set_damaged(p);
    }
}

struct part *part_ref(struct part *p)
{
    CHECK(p->references > 0);
    p->references++;
    return p;
}

void part_close(struct part *p)
{
    if (p == NULL) {
        return;
    }
    CHECK(p->references > 0);
    if (--p->references == 0) {
        close_content(atomic_load_explicit(&p->content, memory_order_relaxed));
        extents_deinit(&p->extents);
        mem_free(p);
    }
}

const struct part_info *part_info(const struct part *p)
{
    return &p->info;
}

void part_set_extents(struct part *p, struct extents *x)
{
    extents_deinit(&p->extents);
    p->extents = *x;
    *x = (struct extents){0};
}

const struct extents *part_extents(const struct part *p)
{
    return &p->extents;
}

static const struct content *content_of(const struct part *p)
{
    return atomic_load_explicit(&p->content, memory_order_acquire);
}

size_t part_block_count(const struct part *p)
{
    const struct content *c = content_of(p);
    return c == NULL ? 0 : c->block_count;
}

const struct part_block *part_block(const struct part *p, size_t i)
{
    const struct content *c = content_of(p);
    CHECK(c != NULL);
    CHECK(i < c->block_count);
    return &c->blocks[i];
}

static size_t find_series(const struct content *c, uint64_t series_id)
{
    size_t low = 0;
    size_t high = c->block_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (c->blocks[middle].series_id < series_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void part_find(const struct part *p, uint64_t series_id, size_t *first, size_t *end)
{
    const struct content *c = content_of(p);
    *first = 0;
    *end = 0;
    if (c == NULL) {
        return;
    }
    *first = find_series(c, series_id);
    *end = *first;
    while (*end < c->block_count && c->blocks[*end].series_id == series_id) {
        (*end)++;
    }
}

/* A block of which only what is needed is read. */
struct block_reader {
    const struct content *content;
    const struct part_block *block;
    uint8_t *data;
    size_t from; /* bytes [from, until) are there */
    size_t until;
};

/* The load() of a block_input. Reads on in growing steps, so that a few columns cost a
 * few bytes, and all of them few calls. */
static enum err_code load_block(void *context, size_t from, size_t to, struct err *e)
{
    struct block_reader *r = context;
    if (from >= r->from && to <= r->until) {
        return ERR_OK;
    }
    if (from < r->from || from > r->until) {
        r->from = from;
        r->until = from;
    }
    size_t more = r->until - r->from < READ_SIZE_MIN ? READ_SIZE_MIN : r->until - r->from;
    size_t until = to - r->until > more ? to : r->until + more;
    until = until < r->block->size ? until : r->block->size;
    enum err_code code = file_read_exact(r->content->file, r->block->offset + r->until,
                                         r->data + r->until, until - r->until, e);
    if (code == ERR_OK) {
        r->until = until;
    }
    return code;
}

static struct block_input input_of(struct block_reader *r, const struct content *c, size_t block,
                                   struct buf *scratch)
{
    const struct part_block *b = &c->blocks[block];
    buf_reset(scratch);
    *r = (struct block_reader){.content = c, .block = b, .data = buf_extend(scratch, b->size)};
    return (struct block_input){buf_bytes(scratch), load_block, r};
}

/* Whether a block's own header says what the index says. */
static enum err_code check_place(const struct part_block *b, const struct block_header *h,
                                 struct err *e)
{
    if (h->series_id != b->series_id || h->row_count != b->row_count ||
        h->time_first != b->time_first || h->time_last != b->time_last) {
        return err_set(e, ERR_CORRUPT, "the block is not the one that the index names");
    }
    return ERR_OK;
}

/* block_decode(), or what takes a part of it. */
typedef enum err_code decode_block(const struct block_input *in, struct block_header *h,
                                   struct rows *rows, struct err *e);

static enum err_code read_and_decode(struct part *p, size_t block, struct buf *scratch,
                                     decode_block *decode, struct rows *rows, struct err *e)
{
    const struct content *c = content_of(p);
    CHECK(c != NULL);
    CHECK(block < c->block_count);
    struct block_reader r;
    struct block_input in = input_of(&r, c, block, scratch);
    struct block_header h;
    enum err_code code = decode(&in, &h, rows, e);
    if (code == ERR_OK) {
        code = check_place(&c->blocks[block], &h, e);
    }
    if (code != ERR_OK) {
        note_failure(p, code);
        rows_clear(rows);
        (void)err_wrap(e, "part %s, block %zu at %" PRIu64, p->name, block,
                       c->blocks[block].offset);
    }
    return code;
}

enum err_code part_read(struct part *p, size_t block, struct buf *scratch, struct rows *rows,
                        struct err *e)
{
    return read_and_decode(p, block, scratch, block_decode, rows, e);
}

enum err_code part_read_last(struct part *p, size_t block, struct buf *scratch, struct rows *rows,
                             struct err *e)
{
    return read_and_decode(p, block, scratch, block_decode_last, rows, e);
}

/* The head of a block that the index names so, and all of it when 'whole', checked. */
static enum err_code open_block(const struct block_input *in, const struct part_block *b,
                                bool whole, struct block_header *h, struct block_column **columns,
                                struct err *e)
{
    enum err_code code = block_open(in, h, columns, e);
    if (code == ERR_OK) {
        code = check_place(b, h, e);
    }
    if (code == ERR_OK && whole) {
        code = block_verify(in, h, *columns, e);
    }
    if (code != ERR_OK) {
        mem_free(*columns);
        *columns = NULL;
    }
    return code;
}

enum err_code part_read_raw(struct part *p, uint64_t offset, void *dst, size_t size, struct err *e)
{
    const struct content *c = content_of(p);
    CHECK(c != NULL);
    CHECK(offset + size <= p->info.size);
    file_forget(c->file, offset, size);
    enum err_code code = file_read_exact(c->file, offset, dst, size, e);
    if (code != ERR_OK) {
        note_failure(p, code);
        (void)err_wrap(e, "part %s", p->name);
    }
    return code;
}

static enum err_code verify_blocks(const struct content *c, struct err *e)
{
    struct buf scratch = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < c->block_count && code == ERR_OK; i++) {
        struct block_reader r;
        struct block_input in = input_of(&r, c, i, &scratch);
        struct block_header h;
        struct block_column *columns = NULL;
        code = open_block(&in, &c->blocks[i], true, &h, &columns, e);
        mem_free(columns);
    }
    buf_deinit(&scratch);
    return code;
}

enum err_code part_verify(struct part *p, struct err *e)
{
    const struct content *c = content_of(p);
    if (c == NULL) {
        return err_set(e, ERR_CORRUPT, "part %s: it could not be opened", p->name);
    }
    struct hash128 hash;
    enum err_code code = content_hash_file(c->file, p->info.size, NULL, &hash, e);
    if (code == ERR_OK && !hash128_equal(hash, p->info.hash)) {
        code = err_set(e, ERR_CORRUPT,
                       "checksum mismatch: the content hash differs from the file name");
    }
    if (code == ERR_OK) {
        code = verify_blocks(c, e);
    }
    if (code != ERR_OK) {
        note_failure(p, code);
        (void)err_wrap(e, "part %s", p->name);
    }
    return code;
}

/* --- one series --- */

void part_source_init(struct part_source *s, struct part *p, uint64_t series_id, int64_t from,
                      int64_t until)
{
    *s = (struct part_source){.part = p, .from = from, .until = until};
    s->lost = content_of(p) == NULL;
    if (!s->lost) {
        part_find(p, series_id, &s->at, &s->end);
    }
}

void part_source_deinit(struct part_source *s)
{
    buf_deinit(&s->scratch);
    *s = (struct part_source){0};
}

const struct part_block *part_source_peek(struct part_source *s)
{
    while (s->at < s->end && part_block(s->part, s->at)->time_last < s->from) {
        s->at++;
    }
    if (s->at < s->end && part_block(s->part, s->at)->time_first > s->until) {
        s->at = s->end;
    }
    return s->at < s->end ? part_block(s->part, s->at) : NULL;
}

void part_source_skip(struct part_source *s)
{
    CHECK(s->at < s->end);
    s->at++;
}

static enum err_code open_next(struct part_source *s, bool whole, struct block_header *h,
                               struct block_column **columns, struct err *e)
{
    CHECK(s->at < s->end);
    const struct content *c = content_of(s->part);
    struct block_reader r;
    struct block_input in = input_of(&r, c, s->at, &s->scratch);
    enum err_code code = open_block(&in, &c->blocks[s->at], whole, h, columns, e);
    if (code != ERR_OK) {
        note_failure(s->part, code);
        (void)err_wrap(e, "part %s, block %zu", s->part->name, s->at);
    }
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

static enum err_code read_last(struct part_source *s, size_t block, struct rows *rows,
                               struct err *e)
{
    /* The file that is read below may be a newer one, but none before the one named here. */
    const struct last_rows_key key = {s->part->info.hash, content_of(s->part)->reopened, block};
    if (s->last_rows != NULL && last_rows_find(s->last_rows, &key, rows)) {
        return ERR_OK;
    }
    enum err_code code = part_read_last(s->part, block, &s->scratch, rows, e);
    if (code == ERR_OK && s->last_rows != NULL) {
        last_rows_put(s->last_rows, &key, rows);
    }
    return code;
}

enum err_code part_source_next(struct part_source *s, struct rows *rows, struct err *e)
{
    rows_clear(rows);
    if (s->lost) {
        return err_set(e, ERR_CORRUPT,
                       "part %s is corrupt, and it is not known which rows it contains",
                       s->part->name);
    }
    const struct part_block *b = part_source_peek(s);
    while (b != NULL && rows->count == 0) {
        size_t block = s->at++;
        if (b->time_last == s->from && s->from <= s->until) {
            s->rows_read++;
            return read_last(s, block, rows, e);
        }
        s->rows_read += b->row_count;
        enum err_code code = part_read(s->part, block, &s->scratch, rows, e);
        if (code != ERR_OK) {
            return code;
        }
        size_t first = rows_find(rows, 0, s->from);
        size_t end = b->time_last <= s->until ? rows->count : rows_find(rows, first, s->until + 1);
        rows_keep(rows, first, end);
        b = part_source_peek(s);
    }
    return ERR_OK;
}
