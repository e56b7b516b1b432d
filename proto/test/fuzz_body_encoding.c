/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a body in both encodings, and as a text that must survive Snappy. */
#include "base/check.h"
#include "proto/ingest/body_encoding.h"

enum { UNPACKED_SIZE_MAX = 1 << 20 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes input = bytes_of(data, size);
    struct buf plain = {0};
    struct buf block = {0};
    struct err e;
    for (enum body_encoding i = BODY_SNAPPY; i <= BODY_ZSTD; i++) {
        enum err_code code = body_encoding_unpack(i, input, UNPACKED_SIZE_MAX, &plain, &e);
        CHECK(code != ERR_OK || plain.size <= UNPACKED_SIZE_MAX);
        buf_deinit(&plain);
    }
    body_encoding_put_snappy(&block, input);
    enum err_code code = body_encoding_unpack(BODY_SNAPPY, buf_bytes(&block), size, &plain, &e);
    CHECK(code == ERR_OK);
    CHECK(bytes_equal(buf_bytes(&plain), input));
    buf_deinit(&plain);
    buf_deinit(&block);
    return 0;
}
