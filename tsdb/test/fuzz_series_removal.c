/* SPDX-License-Identifier: Apache-2.0 */
/* The input is the list of empty series in a CHECKPOINT command. */
#include "base/check.h"
#include "ingest/test/line_catalog.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/series/series_removal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { SERIES = 20 };
    struct catalog *c = line_catalog();
    struct memory *memory = memory_new(1, DEDUP_OVERRIDE);
    for (unsigned id = 1; id <= SERIES; id++) {
        const uint8_t key[] = {1, 1, (uint8_t)id};
        struct bytes k = bytes_of(key, sizeof key);
        (void)series_set_add(catalog_table(c, 0)->series, id, 1, k, k);
    }
    struct catalog *rest = series_removal_apply(&(struct version){.catalog = c, .frozen = memory},
                                                1, bytes_of(data, size));
    CHECK(rest == NULL || active_series_count(catalog_table(rest, 0)->series) < SERIES);
    CHECK(active_series_count(catalog_table(c, 0)->series) == SERIES);
    catalog_unref(rest);
    memory_unref(memory);
    catalog_unref(c);
    return 0;
}
