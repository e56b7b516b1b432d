/* SPDX-License-Identifier: Apache-2.0 */
/* What each kind of command (proto/command_list.h) does to the state, and what is checked before it
 * is proposed. apply.c unpacks the entries and answers repeated requests. */
#ifndef TIDEMARK_TSDB_COMMAND_HANDLERS_H
#define TIDEMARK_TSDB_COMMAND_HANDLERS_H

#include "tsdb/apply/precheck.h"

struct command_run {
    struct tsdb *db;
    const struct command *command;
    struct tsdb_result *result;
    struct parsed_write *parsed; /* NULL: none */
};

/* Apply lane. The outcome depends only on the state and the command. After an error, the state is
 * unchanged. The kind must not be one that stands alone. */
MUST_CHECK enum err_code command_handlers_apply(struct command_run *r, struct err *e);

struct command_check {
    const struct version *version;
    const struct command *command;
    struct precheck *precheck;
    struct tsdb_load *load; /* set for a command that adds rows */
};

/* Any thread. Refuses what command_handlers_apply() would refuse for certain in that version. */
MUST_CHECK enum err_code command_handlers_validate(const struct command_check *k, struct err *e);

#endif
