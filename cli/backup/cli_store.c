/* SPDX-License-Identifier: Apache-2.0 */
/* Opens the object store for a command, and prints the store's retries and warnings. */
#include "cli/backup/cli_store.h"

#include "io/io_posix.h"
#include "s3/s3_store.h"

enum { RETRY_MS = 2 * 60 * 1000 };

static void note_retry(void *context, const struct err *why)
{
    struct cli *cli = context;
    cli_note(cli, "%s%s; retrying", cli->progress ? "\r\x1b[K" : "", why->text);
}

static void note_warning(void *context, const char *text)
{
    struct cli *cli = context;
    cli_note(cli, "%swarning: %s", cli->progress ? "\r\x1b[K" : "", text);
}

struct object_store *cli_store_open(struct cli *cli)
{
    struct object_store *s = s3_store_open(
        &(struct s3_sources){.io = io_posix(),
                             .environment = cli->environment,
                             .allows_instance_role = flag_switch(cli->flags, "instance-role"),
                             .warn = note_warning,
                             .context = cli});
    s->patience = (struct object_patience){
        .retry_ms = flag_is_set(cli->flags, "timeout") ? cli->timeout_ms : RETRY_MS,
        .retrying = note_retry,
        .context = cli};
    return s;
}
