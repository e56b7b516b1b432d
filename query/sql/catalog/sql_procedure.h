/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that pg_proc lists, and their OIDs.
 *
 * These are the entries of the function registry that a statement can call by name, and the input
 * and output functions of the types. The latter cannot be called. Drivers read their names to
 * recognise arrays and to choose codecs. OIDs may differ between releases. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_PROCEDURE_H
#define TIDEMARK_SQL_CATALOG_SQL_PROCEDURE_H

#include "sql/functions/sql_function.h"

enum sql_type_io { SQL_IO_INPUT, SQL_IO_OUTPUT, SQL_IO_RECEIVE, SQL_IO_SEND, SQL_IO_END };

struct sql_procedure {
    uint32_t oid;
    char name[SQL_LIMIT_NAME_SIZE + 1];
    const struct sql_function *function; /* NULL: an input or output function */
    bool is_operator;
};

/* Steps through all functions and operators. *position starts at 0. */
bool sql_procedure_next(size_t *position, struct sql_procedure *out);
bool sql_procedure_of_oid(int64_t oid, struct sql_procedure *out);
uint32_t sql_procedure_io_oid(enum sql_type type, enum sql_type_io io);
/* Stores the type OIDs of the function's arguments in 'oids', and returns their number. */
size_t sql_procedure_arguments(const struct sql_procedure *p, uint32_t oids[SQL_SIGNATURE_SIZE]);

/* The OID and the name of a type in a signature, which may be polymorphic. */
uint32_t sql_signature_oid(enum sql_type type);
const char *sql_signature_name(enum sql_type type);
uint32_t sql_pseudo_type_oid(const char *name); /* such as anyarray or trigger; 0: none */
/* Appends the name of a type as format_type() prints it. False: no type has that OID. */
bool sql_type_print(int64_t oid, int32_t modifier, struct buf *out);
/* The OID of the collation of a type; 0: none. */
uint32_t sql_type_collation(enum sql_type type);
/* These return a type's pg_type.typalign and pg_type.typstorage. */
char sql_type_alignment(enum sql_type type);
char sql_type_toast(enum sql_type type);

#endif
