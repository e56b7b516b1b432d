/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/definition_kind.h"
#include "testkit/test.h"

static void expect_kind(Tidemark__V1__TableKind kind, bool has_time, bool replaces, bool stores)
{
    Tidemark__V1__TableDefinition t;
    tidemark__v1__table_definition__init(&t);
    t.kind = kind;
    EXPECT(table_has_time(&t) == has_time);
    EXPECT(table_replaces_rows(&t) == replaces);
    EXPECT(table_stores_rows(&t) == stores);
}

TEST(definition_kind, only_a_time_series_table_replaces_rows)
{
    expect_kind(TIDEMARK__V1__TABLE_KIND__TABLE_KIND_TIME_SERIES, true, true, true);
    expect_kind(TIDEMARK__V1__TABLE_KIND__TABLE_KIND_HYPERTABLE, true, false, true);
}

TEST(definition_kind, an_ordinary_table_has_rows_but_no_time)
{
    expect_kind(TIDEMARK__V1__TABLE_KIND__TABLE_KIND_ORDINARY, false, false, true);
}

TEST(definition_kind, a_view_and_a_sequence_store_no_rows)
{
    expect_kind(TIDEMARK__V1__TABLE_KIND__TABLE_KIND_VIEW, false, false, false);
    expect_kind(TIDEMARK__V1__TABLE_KIND__TABLE_KIND_SEQUENCE, false, false, false);
}

TEST(definition_kind, a_view_has_columns_and_a_sequence_has_none)
{
    EXPECT(table_has_columns(
        &(Tidemark__V1__TableDefinition){.kind = TIDEMARK__V1__TABLE_KIND__TABLE_KIND_VIEW}));
    EXPECT(!table_has_columns(
        &(Tidemark__V1__TableDefinition){.kind = TIDEMARK__V1__TABLE_KIND__TABLE_KIND_SEQUENCE}));
}
