/* SPDX-License-Identifier: Apache-2.0 */
/* Error codes, and error messages that gain context on their way up.
 *
 * A function that can fail for an external reason (never because of a bug) returns an enum
 * err_code and takes 'struct err *e' as its last parameter. The function that detects the error
 * calls err_set(). Each caller adds its context with err_wrap():
 *
 *   "segment at index 8: fdatasync: No space left on device"
 *
 * 'e' may be NULL if the caller needs only the code. */
#ifndef TIDEMARK_BASE_ERR_H
#define TIDEMARK_BASE_ERR_H

#include <stdarg.h>
#include <stdbool.h>

#define MUST_CHECK __attribute__((warn_unused_result))
#define ERR_FORMAT(fmt_index, args_index) __attribute__((format(printf, fmt_index, args_index)))

enum err_code {
    ERR_OK = 0,
    ERR_INVALID,   /* invalid request or input */
    ERR_NOT_FOUND, /* the named object does not exist */
    ERR_EXISTS,    /* the object to create already exists */
    ERR_RANGE,     /* a value outside its limits */
    ERR_FULL,      /* a capacity limit is reached; ask for less, or retry later */
    ERR_NO_SPACE,  /* the disk is full */
    ERR_IO,        /* the disk or the network failed */
    ERR_CORRUPT,   /* bytes read do not match their checksum or format */
    ERR_STATE,     /* the operation is not allowed in the current state */
    ERR_NOT_LEADER,
    ERR_UNAVAILABLE,     /* no leader, no quorum, shutting down: retry elsewhere or later */
    ERR_UNKNOWN_OUTCOME, /* may have taken effect; retry with the same request id */
    ERR_DEADLINE,
    ERR_CANCELLED,
    ERR_UNSUPPORTED, /* a version, type or feature this program does not know */
    ERR_PERMISSION,
    ERR_FENCED, /* the lease that the request names has ended, and its locks with it */
    ERR_CODE_COUNT
};

/* Tells errors of one code apart where a caller must react differently. Peers send these numbers. */
enum err_cause {
    ERR_CAUSE_NONE = 0,
    ERR_CAUSE_ALL_SERIES,   /* a limit on the series of all tables together */
    ERR_CAUSE_TABLE_SERIES, /* the limit on the series of one table */
    ERR_CAUSE_QUOTA,        /* a quota of a database */
    ERR_CAUSE_CATALOG_SIZE, /* a limit on tables or columns that no upgrade raises */
    ERR_CAUSE_COUNT
};

static inline bool err_cause_is_series_limit(enum err_cause cause)
{
    return cause == ERR_CAUSE_ALL_SERIES || cause == ERR_CAUSE_TABLE_SERIES;
}

enum { ERR_TEXT_SIZE = 512 };

struct err {
    enum err_code code;
    enum err_cause cause;
    char text[ERR_TEXT_SIZE]; /* always NUL-terminated; truncated if too long */
};

/* The name of a code, as logs and tests print it: "NOT_FOUND". */
const char *err_name(enum err_code code);

/* Sets the code and the message. Returns 'code', for use in a return statement. */
enum err_code err_set(struct err *e, enum err_code code, const char *format, ...) ERR_FORMAT(3, 4);

/* Like err_set(), which sets no cause. err_wrap() keeps the cause. */
enum err_code err_set_caused(struct err *e, enum err_code code, enum err_cause cause,
                             const char *format, ...) ERR_FORMAT(4, 5);

/* Prepends "<format>: " to the message and returns e->code. 'e' must hold an error. Returns
 * ERR_IO if 'e' is NULL, so save the original code where it matters. */
enum err_code err_wrap(struct err *e, const char *format, ...) ERR_FORMAT(2, 3);

#endif
