/* SPDX-License-Identifier: Apache-2.0 */
/* What the nodes in --endpoints report to 'tidemark recover', and the plan as the operator reads it. */
#ifndef TIDEMARK_CLI_RECOVER_SURVIVORS_H
#define TIDEMARK_CLI_RECOVER_SURVIVORS_H

#include "cli/cli.h"
#include "proto/recovery_plan.h"

struct survivors {
    struct recovery_survey survey; /* in the order of the endpoints */
    struct survivor_facts {
        char release[64];
        uint64_t free_size;  /* 0: not known */
        uint64_t local_size; /* of its parts, and of the log after them */
        uint64_t cold_part_count;
        bool leads;
    } facts[LIMIT_VOTERS_MAX];
    bool is_opening;    /* a node opens its directory, which may include the salvage */
    struct err silence; /* why a report is missing; ERR_OK: none is */
};

/* Replaces the reports. Fails only for a reason that waiting cannot cure, such as a wrong login. */
MUST_CHECK enum err_code survivors_ask(struct cli *cli, struct survivors *s, struct err *e);
/* Makes one call of Admin.Recover. The caller frees *report; 'report' may be NULL. */
MUST_CHECK enum err_code survivors_call(struct cli *cli, size_t endpoint,
                                        const Tidemark__V1__RecoverRequest *request,
                                        Tidemark__V1__RecoverResponse **report, struct err *e);

/* Prints the plan for that seed on standard error. Returns the number of warnings. */
size_t survivors_print_plan(struct cli *cli, const struct survivors *s, size_t seed,
                            const struct recovery_wish *wish);

#endif
