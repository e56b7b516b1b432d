/* SPDX-License-Identifier: Apache-2.0 */
/* The progress line of the backup commands, on a terminal. */
#ifndef TIDEMARK_CLI_BACKUP_BACKUP_PROGRESS_H
#define TIDEMARK_CLI_BACKUP_BACKUP_PROGRESS_H

#include "cli/cli.h"

struct backup_progress {
    struct cli *cli;
    uint64_t started_us;
    uint64_t shown_us;
    uint64_t size;  /* total bytes of the backup; 0: unknown */
    uint64_t done;  /* bytes of the backup that are complete */
    uint64_t moved; /* bytes copied or read by this run */
};

/* Redraws the progress line, at most ten times a second. 'last' ends the line. */
void backup_progress_show(struct backup_progress *p, bool last);
/* Adds 'size' bytes to 'done' and 'moved', and redraws the line. Usable as the progress callback of
 * a backup_series. */
void backup_progress_add(void *progress, uint64_t size);

#endif
