/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/temporary/temporary_store.h"
#include "tsdb/test/ordinary_fixture.h"

static void define_temporary(struct temporary_store *s, const char *name, uint64_t id)
{
    struct table *t = draft_ordinary(name, id);
    struct buf added = {0};
    struct err e;
    memcpy(t->database, TEMPORARY_DATABASE, sizeof TEMPORARY_DATABASE);
    table_encode(finished(t), &added);
    const struct definition_step d = {
        .database = bytes_str(t->database), .table = bytes_str(name), .added = buf_bytes(&added)};
    EXPECT_OK(temporary_store_define(s, &d, &e));
    buf_deinit(&added);
    table_unref(t);
}

TEST(temporary_store, a_rollback_keeps_the_committed_steps)
{
    struct temporary_store *s = temporary_store_open(settings_new());
    define_temporary(s, "kept", TEMPORARY_ID_FIRST);
    temporary_store_commit(s);
    define_temporary(s, "gone", TEMPORARY_ID_FIRST + 1);
    EXPECT_UINT(catalog_table_count(temporary_store_catalog(s)), 2);
    temporary_store_rewind(s, 0);
    REQUIRE_UINT(catalog_table_count(temporary_store_catalog(s)), 1);
    EXPECT_STR(catalog_table(temporary_store_catalog(s), 0)->name, "kept");
    temporary_store_close(s);
}
