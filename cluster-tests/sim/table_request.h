/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the CREATE_TABLE commands of the workloads. Their database is created by client.c. */
#ifndef TIDEMARK_CLUSTER_TESTS_SIM_TABLE_REQUEST_H
#define TIDEMARK_CLUSTER_TESTS_SIM_TABLE_REQUEST_H

#include "proto/wire.h"
#include "tsdb/catalog/table.h"

enum table_request_field { TABLE_REQUEST_COLUMN = 3, TABLE_REQUEST_TAG };

/* A required column is not null, and a required tag is also primary. */
static inline void table_request_put_field(struct buf *out, enum table_request_field field,
                                           const char *name, enum value_type type, bool is_required)
{
    size_t mark = wire_begin(out, field);
    wire_put_str(out, 1, name);
    wire_put_uint(out, 2, type);
    wire_put_uint(out, 3, is_required ? 1 : 0);
    wire_put_uint(out, 4, is_required && field == TABLE_REQUEST_TAG ? 1 : 0);
    wire_end(out, mark);
}

/* A table with the time "ts", an integer column and an integer primary tag, unless it exists. */
static inline void table_request_put(struct buf *out, const char *name, const char *column,
                                     const char *tag)
{
    size_t table = wire_begin(out, 1);
    wire_put_str(out, 1, "sim");
    wire_put_str(out, 2, name);
    table_request_put_field(out, TABLE_REQUEST_COLUMN, "ts", VALUE_TIMESTAMP, true);
    table_request_put_field(out, TABLE_REQUEST_COLUMN, column, VALUE_INT64, true);
    table_request_put_field(out, TABLE_REQUEST_TAG, tag, VALUE_INT64, true);
    wire_end(out, table);
    wire_put_uint(out, 2, 1);
}

#endif
