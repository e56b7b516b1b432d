/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER TABLE: derives the next version of a table from one change to its columns, tags or
 * retention.
 *
 * All versions of a table share its series. Columns and tags keep their ids, and rows written
 * under one version are read under another by id. A column that did not exist reads as null,
 * and a widened column is converted. Compaction discards the data of a dropped column. Its id
 * is never reused, so a new column of the same name starts empty.
 *
 * Extending or removing the retention clears the table's retention cutoff (time_floor). The
 * caller that installs the new version must keep the expired rows hidden, with
 * tombstones_add_expired().
 *
 * A series key holds only the primary tags that are not null, so adding a primary tag changes
 * no key. A primary tag cannot be dropped, because distinct series would get the same key. */
#ifndef TIDEMARK_TSDB_CATALOG_ALTERATION_H
#define TIDEMARK_TSDB_CATALOG_ALTERATION_H

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/catalog/table.h"

/* Builds the next version of table 't' from an encoded tidemark.v1.AlterTableRequest. The caller
 * owns *out. ERR_NOT_FOUND, ERR_EXISTS: the column or tag is missing, or already exists. ERR_STATE:
 * the request is for another table version. ERR_INVALID, ERR_RANGE: see the error text. */
MUST_CHECK enum err_code alteration_make(const struct table *t, struct bytes request,
                                         uint32_t cluster_version, struct table **out,
                                         struct err *e);

#endif
