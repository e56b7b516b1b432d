/* SPDX-License-Identifier: Apache-2.0 */
/* The session settings TimeZone, DateStyle and IntervalStyle. */
#ifndef TIDEMARK_SQL_SESSION_TIME_SETTINGS_H
#define TIDEMARK_SQL_SESSION_TIME_SETTINGS_H

#include "sql/session/variable_definitions.h"

/* For sql_variable_definition.read. */
bool sql_variable_read_date_style(struct sql_context *c, const struct sql_variable_definition *d,
                                  const char *text, struct buf *out);
bool sql_variable_read_zone(struct sql_context *c, const struct sql_variable_definition *d,
                            const char *text, struct buf *out);

#endif
