/* SPDX-License-Identifier: Apache-2.0 */
/* The name that writers use for a column or tag whose stored name ends in a suffix of
 * proto/ingest/point_name.h. From cluster version 6 on, a write that adds the field records it.
 *
 *   comment:  ... written as NAME  |  ... written in JSON as NAME
 *
 * The record is the field's SQL comment, so dumps, exports, rewrites and RESTORE carry it. It counts
 * only while the stored name is NAME with zero or more suffixes. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_WRITTEN_NAME_H
#define TIDEMARK_TSDB_CATALOG_WRITTEN_NAME_H

#include "tsdb/catalog/table_field.h"

struct written_name {
    size_t size;  /* the name is this many leading bytes of the stored name; 0: unknown */
    bool in_json; /* tags only: JSON wrote it, where one key cannot be both a tag and a field */
};

struct written_name written_name_of(struct table_field f);
/* Whether two fields of one stored name are known to have different written names. */
bool written_names_differ(struct table_field a, struct table_field b);
/* Returns the stored name of the tag or column that is recorded as 'written', or NULL. */
const char *written_name_find(const struct table *t, bool is_tag, struct bytes written);
/* Returns a comment for 'f' that starts with 'text', which may be NULL, and records 'name'. The
 * caller frees it. */
char *written_name_comment(struct table_field f, struct written_name name, const char *text);
/* Sets the comment of the last tag or column of the unfinished table 't', if its TagDefinition or
 * ColumnDefinition gives a valid written name. */
void written_name_record(struct table *t, bool is_tag, struct bytes definition,
                         uint32_t cluster_version);

#endif
