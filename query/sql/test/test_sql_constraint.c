/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_constraint.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/test/fixture.h"
#include "tsdb/view.h"

/* A table with a unique constraint of each id. */
static void add_table(struct catalog **c, const char *name, uint64_t id, const uint32_t ids[2])
{
    struct table *t = table_edit_new(TABLE_ORDINARY, "d", name);
    t->id = id;
    table_edit_add_column(t, "a", VALUE_INT64);
    for (size_t i = 0; i < 2; i++) {
        t->declared.constraint_id_last = ids[i] - 1;
        table_edit_add_constraint(t, &(struct constraint){.kind = CONSTRAINT_UNIQUE,
                                                          .name = i == 0 ? "x" : "y",
                                                          .fields = {"a"},
                                                          .field_count = 1});
    }
    REQUIRE_OK(table_finish(t, NULL));
    struct catalog *with_id = catalog_with_id_next(*c, id + 1);
    catalog_unref(*c);
    REQUIRE_OK(catalog_exchange(with_id, NULL, t, c, NULL));
    catalog_unref(with_id);
}

TEST(sql_constraint, oids_stay_distinct_where_the_low_bits_of_ids_are_equal)
{
    struct fixture f = fixture_open(false);
    struct tsdb_view *view = tsdb_view_pin(f.db);
    struct catalog *c = catalog_ref(view->version->catalog);
    add_table(&c, "old", 7, (const uint32_t[]){1, 1025});
    struct sql_constraint before;
    REQUIRE(sql_constraint_at(c, catalog_relation(c, 7), 0, &before));
    add_table(&c, "twin", 7 + (1 << 17), (const uint32_t[]){1, 2});
    add_table(&c, "young", 8 + (1 << 17), (const uint32_t[]){1, UINT32_MAX});
    size_t count = 0;
    struct sql_constraint k;
    struct sql_constraint found;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        for (size_t place = 0; sql_constraint_at(c, catalog_table(c, i), place, &k); place++) {
            REQUIRE(sql_constraint_of_oid(c, k.oid, &found));
            EXPECT(found.table == k.table && found.declared == k.declared);
            REQUIRE(sql_constraint_of_oid(c, k.index_oid, &found));
            EXPECT(found.table == k.table && found.declared == k.declared);
            EXPECT(k.oid < SQL_OID_FIRST_DATABASE && k.index_oid < SQL_OID_FIRST_CONSTRAINT);
            count++;
        }
    }
    EXPECT(count == 7);
    REQUIRE(sql_constraint_of_oid(c, before.oid, &found));
    EXPECT_STR(found.table->name, "old");
    struct stored_index a = {1};
    EXPECT(sql_default_oid(c, catalog_relation(c, 7), a) !=
           sql_default_oid(c, catalog_relation(c, 7 + (1 << 17)), a));
    catalog_unref(c);
    tsdb_view_unpin(view);
    fixture_close(&f);
}
