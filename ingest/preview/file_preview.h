/* SPDX-License-Identifier: Apache-2.0 */
/* Shows what would be stored of the start of a CSV or JSON file, as the response of
 * POST /api/v1/preview (docs/reference/http-files.md). It stores nothing. Any thread. */
#ifndef TIDEMARK_SQL_RECORDS_FILE_PREVIEW_H
#define TIDEMARK_SQL_RECORDS_FILE_PREVIEW_H

#include "base/text/json_writer.h"
#include "ingest/csv/csv_records.h"
#include "proto/ingest/json_request.h"

struct file_preview {
    const struct csv_request *csv; /* it has the file in either case, and wants a sample */
    struct json_request *json;     /* without a document; it gets one */
    const struct table *table;     /* NULL: it does not exist */
    struct io *io;
    int64_t now_ns;
};

/* Appends the JSON. An error says why the file is refused. */
MUST_CHECK enum err_code file_preview_put(const struct file_preview *p, struct buf *out,
                                          struct err *e);

/* Puts the key "notes" with an array of the lines of 'text'. */
void file_preview_put_notes(struct json_writer *j, struct bytes text);

#endif
