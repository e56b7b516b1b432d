/* SPDX-License-Identifier: Apache-2.0 */
/* Changes ts.wal.wal_level on a running node, including the switch between Raft
 * and standalone commit. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_LEVEL_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_LEVEL_H

#include <stdbool.h>
#include <stdint.h>

#include "node/member/member.h"

struct level_switch;

/* Returns true if the command changes the WAL level. This module then handles it and replies. */
bool member_level_take(struct member *m, const struct command *command, struct member_request *r);
/* True: commands must wait in member_level_hold() until the level is changed. */
bool member_level_holds(const struct member *m);
void member_level_hold(struct member *m, const struct command *command, struct member_request *r);
/* The commit path is being switched. Reads are served locally meanwhile. */
bool member_level_reads_here(const struct member *m);
void member_level_tick(struct member *m);
/* As member_expire_list(), for the commands that wait. */
void member_level_expire(struct member *m, uint64_t *next);
/* A shutdown began: abandons the change if that is still possible. */
void member_level_stop(struct member *m);
void member_level_close(struct member *m);

#endif
