/* SPDX-License-Identifier: Apache-2.0 */
/* Formats a line of log.h as one JSON object, for log collectors:
 *
 *   {"time":"2026-01-31T12:00:00.123456Z","level":"warn","node":"n1","room":"wal",
 *    "verb":"slot-damaged","index":7,"term":2,"segment":"..."}
 *
 * Each key=value pair becomes a member. Unsigned integers of up to 15 digits, which every JSON
 * reader keeps exactly, become numbers. All other values become strings. A quoted value ends at
 * the first quote that is followed by another pair or by the end of the line. An unquoted value
 * ends before the next pair. Invalid UTF-8 becomes '?'.
 *
 * A line that is too long is truncated and ends in "cut":true. It is still valid JSON. */
#ifndef TIDEMARK_BASE_LOG_JSON_H
#define TIDEMARK_BASE_LOG_JSON_H

#include <stdbool.h>

#include "base/log.h"

struct log_json {
    const char *time, *level, *room, *verb;
    const char *node;  /* omitted if empty */
    const char *pairs; /* "index=7 reason=\"no space\"" */
    bool cut;          /* 'pairs' was truncated */
};

/* Writes the JSON object and a newline to dst. */
void log_json_write(const struct log_json *line, char dst[LOG_LINE_SIZE_MAX + 1]);

#endif
