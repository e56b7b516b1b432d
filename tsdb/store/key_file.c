/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a sorted run of index entries to an unlinked file, and finds and verifies its pages. */
#include "tsdb/store/key_file.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "io/unlinked_file.h"

enum {
    ENTRY_SIZE = 16,
    FORCED_PAGE_ENTRIES = 4,
    WRITE_SIZE = 256 * LIMIT_KIB,
    PAUSE_US = 10 * 1000 * 1000,
    /* A code sets four bits of one word. About 3% of the absent codes pass such a filter. */
    FILTER_WORD_ENTRIES = 8,
    FILTER_CODE_BITS = 4,
};
_Static_assert(WRITE_SIZE % (KEY_PAGE_ENTRIES_MAX * ENTRY_SIZE) == 0, "a write has whole pages");

struct page {
    int64_t first_code;
    uint32_t crc;
};

struct key_file {
    atomic_uint references;
    atomic_bool is_bad;
    struct key_space *space;
    struct file *file;
    size_t capacity;
    size_t count; /* entries, including the unwritten ones */
    int64_t last_code;
    struct page *pages;
    int64_t last_row_id; /* apart from the code, because a joint store of both stalls */
    size_t page_count;
    uint64_t *filter; /* may be NULL */
    uint64_t size;    /* bytes written */
    struct buf unwritten;
};

/* --- the space --- */

size_t key_space_page_entries(const struct key_space *s)
{
    return s->is_forced ? FORCED_PAGE_ENTRIES : KEY_PAGE_ENTRIES_MAX;
}

bool key_space_is_usable(const struct key_space *s)
{
    return s->io != NULL && io_monotonic_us(s->io) >= s->resume_us;
}

void key_space_pause(struct key_space *s, const struct err *why)
{
    s->resume_us = io_monotonic_us(s->io) + PAUSE_US;
    log_warn(s->log, "tsdb", "index-not-paged", "reason=\"%s\"", why->text);
}

enum err_code key_space_check(const struct key_space *s, uint64_t entry_count, struct err *e)
{
    return unlinked_file_check_space(s->io, s->dir, entry_count * ENTRY_SIZE, s->reserve, e);
}

static size_t page_capacity(const struct key_space *s, uint64_t capacity)
{
    return (size_t)(capacity / key_space_page_entries(s)) + 1;
}

static size_t filter_word_count(uint64_t capacity)
{
    return (size_t)(capacity / FILTER_WORD_ENTRIES) + 1;
}

uint64_t key_space_memory_size(const struct key_space *s, uint64_t capacity, bool has_filter)
{
    return (page_capacity(s, capacity) * sizeof(struct page)) +
           (has_filter ? filter_word_count(capacity) * sizeof(uint64_t) : 0);
}

/* --- the filter --- */

/* Returns the filter's word for a code, and sets *bits to the code's bits in it. */
static uint64_t *filter_word(const struct key_file *f, int64_t code, uint64_t *bits)
{
    uint64_t hash = hash64(bytes_of(&code, sizeof code));
    *bits = 0;
    for (int i = 0; i < FILTER_CODE_BITS; i++, hash /= 64) {
        *bits |= (uint64_t)1 << (hash % 64);
    }
    return &f->filter[hash % filter_word_count(f->capacity)];
}

/* Finds several words before it changes them, so that their cache misses overlap. */
static void add_to_filter(struct key_file *f, struct bytes entries)
{
    enum { GROUP_ENTRIES = 64 };
    uint64_t *words[GROUP_ENTRIES];
    uint64_t bits[GROUP_ENTRIES];
    for (size_t at = 0; at < entries.size;) {
        size_t count = 0;
        for (; at < entries.size && count < GROUP_ENTRIES; at += ENTRY_SIZE, count++) {
            words[count] = filter_word(f, (int64_t)bytes_get_u64(entries.data + at), &bits[count]);
            __builtin_prefetch(words[count]);
        }
        for (size_t i = 0; i < count; i++) {
            *words[i] |= bits[i];
        }
    }
}

static bool may_have(const struct key_file *f, int64_t code)
{
    uint64_t bits = 0;
    uint64_t word = f->filter != NULL ? *filter_word(f, code, &bits) : 0;
    return (word & bits) == bits;
}

void key_file_drop_filter(struct key_file *f)
{
    mem_free(f->filter);
    f->filter = NULL;
}

/* --- writing --- */

enum err_code key_file_create(struct key_space *s, size_t capacity, bool has_filter,
                              struct key_file **out, struct err *e)
{
    char name[sizeof "spill-index-0123456789abcdef"];
    (void)snprintf(name, sizeof name, "spill-index-%016" PRIx64, io_entropy_u64(s->io));
    struct file *file = NULL;
    *out = NULL;
    enum err_code code = unlinked_file_create(s->io, s->dir, name, &file, e);
    if (code != ERR_OK) {
        return code;
    }
    struct key_file *f = mem_zalloc(sizeof *f);
    atomic_init(&f->references, 1);
    f->space = s;
    f->file = file;
    f->capacity = capacity;
    f->pages = mem_array(page_capacity(s, capacity), sizeof *f->pages);
    f->filter = has_filter ? mem_zalloc(filter_word_count(capacity) * sizeof *f->filter) : NULL;
    s->file_count++;
    *out = f;
    return ERR_OK;
}

static enum err_code write_pages(struct key_file *f, struct err *e)
{
    struct bytes all = buf_bytes(&f->unwritten);
    size_t page_size = key_space_page_entries(f->space) * ENTRY_SIZE;
    CHECK(f->size == f->page_count * page_size);
    for (size_t at = 0; at < all.size; at += page_size) {
        size_t size = all.size - at < page_size ? all.size - at : page_size;
        f->pages[f->page_count++] =
            (struct page){(int64_t)bytes_get_u64(all.data + at), crc32c(0, all.data + at, size)};
    }
    if (f->filter != NULL) {
        add_to_filter(f, all);
    }
    enum err_code code = key_space_check(f->space, all.size / ENTRY_SIZE, e);
    if (code == ERR_OK) {
        code = file_write_at(f->file, f->size, &all, 1, e);
    }
    f->size += all.size;
    f->space->size += all.size;
    buf_reset(&f->unwritten);
    return code;
}

enum err_code key_file_append(struct key_file *f, struct key_entry entry, struct err *e)
{
    CHECK(f->count < f->capacity);
    CHECK(f->count == 0 ||
          key_entry_is_before((struct key_entry){f->last_code, f->last_row_id}, entry));
    f->count++;
    f->last_code = entry.code;
    f->last_row_id = entry.row_id;
    buf_put_u64(&f->unwritten, (uint64_t)entry.code);
    buf_put_u64(&f->unwritten, (uint64_t)entry.row_id);
    return f->unwritten.size == WRITE_SIZE ? write_pages(f, e) : ERR_OK;
}

enum err_code key_file_finish(struct key_file *f, struct err *e)
{
    enum err_code code = f->unwritten.size > 0 ? write_pages(f, e) : ERR_OK;
    CHECK(f->size == (uint64_t)f->count * ENTRY_SIZE);
    buf_deinit(&f->unwritten);
    return code;
}

struct key_file *key_file_ref(struct key_file *f)
{
    (void)atomic_fetch_add_explicit(&f->references, 1, memory_order_relaxed);
    return f;
}

void key_file_unref(struct key_file *f)
{
    if (f != NULL && atomic_fetch_sub_explicit(&f->references, 1, memory_order_acq_rel) == 1) {
        file_close(f->file);
        f->space->size -= f->size;
        f->space->file_count--;
        buf_deinit(&f->unwritten);
        mem_free(f->filter);
        mem_free(f->pages);
        mem_free(f);
    }
}

/* --- reading --- */

size_t key_file_entry_count(const struct key_file *f)
{
    return f->count;
}

size_t key_file_memory_size(const struct key_file *f)
{
    return (size_t)key_space_memory_size(f->space, f->capacity, f->filter != NULL);
}

bool key_file_is_bad(const struct key_file *f)
{
    return f->is_bad;
}

/* The first page that begins with a higher code. */
static size_t find_above(const struct key_file *f, int64_t code)
{
    size_t low = 0;
    size_t high = f->page_count;
    while (low < high) {
        size_t middle = low + ((high - low) / 2);
        if (f->pages[middle].first_code <= code) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct key_pages key_file_find(const struct key_file *f, int64_t low, int64_t high)
{
    if (low > high || low > f->last_code || (low == high && !may_have(f, low))) {
        return (struct key_pages){0};
    }
    /* The last page that begins below 'low' may end with it. */
    size_t above = low > INT64_MIN ? find_above(f, low - 1) : 0;
    return (struct key_pages){above > 0 ? above - 1 : 0, find_above(f, high)};
}

size_t key_file_count_in(const struct key_file *f, struct key_pages pages)
{
    size_t each = key_space_page_entries(f->space);
    size_t end = pages.end < f->page_count ? pages.end * each : f->count;
    return pages.first < pages.end ? end - (pages.first * each) : 0;
}

enum err_code key_file_read(struct key_file *f, size_t page,
                            struct key_entry out[KEY_PAGE_ENTRIES_MAX], struct err *e)
{
    CHECK(page < f->page_count);
    uint8_t data[KEY_PAGE_ENTRIES_MAX * ENTRY_SIZE];
    size_t size = key_file_count_in(f, (struct key_pages){page, page + 1}) * ENTRY_SIZE;
    uint64_t offset = (uint64_t)page * key_space_page_entries(f->space) * ENTRY_SIZE;
    struct err why;
    enum err_code code = file_read_exact(f->file, offset, data, size, &why);
    if (code == ERR_OK && crc32c(0, data, size) != f->pages[page].crc) {
        code = err_set(&why, ERR_CORRUPT, "checksum mismatch in page %zu", page);
    }
    if (code != ERR_OK) {
        if (!atomic_exchange(&f->is_bad, true)) {
            log_warn(f->space->log, "tsdb", "index-file-damaged", "dir=%s reason=\"%s\"",
                     f->space->dir, why.text);
        }
        return err_set(e, ERR_IO,
                       "could not read an index file in %s: %s; retry, and check the disk",
                       f->space->dir, why.text);
    }
    for (size_t at = 0; at < size; at += ENTRY_SIZE) {
        *out++ = (struct key_entry){(int64_t)bytes_get_u64(data + at),
                                    (int64_t)bytes_get_u64(data + at + sizeof(uint64_t))};
    }
    return ERR_OK;
}
