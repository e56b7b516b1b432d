/* SPDX-License-Identifier: Apache-2.0 */
/* Stores byte streams as checksummed pages of the statement's single spill file, and reuses the
 * pages of closed streams. */
#include "sql/executor/spill/spill_stream.h"

#include "base/crc32c.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_spill_space.h"

enum { BUFFER_SIZE_FIRST = 4 * LIMIT_KIB };

struct spill_page {
    uint32_t number;
    uint32_t size;
    uint32_t crc;
};

struct spill_file {
    struct sql_context *context;
    struct file *file; /* NULL while no stream has a page */
    size_t stream_count;
    uint32_t page_count;
    /* Free page numbers; has capacity for all pages, so that closing cannot fail. */
    uint32_t *unused;
    size_t unused_count;
    size_t unused_capacity;
};

/* --- the file --- */

static void empty_file(struct spill_file *f)
{
    bool was_paused = sql_guard_pause();
    file_close(f->file);
    sql_guard_resume(was_paused);
    sql_spill_space_release(f->context, (uint64_t)f->page_count * SPILL_PAGE_SIZE);
    mem_free(f->unused);
    *f = (struct spill_file){.context = f->context};
}

static void release_file(void *object)
{
    empty_file(object);
    mem_free(object);
}

static struct spill_file *join_file(struct sql_context *c)
{
    struct spill_file *f = sql_find_deferred(c, release_file, NULL, NULL);
    if (f == NULL) {
        f = mem_zalloc(sizeof *f);
        f->context = c;
        sql_defer(c, release_file, f);
    }
    f->stream_count++;
    return f;
}

static bool take_page(struct spill_file *f, uint32_t *number)
{
    if (f->unused_count > 0) {
        *number = f->unused[--f->unused_count];
        return true;
    }
    if (f->file == NULL) {
        f->file = sql_spill_space_create(f->context);
    }
    if (f->file == NULL || !sql_spill_space_take(f->context, SPILL_PAGE_SIZE)) {
        return false;
    }
    if (f->page_count == f->unused_capacity) {
        f->unused_capacity = (2 * f->unused_capacity) + 16;
        f->unused = mem_resize(f->unused, f->unused_capacity * sizeof *f->unused);
    }
    *number = f->page_count++;
    return true;
}

static uint64_t offset_of(struct spill_page page)
{
    return (uint64_t)page.number * SPILL_PAGE_SIZE;
}

/* --- writing --- */

static void store_page(struct spill_stream *s, struct bytes content)
{
    struct spill_page page = {.size = (uint32_t)content.size, .crc = crc32c_bytes(content)};
    if (s->file == NULL) {
        s->file = join_file(s->context);
    }
    if (!take_page(s->file, &page.number)) {
        return;
    }
    s->pages[s->page_count++] = page;
    struct err e;
    if (file_write_at(s->file->file, offset_of(page), &content, 1, &e) != ERR_OK) {
        sql_spill_space_fail(s->context, &e);
        return;
    }
    *s->written += content.size;
    s->context->settings->spill->written += content.size;
}

static void flush(struct spill_stream *s)
{
    sql_charge(s->position);
    if (s->position > 0 && !sql_failed(s->context)) {
        if (s->page_count == s->page_capacity) {
            size_t capacity = (2 * s->page_capacity) + 4;
            s->pages = sql_resize(s->context, s->pages, capacity * sizeof *s->pages);
            s->page_capacity = capacity;
        }
        bool was_paused = sql_guard_pause();
        store_page(s, bytes_of(s->buffer, s->position));
        sql_guard_resume(was_paused);
    }
    s->position = 0;
}

void spill_stream_put_across(struct spill_stream *s, const uint8_t *data, size_t size)
{
    while (size > 0) {
        if (s->position == SPILL_PAGE_SIZE) {
            flush(s);
        } else if (s->position == s->end) {
            size_t capacity = s->end > 0 ? 2 * s->end : BUFFER_SIZE_FIRST;
            s->buffer = sql_resize(s->context, s->buffer, capacity);
            s->end = capacity;
        }
        size_t step = size < s->end - s->position ? size : s->end - s->position;
        memcpy(s->buffer + s->position, data, step);
        s->position += step;
        data += step;
        size -= step;
    }
}

uint64_t spill_stream_size(const struct spill_stream *s)
{
    return ((uint64_t)s->page_count * SPILL_PAGE_SIZE) + s->position;
}

void spill_stream_finish(struct spill_stream *s)
{
    flush(s);
    spill_stream_rewind(s);
}

/* --- reading --- */

void spill_stream_rewind(struct spill_stream *s)
{
    sql_free(s->context, s->buffer);
    s->buffer = NULL;
    s->position = 0;
    s->end = 0;
    s->page_next = 0;
}

static bool load_page(struct spill_stream *s)
{
    struct sql_context *c = s->context;
    if (sql_failed(c) || !SQL_CHECK(c, s->page_next < s->page_count)) {
        return false;
    }
    struct spill_page page = s->pages[s->page_next++];
    sql_charge(page.size);
    if (s->buffer == NULL) {
        /* The first page is the largest, because only the last page can be short. */
        s->buffer = sql_resize(c, NULL, s->pages[0].size);
    }
    struct err e;
    bool was_paused = sql_guard_pause();
    enum err_code code = file_read_exact(s->file->file, offset_of(page), s->buffer, page.size, &e);
    sql_guard_resume(was_paused);
    if (code == ERR_OK && crc32c(0, s->buffer, page.size) != page.crc) {
        code = err_set(&e, ERR_IO, "checksum mismatch: the disk of %s returned other bytes",
                       c->settings->spill->dir);
    }
    s->position = 0;
    s->end = code == ERR_OK ? page.size : 0;
    return code == ERR_OK || sql_spill_space_fail(c, &e);
}

void spill_stream_seek(struct spill_stream *s, uint64_t offset)
{
    size_t page = offset / SPILL_PAGE_SIZE;
    size_t position = offset % SPILL_PAGE_SIZE;
    if (s->page_next != page + 1) {
        s->page_next = page;
        (void)load_page(s);
    }
    bool ok = !sql_failed(s->context) && SQL_CHECK(s->context, position < s->end);
    s->position = ok ? position : s->end;
}

void spill_stream_get_across(struct spill_stream *s, uint8_t *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        if (s->position == s->end && !load_page(s)) {
            memset(data, 0, size);
            return;
        }
        size_t step = size - done < s->end - s->position ? size - done : s->end - s->position;
        memcpy(data + done, s->buffer + s->position, step);
        s->position += step;
        done += step;
    }
}

void spill_stream_deinit(struct spill_stream *s)
{
    struct spill_file *f = s->file;
    for (size_t i = s->page_count; i > 0; i--) {
        f->unused[f->unused_count++] = s->pages[i - 1].number;
    }
    if (f != NULL && --f->stream_count == 0) {
        empty_file(f);
    }
    sql_free(s->context, s->pages);
    sql_free(s->context, s->buffer);
    *s = (struct spill_stream){0};
}
