/* SPDX-License-Identifier: Apache-2.0 */
/* Previews the rows that the beginning of a CSV or JSON file would produce, for POST
 * /api/v1/preview (docs/reference/http-files.md). Stores nothing. May be called from any thread. */
#ifndef TIDEMARK_SQL_RECORDS_FILE_PREVIEW_H
#define TIDEMARK_SQL_RECORDS_FILE_PREVIEW_H

#include "base/text/json_writer.h"
#include "ingest/csv/csv_records.h"
#include "proto/ingest/json_request.h"

struct file_preview {
    /* Holds the file, even if it is JSON; 'wants_sample' must be set. */
    const struct csv_request *csv;
    /* The JSON options; the preview adds the file as the request's document. */
    struct json_request *json;
    const struct table *table; /* NULL if the table does not exist */
    struct io *io;
    int64_t now_ns;
};

/* Appends the preview as JSON. An error says why the file is rejected. */
MUST_CHECK enum err_code file_preview_put(const struct file_preview *p, struct buf *out,
                                          struct err *e);

/* Puts the key "notes" with an array of the lines of 'text'. */
void file_preview_put_notes(struct json_writer *j, struct bytes text);

#endif
