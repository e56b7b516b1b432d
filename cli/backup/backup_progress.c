/* SPDX-License-Identifier: Apache-2.0 */
/* Draws the progress line of the backup commands. */
#include "cli/backup/backup_progress.h"

#include "cli/import/import_report.h"
#include "io/io_posix.h"

enum { SHOW_EVERY_US = 100000 };

void backup_progress_show(struct backup_progress *p, bool last)
{
    uint64_t now_us = io_monotonic_us(io_posix());
    if (!p->cli->progress || (!last && now_us - p->shown_us < SHOW_EVERY_US)) {
        return;
    }
    p->shown_us = now_us;
    char bar[IMPORT_BAR_SIZE];
    double seconds = (double)(now_us - p->started_us + 1) / 1e6;
    double mib = (double)LIMIT_MIB;
    (void)fprintf(p->cli->err, "\r\x1b[K%s%.0f", import_progress_bar(p->done, p->size, bar),
                  (double)p->done / mib);
    if (p->size > 0) {
        (void)fprintf(p->cli->err, " of %.0f", (double)p->size / mib);
    }
    (void)fprintf(p->cli->err, " MiB  %.1f MiB/s%s", (double)p->moved / mib / seconds,
                  last ? "\n" : "");
}

void backup_progress_add(void *progress, uint64_t size)
{
    struct backup_progress *p = progress;
    p->done += size;
    p->moved += size;
    backup_progress_show(p, false);
}
