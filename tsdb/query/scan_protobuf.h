/* SPDX-License-Identifier: Apache-2.0 */
/* Scans in the protobuf messages of the public API: decodes a tidemark.v1.ScanRequest
 * into a query, and encodes batches as tidemark.v1.ScanResponse. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_SCAN_PROTOBUF_H
#define TIDEMARK_TSDB_QUERY_SCAN_PROTOBUF_H

#include "tsdb/query/scan.h"
#include "tsdb/query/scan_request.h"

/* The query borrows from the message and from the arena. ERR_INVALID: the message is
 * malformed. ERR_RANGE: a list exceeds its limit. */
MUST_CHECK enum err_code scan_protobuf_decode(struct bytes message, struct arena *arena,
                                              struct tsdb_query *query, struct err *e);
/* Resolves the table, times and tag filters of a tidemark.v1.DeleteRequest or
 * SetTagsRequest. 'after_gaps' is as for table_need_id(). */
MUST_CHECK enum err_code scan_protobuf_read_delete(struct scan_request *r,
                                                   const struct catalog *catalog,
                                                   struct bytes message, bool after_gaps,
                                                   struct err *e);

/* tsdb_scan_open_query() for an encoded ScanRequest. */
MUST_CHECK enum err_code tsdb_scan_open(struct tsdb_view *v, struct bytes request,
                                        struct tsdb_scan **out, struct err *e);
/* tsdb_scan_next_batch(), appended to 'response' as an encoded ScanResponse. */
MUST_CHECK enum err_code tsdb_scan_next(struct tsdb_scan *s, size_t size_max, struct buf *response,
                                        bool *done, struct err *e);

#endif
