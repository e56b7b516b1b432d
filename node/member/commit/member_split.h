/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a large command into fragments, one log entry each (safety-rules.md W2).
 *
 * Copying the largest transaction can take longer than an election timeout. A command above
 * LIMIT_MESSAGE_SIZE_MAX therefore waits here, and each tick copies one fragment of the first
 * waiting command. When all its fragments exist, the command is proposed again and passes every
 * check again. The proposer then takes the finished entries. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_SPLIT_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_SPLIT_H

#include "node/member/member_request.h"
#include "raft/entry.h"

struct member_splitter {
    struct request_list waiting;
    uint64_t token; /* identifies the request that 'entries' belong to */
    struct entry *entries[COMMAND_PARTS_MAX];
    size_t count;
    bool finished; /* all fragments exist; set only while the request is proposed again */
};

/* member_split_count() returns the number of fragments of an encoded command. member_split_part()
 * builds the entry of fragment number 'place', which the caller owns. */
size_t member_split_count(const struct member *m, struct bytes command);
struct entry *member_split_part(const struct member *m, struct bytes command, size_t place);

/* Queues the command for splitting, or fails the request if the queue is full. */
void member_split_hold(struct member *m, const struct command *command, struct member_request *r);
void member_split_tick(struct member *m);
uint64_t member_split_deadline_ms(const struct member *m);
void member_split_close(struct member *m);

#endif
