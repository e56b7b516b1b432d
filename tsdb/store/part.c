/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and verifies part files, reads their blocks, and tracks whether they are corrupt. part.h
 * describes the format. */
#include "tsdb/store/part.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/cold/cold_layout.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/store/key_cache.h"

/* The minimum read from a block. One call then gets its head, or the whole block if it has few
 * columns. */
enum { READ_SIZE_MIN = 16 * 1024 };

/* Where the index is, and how to read it. */
struct footer {
    uint16_t version; /* from the header */
    uint64_t index_offset;
    uint64_t own_count;
    uint64_t shared_count;
    uint32_t index_crc;
};

enum index_state { INDEX_UNREAD, INDEX_READ, INDEX_UNREADABLE };

/* One opened instance of a part's file. After a repair reopens the file, the older instances stay
 * open for their readers until the part is closed. */
struct content {
    struct content *before;
    struct part_file file; /* owns its file */
    struct footer footer;
    pthread_mutex_t mutex; /* held while the indexes are read on their first use */
    _Atomic(enum index_state) state;
    struct part_indexes indexes;
};

struct part {
    unsigned references;
    struct part_info info;
    _Atomic(struct content *) content; /* NULL if the file could not be opened */
    atomic_bool damaged;
    atomic_bool scrubbed;
    struct extents extents;
    struct part_cache *cache;
    struct key_holder keys;
    char name[PART_NAME_SIZE];
    bool was_awaited;
    bool is_cold; /* a cold part has no 'content' */
    struct cold_store *store;
    struct cold_location location;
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
    if (version < PART_VERSION || version > PART_VERSION_TEXT) {
        return err_set(e, ERR_UNSUPPORTED, "format version %u, this program knows %d to %d",
                       version, PART_VERSION, PART_VERSION_TEXT);
    }
    if (bytes_get_u16(b + 6) != vgroup_number(info->vgroup) ||
        bytes_get_u64(b + 8) != info->index_from || bytes_get_u64(b + 16) != info->index_until) {
        return err_set(e, ERR_CORRUPT, "the header is that of another part");
    }
    return ERR_OK;
}

static enum err_code check_footer(const uint8_t b[PART_FOOTER_SIZE], const struct part_info *info,
                                  struct footer *out, struct err *e)
{
    if (bytes_get_u32(b + PART_CRC_AT) != crc32c(0, b, PART_CRC_AT) ||
        bytes_get_u32(b + 56) != PART_MAGIC) {
        return err_set(e, ERR_CORRUPT, "the footer is damaged");
    }
    out->index_offset = bytes_get_u64(b);
    out->own_count = bytes_get_u64(b + 8);
    out->index_crc = bytes_get_u32(b + 24);
    out->shared_count = bytes_get_u64(b + 28);
    uint64_t index_end = info->size - PART_FOOTER_SIZE;
    uint64_t size = index_end - out->index_offset;
    bool fits =
        out->index_offset >= PART_HEADER_SIZE && out->index_offset < index_end &&
        out->own_count <= size / PART_INDEX_ITEM_SIZE &&
        out->shared_count <= size / PART_SHARED_ITEM_SIZE &&
        out->own_count * PART_INDEX_ITEM_SIZE + out->shared_count * PART_SHARED_ITEM_SIZE == size;
    if (!fits || bytes_get_u64(b + 16) != info->row_count) {
        return err_set(e, ERR_CORRUPT, "the footer is that of another part");
    }
    return ERR_OK;
}

static enum err_code read_indexes(const struct part_info *info, struct content *c, struct err *e)
{
    const struct footer *f = &c->footer;
    struct part_indexes *x = &c->indexes;
    x->version = f->version;
    x->own = (struct part_index){.file = &c->file,
                                 .offset = f->index_offset,
                                 .count = (size_t)f->own_count,
                                 .item_size = PART_INDEX_ITEM_SIZE,
                                 .has_equal_times = f->version >= PART_VERSION_EQUAL_TIMES};
    x->shared = (struct part_index){.file = &c->file,
                                    .offset = f->index_offset + f->own_count * PART_INDEX_ITEM_SIZE,
                                    .count = (size_t)f->shared_count,
                                    .item_size = PART_SHARED_ITEM_SIZE};
    struct index_totals totals = {0};
    enum err_code code = part_index_open(&x->own, f->index_offset, &totals, e);
    if (code == ERR_OK) {
        code = part_index_open(&x->shared, f->index_offset, &totals, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (totals.crc != f->index_crc) {
        return err_set(e, ERR_CORRUPT, "the index is damaged");
    }
    if (totals.malformed || totals.row_count != info->row_count ||
        totals.size != f->index_offset - PART_HEADER_SIZE) {
        return err_set(e, ERR_CORRUPT, "the index does not match the part");
    }
    return ERR_OK;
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
    if (code != ERR_OK) {
        return code;
    }
    f->version = bytes_get_u16(header + 4);
    return check_footer(footer, info, f, e);
}

static void close_content(struct content *c)
{
    while (c != NULL) {
        struct content *before = c->before;
        file_close(c->file.file);
        part_index_deinit(&c->indexes.own);
        part_index_deinit(&c->indexes.shared);
        (void)pthread_mutex_destroy(&c->mutex);
        mem_free(c);
        c = before;
    }
}

static enum err_code open_content(struct io *io, const char *dir, const struct part *p,
                                  bool is_lazy, struct content **out, struct err *e)
{
    struct content *c = mem_zalloc(sizeof *c);
    int failed = pthread_mutex_init(&c->mutex, NULL);
    CHECK(failed == 0);
    c->file = (struct part_file){.cache = p->cache, .key.part = p->info.hash};
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, dir, p->name, e);
    if (code == ERR_OK) {
        code = io_open(io, path, IO_READ, &c->file.file, e);
    }
    if (code == ERR_OK) {
        code = read_ends(&p->info, c->file.file, &c->footer, e);
    }
    if (code == ERR_OK && (!is_lazy || p->info.size - c->footer.index_offset <= READ_SIZE_MIN)) {
        code = read_indexes(&p->info, c, e);
        atomic_init(&c->state, INDEX_READ);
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

static enum err_code open_part(struct io *io, const char *dir, const struct part_info *info,
                               bool is_lazy, struct part **out, struct err *e)
{
    *out = NULL;
    struct part *p = new_part(info);
    struct content *c = NULL;
    enum err_code code = open_content(io, dir, p, is_lazy, &c, e);
    if (code != ERR_OK) {
        part_close(p);
        return code;
    }
    atomic_init(&p->content, c);
    *out = p;
    return ERR_OK;
}

enum err_code part_open(struct io *io, const char *dir, const struct part_info *info,
                        struct part **out, struct err *e)
{
    return open_part(io, dir, info, false, out, e);
}

enum err_code part_open_lazily(struct io *io, const char *dir, const struct part_info *info,
                               struct part **out, struct err *e)
{
    return open_part(io, dir, info, info->vgroup < VGROUP_COUNT, out, e);
}

enum err_code part_read_range(struct io *io, const char *dir, struct part_info *info, struct err *e)
{
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    uint8_t header[PART_HEADER_SIZE];
    struct file *file = NULL;
    part_name(info->hash, name);
    enum err_code code = io_join(path, dir, name, e);
    if (code == ERR_OK) {
        code = io_open(io, path, IO_READ, &file, e);
    }
    if (code == ERR_OK) {
        code = file_read_exact(file, 0, header, sizeof header, e);
    }
    file_close(file);
    if (code != ERR_OK) {
        return code;
    }
    info->vgroup = vgroup_number(bytes_get_u16(header + 6));
    info->index_from = bytes_get_u64(header + 8);
    info->index_until = bytes_get_u64(header + 16);
    return check_header(header, info, e);
}

struct part *part_lost(const struct part_info *info)
{
    struct part *p = new_part(info);
    atomic_init(&p->damaged, true);
    return p;
}

struct part *part_awaited(const struct part_info *info)
{
    struct part *p = part_lost(info);
    p->was_awaited = true;
    return p;
}

bool part_is_awaited(const struct part *p)
{
    return p->was_awaited && part_indexes(p) == NULL;
}

struct part *part_cold(struct cold_store *store, const struct part_info *info,
                       const struct cold_location *location)
{
    CHECK(hash128_equal(info->hash, location->key.hash));
    struct part *p = new_part(info);
    p->is_cold = true;
    p->store = store;
    p->location = *location;
    return p;
}

bool part_is_cold(const struct part *p)
{
    return p->is_cold;
}

const struct cold_location *part_location(const struct part *p)
{
    return p->is_cold ? &p->location : NULL;
}

struct cold_store *part_store(const struct part *p)
{
    return p->store;
}

enum err_code part_reopen(struct io *io, const char *dir, struct part *p, struct err *e)
{
    CHECK(!p->is_cold);
    struct content *c = NULL;
    enum err_code code = open_content(io, dir, p, false, &c, e);
    if (code != ERR_OK) {
        return code;
    }
    c->before = atomic_load_explicit(&p->content, memory_order_relaxed);
    c->file.key.reopened = c->before == NULL ? 0 : c->before->file.key.reopened + 1;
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
    atomic_store_explicit(&p->damaged, !p->is_cold, memory_order_release);
    if (!p->is_cold) {
        damage_watch_note();
    }
}

bool part_is_scrubbed(const struct part *p)
{
    return atomic_load_explicit(&p->scrubbed, memory_order_relaxed);
}

void part_set_scrubbed(struct part *p)
{
    atomic_store_explicit(&p->scrubbed, true, memory_order_relaxed);
}

/* Both wrong bytes and I/O errors mark the part as corrupt. */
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
        key_holder_deinit(&p->keys);
        mem_free(p);
    }
}

struct key_holder *part_key_holder(struct part *p)
{
    return &p->keys;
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

static struct content *content_of(const struct part *p)
{
    return atomic_load_explicit(&p->content, memory_order_acquire);
}

void part_use_cache(struct part *p, struct part_cache *cache)
{
    struct content *c = atomic_load_explicit(&p->content, memory_order_relaxed);
    p->cache = cache;
    if (c != NULL) {
        c->file.cache = cache;
    }
}

struct part_cache *part_cache_of(const struct part *p)
{
    return p->cache;
}

static void read_indexes_once(struct part *p, struct content *c)
{
    (void)pthread_mutex_lock(&c->mutex);
    if (atomic_load(&c->state) == INDEX_UNREAD) {
        bool is_read = read_indexes(&p->info, c, NULL) == ERR_OK;
        if (!is_read) {
            part_set_damaged(p);
        }
        atomic_store(&c->state, is_read ? INDEX_READ : INDEX_UNREADABLE);
    }
    (void)pthread_mutex_unlock(&c->mutex);
}

static bool has_indexes(const struct part *p, struct content *c)
{
    if (c != NULL && atomic_load_explicit(&c->state, memory_order_acquire) == INDEX_UNREAD) {
        read_indexes_once((struct part *)(uintptr_t)p, c);
    }
    return c != NULL && atomic_load_explicit(&c->state, memory_order_acquire) == INDEX_READ;
}

const struct part_indexes *part_indexes(const struct part *p)
{
    struct content *c = content_of(p);
    if (has_indexes(p, c)) {
        return &c->indexes;
    }
    if (!p->is_cold) {
        damage_watch_note();
    }
    return NULL;
}

/* --- blocks --- */

/* The load() callback of a block_input. The read size grows geometrically, so that a few columns
 * cost few bytes and all columns cost few calls. */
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
    until = until < r->size ? until : r->size;
    enum err_code code =
        file_read_exact(r->file, r->offset + r->until, r->data + r->until, until - r->until, e);
    if (code == ERR_OK) {
        r->until = until;
    }
    return code;
}

struct block_input part_block_input(struct block_reader *r, const struct part_file *file,
                                    const struct part_block *b, struct buf *scratch)
{
    buf_reset(scratch);
    *r = (struct block_reader){.file = file->file,
                               .offset = b->offset,
                               .size = b->size,
                               .data = buf_extend(scratch, b->size)};
    return (struct block_input){buf_bytes(scratch), load_block, r};
}

static bool is_same_block(const struct part_block *a, const struct part_block *b)
{
    return a->series_id == b->series_id && a->row_count == b->row_count &&
           a->time_first == b->time_first && a->time_last == b->time_last &&
           a->table_id == b->table_id && a->series_last == b->series_last;
}

enum err_code part_open_block(const struct block_input *in, const struct part_block *b, bool whole,
                              struct block_header *h, struct block_column **columns, struct err *e)
{
    enum err_code code = block_open(in, h, columns, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct part_block found = part_block_of(h, *columns, b->offset);
    if (!is_same_block(&found, b)) {
        code = err_set(e, ERR_CORRUPT, "the block is not the one that the index names");
    } else if (whole) {
        code = block_verify(in, h, *columns, e);
    }
    if (code != ERR_OK) {
        mem_free(*columns);
        *columns = NULL;
    }
    return code;
}

enum err_code part_note_read(struct part *p, const struct part_block *b, enum err_code code,
                             struct err *e)
{
    if (code != ERR_OK && code != ERR_UNAVAILABLE && code != ERR_CANCELLED) {
        note_failure(p, code);
        (void)err_wrap(e, "part %s, block at %" PRIu64, p->name, b->offset);
    }
    return code;
}

/* --- the whole file --- */

enum err_code part_read_raw(struct part *p, uint64_t offset, void *dst, size_t size, struct err *e)
{
    const struct content *c = content_of(p);
    CHECK(c != NULL);
    CHECK(offset + size <= p->info.size);
    file_forget(c->file.file, offset, size);
    enum err_code code = file_read_exact(c->file.file, offset, dst, size, e);
    if (code != ERR_OK) {
        note_failure(p, code);
        (void)err_wrap(e, "part %s", p->name);
    }
    return code;
}

static enum err_code verify_blocks(const struct part_index *x, struct err *e)
{
    struct buf scratch = {0};
    struct index_cursor cursor = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < x->count && code == ERR_OK; i++) {
        struct part_block b;
        struct block_reader r;
        struct block_header h;
        struct block_column *columns = NULL;
        code = part_index_item(x, &cursor, i, &b, e);
        if (code == ERR_OK) {
            const struct block_input in = part_block_input(&r, x->file, &b, &scratch);
            code = part_open_block(&in, &b, true, &h, &columns, e);
        }
        mem_free(columns);
    }
    index_cursor_deinit(&cursor);
    buf_deinit(&scratch);
    return code;
}

enum err_code part_verify(struct part *p, struct err *e)
{
    struct content *c = content_of(p);
    if (!has_indexes(p, c)) {
        return err_set(e, ERR_CORRUPT, "part %s: it could not be opened", p->name);
    }
    struct hash128 hash;
    enum err_code code = content_hash_file(c->file.file, p->info.size, NULL, &hash, e);
    if (code == ERR_OK && !hash128_equal(hash, p->info.hash)) {
        code = err_set(e, ERR_CORRUPT,
                       "checksum mismatch: the content hash differs from the file name");
    }
    if (code == ERR_OK) {
        code = verify_blocks(&c->indexes.own, e);
    }
    if (code == ERR_OK) {
        code = verify_blocks(&c->indexes.shared, e);
    }
    if (code != ERR_OK) {
        note_failure(p, code);
        (void)err_wrap(e, "part %s", p->name);
    }
    return code;
}
