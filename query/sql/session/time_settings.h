/* SPDX-License-Identifier: Apache-2.0 */
/* The session settings TimeZone, DateStyle and IntervalStyle. */
#ifndef TIDEMARK_SQL_SESSION_TIME_SETTINGS_H
#define TIDEMARK_SQL_SESSION_TIME_SETTINGS_H

#include "sql/session/sql_variables.h"
#include "sql/session/variable_definitions.h"

/* In the order of enum sql_interval_style. */
#define SQL_INTERVAL_STYLES "postgres|postgres_verbose|sql_standard|iso_8601"

struct sql_session;

/* Validators for sql_variable_definition.read. */
bool sql_variable_read_date_style(struct sql_context *c, const struct sql_variable_definition *d,
                                  const char *text, struct buf *out);
bool sql_variable_read_zone(struct sql_context *c, const struct sql_variable_definition *d,
                            const char *text, struct buf *out);

/* Call it after any setting changes. Warns if TimeZone is only an abbreviation, and records whether
 * the user has explicitly chosen DateStyle's order of day and month. */
void sql_session_note_time_setting(struct sql_session *s, struct sql_context *c, const char *name,
                                   const char *value, enum sql_variable_scope scope);
/* Updates s->settings from TimeZone, DateStyle and IntervalStyle. Returns whether any of them
 * changed. */
bool sql_session_follow_time_settings(struct sql_session *s);

#endif
