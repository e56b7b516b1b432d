/* SPDX-License-Identifier: Apache-2.0 */
/* The InfluxDB that is copied: runs statements through its route /query. Calls block. One thread. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_SOURCE_H
#define TIDEMARK_CLI_INFLUX_COPY_SOURCE_H

#include "cli/influx/copy_response.h"
#include "s3/http_client.h"

/* Starts with only the first group of fields set, which are borrowed. */
struct copy_source {
    const char *url;           /* without a final slash */
    const char *authorization; /* the value of that header; "": none */
    const char *ca_file;       /* "": the system's */
    uint64_t stall_ms;

    struct buf statement; /* the caller writes the next one here */
    struct http_client *http;
    bool is_version_2; /* or later, as the last response has said */
};

void copy_source_deinit(struct copy_source *s);

/* Appends a quoted name to the statement. */
void copy_source_put_name(struct copy_source *s, const char *name);
/* Takes the time of a response's first row into an int64_t, which stays as it is without a row. */
copy_series_take copy_source_take_time;
/* Sends the statement, and empties it. Times come in nanoseconds. ERR_PERMISSION: InfluxDB refuses
 * the login, or the user lacks a right. Other errors are those of http_client.h and copy_response.h. */
MUST_CHECK enum err_code copy_source_run(struct copy_source *s, const char *database,
                                         copy_series_take *take, void *context, struct err *e);

#endif
