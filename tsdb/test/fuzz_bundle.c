/* SPDX-License-Identifier: Apache-2.0 */
/* A bundle of any bytes, its size and checksums made right: refused, or series that can be encoded
 * and decoded again to the same. */
#include "tsdb/test/block_repair.h"
#include "tsdb/test/bundle_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct table *t = example_table();
    struct shared_rows s = {0};
    struct buf b = {0};
    t->declared.kind = TABLE_HYPERTABLE;
    rows_init(&s.rows, t, all_places, 2);
    buf_put(&b, data, size);
    if (size >= BLOCK_HEADER_SIZE) {
        bytes_put_u32(b.data, (uint32_t)size);
        repair_block(&b);
    }
    if (read_bundle(buf_bytes(&b), &s) == ERR_OK) {
        buf_reset(&b);
        bundle_encode(&s, &b);
        bool same = bundle_has(buf_bytes(&b), &s);
        CHECK(same);
    }
    buf_deinit(&b);
    shared_rows_deinit(&s);
    table_unref(t);
    return 0;
}
