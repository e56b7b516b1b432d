/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a request of OTLP. What is decoded can be stored. */
#include "ingest/otlp/otlp_metrics.h"
#include "ingest/test/metric_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct metric_write w = {0};
    struct err e;
    if (otlp_metrics_read(bytes_of(data, size), &w, &e) == ERR_OK) {
        metric_rows_check(&w);
    }
    metric_write_deinit(&w);
    return 0;
}
