/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the timelines of an archive that are later than a backup's, and the path from the backup to
 * one of them.
 *
 * The header of each file names the origin of its timeline (proto/archive_file.h), so the timelines
 * form a tree. A restore can follow a timeline if its origins lead to the backup's timeline, the
 * first of them is not before the backup, and all of them are continuous.
 *
 * --restore-command cannot list the archive. It can only fetch a timeline whose cluster id is
 * known. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_HISTORY_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_HISTORY_H

#include "node/archive/archive_shelf.h"

enum { ARCHIVE_TIMELINE_TEXT_SIZE = 32 };

/* The timeline to restore to. A zeroed struct chooses the backup's own timeline. */
struct archive_timeline_choice {
    bool is_latest;
    uint32_t number;
    uint64_t cluster_id; /* 0: choose the only timeline that has 'number' */
};

struct archive_history {
    /* The caller sets 'shelf' and 'backup', and zeros the other fields. */
    const struct archive_shelf *shelf;
    struct archive_origin backup;

    struct archive_timeline *later; /* all timelines found that are later than the backup's */
    size_t later_count;
    size_t later_capacity;
    struct archive_timeline *way; /* the timelines that the restore must follow, oldest first */
    size_t way_count;
    size_t way_capacity;
};

/* Formats a timeline as --target-timeline takes it, such as "2-00c0ffee00c0ffee". Returns dst. */
const char *archive_timeline_print(uint32_t number, uint64_t cluster_id,
                                   char dst[ARCHIVE_TIMELINE_TEXT_SIZE]);
/* Parses "current", "latest", a number, or the output of archive_timeline_print(). */
bool archive_timeline_parse(const char *text, struct archive_timeline_choice *out);

/* Finds the later timelines and the path to the chosen one. "Latest" means the highest number among
 * the timelines that share the backup's history. ERR_RANGE: the chosen timeline is absent or
 * ambiguous, or cannot be followed. */
MUST_CHECK enum err_code archive_history_choose(struct archive_history *h,
                                                const struct archive_timeline_choice *choice,
                                                struct err *e);
/* Appends a line for each of the first 'followed_count' timelines of h->way, then a line for each
 * other later timeline. */
void archive_history_describe(const struct archive_history *h, size_t followed_count,
                              struct buf *text);
void archive_history_deinit(struct archive_history *h);

#endif
