/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an uploaded file. A preview must be valid JSON. */
#include "base/check.h"
#include "ingest/preview/file_preview.h"
#include "io/io_posix.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct csv_request csv = {.file = bytes_of(data, size),
                                    .is_start = size % 2 == 0,
                                    .wants_sample = true,
                                    .database = "d",
                                    .table = "t"};
    struct json_request json = {0};
    struct buf out = {0};
    struct err e;
    if (file_preview_put(&(struct file_preview){&csv, &json, NULL, io_posix(), 1}, &out, &e) ==
        ERR_OK) {
        size_t offset = 0;
        enum json_fault fault = json_reader_check(buf_bytes(&out), &offset);
        CHECK(fault == JSON_FINE);
    }
    buf_deinit(&out);
    json_request_deinit(&json);
    return 0;
}
