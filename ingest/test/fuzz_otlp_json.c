/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a request of OTLP in JSON. What is decoded can be stored. */
#include "ingest/otlp/otlp_json.h"
#include "ingest/test/metric_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct metric_write w = {.options.promoted = bytes_str("host.name,on")};
    struct err e;
    if (otlp_json_read(bytes_of(data, size), &w, &e) == ERR_OK) {
        metric_rows_check(&w);
    }
    metric_write_deinit(&w);
    return 0;
}
