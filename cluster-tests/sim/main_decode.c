/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark-decode FILE: prints what a part or a log segment holds, for tests that search it.
 *
 * Numbers come as 8 bytes in little-endian order, and strings as they are. It needs no manifest and
 * no control file, so it also reads files that the node no longer lists. It prints nothing for any
 * other file. The exit code is 1 if a part is malformed, and 2 if the file cannot be read. */
#include <stdio.h>

#include "base/mem.h"
#include "io/io_posix.h"
#include "proto/large_change.h"
#include "proto/packed.h"
#include "proto/row_change.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/codec/encoding.h"
#include "tsdb/codec/text_copies.h"
#include "tsdb/store/ended_page.h"
#include "tsdb/store/part.h"
#include "wal/wal_record.h"

static bool put_column(const struct block_column *c, struct buf *out)
{
    size_t count = c->value_count;
    bool is_long = value_is_long(c->type);
    struct bytes *strings = mem_array(count + 1, sizeof *strings);
    uint64_t *words = mem_array(count + 1, sizeof *words);
    struct buf text = {0};
    bool ok =
        count == 0 || (is_long ? encoding_get_strings(c->encoding, c->data, &text, strings, count)
                               : encoding_get_words(c->encoding, c->data, words, count));
    for (size_t i = 0; ok && i < count; i++) {
        if (is_long) {
            buf_put_bytes(out, strings[i]);
        } else {
            buf_put_u64(out, words[i]);
        }
    }
    mem_free(strings);
    mem_free(words);
    buf_deinit(&text);
    return ok;
}

/* Appends the values of column 'id' for all series of a bundle (a shared block). Id 0 gives the
 * times. */
static bool put_strands(const struct bundle *b, size_t series_count, uint32_t id, struct buf *out)
{
    struct table t = {.declared.kind = TABLE_HYPERTABLE, .column_count = 2};
    t.columns = mem_array(t.column_count, sizeof *t.columns);
    t.columns[1].id = id;
    bool has_values = bundle_find_type(b, id, &t.columns[1].type);
    struct rows rows;
    struct bundle_cursor cursor = {0};
    rows_init(&rows, &t, &(uint32_t){1}, has_values ? 1 : 0);
    bool ok = true;
    for (size_t i = 0; ok && (has_values || id == 0) && i < series_count; i++) {
        const struct bundle_range all = {bundle_series_at(b, i), INT64_MIN, INT64_MAX};
        ok = bundle_read(b, &cursor, &all, &rows, NULL) == ERR_OK;
        for (size_t row = 0; row < rows.count; row++) {
            buf_put_u64(out, has_values ? rows.columns[0].words[row] : (uint64_t)rows.times[row]);
        }
    }
    bundle_cursor_deinit(&cursor);
    rows_deinit(&rows);
    mem_free(t.columns);
    return ok;
}

static bool put_bundle(const struct block_input *in, const struct block_header *h,
                       const struct block_column *columns, struct buf *out)
{
    struct bundle *b = NULL;
    bool ok = bundle_open(in, h, columns, &b, NULL) == ERR_OK;
    for (size_t i = 0; ok && i < h->column_count; i++) {
        ok = put_strands(b, h->row_count, columns[i].id, out);
    }
    bundle_close(b);
    return ok;
}

/* Appends the decompressed tags in a block of a series file. */
static bool put_tags(const struct block_header *h, const struct block_column *columns,
                     struct buf *out)
{
    enum { FIRST_PIECE = 2 };
    struct bytes *strings = mem_array(h->row_count, sizeof *strings);
    struct buf *joined = mem_array(h->row_count, sizeof *joined);
    bool ok = true;
    for (size_t i = FIRST_PIECE; ok && i < h->column_count; i++) {
        ok =
            encoding_get_strings(columns[i].encoding, columns[i].data, NULL, strings, h->row_count);
        for (size_t row = 0; ok && row < h->row_count; row++) {
            buf_put_bytes(&joined[row], strings[row]);
        }
    }
    for (size_t row = 0; row < h->row_count; row++) {
        ok = ok && text_copies_get(buf_bytes(&joined[row]), UINT32_MAX, out);
        buf_deinit(&joined[row]);
    }
    mem_free(joined);
    mem_free(strings);
    return ok;
}

/* Appends the decompressed tags in a block of an ended file. A head is not compressed. */
static void put_ended_page(const struct block_column *c, struct buf *out)
{
    struct buf packed = {0};
    struct ended_page page;
    (void)put_column(c, &packed);
    if (ended_page_init(&page, buf_bytes(&packed), SIZE_MAX)) {
        buf_put_bytes(out, buf_bytes(&page.texts));
    } else {
        (void)text_copies_get(buf_bytes(&packed), UINT32_MAX, out);
    }
    ended_page_deinit(&page);
    buf_deinit(&packed);
}

static bool put_part(struct bytes file, struct buf *out)
{
    uint64_t end = bytes_get_u64(file.data + file.size - PART_FOOTER_SIZE);
    bool has_copies = bytes_get_u16(file.data + 4) >= PART_VERSION_BUNDLES &&
                      vgroup_number(bytes_get_u16(file.data + 6)) == PART_GROUP_SERIES;
    bool ok = end <= file.size - PART_FOOTER_SIZE;
    for (size_t at = PART_HEADER_SIZE, size = 0; ok && at < end; at += size) {
        size = bytes_get_u32(file.data + at);
        const struct block_input in = {.block = bytes_of(file.data + at, size)};
        struct block_header h;
        struct block_column *columns = NULL;
        ok = size <= end - at && block_open(&in, &h, &columns, NULL) == ERR_OK;
        for (size_t i = 0; ok && i < h.column_count; i++) {
            ok = put_column(&columns[i], out);
        }
        if (ok && bytes_get_u16(file.data + 6) == PART_GROUP_ENDED) {
            put_ended_page(&columns[1], out);
        }
        ok = ok && (!bundle_is_one(&h, columns) || put_bundle(&in, &h, columns, out));
        ok = ok && (!has_copies || put_tags(&h, columns, out));
        mem_free(columns);
    }
    return ok;
}

/* Appends the rows of a transaction's updates and deletes, which are compressed separately. */
static void put_row_changes(struct bytes transaction, struct buf *out)
{
    struct buf scratch[2] = {{0}};
    struct cursor c = cursor_of(transaction);
    struct step step;
    while (c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        struct row_change change;
        struct bytes before;
        struct bytes after;
        if (step_traits(step.kind)->form != STEP_FORM_ROWS ||
            row_change_read(&step, &change, NULL) != ERR_OK ||
            row_change_unpack(change.old_rows, (struct bytes){0}, &scratch[0], &before, NULL) !=
                ERR_OK) {
            continue;
        }
        buf_put_bytes(out, before);
        if (change.new_rows.size > 0 &&
            row_change_unpack(change.new_rows, before, &scratch[1], &after, NULL) == ERR_OK) {
            buf_put_bytes(out, after);
        }
    }
    buf_deinit(&scratch[0]);
    buf_deinit(&scratch[1]);
}

static bool begins_with(struct bytes entry, enum command_kind kind, struct command *out)
{
    struct cursor c = cursor_of(entry);
    return c.size > 0 && command_next(&c, out, NULL) == ERR_OK && out->kind == kind;
}

/* If *entry is compressed, replaces it with its decompressed content. */
static void unpack(struct bytes *entry, struct buf *scratch)
{
    struct command command;
    if (begins_with(*entry, COMMAND_PACKED, &command) &&
        packed_read(command.body, scratch, NULL) == ERR_OK) {
        *entry = buf_bytes(scratch);
    }
}

static void put_entry(const struct wal_record *r, struct bytes entry, struct large_change *large,
                      struct buf *out)
{
    struct buf scratch[2] = {{0}};
    struct command command;
    struct command_part part;
    unpack(&entry, &scratch[0]);
    buf_put_bytes(out, entry);
    if (begins_with(entry, COMMAND_PART, &command) &&
        command_read_part(command.body, &part, NULL) == ERR_OK &&
        large_change_add(large, &part, r->index, r->term) == LARGE_WHOLE) {
        entry = buf_bytes(&large->bytes);
        unpack(&entry, &scratch[1]);
        buf_put_bytes(out, entry);
    }
    struct cursor c = cursor_of(entry);
    while (c.size > 0 && command_next(&c, &command, NULL) == ERR_OK) {
        if (command.kind == COMMAND_TRANSACTION) {
            put_row_changes(command.body, out);
        }
    }
    buf_deinit(&scratch[0]);
    buf_deinit(&scratch[1]);
}

/* Appends the entries of a segment. It tries every aligned offset, because a spare segment may be
 * partly zeroed. */
static void put_records(struct bytes file, struct buf *out)
{
    struct large_change large = {0};
    for (size_t at = 0; at + WAL_RECORD_HEADER_SIZE <= file.size; at += WAL_RECORD_ALIGNMENT) {
        const uint8_t *header = file.data + at;
        struct wal_record r;
        if (header[4] == WAL_RECORD_VERSION && wal_record_decode(header, &r) == WAL_RECORD_GOOD &&
            wal_record_is_entry(r.type) && r.size <= file.size - at - WAL_RECORD_HEADER_SIZE) {
            put_entry(&r, bytes_of(header + WAL_RECORD_HEADER_SIZE, r.size), &large, out);
        }
    }
    large_change_drop(&large);
}

int main(int argc, char **argv)
{
    struct buf file = {0};
    struct buf out = {0};
    int code =
        argc == 2 && io_read_file(io_posix(), argv[1], INT32_MAX, &file, NULL) == ERR_OK ? 0 : 2;
    if (file.size >= PART_HEADER_SIZE + PART_FOOTER_SIZE &&
        bytes_get_u32(file.data) == PART_MAGIC) {
        code = put_part(buf_bytes(&file), &out) ? 0 : 1;
    } else {
        put_records(buf_bytes(&file), &out);
    }
    if (out.size > 0 && fwrite(out.data, out.size, 1, stdout) != 1) {
        code = 2;
    }
    buf_deinit(&file);
    buf_deinit(&out);
    return code;
}
