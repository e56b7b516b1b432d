/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the bash completion script from the table of commands. It completes commands, flags,
 * choices and file names. */
#ifndef TIDEMARK_CLI_COMPLETION_H
#define TIDEMARK_CLI_COMPLETION_H

#include "cli/cli.h"
#include "cli/text/text_sink.h"

void completion_bash(const struct cli_command *commands, size_t count, struct text_sink *out);

#endif
