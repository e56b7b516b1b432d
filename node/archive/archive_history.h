/* SPDX-License-Identifier: Apache-2.0 */
/* The timelines of an archive that are later than a backup's, and the way to one of them.
 *
 * The header of each file names the origin of its timeline (proto/archive_file.h), so the timelines
 * form a tree. A restore can follow a timeline if its origins lead to the backup's timeline, the
 * first of them is not before the backup, and all of them are continuous.
 *
 * A command cannot list the archive. It can only fetch a timeline whose cluster id is known. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_HISTORY_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_HISTORY_H

#include "node/archive/archive_shelf.h"

enum { ARCHIVE_TIMELINE_TEXT_SIZE = 32 };

/* Zeros choose the backup's own timeline. */
struct archive_timeline_choice {
    bool is_latest;
    uint32_t number;
    uint64_t cluster_id; /* 0: the only one with that number */
};

struct archive_history {
    /* Set by the caller, who zeros the rest. */
    const struct archive_shelf *shelf;
    struct archive_origin backup;

    struct archive_timeline *later; /* all that were found */
    size_t later_count;
    size_t later_capacity;
    struct archive_timeline *way; /* those to follow, the oldest first */
    size_t way_count;
    size_t way_capacity;
};

/* "2-00c0ffee00c0ffee", as --target-timeline takes it. Returns dst. */
const char *archive_timeline_print(uint32_t number, uint64_t cluster_id,
                                   char dst[ARCHIVE_TIMELINE_TEXT_SIZE]);
/* "current", "latest", a number, or the text above. */
bool archive_timeline_parse(const char *text, struct archive_timeline_choice *out);

/* Finds the later timelines and the way to the chosen one. The latest has the highest number,
 * leaving out those of other histories. ERR_RANGE: the choice is absent or ambiguous, or it cannot
 * be followed. */
MUST_CHECK enum err_code archive_history_choose(struct archive_history *h,
                                                const struct archive_timeline_choice *choice,
                                                struct err *e);
/* Appends a line for each of the first 'followed_count' of the way, then one for each other
 * later timeline. */
void archive_history_describe(const struct archive_history *h, size_t followed_count,
                              struct buf *text);
void archive_history_deinit(struct archive_history *h);

#endif
