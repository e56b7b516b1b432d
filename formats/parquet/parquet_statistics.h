/* SPDX-License-Identifier: Apache-2.0 */
/* The statistics of a column in a row group, by which readers skip the group.
 *
 * They always count the nulls. They have no least and greatest value if there is a NaN, whose order
 * differs between readers, or if one of the two is longer than PARQUET_BOUND_SIZE_MAX. A bound of
 * zero is -0 below and +0 above. */
#ifndef TIDEMARK_PARQUET_PARQUET_STATISTICS_H
#define TIDEMARK_PARQUET_PARQUET_STATISTICS_H

#include "parquet/parquet_column.h"

enum { PARQUET_BOUND_SIZE_MAX = 256 };

/* Writes the column's statistics as the field 'id' of an open struct. */
void parquet_statistics_put(struct thrift_writer *t, unsigned id, const struct parquet_column *c);

#endif
