/* SPDX-License-Identifier: Apache-2.0 */
/* The entry point of the tidemark client. It passes the process's streams and environment to
 * cli_run(). */
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "io/io_posix.h"

static const char *environment(const char *name)
{
    return getenv(name); /* NOLINT(concurrency-mt-unsafe): nothing changes it */
}

int main(int argc, char **argv)
{
    io_posix_fill_standard();
    /* Ignore SIGPIPE, so that a closed pipe or socket gives a write error instead of killing the
     * process. */
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    (void)sigaction(SIGPIPE, &ignore, NULL);

    struct cli_world world = {
        .environment = environment,
        .out = stdout,
        .err = stderr,
        .out_is_terminal = isatty(STDOUT_FILENO) != 0,
        .err_is_terminal = isatty(STDERR_FILENO) != 0,
    };
    size_t count = 0;
    const struct cli_command *commands = commands_all(&count);
    return cli_run(commands, count, argc, argv, &world);
}
