/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/catalog_limits.h"

#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/core/refusal_text.h"
#include "tsdb/test/fixture.h"

/* Adds tables until the catalog refuses one. */
static void fill(struct catalog *c, struct err *e)
{
    for (size_t i = catalog_table_count(c); i <= CATALOG_TABLES_MAX; i++) {
        char name[24];
        (void)snprintf(name, sizeof name, "t%zu", i);
        struct table *t = table_edit_new(TABLE_ORDINARY, "d", name);
        t->id = c->table_id_next++;
        REQUIRE_OK(table_finish(t, e));
        if (catalog_check_totals(c, t, e) != ERR_OK) {
            table_unref(t);
            return;
        }
        catalog_insert_table(c, t);
    }
}

TEST(catalog_limits, cluster_version_5_has_65536_tables)
{
    struct err e = {0};
    struct catalog *c = catalog_with_room(1);
    catalog_insert_database(c, 0, &(struct database){.name = "d"});
    c->cluster_version = CLUSTER_VERSION_4;
    fill(c, &e);
    EXPECT_STR(e.text, "there are 4096 tables, no more are allowed"
                       "; a higher limit needs cluster version 5: run `tidemark upgrade finalize`");
    c->cluster_version = CLUSTER_VERSION_5;
    fill(c, &e);
    EXPECT_STR(e.text, "there are 65536 tables, no more are allowed; SHOW QUOTAS tells an admin "
                       "which database has them");
    EXPECT(e.cause == ERR_CAUSE_CATALOG_SIZE);
    EXPECT(refusal_text_cause(e.code, e.text) == e.cause);
    struct buf encoded = {0};
    catalog_encode(c, &encoded);
    catalog_unref(c);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    REQUIRE_OK(catalog_decode(&in, &c, &e));
    EXPECT_UINT(catalog_totals(c).tables, CATALOG_TABLES_MAX);
    catalog_unref(c);
    buf_deinit(&encoded);
}

TEST(catalog_limits, memory_limits_only_what_version_4_could_not_have)
{
    const struct catalog_share old = {LIMIT_TABLES_MAX, LIMIT_CATALOG_COLUMNS_MAX};
    const struct catalog_share many = {CATALOG_TABLES_MAX, LIMIT_CATALOG_COLUMNS_MAX};
    EXPECT_OK(catalog_check_memory(old, LIMIT_MIB, NULL));
    EXPECT_OK(catalog_check_memory(many, UINT64_C(1024) * LIMIT_MIB, NULL));
    EXPECT_ERR(catalog_check_memory(many, UINT64_C(256) * LIMIT_MIB, NULL), ERR_FULL);
}
