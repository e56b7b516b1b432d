/* SPDX-License-Identifier: Apache-2.0 */
/* Prints docs/reference/options.md. */
#include <stdio.h>

#include "node/config/options_doc.h"

int main(void)
{
    struct buf out = {0};
    options_doc(&out);
    size_t written = fwrite(out.data, 1, out.size, stdout);
    bool ok = written == out.size && fflush(stdout) == 0;
    buf_deinit(&out);
    return ok ? 0 : 1;
}
