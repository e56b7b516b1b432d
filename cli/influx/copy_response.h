/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the chunked response of InfluxDB 1 to one statement, as it arrives.
 *
 *   response:  chunk newline ...
 *   chunk:     {"results": [{"series": [series, ...], "partial": true, "error": "..."}]}
 *   series:    {"name": "cpu", "tags": {"host": "a"}, "values": [[time, value, ...], ...]}
 *
 * Every key of a result or series may be missing. "partial" announces more, so a response that
 * ends with it is cut short. Numbers stay text, which keeps all their digits. One thread. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_RESPONSE_H
#define TIDEMARK_CLI_INFLUX_COPY_RESPONSE_H

#include "base/bytes.h"
#include "base/limits.h"

enum { COPY_CHUNK_SIZE_MAX = 256 * LIMIT_MIB };

/* One series of a response. Each field is validated JSON, to be read with json_reader.h. It is
 * valid only during the callback. */
struct copy_series {
    struct bytes name;    /* a JSON string */
    struct bytes tags;    /* a JSON object */
    struct bytes values;  /* a JSON array of rows */
    struct bytes columns; /* a JSON array of column names */
};

typedef enum err_code copy_series_take(void *context, const struct copy_series *series,
                                       struct err *e);

/* The caller sets 'take' and 'context', and zeroes the rest. */
struct copy_response {
    copy_series_take *take;
    void *context;
    struct buf pending; /* the incomplete chunk received so far */
    bool is_complete;   /* the latest chunk was not marked "partial" */
};

/* Parses the next bytes of the response. ERR_CORRUPT: it is malformed. ERR_INVALID: InfluxDB
 * reports an error. ERR_RANGE: a chunk is too large. Errors of 'take' are passed on. */
MUST_CHECK enum err_code copy_response_feed(struct copy_response *r, struct bytes piece,
                                            struct err *e);
/* Ends the response. Returns the errors of copy_response_feed(), or ERR_UNAVAILABLE if the response
 * is truncated. */
MUST_CHECK enum err_code copy_response_end(struct copy_response *r, struct err *e);
void copy_response_deinit(struct copy_response *r);

/* Sets 'cells' to the first 'count' values of a row. Returns false if the row is not an array or is
 * too short. */
bool copy_response_cells(struct bytes row, struct bytes *cells, size_t count);
/* Decodes a JSON string into 'out', replacing its content. Returns false if the value is not a
 * string. Sets *is_mangled, unless that is NULL, if InfluxDB has replaced bytes that are not
 * UTF-8. */
bool copy_response_text(struct bytes value, struct buf *out, bool *is_mangled);
enum err_code copy_response_malformed(struct err *e); /* sets and returns ERR_CORRUPT */

#endif
