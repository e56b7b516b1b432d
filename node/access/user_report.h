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

/* Whether the data directory 'dir' has USER_REPORT_FILE, with blocking I/O. */
bool user_report_is_stored(struct io *io, const char *dir);

/* Checks whether USER_REPORT_FILE exists, with blocking I/O. Borrows 'dir' and 'gate'. With a NULL
 * 'dir', no file is used. */
struct user_report *user_report_open(struct io *io, const struct log *log, const char *dir,
                                     struct access_gate *gate);
void user_report_close(struct user_report *r, struct member *m); /* no job may be in flight */

/* Call this when the state has users. Writes USER_REPORT_FILE on the worker pool, unless it
 * exists. */
void user_report_store(struct user_report *r, struct member *m);

void user_report_add_peer(struct user_report *r, uint64_t peer_id);
/* Asks one peer whether the cluster has users, if the answer can still matter. Call it
 * periodically. */
void user_report_ask_peers(struct user_report *r, struct member *m);

#endif
