/* SPDX-License-Identifier: Apache-2.0 */
/* What --help prints, made from the table of commands. */
#ifndef TIDEMARK_CLI_HELP_H
#define TIDEMARK_CLI_HELP_H

#include <stdio.h>

#include "cli/cli.h"

struct help_flag {
    char usage[128]; /* "--timeout TIME" */
    char text[512];  /* description, default and environment variable */
};

struct help_flag help_flag_of(const struct flag_definition *f);

/* Prints the commands of a first week, on a screen of 80 by 24 characters. */
void help_summary(FILE *out);
/* Prints all commands, one per line, and the global flags. */
void help_overview(const struct cli_command *commands, size_t count, FILE *out);
/* Prints the commands whose first word is 'group'. */
void help_group(const struct cli_command *commands, size_t count, const char *group, FILE *out);
/* Prints the full help of one command. */
void help_command(const struct cli_command *command, FILE *out);

#endif
