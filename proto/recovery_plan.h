/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the next step of a recovery from the reports of the survivors, for 'tidemark recover' and
 * the simulator. It keeps no state, so an interrupted recovery resumes by asking again.
 *
 *   HOLD (each survivor) ──► SEED ──► SET_LEVEL ──► PROMOTE (each) ──► ARCHIVE ──► FINISH ──► DONE
 *     └── cancelled ──► RELEASE (each survivor) ──► DONE
 *
 * WAIT and REFUSE can come at any point. */
#ifndef TIDEMARK_PROTO_RECOVERY_PLAN_H
#define TIDEMARK_PROTO_RECOVERY_PLAN_H

#include "base/err.h"
#include "proto/succession_notice.h"
#include "proto/tidemark/v1/recovery.pb-c.h"

struct recovery_survey {
    size_t count;
    /* NULL: no response. A spare that knows no users is given with only its id, name and 'settled'. */
    Tidemark__V1__RecoverResponse *reports[LIMIT_VOTERS_MAX];
};

struct recovery_wish {
    const char *lost; /* names, separated by commas */
    const char *from; /* the name of the seed, which may be damaged; NULL: the best survivor */
    bool undoes;      /* the survivors are fenced, and replace the cluster that has fenced them */
    bool is_dry;      /* plan as if the lost nodes were gone */
    bool cancels;     /* give up a recovery that has no new cluster yet */
    unsigned weaken;  /* enum succession_weaken */
};

enum recovery_step_kind {
    RECOVERY_STEP_REFUSE, /* the operator must change something */
    RECOVERY_STEP_WAIT,   /* the obstacle may pass */
    RECOVERY_STEP_HOLD,
    RECOVERY_STEP_RELEASE,
    RECOVERY_STEP_SEED,
    RECOVERY_STEP_SET_LEVEL,
    RECOVERY_STEP_PROMOTE,
    RECOVERY_STEP_ARCHIVE,
    RECOVERY_STEP_FINISH,
    RECOVERY_STEP_DONE,
};

struct recovery_plan {
    enum recovery_step_kind kind;
    bool has_begun;           /* the new cluster exists */
    size_t seed;              /* a position in the survey */
    size_t target;            /* of HOLD and RELEASE; also a position */
    char text[ERR_TEXT_SIZE]; /* the reason of REFUSE and WAIT; the name for PROMOTE */
};

struct recovery_plan recovery_plan_next(const struct recovery_survey *s,
                                        const struct recovery_wish *wish);
/* Frees the reports, which protobuf-c has unpacked. */
void recovery_survey_clear(struct recovery_survey *s);

#endif
