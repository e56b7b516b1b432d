/* SPDX-License-Identifier: Apache-2.0 */
/* The properties of each kind of relation. */
#include "tsdb/catalog/table_kind.h"

const struct table_traits table_kinds[TABLE_KIND_COUNT] = {
    [TABLE_REPLACING] =
        {
            .noun = "table",
            .description = "a replacing table",
            .option = "replacing",
            .relkind = 'r',
            .api_number = 0,
            .holds_rows = true,
            .is_stored_by_time = true,
            .replaces_duplicates = true,
        },
    [TABLE_HYPERTABLE] =
        {
            .noun = "table",
            .description = "a hypertable",
            .option = "hypertable",
            .relkind = 'r',
            .api_number = 1,
            .holds_rows = true,
            .is_stored_by_time = true,
            .keeps_equal_times = true,
            .tags_are_columns = true,
            .writers_lock = true,
        },
    [TABLE_ORDINARY] =
        {
            .noun = "table",
            .description = "an ordinary table",
            .option = "ordinary",
            .relkind = 'r',
            .api_number = 2,
            .holds_rows = true,
            .writers_lock = true,
            .inserts_lock = true,
            .can_be_referenced = true,
        },
    [TABLE_VIEW] = {.noun = "view", .description = "a view", .relkind = 'v', .api_number = 3},
    [TABLE_SEQUENCE] =
        {
            .noun = "sequence",
            .description = "a sequence",
            .relkind = 'S',
            .api_number = 4,
        },
};
