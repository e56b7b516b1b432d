/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, writes and reads ended files. ended_file.h describes the format. */
#include "tsdb/store/ended_file.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/text_copies.h"
#include "tsdb/store/blob_part.h"
#include "tsdb/store/part_writer.h"

#include <stdlib.h>

enum { COPY_COUNT = 2 };
enum { ITEM_HEAD = 1, ITEM_FIRST_PAGE };

/* A decoded page in the cache of parts. */
struct cached_base {
    struct cached cached;
    struct ended_page page;
};

/* --- images --- */

static void put_twins(struct buf *head, const struct ended_record *records, size_t count)
{
    struct twin_entry *entries = mem_array(count, sizeof *entries);
    struct buf index = {0};
    for (size_t i = 0; i < count; i++) {
        const struct ended_record *r = &records[i];
        entries[i] = (struct twin_entry){twin_source_id(r->key), r->id, r->index_created};
    }
    twin_index_encode(entries, count, &index);
    buf_put_blob(head, buf_bytes(&index));
    buf_deinit(&index);
    mem_free(entries);
}

static void begin_head(struct buf *head, uint64_t dropped_tags, bool of_twins,
                       const struct ended_record *records, size_t count)
{
    uint64_t *hashes = mem_array(count, sizeof *hashes);
    struct buf ids = {0};
    int64_t first = INT64_MAX;
    int64_t last = INT64_MIN;
    uint64_t before = 0;
    for (const struct ended_record *r = records; r < records + count; r++) {
        uint64_t hash = series_key_hash(r->key);
        CHECK(r->id > before);
        hashes[r - records] = hash;
        buf_put_varint(&ids, (r->id - before) * HASH_VGROUP_COUNT + series_vgroup(hash));
        before = r->id;
        first = r->time_first < first ? r->time_first : first;
        last = r->time_last > last ? r->time_last : last;
    }
    buf_put_u64(head, (uint64_t)first);
    buf_put_u64(head, (uint64_t)last);
    buf_put_varint(head, dropped_tags);
    if (of_twins) {
        buf_put_blob(head, (struct bytes){0});
        put_twins(head, records, count);
    } else {
        ended_filter_put(head, hashes, count);
    }
    buf_put_blob(head, buf_bytes(&ids));
    buf_deinit(&ids);
    mem_free(hashes);
}

static int compare_keys(const void *a, const void *b)
{
    return bytes_compare(((const struct ended_record *)a)->key,
                         ((const struct ended_record *)b)->key);
}

struct ended_image *ended_image_make(uint64_t number, uint64_t dropped_tags, bool of_twins,
                                     struct ended_record *records, size_t count)
{
    CHECK(count > 0);
    struct ended_image *image = mem_zalloc(sizeof *image);
    struct buf head = {0};
    begin_head(&head, dropped_tags, of_twins, records, count);
    qsort(records, count, sizeof *records, compare_keys);
    for (size_t at = 0; at < count;) {
        size_t offset = image->records.size;
        size_t end = count - at < ENDED_PAGE_RECORDS_MAX ? count : at + ENDED_PAGE_RECORDS_MAX;
        struct ended_record before = {0};
        id_list_add(&image->offsets, offset);
        buf_put_blob(&head, records[at].key);
        for (; at < end && image->records.size - offset < ENDED_PAGE_SIZE_FULL; at++) {
            ended_record_put(&image->records, &before, &records[at]);
            before = records[at];
        }
    }
    id_list_add(&image->offsets, image->records.size);
    buf_put_blob(&head, records[count - 1].key);
    image->head = ended_head_open(number, buf_bytes(&head));
    CHECK(image->head != NULL);
    CHECK(image->head->count == count);
    buf_deinit(&head);
    return image;
}

void ended_image_close(struct ended_image *first)
{
    for (struct ended_image *next = NULL; first != NULL; first = next) {
        next = first->next;
        ended_head_unref(first->head);
        buf_deinit(&first->records);
        id_list_deinit(&first->offsets);
        mem_free(first);
    }
}

struct bytes ended_image_page(const struct ended_image *image, size_t page)
{
    CHECK(page < image->head->page_count);
    const uint64_t *offset = &image->offsets.items[page];
    return bytes_of(image->records.data + offset[0], offset[1] - offset[0]);
}

/* --- files --- */

static void put_page_as_copies(struct bytes plain, struct buf *out)
{
    struct text_copies *copies = text_copies_open();
    struct cursor in = cursor_of(plain);
    struct ended_record r = {0};
    for (struct cursor start = in; ended_record_next(&in, &r);) {
        text_copies_put(copies, cursor_take(&start, start.size - in.size), out);
    }
    CHECK(cursor_done(&in));
    text_copies_close(copies);
}

/* Appends the head and each stored page as a blob. */
static void put_items(const struct ended_image *image, struct buf *out)
{
    struct ended_packer *packer = ended_packer_open();
    struct buf stored = {0};
    buf_put_blob(out, image->head->encoded);
    for (size_t i = 0; i < image->head->page_count; i++) {
        buf_reset(&stored);
        if (image->packs_pages) {
            ended_packer_put(packer, ended_image_page(image, i), &stored);
        } else {
            put_page_as_copies(ended_image_page(image, i), &stored);
        }
        CHECK(ended_page_is_packed(buf_bytes(&stored)) == image->packs_pages);
        buf_put_blob(out, buf_bytes(&stored));
    }
    buf_deinit(&stored);
    ended_packer_close(packer);
}

enum err_code ended_file_write(struct io *io, const char *dir, const struct ended_image *image,
                               struct part **out, struct err *e)
{
    uint64_t last = image->head->number + image->head->count - 1;
    const struct part_info info = {.vgroup = PART_GROUP_ENDED,
                                   .index_from = image->head->number,
                                   .index_until = last,
                                   .index_deletes = last};
    struct part_writer *w = NULL;
    struct buf items = {0};
    *out = NULL;
    put_items(image, &items);
    enum err_code code = part_writer_open(io, dir, &info, &w, e);
    for (uint64_t copy = 0; copy < COPY_COUNT; copy++) {
        struct cursor in = cursor_of(buf_bytes(&items));
        for (uint64_t item = ITEM_HEAD; code == ERR_OK && in.size > 0; item++) {
            code = blob_part_add(w, copy << 32 | item, cursor_blob(&in), e);
        }
    }
    if (code == ERR_OK) {
        code = part_writer_finish_and_open(w, out, e);
    }
    part_writer_close(w);
    buf_deinit(&items);
    return code;
}

static enum err_code refuse(struct part *file, struct err *e)
{
    char name[PART_NAME_SIZE];
    part_name(part_info(file)->hash, name);
    part_set_damaged(file);
    return err_set(e, ERR_CORRUPT, "the file of ended series %s is corrupt", name);
}

static enum err_code read_copy(struct part *file, uint64_t id, struct buf *out, struct err *e)
{
    uint64_t count = 0;
    buf_reset(out);
    enum err_code code = blob_part_read(file, id, out, &count, e);
    return code == ERR_OK && count == 0 ? refuse(file, e) : code;
}

static enum err_code read_item(struct part *file, uint64_t item, struct buf *out, struct err *e)
{
    struct err first;
    return read_copy(file, item, out, &first) == ERR_OK
               ? ERR_OK
               : read_copy(file, UINT64_C(1) << 32 | item, out, e);
}

enum err_code ended_file_read_head(struct part *file, struct buf *scratch, struct ended_head **out,
                                   struct err *e)
{
    enum err_code code = read_item(file, ITEM_HEAD, scratch, e);
    *out = code == ERR_OK ? ended_head_open(part_info(file)->index_from, buf_bytes(scratch)) : NULL;
    return code == ERR_OK && *out == NULL ? refuse(file, e) : code;
}

static void free_base(struct cached *base)
{
    ended_page_deinit(&((struct cached_base *)base)->page);
    mem_free(base);
}

/* On success the caller owns a reference to *out. A file that is known to be damaged bypasses the
 * cache, so that an eviction cannot make a verified page fail in the middle of an entry (Y2). */
static enum err_code read_base(struct part *file, size_t page, struct cached_base **out,
                               struct err *e)
{
    const struct part_indexes *blocks = part_is_damaged(file) ? NULL : part_indexes(file);
    struct part_file place = blocks != NULL ? *blocks->own.file : (struct part_file){0};
    place.key.offset = UINT64_MAX - page;       /* no block has such an offset */
    place.key.variant = ENDED_PAGE_RECORDS_MAX; /* ended_scan.c caches records by their slots */
    *out = (struct cached_base *)part_cache_find(place.cache, &place.key);
    if (*out != NULL) {
        return ERR_OK;
    }
    struct cached_base *base = mem_zalloc(sizeof *base);
    struct buf packed = {0};
    enum err_code code = read_item(file, ITEM_FIRST_PAGE + page, &packed, e);
    if (code == ERR_OK && !ended_page_init(&base->page, buf_bytes(&packed), page)) {
        code = refuse(file, e);
    }
    buf_deinit(&packed);
    if (code != ERR_OK) {
        free_base(&base->cached);
        return code;
    }
    base->cached = (struct cached){
        .key = place.key, .size = sizeof *base + base->page.texts.capacity, .release = free_base};
    part_cache_put(place.cache, &base->cached);
    *out = base;
    return ERR_OK;
}

static enum err_code unpack_with_bases(struct part *file, const struct ended_page *p,
                                       struct buf *out, struct err *e)
{
    struct cached_base *held[ENDED_PAGE_BASES_MAX] = {0};
    const struct ended_page *bases[ENDED_PAGE_BASES_MAX] = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < p->base_count && code == ERR_OK; i++) {
        code = read_base(file, p->bases[i], &held[i], e);
        bases[i] = code == ERR_OK ? &held[i]->page : NULL;
    }
    if (code == ERR_OK && !ended_page_unpack(p, bases, out)) {
        code = refuse(file, e);
    }
    for (size_t i = 0; i < p->base_count && held[i] != NULL; i++) {
        cached_unref(&held[i]->cached);
    }
    return code;
}

enum err_code ended_file_read_page(struct part *file, size_t page, struct buf *out, struct err *e)
{
    struct buf stored = {0};
    enum err_code code = read_item(file, ITEM_FIRST_PAGE + page, &stored, e);
    buf_reset(out);
    if (code == ERR_OK && ended_page_is_packed(buf_bytes(&stored))) {
        struct ended_page p;
        code = ended_page_init(&p, buf_bytes(&stored), page) ? unpack_with_bases(file, &p, out, e)
                                                             : refuse(file, e);
        ended_page_deinit(&p);
    } else if (code == ERR_OK && !text_copies_get(buf_bytes(&stored), LIMIT_BLOCK_SIZE_MAX, out)) {
        code = refuse(file, e);
    }
    buf_deinit(&stored);
    return code;
}
