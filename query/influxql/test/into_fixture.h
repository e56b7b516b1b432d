/* SPDX-License-Identifier: Apache-2.0 */
/* Catches the lines that SELECT INTO would store. */
#ifndef TIDEMARK_SQL_TEST_INTO_FIXTURE_H
#define TIDEMARK_SQL_TEST_INTO_FIXTURE_H

#include <stdio.h>

#include "influxql/influxql_hooks.h"
#include "influxql/test/influxql_fixture.h"

static char into_lines[1024]; /* of the last write */

static inline enum err_code into_fixture_write(const struct sql_backend *b, const char *database,
                                               struct bytes lines, struct influxql_written *sum,
                                               struct err *e)
{
    (void)b;
    (void)sum;
    EXPECT_STR(database, "d");
    (void)snprintf(into_lines, sizeof into_lines, "%.*s", (int)lines.size,
                   (const char *)lines.data);
    return strncmp(into_lines, "full", 4) == 0 ? err_set(e, ERR_FULL, "no space") : ERR_OK;
}

static inline void into_fixture_open(struct session_fixture *f)
{
    influxql_hooks_register(&(struct influxql_hooks){.write = into_fixture_write});
    influxql_fixture_open(f);
}

#endif
