/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as pieces: refused, or a text within its limit. As strings, they come back. */
#include "base/check.h"
#include "tsdb/codec/text_copies.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { TEXT_SIZE_MAX = 4096 };
    struct buf text = {0};
    (void)text_copies_get(bytes_of(data, size), TEXT_SIZE_MAX, &text);
    CHECK(text.size <= TEXT_SIZE_MAX);
    buf_reset(&text);

    struct text_copies *c = text_copies_open();
    struct buf pieces = {0};
    for (struct cursor in = cursor_of(bytes_of(data, size)); in.size > 0;) {
        text_copies_put(c, cursor_take(&in, 1 + in.data[0] % in.size), &pieces);
    }
    bool good = text_copies_get(buf_bytes(&pieces), size, &text);
    CHECK(good);
    CHECK(bytes_equal(buf_bytes(&text), bytes_of(data, size)));
    text_copies_close(c);
    buf_deinit(&pieces);
    buf_deinit(&text);
    return 0;
}
