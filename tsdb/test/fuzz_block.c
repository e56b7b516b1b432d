/* SPDX-License-Identifier: Apache-2.0 */
/* A block of any bytes, its size and checksums made right: refused, or rows that
 * can be encoded and decoded again to the same. */
#include "tsdb/codec/shared_block.h"
#include "tsdb/test/block_repair.h"
#include "tsdb/test/random_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_again(const struct rows *rows, const struct block_header *h, struct table *t)
{
    struct buf b = {0};
    struct rows decoded;
    struct block_header again;
    rows_init(&decoded, t, all_places, EXAMPLE_COLUMNS);
    block_encode(h->series_id, rows, 0, rows->count, ENCODINGS_ALL, &b);
    const struct block_input in = {.block = buf_bytes(&b)};
    enum err_code code = block_decode(&in, &again, &decoded, NULL);
    CHECK(code == ERR_OK);
    CHECK(same_rows(rows, &decoded));
    rows_deinit(&decoded);
    buf_deinit(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct table *t = example_table();
    struct rows rows;
    struct block_header h;
    struct err e = {0};
    rows_init(&rows, t, all_places, EXAMPLE_COLUMNS);
    struct buf b = {0};
    buf_put(&b, data, size);
    if (size >= BLOCK_HEADER_SIZE) {
        bytes_put_u32(b.data, (uint32_t)size);
        bool has_equal_times = b.data[12] == BLOCK_VERSION_EQUAL_TIMES;
        b.data[12] = has_equal_times ? BLOCK_VERSION_EQUAL_TIMES : BLOCK_VERSION;
        t->declared.kind = has_equal_times ? TABLE_HYPERTABLE : TABLE_REPLACING;
        repair_block(&b);
    }
    const struct block_input in = {.block = buf_bytes(&b)};
    if (block_decode(&in, &h, &rows, &e) == ERR_OK) {
        CHECK(rows.count == h.row_count);
        check_again(&rows, &h, t);
    } else {
        CHECK(e.text[0] != '\0');
        CHECK(rows.count == 0);
    }
    struct shared_rows shared = {0};
    rows_init_like(&shared.rows, &rows);
    if (shared_block_decode(&in, &shared, NULL) == ERR_OK) {
        CHECK(shared_rows_find(&shared, shared.series_ids[0]) == 0);
    }
    shared_rows_deinit(&shared);
    buf_deinit(&b);
    rows_deinit(&rows);
    table_unref(t);
    return 0;
}
