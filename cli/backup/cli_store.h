/* SPDX-License-Identifier: Apache-2.0 */
/* The object store of a command that is given a URL. */
#ifndef TIDEMARK_CLI_BACKUP_CLI_STORE_H
#define TIDEMARK_CLI_BACKUP_CLI_STORE_H

#include "cli/cli.h"
#include "io/object_store.h"

/* Opens an object store, which the caller owns. The store connects at its first request. It retries
 * a failed request, with a note, until --timeout expires, or for two minutes without that flag. */
struct object_store *cli_store_open(struct cli *cli);

#endif
