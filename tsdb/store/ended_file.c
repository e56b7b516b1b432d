/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, writes and reads ended files. ended_file.h describes the format. */
#include "tsdb/store/ended_file.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/text_copies.h"
#include "tsdb/core/difference.h"
#include "tsdb/store/blob_part.h"
#include "tsdb/store/part_writer.h"

#include <stdlib.h>

enum { PAGE_RECORDS_MAX = 128, PAGE_SIZE_FULL = 64 * LIMIT_KIB, COPY_COUNT = 2 };
enum { ITEM_HEAD = 1, ITEM_FIRST_PAGE };

/* --- records --- */

static void put_record(struct buf *out, const struct ended_record *before,
                       const struct ended_record *r)
{
    buf_put_blob(out, r->key);
    buf_put_blob(out, bytes_equal(r->key, r->tags) ? (struct bytes){0} : r->tags);
    difference_put(out, before->id, r->id);
    difference_put(out, before->index_created, r->index_created);
    difference_put(out, (uint64_t)before->time_first, (uint64_t)r->time_first);
    difference_put(out, (uint64_t)before->time_last, (uint64_t)r->time_last);
}

bool ended_record_next(struct cursor *page, struct ended_record *r)
{
    if (page->bad || page->size == 0) {
        return false;
    }
    r->key = cursor_blob(page);
    r->tags = cursor_blob(page);
    r->tags = r->tags.size > 0 ? r->tags : r->key;
    r->id = difference_read(page, r->id);
    r->index_created = difference_read(page, r->index_created);
    r->time_first = (int64_t)difference_read(page, (uint64_t)r->time_first);
    r->time_last = (int64_t)difference_read(page, (uint64_t)r->time_last);
    page->bad = page->bad || r->id == 0 || r->tags.size < r->key.size;
    return !page->bad;
}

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
        size_t end = count - at < PAGE_RECORDS_MAX ? count : at + PAGE_RECORDS_MAX;
        struct ended_record before = {0};
        id_list_add(&image->offsets, offset);
        buf_put_blob(&head, records[at].key);
        for (; at < end && image->records.size - offset < PAGE_SIZE_FULL; at++) {
            put_record(&image->records, &before, &records[at]);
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

/* Appends the head and each compressed page as a blob. */
static void put_items(const struct ended_image *image, struct buf *out)
{
    struct buf packed = {0};
    buf_put_blob(out, image->head->encoded);
    for (size_t i = 0; i < image->head->page_count; i++) {
        struct text_copies *copies = text_copies_open();
        struct cursor in = cursor_of(ended_image_page(image, i));
        struct ended_record r = {0};
        buf_reset(&packed);
        for (struct cursor start = in; ended_record_next(&in, &r);) {
            text_copies_put(copies, cursor_take(&start, start.size - in.size), &packed);
        }
        CHECK(cursor_done(&in));
        text_copies_close(copies);
        buf_put_blob(out, buf_bytes(&packed));
    }
    buf_deinit(&packed);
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

enum err_code ended_file_read_page(struct part *file, size_t page, struct buf *out, struct err *e)
{
    struct buf packed = {0};
    enum err_code code = read_item(file, ITEM_FIRST_PAGE + page, &packed, e);
    buf_reset(out);
    if (code == ERR_OK && !text_copies_get(buf_bytes(&packed), LIMIT_BLOCK_SIZE_MAX, out)) {
        code = refuse(file, e);
    }
    buf_deinit(&packed);
    return code;
}
