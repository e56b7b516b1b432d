/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of relation, and the properties of each (decision 47).
 *
 * Only code that creates or decodes a relation names its kind. All other code asks table_traits()
 * in table.h for the property that it depends on. */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_KIND_H
#define TIDEMARK_TSDB_CATALOG_TABLE_KIND_H

#include <stdbool.h>
#include <stdint.h>

/* The log, checkpoints and the change log store these numbers. */
enum table_kind {
    TABLE_REPLACING,
    TABLE_ORDINARY,
    TABLE_HYPERTABLE,
    TABLE_VIEW,
    TABLE_SEQUENCE,
};
enum { TABLE_KIND_COUNT = TABLE_SEQUENCE + 1 };

struct table_traits {
    const char *noun;        /* for messages such as "permission denied for table" */
    const char *description; /* for messages such as "is an ordinary table" */
    const char *option;      /* value of the table option "kind"; NULL for a view or sequence */
    char relkind;            /* value of pg_class.relkind */
    uint8_t api_number;      /* value in tidemark.v1.TableKind */

    bool holds_rows;
    /* The first column is the time. If false, storage uses a row id as the time. */
    bool is_stored_by_time;
    /* The series and the time form an implicit primary key. A second row with that key is not an
     * error: the cluster's deduplication rule combines the two rows. */
    bool replaces_duplicates;
    /* A series may have several rows of one time, so the time does not identify a row. */
    bool keeps_equal_times;
    /* Tags affect only the storage layout. SQL treats them like any other column. */
    bool tags_are_columns;
    bool writers_lock;      /* a session that changes existing rows locks them first */
    bool inserts_lock;      /* a session that inserts rows also takes locks */
    bool can_be_referenced; /* a foreign key may refer to the table */
};

extern const struct table_traits table_kinds[TABLE_KIND_COUNT];

#endif
