/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes --from, --until and --tags as fields of a ScanRequest or DeleteRequest, which use the
 * same field numbers. Times are converted to the table's unit. */
#ifndef TIDEMARK_CLI_CLIENT_ROW_SELECTION_H
#define TIDEMARK_CLI_CLIENT_ROW_SELECTION_H

#include "base/bytes.h"
#include "base/err.h"
#include "cli/flag_set.h"
#include "proto/tidemark/v1/admin.pb-c.h"

/* The definition of the --tags flag. */
#define ROW_SELECTION_TAGS_FLAG                                                                    \
    {.name = "tags",                                                                               \
     .type = FLAG_LIST,                                                                            \
     .value_name = "TAG=VALUE,...",                                                                \
     .help = "only series whose tag has one of these values; write \\, for a comma in a value, "   \
             "and TAG= for a missing tag; every --tags must match"}

#define ROW_SELECTION_FLAGS                                                                        \
    {.name = "from",                                                                               \
     .type = FLAG_TEXT,                                                                            \
     .value_name = "TIME",                                                                         \
     .help = "start of the time range, inclusive: 2014-02-14T14:30:00Z, 2014-02-14 or a Unix "     \
             "timestamp"},                                                                         \
        {.name = "until",                                                                          \
         .type = FLAG_TEXT,                                                                        \
         .value_name = "TIME",                                                                     \
         .help = "end of the time range, exclusive"},                                              \
        ROW_SELECTION_TAGS_FLAG

/* Parses a value of --from or --until into nanoseconds. Errors are as for time_text_parse(). */
MUST_CHECK enum err_code row_selection_read_ns(const char *text, int64_t *out, struct err *e);

/* Validates the flags as far as possible without the table's definition. ERR_INVALID names the
 * flag. */
MUST_CHECK enum err_code row_selection_check(const struct flag_set *flags, struct err *e);
/* Appends the time range and the tag filters to 'request'. */
MUST_CHECK enum err_code row_selection_put(const struct flag_set *flags,
                                           const Tidemark__V1__TableDefinition *table,
                                           struct buf *request, struct err *e);

/* Appends only the --tags filters to 'request'. */
MUST_CHECK enum err_code row_selection_put_tags(const struct flag_set *flags, struct buf *request,
                                                struct err *e);

/* Reads one value of a --tags list into 'value', without the backslashes that escape a comma or a
 * backslash. Returns where the value ends: at a comma or at the end of the text. */
const char *row_selection_take_value(const char *p, struct buf *value);

/* The type of a table's time. A date is stored as its days since 1970. */
enum table_time { TABLE_TIME_TIMESTAMP, TABLE_TIME_INTEGER, TABLE_TIME_DATE };

enum table_time row_selection_time_of(const Tidemark__V1__TableDefinition *table);

#endif
