/* SPDX-License-Identifier: Apache-2.0 */
/* The program tidemarkd without its main(): reads the configuration and runs
 * the command. The test build that injects disk faults shares it.
 *
 *   tidemarkd [OPTIONS]                        runs a node
 *   tidemarkd salvage SRC NEWDIR [OPTIONS]     node/disk/salvage.h; the report goes to
 *                                              standard output. Of the options --until,
 *                                              --name and --wal-segment-size count */
#ifndef TIDEMARK_NODE_HOST_HOST_PROGRAM_H
#define TIDEMARK_NODE_HOST_HOST_PROGRAM_H

#include "base/err.h"
#include "io/io.h"
#include "node/config/config.h"

enum { HOST_PROGRAM_OK = 0, HOST_PROGRAM_FAILED = 1, HOST_PROGRAM_USAGE = 2 };

struct host_program {
    int argc;
    char **argv;
    char **environment;
    struct io *io; /* for the configuration and, without open_io, for the node */
    /* Provides the node's io, which is borrowed. Called once, before the node runs. May be NULL. */
    enum err_code (*open_io)(void *context, const struct config *config, struct io **out,
                             struct err *e);
    void *context;
};

/* Returns the exit status of the process. */
int host_program_run(const struct host_program *program);

#endif
