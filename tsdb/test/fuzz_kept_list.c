/* SPDX-License-Identifier: Apache-2.0 */
/* The input gets a correct checksum, so that it reaches the decoder. */
#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/kept/kept_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf file = {0};
    struct kept_list l;
    buf_put(&file, data, size);
    buf_put_u32(&file, crc32c(0, data, size));
    if (kept_list_decode(buf_bytes(&file), &l)) {
        mem_free(kept_list_rank(&l));
        buf_reset(&file);
        kept_list_encode(&l, CLUSTER_VERSION_MAX, &file);
        kept_list_deinit(&l);
        bool is_read_again = kept_list_decode(buf_bytes(&file), &l);
        CHECK(is_read_again);
    }
    kept_list_deinit(&l);
    buf_deinit(&file);
    return 0;
}
