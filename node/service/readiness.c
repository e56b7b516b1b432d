/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the readiness checks from the member's status, and formats their results. */
#include "node/service/readiness.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void readiness_judge(const struct member_status *s, bool draining, struct readiness *out)
{
    uint64_t commit = s->replica.commit_heard;
    uint64_t lag = commit > s->applied_index ? commit - s->applied_index : 0;
    struct readiness_check *leader = &out->checks[0];
    struct readiness_check *applied = &out->checks[1];
    struct readiness_check *drained = &out->checks[2];
    bool current = lag <= READINESS_LAG_MAX && !s->stalled && !s->sickness.is_lagging;
    *out = (struct readiness){.checks = {{.name = "leader", .passed = s->healthy},
                                         {.name = "applied", .passed = current && !s->in_doubt},
                                         {.name = "draining", .passed = !draining}}};
    if (!leader->passed) {
        (void)snprintf(leader->why, sizeof leader->why, "%s",
                       s->message[0] != '\0' ? s->message : "no leader is known");
    }
    if (!current) {
        (void)snprintf(applied->why, sizeof applied->why,
                       "%" PRIu64 " committed changes are not applied%s", lag,
                       s->stalled ? ", and this node makes no progress" : "");
        size_t used = strlen(applied->why);
        if ((s->stalled || s->sickness.is_lagging) && s->message[0] != '\0') {
            (void)snprintf(applied->why + used, sizeof applied->why - used, ": %s", s->message);
        }
    } else if (s->in_doubt) {
        (void)snprintf(applied->why, sizeof applied->why,
                       "the end of the log is not confirmed yet after a power failure");
    }
    if (!drained->passed) {
        (void)snprintf(drained->why, sizeof drained->why, "the node is stopping");
    }
    out->ready = leader->passed && applied->passed && drained->passed;
}

bool readiness_is_healthy(const struct member_status *s, bool draining)
{
    struct readiness r;
    readiness_judge(s, draining, &r);
    return r.ready && !s->disk_full && !s->contradicted && !s->has_loss && !s->sickness.is_slow &&
           !s->sickness.is_stalled;
}

void readiness_put_checks(const struct readiness *r, struct buf *out)
{
    for (size_t i = 0; i < READINESS_CHECKS; i++) {
        const struct readiness_check *c = &r->checks[i];
        if (c->passed) {
            buf_printf(out, "[+]%s ok\n", c->name);
        } else {
            buf_printf(out, "[-]%s failed: %s\n", c->name, c->why);
        }
    }
}

const char *readiness_why(const struct readiness *r)
{
    for (size_t i = 0; i < READINESS_CHECKS; i++) {
        if (!r->checks[i].passed) {
            return r->checks[i].why;
        }
    }
    return "";
}
