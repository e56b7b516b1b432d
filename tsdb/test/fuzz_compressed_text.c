/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as compressed text: refused, or a text within its limit. As a text, they come back.
 * Both directions also go through coded_bytes.h. */
#include "base/check.h"
#include "tsdb/codec/compressed_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(struct bytes text)
{
    struct buf data = {0};
    struct buf again = {0};
    compressed_text_put(&data, text);
    bool good = compressed_text_get(buf_bytes(&data), text.size, &again);
    CHECK(good);
    CHECK(bytes_equal(buf_bytes(&again), text));
    buf_deinit(&again);
    buf_deinit(&data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { TEXT_SIZE_MAX = 100000 };
    struct buf text = {0};
    bool good = compressed_text_get(bytes_of(data, size), TEXT_SIZE_MAX, &text);
    CHECK(text.size <= (good ? TEXT_SIZE_MAX : 0));
    check_text(buf_bytes(&text));
    check_text(bytes_of(data, size));
    buf_deinit(&text);
    return 0;
}
