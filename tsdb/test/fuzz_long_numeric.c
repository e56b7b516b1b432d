/* SPDX-License-Identifier: Apache-2.0 */
/* Any two texts have a valid sum, in either order. The first byte says where the second begins. */
#include "base/check.h"
#include "tsdb/core/long_numeric.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    const struct bytes a = cursor_blob(&in);
    const struct bytes b = cursor_take(&in, in.size);
    struct buf sums[2] = {{0}};
    buf_put_bytes(&sums[0], a);
    buf_put_bytes(&sums[1], b);
    long_numeric_add(&sums[0], b);
    long_numeric_add(&sums[1], a);
    CHECK(long_numeric_is_valid(buf_bytes(&sums[0])));
    CHECK(bytes_equal(buf_bytes(&sums[0]), buf_bytes(&sums[1])));
    CHECK((long_numeric_compare(a, b) < 0) == (long_numeric_compare(b, a) > 0));
    buf_deinit(&sums[0]);
    buf_deinit(&sums[1]);
    return 0;
}
