/* SPDX-License-Identifier: Apache-2.0 */
/* Translates a rule file of Prometheus, or PrometheusRules of its operator, into the groups of the
 * statement CREATE RULES. The node checks the queries, durations and templates. */
#ifndef TIDEMARK_CLI_RULES_RULE_FILE_H
#define TIDEMARK_CLI_RULES_RULE_FILE_H

#include "base/bytes.h"
#include "base/limits.h"

enum { RULE_FILE_SIZE_MAX = 4 * LIMIT_MIB }; /* of a file, and of its statement */

struct rule_file {
    struct bytes receivers; /* of every alert, as NOTIFY takes them; may be empty */

    struct buf groups; /* SQL, without the parentheses around it */
    struct buf rules;  /* a blob each for the group and the name of every rule */
    size_t group_count, alert_count, record_count;
};

/* ERR_INVALID: the message names the line. Call rule_file_deinit() also after an error. */
MUST_CHECK enum err_code rule_file_read(struct rule_file *f, struct bytes text, struct err *e);
void rule_file_deinit(struct rule_file *f);

#endif
