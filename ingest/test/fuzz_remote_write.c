/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a request of both versions. What is decoded can be stored. */
#include "ingest/prometheus/remote_write.h"
#include "ingest/test/metric_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    for (int version = 1; version <= 2; version++) {
        struct metric_write w = {0};
        struct err e;
        if ((version == 1 ? remote_write_read_1 : remote_write_read_2)(bytes_of(data, size), &w,
                                                                       &e) == ERR_OK) {
            metric_rows_check(&w);
        }
        metric_write_deinit(&w);
    }
    return 0;
}
