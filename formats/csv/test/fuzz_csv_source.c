/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a file: they are refused with a reason, or they give the same rows in pieces
 * of any size. The first byte chooses the options. */
#include "base/check.h"
#include "csv/test/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct reading whole;
    if (size == 0) {
        return 0;
    }
    struct csv_options options = {
        .tags = (data[0] & 1) != 0 ? "site" : NULL,
        .rejects_max = (data[0] & 2) != 0 ? 100 : 0,
        .keep_blanks = (data[0] & 4) != 0,
        .time_column = (data[0] & 8) != 0 ? "date,time" : NULL,
        .no_header = (data[0] & 16) != 0,
        .names = (data[0] & 16) != 0 ? "date,time,site" : NULL,
    };
    struct bytes file = bytes_of(data + 1, size - 1);
    whole = *reading_of(file, &options, size);
    CHECK(!whole.refused || whole.rows[0] != '\0');
    const struct reading *pieces = reading_of(file, &options, 1 + size % 5);
    CHECK(pieces->refused == whole.refused);
    CHECK(whole.refused || strcmp(pieces->rows, whole.rows) == 0);
    return 0;
}
