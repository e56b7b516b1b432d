/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a time zone by what SQL may call it, in any letter case:
 *
 *   an IANA name       Europe/Berlin
 *   an abbreviation    CEST, a fixed offset; or MSK, whose offset has changed over the years
 *   a POSIX rule       UTC+3, which counts hours west; CET-1CEST,M3.5.0,M10.5.0/3
 *
 * CET, EET, MET and WET are both names and abbreviations. As the zone of a session they have summer
 * time. Everywhere else they are fixed offsets. An unknown zone fails with 22023 and gives NULL. */
#ifndef TIDEMARK_SQL_TYPES_SQL_ZONE_H
#define TIDEMARK_SQL_TYPES_SQL_ZONE_H

#include "sql/types/sql_time.h"

/* Opens a zone named in a value or function argument. It stays open as long as the context. */
const struct time_zone *sql_zone_find(struct sql_context *c, struct bytes name);
/* Like sql_zone_find(), for the setting TimeZone. A context must use only one of these two
 * functions. */
const struct time_zone *sql_zone_find_for_session(struct sql_context *c, const char *name);
/* Opens a zone for the setting TimeZone. The caller owns it. *abbreviated, unless NULL, is set if
 * the name is only an abbreviation of a zone other than UTC. */
struct time_zone *sql_zone_open_for_session(struct sql_context *c, const char *name,
                                            bool *abbreviated);
bool sql_zone_is_abbreviation(const char *name);
/* Whether the zone is an abbreviation such as MSK, whose offset has changed. */
bool sql_zone_follows_place(const struct time_zone *zone);

#endif
