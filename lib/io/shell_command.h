/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an operator's command about one file with /bin/sh, and waits for it.
 *
 * In the command, %p stands for the file's path, %f for its name and %% for %. The shell takes
 * each replacement literally, whatever it contains, and whether or not the command quotes it.
 * The command gets its own process group, the working directory and environment of this process,
 * no input, and no other open file. Any thread. */
#ifndef TIDEMARK_IO_SHELL_COMMAND_H
#define TIDEMARK_IO_SHELL_COMMAND_H

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/err.h"

struct shell_command {
    const char *text;
    const char *path;
    const char *name;
    uint64_t limit_ms;       /* kill the process group after this time; 0 for no limit */
    const atomic_bool *stop; /* kill the process group when this is set; may be NULL */
};

/* Appends the command with its placeholders expanded, and a NUL. */
void shell_command_expand(const struct shell_command *c, struct buf *out);

/* Runs the command. An error message describes how it ended, and quotes the end of its output in
 * printable ASCII.
 *
 *   ERR_NOT_FOUND  the command itself reported failure, with exit code 1 to 125
 *   ERR_IO         it could not be run, or a signal ended it
 *   ERR_DEADLINE   it was killed after limit_ms
 *   ERR_CANCELLED  it was killed because *stop was set */
MUST_CHECK enum err_code shell_command_run(const struct shell_command *c, struct err *e);
/* Runs a command that prints a secret, and appends its stdout to 'out'. Placeholders are not
 * expanded. Stderr is discarded, and no error message quotes any output. Fails like
 * shell_command_run(), or with ERR_RANGE for more than 'size_max' bytes of output. */
MUST_CHECK enum err_code shell_command_read(const struct shell_command *c, size_t size_max,
                                            struct buf *out, struct err *e);

#endif
