/* SPDX-License-Identifier: Apache-2.0 */
/* The member's own check of a request's rights, and the audit log.
 *
 * The member_admit functions return false after they have refused the request with a reply. They allow
 * everything while the cluster has no users. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_ACCESS_H
#define TIDEMARK_NODE_MEMBER_MEMBER_ACCESS_H

#include "node/member/member.h"

/* On the leader or a standalone node, before it proposes a client's command. */
bool member_admit_command(struct member *m, const struct command *command,
                          struct member_request *r);
/* For what only an admin may ask. 'action' completes "may not ...". 'object' may be "". */
bool member_admit_admin(struct member *m, const char *action, const char *object,
                        struct member_request *r);
/* The same for what a backup needs. */
bool member_admit_backup(struct member *m, const char *action, struct member_request *r);
/* Logs a definition, a change of a setting or a change of users that is being proposed. */
void member_audit_command(const struct member *m, const struct command *command,
                          const struct member_request *r);

#endif
