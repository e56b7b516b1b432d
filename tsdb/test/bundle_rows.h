/* SPDX-License-Identifier: Apache-2.0 */
/* Reads all series of a bundle. */
#ifndef TIDEMARK_TSDB_TEST_BUNDLE_ROWS_H
#define TIDEMARK_TSDB_TEST_BUNDLE_ROWS_H

#include "tsdb/codec/bundle.h"
#include "tsdb/test/random_rows.h"

/* Appends them to 'out', until there are more rows than a bundle may have. */
UNUSED_OK static enum err_code read_bundle(struct bytes block, struct shared_rows *out)
{
    const struct block_input in = {.block = block};
    struct block_header h;
    struct block_column *columns = NULL;
    struct bundle *b = NULL;
    struct bundle_cursor cursor = {0};
    struct rows rows;
    rows_init_like(&rows, &out->rows);
    enum err_code code = block_open(&in, &h, &columns, NULL);
    if (code == ERR_OK) {
        code = bundle_is_one(&h, columns) ? bundle_open(&in, &h, columns, &b, NULL) : ERR_INVALID;
    }
    for (size_t i = 0; code == ERR_OK && i < h.row_count; i++) {
        const struct bundle_range all = {bundle_series_at(b, i), INT64_MIN, INT64_MAX};
        code = bundle_read(b, &cursor, &all, &rows, NULL);
        CHECK((code == ERR_OK) == (rows.count > 0));
        shared_rows_append(out, all.series_id, &rows);
        code = out->rows.count > BUNDLE_ROWS_MAX ? ERR_FULL : code;
    }
    rows_deinit(&rows);
    bundle_cursor_deinit(&cursor);
    bundle_close(b);
    mem_free(columns);
    return code;
}

UNUSED_OK static bool bundle_has(struct bytes block, const struct shared_rows *s)
{
    struct shared_rows read = {0};
    rows_init_like(&read.rows, &s->rows);
    bool same = read_bundle(block, &read) == ERR_OK && same_rows(&read.rows, &s->rows);
    for (size_t i = 0; same && i < s->rows.count; i++) {
        same = read.series_ids[i] == s->series_ids[i];
    }
    shared_rows_deinit(&read);
    return same;
}

#endif
