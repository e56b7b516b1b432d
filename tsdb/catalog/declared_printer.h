/* SPDX-License-Identifier: Apache-2.0 */
/* Prints declared types (declarations.h) and their values, which only SQL understands. The caller
 * of a function that shows them passes sql_declared_printer. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_DECLARED_PRINTER_H
#define TIDEMARK_TSDB_CATALOG_DECLARED_PRINTER_H

#include "proto/value_type.h"

struct declared_value {
    uint32_t type_oid;
    int32_t modifier;
    enum value_type stored;
    uint32_t precision; /* time precision of the value's table */
    uint64_t word;
    struct bytes bytes; /* used instead of 'word' for variable-length storage types */
};

struct declared_printer {
    /* Appends a name such as "numeric(10,2)". */
    void (*put_type)(uint32_t type_oid, int32_t modifier, struct buf *out);
    /* Appends the value's text form, independent of session settings. Returns false if the value is
     * invalid for its type. */
    bool (*put_value)(const struct declared_value *value, struct buf *out);
};

#endif
