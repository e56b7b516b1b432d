/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the access gate that the cluster has users before the node's own state shows them.
 *
 * After a restart, the state is that of the last checkpoint, which may be older than the first
 * user. The node therefore keeps the empty file USER_REPORT_FILE in its data directory from the
 * moment that it applies a user. A node that has not caught up also asks its peers. Loop thread
 * only. */
#ifndef TIDEMARK_NODE_ACCESS_USER_REPORT_H
#define TIDEMARK_NODE_ACCESS_USER_REPORT_H

#include "base/log.h"
#include "io/io.h"
#include "node/access/access_gate.h"

#define USER_REPORT_FILE "has-users"

struct user_report;

/* Looks for the file, which blocks. Borrows 'dir' and 'gate'. A NULL 'dir' means no file. */
struct user_report *user_report_open(struct io *io, const struct log *log, const char *dir,
                                     struct access_gate *gate);
void user_report_close(struct user_report *r, struct member *m); /* no job may be out */

/* The state has users: writes the file on the pool, unless it is there. */
void user_report_store(struct user_report *r, struct member *m);

void user_report_add_peer(struct user_report *r, uint64_t peer_id);
/* Call it now and then. It asks one peer, if the answer can still matter. */
void user_report_ask_peers(struct user_report *r, struct member *m);

#endif
