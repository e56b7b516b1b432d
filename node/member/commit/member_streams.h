/* SPDX-License-Identifier: Apache-2.0 */
/* The change streams that this node serves, and the rules for replication slots that depend on the
 * node. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_STREAMS_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_STREAMS_H

#include <sys/queue.h>

#include "node/member/member.h"

/* Embedded in its owner's struct, which lives until the stream is removed. */
struct member_stream {
    LIST_ENTRY(member_stream) entry;
    char slot[LIMIT_NAME_SIZE_MAX + 1];
    void *owner; /* NULL: the stream is not in the list */
};
LIST_HEAD(member_stream_list, member_stream);

/* ERR_FULL: the node already serves max_wal_senders streams. */
MUST_CHECK enum err_code member_streams_add(struct member *m, struct member_stream *s, void *owner,
                                            struct err *e);
void member_streams_remove(struct member_stream *s); /* accepts a stream that is not in the list */
void *member_streams_any_owner(const struct member *m); /* NULL: there are no streams */
/* A NULL 'slot' counts the streams of all slots. */
size_t member_streams_count(const struct member *m, const char *slot);

/* ERR_STATE: the command would create a slot on a standalone node that does not log rows. */
MUST_CHECK enum err_code member_streams_check_command(const struct member *m,
                                                      const struct command *command, struct err *e);

#endif
