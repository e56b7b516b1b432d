/* SPDX-License-Identifier: Apache-2.0 */
/* The methods of string_agg() and array_agg(), which aggregates.c lists. */
#ifndef TIDEMARK_SQL_FUNCTIONS_CONCATENATIONS_H
#define TIDEMARK_SQL_FUNCTIONS_CONCATENATIONS_H

#include "sql/functions/sql_function.h"

extern const struct sql_aggregate sql_string_concatenation;
extern const struct sql_aggregate sql_array_concatenation;

#endif
