/* SPDX-License-Identifier: Apache-2.0 */
/* The blocks of a part that have one series each, by their position in its index. */
#ifndef TIDEMARK_TSDB_TEST_PART_BLOCKS_H
#define TIDEMARK_TSDB_TEST_PART_BLOCKS_H

#include "base/check.h"
#include "tsdb/store/part_source.h"

static inline size_t part_block_count(const struct part *p)
{
    return part_indexes(p) == NULL ? 0 : part_indexes(p)->own.count;
}

static inline struct part_block part_block(const struct part *p, size_t i)
{
    struct index_cursor cursor = {0};
    struct part_block b;
    enum err_code code = part_index_item(&part_indexes(p)->own, &cursor, i, &b, NULL);
    CHECK(code == ERR_OK);
    index_cursor_deinit(&cursor);
    return b;
}

static inline enum err_code part_read(struct part *p, size_t i, struct rows *rows, struct err *e)
{
    const struct part_block b = part_block(p, i);
    struct part_source s;
    part_source_init(&s, p, b.series_id, b.time_first, b.time_last);
    enum err_code code = part_source_next(&s, rows, e);
    part_source_deinit(&s);
    return code;
}

#endif
