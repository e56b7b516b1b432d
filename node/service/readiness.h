/* SPDX-License-Identifier: Apache-2.0 */
/* The readiness checks that container probes and load balancers use:
 *
 *   leader    a leader is known, or a standalone node has replayed its log
 *   applied   at most READINESS_LAG_MAX committed changes are not yet applied on this node,
 *             the node is neither stalled nor lagging (rule H5), and it does not doubt the end of
 *             its log (rule A11)
 *   draining  the node has not been told to stop */
#ifndef TIDEMARK_NODE_SERVICE_READINESS_H
#define TIDEMARK_NODE_SERVICE_READINESS_H

#include <stdbool.h>

#include "base/bytes.h"
#include "node/member/member.h"

enum { READINESS_LAG_MAX = 10000, READINESS_CHECKS = 3 };

struct readiness_check {
    const char *name;
    bool passed;
    char why[320]; /* why the check failed; "" if it passed */
};

struct readiness {
    bool ready; /* all checks passed */
    struct readiness_check checks[READINESS_CHECKS];
};

void readiness_judge(const struct member_status *s, bool draining, struct readiness *out);
/* The verdict of `tidemark status --check`: the node is ready, it is not slow, and its disk is
 * neither full nor stalled. Those do not affect readiness itself, because reads still work. */
bool readiness_is_healthy(const struct member_status *s, bool draining);
/* "[+]leader ok" or "[-]leader failed: no leader is known", a line for each check. */
void readiness_put_checks(const struct readiness *r, struct buf *out);
/* The reason of the first check that failed; "" when all passed. */
const char *readiness_why(const struct readiness *r);

#endif
