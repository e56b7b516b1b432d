/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that an import ends in the cluster in which it began. A disaster recovery gives the
 * cluster a new id, and may lose acknowledged rows. One thread. Blocks. */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_IDENTITY_H
#define TIDEMARK_CLI_IMPORT_IMPORT_IDENTITY_H

#include "cli/client/cluster_client.h"

struct import_identity {
    uint64_t cluster_id; /* 0: the server does not tell it to this client, so nothing is checked */
};

/* Call it before the first row is sent. Fails if no node gives its status within the timeout. */
MUST_CHECK enum err_code import_identity_learn(struct cluster *c, struct import_identity *out,
                                               struct err *e);
/* 'endpoint' has acknowledged the last rows. If it is silent, any node with a leader can confirm.
 * ERR_UNKNOWN_OUTCOME: the cluster was replaced, or it can recover and no node has confirmed. */
MUST_CHECK enum err_code import_identity_confirm(struct cluster *c,
                                                 const struct import_identity *first,
                                                 size_t endpoint, struct err *e);

#endif
