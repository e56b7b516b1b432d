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

/* Valid JSON of the right kind, for json_reader.h. It lasts only for the call that gets it. */
struct copy_series {
    struct bytes name;    /* a string */
    struct bytes tags;    /* an object */
    struct bytes values;  /* an array */
    struct bytes columns; /* an array */
};

typedef enum err_code copy_series_take(void *context, const struct copy_series *series,
                                       struct err *e);

/* Starts with only the first two fields set. */
struct copy_response {
    copy_series_take *take;
    void *context;
    struct buf pending; /* the start of a chunk */
    bool is_complete;   /* the last chunk has announced no other */
};

/* ERR_CORRUPT: it is no such response. ERR_INVALID: it holds an error. ERR_RANGE: a chunk is too
 * large. Also the errors of 'take'. */
MUST_CHECK enum err_code copy_response_feed(struct copy_response *r, struct bytes piece,
                                            struct err *e);
/* As above, and ERR_UNAVAILABLE if the response is cut short. */
MUST_CHECK enum err_code copy_response_end(struct copy_response *r, struct err *e);
void copy_response_deinit(struct copy_response *r);

/* Sets 'cells' to the first values of a row. False: it is no array, or has fewer than 'count'. */
bool copy_response_cells(struct bytes row, struct bytes *cells, size_t count);
/* Replaces 'out' by the characters of a JSON value. False: it is no string. Sets *is_mangled,
 * unless that is NULL, if InfluxDB has replaced bytes that are not UTF-8. */
bool copy_response_text(struct bytes value, struct buf *out, bool *is_mangled);
enum err_code copy_response_malformed(struct err *e); /* sets and returns ERR_CORRUPT */

#endif
