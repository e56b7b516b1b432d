/* SPDX-License-Identifier: Apache-2.0 */
/* The InfluxDB that is copied: runs statements through its route /query. Calls block. One thread. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_SOURCE_H
#define TIDEMARK_CLI_INFLUX_COPY_SOURCE_H

#include "cli/influx/copy_response.h"
#include "s3/http_client.h"

/* The caller sets the fields up to stall_ms and zeroes the rest. The strings are borrowed. */
struct copy_source {
    const char *url;           /* without a final slash */
    const char *authorization; /* value of the Authorization header; "": none */
    const char *ca_file;       /* "": use the system's CA certificates */
    uint64_t stall_ms;

    struct buf statement; /* the caller builds the next statement here */
    struct http_client *http;
    bool is_version_2; /* the last response came from InfluxDB 2 or later */
};

void copy_source_deinit(struct copy_source *s);

/* Appends a quoted name to the statement. */
void copy_source_put_name(struct copy_source *s, const char *name);
/* A callback that stores the time of the first row in its context, an int64_t. Without a row, the
 * value is unchanged. */
copy_series_take copy_source_take_time;
/* Sends the statement, and empties it. Times come in nanoseconds. ERR_PERMISSION: InfluxDB refuses
 * the login, or the user lacks a right. Other errors are those of http_client.h and copy_response.h. */
MUST_CHECK enum err_code copy_source_run(struct copy_source *s, const char *database,
                                         copy_series_take *take, void *context, struct err *e);

#endif
