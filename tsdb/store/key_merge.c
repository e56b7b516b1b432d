/* SPDX-License-Identifier: Apache-2.0 */
/* Merges sorted runs of index entries with a heap, and reads the pages of those in files. */
#include "tsdb/store/key_merge.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/store/key_file.h"

struct key_cursor {
    struct key_span loaded; /* a run in memory, or the page in 'buffer' */
    struct key_span unread; /* the entries of 'loaded' that the range has left */
    struct key_file *file;  /* NULL for a run in memory */
    struct key_pages pages; /* the pages that the range has left */
    size_t page;            /* the page in 'buffer'; SIZE_MAX: none */
    struct key_entry *buffer;
};

struct key_head {
    struct key_entry entry;
    struct key_cursor *cursor;
};

static void add_cursor(struct key_merge *m, struct key_cursor c)
{
    m->cursors = mem_grow(m->cursors, &m->capacity, m->count + 1, sizeof *m->cursors);
    m->cursors[m->count++] = c;
}

void key_merge_add(struct key_merge *m, const struct key_index *x)
{
    CHECK(m->heap == NULL);
    if (key_index_file(x) != NULL) {
        add_cursor(m, (struct key_cursor){.file = key_index_file(x), .page = SIZE_MAX});
    }
    for (size_t run = 0; run < key_index_run_count(x); run++) {
        add_cursor(m, (struct key_cursor){.loaded = key_index_run(x, run)});
    }
}

void key_merge_deinit(struct key_merge *m)
{
    for (size_t i = 0; i < m->count; i++) {
        mem_free(m->cursors[i].buffer);
    }
    mem_free(m->cursors);
    mem_free(m->heap);
    *m = (struct key_merge){0};
}

/* --- one run --- */

static bool is_empty(const struct key_cursor *c)
{
    return c->unread.first == c->unread.end;
}

/* Reads pages until the cursor has an unread entry, or no page is left. */
static enum err_code fill(struct key_cursor *c, const struct key_range *r, struct err *e)
{
    while (is_empty(c) && c->pages.first < c->pages.end) {
        size_t page = r->descending ? --c->pages.end : c->pages.first++;
        if (c->buffer == NULL) {
            c->buffer = mem_alloc(KEY_PAGE_ENTRIES_MAX * sizeof *c->buffer);
        }
        enum err_code code = page == c->page ? ERR_OK : key_file_read(c->file, page, c->buffer, e);
        if (code != ERR_OK) {
            return code;
        }
        size_t count = key_file_count_in(c->file, (struct key_pages){page, page + 1});
        c->page = page;
        c->loaded = (struct key_span){c->buffer, c->buffer + count};
        c->unread = key_span_find(c->loaded, r->low, r->high);
    }
    return ERR_OK;
}

static enum err_code seek(struct key_cursor *c, const struct key_range *r, struct err *e)
{
    if (c->file == NULL) {
        c->unread = key_span_find(c->loaded, r->low, r->high);
        return ERR_OK;
    }
    c->unread = (struct key_span){0};
    c->pages = key_file_find(c->file, r->low, r->high);
    return fill(c, r, e);
}

static struct key_head take_head(struct key_cursor *c, const struct key_range *r)
{
    return (struct key_head){r->descending ? *--c->unread.end : *c->unread.first++, c};
}

/* --- all runs --- */

static void sift_down(struct key_merge *m, size_t at)
{
    struct key_head *heap = m->heap;
    struct key_head moved = heap[at];
    for (size_t child = (2 * at) + 1; child < m->heap_count; child = (2 * at) + 1) {
        if (child + 1 < m->heap_count) {
            child +=
                key_range_is_before(&m->range, heap[child + 1].entry, heap[child].entry) ? 1 : 0;
        }
        if (!key_range_is_before(&m->range, heap[child].entry, moved.entry)) {
            break;
        }
        heap[at] = heap[child];
        at = child;
    }
    heap[at] = moved;
}

enum err_code key_merge_seek(struct key_merge *m, struct key_range range, size_t *count,
                             struct err *e)
{
    if (m->heap == NULL) {
        m->heap = mem_array(m->count + 1, sizeof *m->heap);
    }
    m->range = range;
    m->heap_count = 0;
    *count = 0;
    for (size_t i = 0; i < m->count && range.low <= range.high; i++) {
        struct key_cursor *c = &m->cursors[i];
        enum err_code code = seek(c, &range, e);
        if (code != ERR_OK) {
            return code;
        }
        if (!is_empty(c)) {
            *count += (size_t)(c->unread.end - c->unread.first) +
                      (c->file != NULL ? key_file_count_in(c->file, c->pages) : 0);
            m->heap[m->heap_count++] = take_head(c, &range);
        }
    }
    for (size_t i = m->heap_count / 2; i-- > 0;) {
        sift_down(m, i);
    }
    return ERR_OK;
}

enum err_code key_merge_next(struct key_merge *m, const struct key_entry **out, struct err *e)
{
    *out = NULL;
    if (m->heap_count == 0) {
        return ERR_OK;
    }
    m->entry = m->heap[0].entry;
    do {
        struct key_cursor *c = m->heap[0].cursor;
        enum err_code code = fill(c, &m->range, e);
        if (code != ERR_OK) {
            return code;
        }
        m->heap[0] = is_empty(c) ? m->heap[--m->heap_count] : take_head(c, &m->range);
        sift_down(m, 0);
    } while (m->heap_count > 0 && !key_range_is_before(&m->range, m->entry, m->heap[0].entry));
    *out = &m->entry;
    return ERR_OK;
}
