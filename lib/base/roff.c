/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the characters that are special in roff with escape sequences. */
#include "base/roff.h"

static const char *const escapes[128] = {
    ['\\'] = "\\e",  ['-'] = "\\-",   ['\''] = "\\(aq", ['"'] = "\\(dq",
    ['`'] = "\\(ga", ['~'] = "\\(ti", ['^'] = "\\(ha",
};

void roff_put_text(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c == '.' && (out->size == 0 || out->data[out->size - 1] == '\n')) {
            buf_printf(out, "\\&");
        }
        if (c < sizeof escapes / sizeof escapes[0] && escapes[c] != NULL) {
            buf_printf(out, "%s", escapes[c]);
        } else {
            buf_put_u8(out, c);
        }
    }
}
