/* SPDX-License-Identifier: Apache-2.0 */
/* Cuts a manifest into pages by its content, and reuses the files of unchanged pages. */
#include "tsdb/checkpoint/page_plan.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/checkpoint/manifest_page.h"
#include "tsdb/store/blob_part.h"

enum {
    FULL_PAGES_MAX = 128, /* pages grow beyond the setting, because each copy is an open file */
    SMALLEST_SHARE = 8,
    HASHED_SIZE = 64, /* older bytes have left the rolling hash */
    HEAD_SIZE = 32,   /* a region begins with counters */
};

_Static_assert((FULL_PAGES_MAX * SMALLEST_SHARE * PAGE_COPIES) <= MANIFEST_PAGE_FILES_MAX,
               "a manifest can list all pages");

struct page {
    size_t offset;
    size_t size;
    struct part_info info;
    size_t file; /* the position of its first copy in 'files'; SIZE_MAX: it has no file */
};

struct planned_file {
    struct part_info info;
    struct bytes content;
    struct part *made; /* owned */
};

struct page_plan {
    struct buf whole;
    struct manifest outline;
    struct buf paged;
    size_t size_min;
    uint64_t byte_hashes[UINT8_MAX + 1];
    struct page *pages; /* by offset */
    size_t page_count;
    size_t page_capacity;
    struct planned_file *planned;
    struct part **files; /* parallel to 'planned'; made, or borrowed from the version */
    size_t count;
    size_t next; /* the next file to write; all earlier files exist */
};

void manifest_draft_end_region(struct manifest_draft *d)
{
    CHECK(d->region_count < DRAFT_REGIONS_MAX);
    d->ends[d->region_count++] = d->bytes.size;
}

static struct bytes range_of(const struct page_plan *p, size_t offset, size_t size)
{
    CHECK(offset + size <= p->whole.size);
    return bytes_of(p->whole.data + offset, size);
}

/* --- cutting --- */

/* The size of the page at the start of 'rest', or at its end. */
static size_t find_cut(const struct page_plan *p, struct bytes rest, bool from_end)
{
    size_t size_max = p->size_min * SMALLEST_SHARE;
    size_max = rest.size < size_max ? rest.size : size_max;
    size_t best = p->size_min;
    uint64_t highest = 0;
    uint64_t hash = 0;
    for (size_t i = best > HASHED_SIZE ? best - HASHED_SIZE : 0; i < size_max; i++) {
        hash = (hash << 1) + p->byte_hashes[rest.data[from_end ? rest.size - 1 - i : i]];
        if (hash > highest && i + 1 >= p->size_min) {
            highest = hash;
            best = i + 1;
        }
    }
    return best;
}

static void cut_region(struct page_plan *p, size_t first, size_t end, bool from_end)
{
    CHECK(first <= end);
    first += HEAD_SIZE;
    while (first + p->size_min <= end) {
        struct page x = {.size = find_cut(p, range_of(p, first, end - first), from_end)};
        if (from_end) {
            end -= x.size;
            x.offset = end;
        } else {
            x.offset = first;
            first += x.size;
        }
        x.info = manifest_page_info(range_of(p, x.offset, x.size));
        p->pages = mem_grow(p->pages, &p->page_capacity, p->page_count + 1, sizeof *p->pages);
        p->pages[p->page_count++] = x;
    }
}

static void cut_manifest(struct page_plan *p, const struct manifest_draft *d, size_t page_size)
{
    size_t least = p->whole.size / FULL_PAGES_MAX / SMALLEST_SHARE + 1;
    p->size_min = page_size / SMALLEST_SHARE > least ? page_size / SMALLEST_SHARE : least;
    for (size_t i = 0; i <= UINT8_MAX; i++) {
        const uint8_t byte = (uint8_t)i;
        p->byte_hashes[i] = hash64(bytes_of(&byte, 1));
    }
    size_t starts[PART_GROUP_COUNT + 1];
    manifest_outline(buf_bytes(&p->whole), &p->outline, starts);
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        cut_region(p, starts[i], starts[i + 1], true); /* the oldest part is the last */
    }
    for (size_t i = 0; i < d->region_count; i++) {
        cut_region(p, i == 0 ? starts[PART_GROUP_COUNT] : d->ends[i - 1], d->ends[i], false);
    }
}

/* --- files --- */

static int compare_offsets(const void *a, const void *b)
{
    const struct page *x = a;
    const struct page *y = b;
    return x->offset < y->offset ? -1 : x->offset > y->offset;
}

static int compare_as_listed(const void *a, const void *b)
{
    uint64_t x = ((const struct page *)a)->info.index_until;
    uint64_t y = ((const struct page *)b)->info.index_until;
    if (x == y) {
        return compare_offsets(a, b);
    }
    return x > y ? -1 : 1;
}

static struct part *find_old_file(const struct part_set *parts, const struct part_info *info)
{
    size_t at = part_set_position(parts, PART_GROUP_PAGE, info->index_until);
    struct part *old =
        at < parts->counts[PART_GROUP_PAGE] ? parts->items[PART_GROUP_PAGE][at] : NULL;
    bool is_same = old != NULL && part_info(old)->index_until == info->index_until &&
                   part_info(old)->index_deletes == info->index_deletes;
    return is_same && !part_is_damaged(old) ? old : NULL;
}

/* Equal pages share their files. A page whose index another one has taken gets none. */
static size_t plan_files(struct page_plan *p, const struct part_set *parts, const struct page *x)
{
    CHECK(p->planned != NULL);
    const struct bytes content = range_of(p, x->offset, x->size);
    const struct planned_file *last = p->count > 0 ? &p->planned[p->count - PAGE_COPIES] : NULL;
    if (last != NULL && last->info.index_until == x->info.index_until) {
        return bytes_equal(last->content, content) ? p->count - PAGE_COPIES : SIZE_MAX;
    }
    for (size_t i = 0; i < PAGE_COPIES; i++) {
        const struct part_info info = manifest_page_copy(x->info, i);
        p->planned[p->count] = (struct planned_file){.info = info, .content = content};
        p->files[p->count++] = find_old_file(parts, &info);
    }
    return p->count - PAGE_COPIES;
}

static void skip_existing(struct page_plan *p)
{
    while (p->next < p->count && p->files[p->next] != NULL) {
        p->next++;
    }
}

struct page_plan *page_plan_open(const struct version *v, struct manifest_draft *d)
{
    struct page_plan *p = mem_zalloc(sizeof *p);
    p->whole = d->bytes;
    d->bytes = (struct buf){0};
    if (catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_5) {
        cut_manifest(p, d, (size_t)settings_value(v->settings, SETTING_KEY_MANIFEST_PAGE_SIZE));
    }
    if (p->page_count == 0) {
        return p;
    }
    p->planned = mem_array(p->page_count * PAGE_COPIES, sizeof *p->planned);
    p->files = mem_array(p->page_count * PAGE_COPIES, sizeof(struct part *));
    qsort(p->pages, p->page_count, sizeof *p->pages, compare_as_listed);
    for (size_t i = 0; i < p->page_count; i++) {
        p->pages[i].file = plan_files(p, v->parts, &p->pages[i]);
    }
    qsort(p->pages, p->page_count, sizeof *p->pages, compare_offsets);
    skip_existing(p);
    return p;
}

void page_plan_close(struct page_plan *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        part_close(p->planned[i].made);
    }
    manifest_deinit(&p->outline);
    buf_deinit(&p->whole);
    buf_deinit(&p->paged);
    mem_free(p->pages);
    mem_free(p->planned);
    mem_free(p->files);
    mem_free(p);
}

bool page_plan_is_written(const struct page_plan *p)
{
    return p->next == p->count;
}

enum err_code page_plan_write(struct page_plan *p, struct io *io, const char *dir, uint64_t *size,
                              struct err *e)
{
    CHECK(p->next < p->count);
    struct planned_file *file = &p->planned[p->next];
    enum err_code code = blob_part_write(io, dir, &file->info, file->content, &file->made, e);
    if (code == ERR_OK) {
        *size = part_info(file->made)->size;
        p->files[p->next] = file->made;
        skip_existing(p);
    }
    return code;
}

size_t page_plan_count(const struct page_plan *p)
{
    return p->count;
}

struct part *const *page_plan_files(const struct page_plan *p)
{
    return p->files;
}

struct bytes page_plan_manifest(struct page_plan *p)
{
    CHECK(page_plan_is_written(p));
    if (p->count == 0) {
        return buf_bytes(&p->whole);
    }
    buf_reset(&p->paged);
    manifest_begin_paged(&p->paged, &p->outline, p->files, p->count);
    size_t at = 0;
    for (size_t i = 0; i < p->page_count; i++) {
        const struct page *x = &p->pages[i];
        CHECK(x->offset >= at);
        if (x->file != SIZE_MAX) {
            manifest_put_page(&p->paged, range_of(p, at, x->offset - at),
                              p->outline.part_count + x->file);
            at = x->offset + x->size;
        }
    }
    manifest_end_paged(&p->paged, buf_bytes(&p->whole), at);
    return buf_bytes(&p->paged);
}
