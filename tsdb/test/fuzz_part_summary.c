/* SPDX-License-Identifier: Apache-2.0 */
/* A part size and a summary of any bytes: refused, or searched without a crash. */
#include "base/check.h"
#include "tsdb/store/part_summary.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    uint64_t part_size = cursor_u32(&in);
    struct part_summary *s = NULL;
    if (part_summary_decode(cursor_take(&in, in.size), part_size, &s, NULL) != ERR_OK) {
        CHECK(s == NULL);
        return 0;
    }
    CHECK(s->indexes.shared.offset < part_size);
    struct cursor differences = cursor_of(bytes_of(s->differences, s->differences_size));
    uint64_t id = 0;
    for (size_t i = 0; i < s->series_count; i++) {
        uint64_t difference = cursor_varint(&differences);
        CHECK(difference < 2 || !part_summary_lists(s, id + 1));
        id += difference;
        CHECK(part_summary_lists(s, id));
    }
    cached_unref(&s->cached);
    return 0;
}
