/* SPDX-License-Identifier: Apache-2.0 */
/* The member's own check of a request's rights, and the audit log.
 *
 * The member_admit functions return false after they have refused the request with a reply. They allow
 * everything while the cluster has no users. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_ACCESS_H
#define TIDEMARK_NODE_MEMBER_MEMBER_ACCESS_H

#include "node/member/member.h"

/* Whether a new leader cannot check rights yet. The entries that it has yet to apply may hold an
 * acknowledged grant or revocation. */
bool member_rights_are_outdated(const struct member *m);
/* Checks the rights for a client's command. The leader or a standalone node calls it before
 * proposing. */
bool member_admit_command(struct member *m, const struct command *command,
                          struct member_request *r);
/* Admits a request only from an admin. 'action' completes the message "may not ...". 'object' may
 * be "". */
bool member_admit_admin(struct member *m, const char *action, const char *object,
                        struct member_request *r);
/* Like member_admit_admin(), but also admits a user with the backup right. */
bool member_admit_backup(struct member *m, const char *action, struct member_request *r);
/* Writes an audit line for a proposed command that changes the schema, a setting or the users. */
void member_audit_command(const struct member *m, const struct command *command,
                          const struct member_request *r);

#endif
