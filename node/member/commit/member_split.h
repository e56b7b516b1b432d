/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a large command into the entries of its parts (safety-rules.md W2).
 *
 * Copying the largest transaction can take longer than an election timeout. A command above
 * LIMIT_MESSAGE_SIZE_MAX therefore waits here, and each tick copies one part of the first one. When
 * all its parts exist, the command is proposed again and passes every check again. The proposer then
 * takes the finished entries. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_SPLIT_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_SPLIT_H

#include "node/member/member_request.h"
#include "raft/entry.h"

struct member_splitter {
    struct request_list waiting;
    uint64_t token; /* of the request that the entries are of */
    struct entry *entries[COMMAND_PARTS_MAX];
    size_t count;
    bool finished; /* only while that request is proposed again */
};

/* The number of parts of an encoded command, and the entry of one of them, the caller's. */
size_t member_split_count(const struct member *m, struct bytes command);
struct entry *member_split_part(const struct member *m, struct bytes command, size_t place);

/* Lets the request wait, or replies that too many do. */
void member_split_hold(struct member *m, const struct command *command, struct member_request *r);
void member_split_tick(struct member *m);
uint64_t member_split_deadline_ms(const struct member *m);
void member_split_close(struct member *m);

#endif
