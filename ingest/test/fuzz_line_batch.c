/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as lines for a database with a strict table: every change and every write
 * that comes out is accepted, so that no client sends for ever what can't be stored;
 * and each line is either stored or counted. */
#include "ingest/test/line_catalog.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint64_t write_all(const struct line_batch *b, const struct catalog *c)
{
    uint64_t rows = 0;
    size_t count = 0;
    struct write_batch w = {0};
    const struct line_command *writes = line_batch_writes(b, &count);
    for (size_t i = 0; i < count; i++) {
        struct err e = {.code = ERR_OK};
        CHECK(writes[i].kind == COMMAND_WRITE);
        enum err_code code = write_batch_read(&w, c, buf_bytes(&writes[i].body), &e);
        CHECK(code == ERR_OK);
        CHECK(writes[i].body.size <= LIMIT_MESSAGE_SIZE_MAX);
        rows += w.row_count;
    }
    write_batch_deinit(&w);
    return rows;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const int64_t units[] = {1, 1000, 1000000000, 3600000000000};
    struct line_options options = {.database = bytes_str("plant"), .now_ns = 1700000000123456789};
    options.unit_ns = units[size > 0 ? data[0] % 4 : 0];
    options.create = size == 0 || data[0] % 8 < 6;
    options.size_max = size % 3 == 0 ? 256 : 0;
    struct catalog *c = line_catalog();
    struct catalog *before = catalog_ref(c);
    struct line_batch *b = line_batch_open();
    enum err_code code = line_batch_read(b, before, &options, bytes_of(data, size), NULL);
    CHECK(code == ERR_OK);
    size_t changes = 0;
    (void)line_batch_changes(b, &changes);
    if (changes > 0) {
        line_change_all(b, &c);
        catalog_unref(before);
        before = catalog_ref(c);
        code = line_batch_read(b, before, &options, bytes_of(data, size), NULL);
        CHECK(code == ERR_OK);
        (void)line_batch_changes(b, &changes);
        CHECK(changes == 0);
    }
    uint64_t rows = write_all(b, c);
    const struct line_counts *counts = line_batch_counts(b);
    CHECK(rows <= counts->lines - counts->refused);
    CHECK((rows > 0) == (counts->lines > counts->refused));
    line_batch_close(b);
    catalog_unref(before);
    catalog_unref(c);
    return 0;
}
