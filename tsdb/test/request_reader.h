/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves an encoded ScanRequest, for tests of the modules below the scan interface. */
#ifndef TIDEMARK_TSDB_TEST_REQUEST_READER_H
#define TIDEMARK_TSDB_TEST_REQUEST_READER_H

#include "tsdb/query/scan_protobuf.h"

static inline enum err_code scan_request_read(struct scan_request *r, const struct catalog *catalog,
                                              struct bytes message, struct err *e)
{
    struct arena arena = {0};
    struct tsdb_query query;
    *r = (struct scan_request){0};
    enum err_code code = scan_protobuf_decode(message, &arena, &query, e);
    if (code == ERR_OK) {
        code = scan_request_init(r, catalog, &query, e);
    }
    arena_deinit(&arena);
    return code;
}

#endif
