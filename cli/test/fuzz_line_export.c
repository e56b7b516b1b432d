/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an export in a pipe: the importer always gets on, and every target has a name. */
#include "base/check.h"
#include "cli/import/line_export.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct line_export *x = line_export_open("d");
    struct line_target target;
    struct err e;
    for (size_t at = 0; at < size;) {
        const uint8_t *newline = memchr(data + at, '\n', size - at);
        size_t length = newline == NULL ? size - at : (size_t)(newline - data) - at;
        if (line_export_take(x, bytes_of(data + at, length), &e) != LINE_EXPORT_ROW) {
            at += length + 1;
            continue;
        }
        size_t rows = line_export_rows_size(bytes_of(data + at, size - at));
        CHECK(rows > 0);
        CHECK(rows <= size - at);
        if (line_export_target(x, &target, &e) != ERR_OK) {
            break;
        }
        CHECK(target.database[0] != '\0');
        at += rows;
    }
    line_export_close(x);
    return 0;
}
