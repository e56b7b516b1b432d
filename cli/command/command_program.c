/* SPDX-License-Identifier: Apache-2.0 */
/* The commands that describe the program itself: `tidemark version`, `completion bash` and
 * `man-page`. */
#include <string.h>

#include "base/version.h"
#include "cli/commands.h"
#include "cli/completion.h"
#include "cli/man_page.h"

static enum cli_exit run_version(struct cli *cli)
{
    static const char *const columns[] = {"version", "commit", "build_type", "protocol"};
    if (cli->format == FORMAT_TABLE) {
        text_sink_printf(&cli->out, "tidemark %s (%s, %s, protocol tidemark.v1)\n",
                         TIDEMARK_VERSION, TIDEMARK_COMMIT, TIDEMARK_BUILD_TYPE);
        return cli_done(cli);
    }
    struct record_writer *w = cli_single(cli, columns, sizeof columns / sizeof columns[0]);
    record_str(w, TIDEMARK_VERSION);
    record_str(w, TIDEMARK_COMMIT);
    record_str(w, TIDEMARK_BUILD_TYPE);
    record_str(w, "tidemark.v1");
    record_close(w);
    return cli_done(cli);
}

static enum cli_exit run_completion(struct cli *cli)
{
    completion_bash(cli->commands, cli->command_count, &cli->out);
    return cli_done(cli);
}

static enum cli_exit run_man_page(struct cli *cli)
{
    struct buf page = {0};
    man_page_put(cli->commands, cli->command_count, TIDEMARK_VERSION, &page);
    buf_put_u8(&page, 0);
    text_sink_str(&cli->out, (const char *)page.data);
    buf_deinit(&page);
    return cli_done(cli);
}

static const struct cli_command commands[] = {
    {.path = "version",
     .arguments = "",
     .summary = "print the version and commit",
     .run = run_version},
    {.path = "completion bash",
     .arguments = "",
     .summary = "print the bash completion script",
     .details =
         "  The package installs this script. To load it yourself, add this line to ~/.bashrc:\n"
         "    source <(tidemark completion bash)",
     .run = run_completion},
    {.path = "man-page",
     .arguments = "",
     .summary = "print the man page",
     .details = "  To read it without installing it:\n    tidemark man-page | man -l -",
     .run = run_man_page},
};

const struct cli_commands commands_of_program = CLI_COMMANDS(commands);
