/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as JSON for a new table and for a strict one. Every change and every write that comes
 * out is accepted, and each record is either stored or counted. */
#include "ingest/test/line_catalog.h"
#include "io/io_posix.h"
#include "node/ingest/json_points.h"

enum { ROUNDS_MAX = 3 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_writes(const struct line_batch *b, const struct catalog *c)
{
    uint64_t rows = 0;
    size_t count = 0;
    struct write_batch w = {0};
    const struct line_command *writes = line_batch_writes(b, &count);
    for (size_t i = 0; i < count; i++) {
        struct err e;
        enum err_code code = write_batch_read(&w, c, buf_bytes(&writes[i].body), &e);
        CHECK(code == ERR_OK);
        rows += w.row_count;
    }
    write_batch_deinit(&w);
    const struct line_counts *counts = line_batch_counts(b);
    CHECK(rows <= counts->lines - counts->refused);
    CHECK((rows > 0) == (counts->lines > counts->refused));
}

static void store(const struct json_request *request, struct bytes text)
{
    struct json_records *records = NULL;
    struct err e;
    enum err_code code = json_records_open(request, io_posix(), 1700000000123456789, &records, &e);
    CHECK(code == ERR_OK);
    struct json_points points;
    json_points_init(&points, records, request->table);
    const struct line_options options = {
        .database = bytes_str("plant"), .unit_ns = 1, .create = true, .source = &points.source};
    struct catalog *c = line_catalog();
    struct line_batch *b = line_batch_open();
    for (size_t round = 0, changes = 1; changes > 0; round++) {
        CHECK(round < ROUNDS_MAX);
        code = line_batch_read(b, c, &options, text, &e);
        CHECK(code == ERR_OK);
        (void)line_batch_changes(b, &changes);
        line_change_all(b, &c);
    }
    check_writes(b, c);
    line_batch_close(b);
    catalog_unref(c);
    json_points_deinit(&points);
    json_records_close(records);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_document document = {.text = bytes_of(data, size)};
    struct bytes tag_name = bytes_str("host");
    struct json_request request = {.table = bytes_str("strict"),
                                   .time_field = bytes_str(size % 2 == 0 ? "t" : ""),
                                   .tag_names = &tag_name,
                                   .tag_name_count = 1,
                                   .documents = &document,
                                   .document_count = 1};
    store(&request, document.text);
    request.table = bytes_str("fresh");
    store(&request, document.text);
    return 0;
}
