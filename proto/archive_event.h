/* SPDX-License-Identifier: Apache-2.0 */
/* The body of an ARCHIVE command (command.h). tsdb/state/archive_state.h applies it.
 *
 *   body:  kind u8 | number varint | text blob | lost place u64, unless it is 0
 *
 * "Lost place" is the id of an archive directory that has vanished. That field needs cluster
 * version 4. Before that it is the tag "[lost-mark ID]" in the text, with 16 hexadecimal digits,
 * which nodes of earlier releases write and read too. */
#ifndef TIDEMARK_PROTO_ARCHIVE_EVENT_H
#define TIDEMARK_PROTO_ARCHIVE_EVENT_H

#include "base/bytes.h"
#include "base/err.h"

enum archive_event_kind {
    /* Events that clients request. */
    ARCHIVE_SWITCH = 1, /* completes the open archive file */
    ARCHIVE_POINT = 2,  /* a restore point with the name 'text'; completes the file too */
    /* Events that the leader's archiver reports about the file 'number'. */
    ARCHIVE_STORED = 3,
    ARCHIVE_GAP_STORED = 4, /* the marker of a gap that begins with the file is stored */
    ARCHIVE_FAILED = 5,     /* storing the file has failed; 'text' has the reason */
    ARCHIVE_LOST = 6,       /* no node has the file's entries any more */
    ARCHIVE_EVENT_END
};

enum { ARCHIVE_POINT_NAME_SIZE_MAX = 63, ARCHIVE_TEXT_SIZE = 320 };

struct archive_event {
    enum archive_event_kind kind;
    uint64_t number;
    struct bytes text; /* borrowed; UTF-8, shorter than ARCHIVE_TEXT_SIZE */
    /* For ARCHIVE_FAILED: the id of the archive directory that is gone; 0: none. */
    uint64_t lost_place_id;
};

#define ARCHIVE_LOST_PLACE_TAG "[lost-mark "

void archive_event_put(struct buf *body, const struct archive_event *event);
/* ERR_INVALID: malformed, or the name of a restore point is empty or too long. */
MUST_CHECK enum err_code archive_event_read(struct bytes body, struct archive_event *out,
                                            struct err *e);
/* Parses the id of a lost archive directory from a failure text recorded before cluster version 4.
 * Returns 0 if there is none. */
uint64_t archive_lost_place_of_version_3(const char *failure);
/* Returns the name of the restore point that a log entry sets, borrowed from the entry. It is empty
 * if the entry sets none. */
struct bytes archive_point_of_entry(struct bytes entry);

#endif
