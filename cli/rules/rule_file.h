/* SPDX-License-Identifier: Apache-2.0 */
/* Translates a rule file of Prometheus, or a PrometheusRule of its operator, into the statement
 * CREATE OR REPLACE RULES. The node checks the queries, durations and templates. */
#ifndef TIDEMARK_CLI_RULES_RULE_FILE_H
#define TIDEMARK_CLI_RULES_RULE_FILE_H

#include "base/bytes.h"
#include "base/limits.h"

enum { RULE_FILE_SIZE_MAX = 4 * LIMIT_MIB }; /* of a file, and of its statement */

struct rule_file {
    const char *name;
    struct bytes receivers; /* of every alert, as NOTIFY takes them; may be empty */

    struct buf statement; /* the caller frees it, also after an error */
    size_t group_count, alert_count, record_count;
};

/* ERR_INVALID: the message names the line. */
MUST_CHECK enum err_code rule_file_read(struct rule_file *f, struct bytes text, struct err *e);

#endif
