/* SPDX-License-Identifier: Apache-2.0 */
/* Any fields of DIR/succession are refused, or can be written and read again. */
#include "base/check.h"
#include "node/disk/succession.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct succession s;
    if (!succession_decode(bytes_of(data, size), &s)) {
        return 0;
    }
    struct buf first = {0};
    struct buf second = {0};
    succession_encode(&s, &first);
    bool is_read = succession_decode(buf_bytes(&first), &s);
    CHECK(is_read);
    succession_encode(&s, &second);
    CHECK(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
    buf_deinit(&first);
    buf_deinit(&second);
    return 0;
}
