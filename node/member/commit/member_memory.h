/* SPDX-License-Identifier: Apache-2.0 */
/* Stalls writes while the rows in memory are at their limit. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_MEMORY_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#include "node/member/member.h"
#include "node/member/member_request.h"

enum { MEMBER_MEMORY_WAIT_MS = 10000 }; /* then a stalled write fails */

struct member_memory {
    bool full;
    struct request_list waiting; /* stalled writes, in order of arrival */
};

/* True: writes must wait in member_memory_hold(). */
bool member_memory_holds(struct member *m);
void member_memory_hold(struct member *m, const struct command *command, struct member_request *r);
/* Resumes stalled writes if memory is free, and fails those that waited too
 * long. */
void member_memory_poll(struct member *m);
/* For the status: why writes stall. "": they do not. */
void member_memory_message(const struct member *m, char *dst, size_t size);

#endif
