/* SPDX-License-Identifier: Apache-2.0 */
/* Handles Prometheus's remote read: POST /prometheus/DATABASE/api/v1/read. */
#include "node/http/http_handlers.h"
#include "promql/promql_remote_read.h"

void http_remote_read(struct http_request *r, struct bytes body, void *context)
{
    if (!service_http_is_ready(context, r)) {
        return;
    }
    char *database = http_request_segment(r, 1);
    if (database == NULL) {
        http_request_refuse(r, HTTP_BAD_REQUEST, "the database in the path has an invalid escape");
        return;
    }
    const struct http_language_options options = {.language = &promql_remote_read,
                                                  .database = database,
                                                  .body = body,
                                                  .stream_type = PROMQL_REMOTE_READ_STREAM_TYPE};
    http_language_run(context, r, &options);
    mem_free(database);
}
