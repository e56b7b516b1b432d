/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the user "admin" for --admin-password-file, or resets it for --reset-admin-password.
 *
 * The node proposes the change in its own name. Every node of a new cluster may do so, because
 * the change does nothing once there is a user. Loop thread only. */
#ifndef TIDEMARK_NODE_ACCESS_FIRST_ADMIN_H
#define TIDEMARK_NODE_ACCESS_FIRST_ADMIN_H

#include "base/log.h"
#include "base/scram.h"

struct first_admin;
struct member;

struct first_admin *first_admin_open(const struct log *log, const struct scram_verifier *verifier,
                                     bool reset);
void first_admin_close(struct first_admin *f, struct member *m); /* NULL is fine */

/* Proposes creating or resetting the admin user, unless that is under way, done or unnecessary.
 * Call it periodically once the member has caught up. */
void first_admin_propose(struct first_admin *f, struct member *m);

#endif
