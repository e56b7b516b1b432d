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
    struct parsed_write *parsed; /* the write, if it was parsed in advance; else NULL */
};

/* Applies a command, on the apply lane. The outcome depends only on the state and the command.
 * After an error, the state is unchanged. The kind must not have COMMAND_STANDS_ALONE. */
MUST_CHECK enum err_code command_handlers_apply(struct command_run *r, struct err *e);

struct command_check {
    const struct version *version;
    const struct command *command;
    struct precheck *precheck;
    struct tsdb_load *load; /* set for a command that adds rows */
};

/* Refuses a command that command_handlers_apply() would certainly refuse in the state k->version.
 * Any thread may call it. */
MUST_CHECK enum err_code command_handlers_validate(const struct command_check *k, struct err *e);

#endif
