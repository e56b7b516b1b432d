/* SPDX-License-Identifier: Apache-2.0 */
/* Prints docs/reference/options.md, or the man page or the bash completion of tidemarkd. */
#include <stdio.h>
#include <string.h>

#include "base/version.h"
#include "node/config/options_doc.h"

int main(int argc, char **argv)
{
    struct buf out = {0};
    if (argc == 1) {
        options_doc(&out);
    } else if (argc == 2 && strcmp(argv[1], "man") == 0) {
        options_doc_man_page(TIDEMARK_VERSION, &out);
    } else if (argc == 2 && strcmp(argv[1], "bash") == 0) {
        options_doc_completion(&out);
    } else {
        (void)fprintf(stderr, "usage: options_doc [man | bash]\n");
        return 2;
    }
    size_t written = fwrite(out.data, 1, out.size, stdout);
    bool ok = written == out.size && fflush(stdout) == 0;
    buf_deinit(&out);
    return ok ? 0 : 1;
}
