/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the man page tidemark(1) from the table of commands. */
#ifndef TIDEMARK_CLI_MAN_PAGE_H
#define TIDEMARK_CLI_MAN_PAGE_H

#include "base/bytes.h"
#include "cli/cli.h"

/* Appends the page, in roff, to 'out'. */
void man_page_put(const struct cli_command *commands, size_t count, const char *version,
                  struct buf *out);

#endif
