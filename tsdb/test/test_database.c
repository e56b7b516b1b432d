/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/database.h"

#include "testkit/test.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/test/fixture.h"

enum { HOUR_MS = 3600 * 1000 };

static enum err_code change(struct fixture *f, enum command_kind kind, uint64_t retention_ms,
                            const char *policy)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    wire_put_uint(&b, 2, 1);
    wire_put_uint(&b, 3, retention_ms);
    wire_put_str(&b, 4, policy);
    enum err_code code = apply_body(f, kind, buf_bytes(&b));
    buf_deinit(&b);
    return code;
}

static uint64_t retention_of(struct fixture *f, const char *table)
{
    struct catalog *c = tsdb_catalog(f->db);
    struct table *t = NULL;
    REQUIRE_OK(catalog_find(c, bytes_str("d"), bytes_str(table), &t, &f->err));
    uint64_t retention_ms = t->retention_ms;
    catalog_unref(c);
    return retention_ms;
}

TEST(database, a_new_table_takes_the_retention_unless_it_has_its_own)
{
    struct fixture f = fixture_open(true);
    REQUIRE_OK(raise_cluster_version(&f, 2));
    EXPECT_OK(change(&f, COMMAND_CREATE_DATABASE, HOUR_MS, "short"));
    EXPECT_OK(change(&f, COMMAND_CREATE_DATABASE, 5, "")); /* it exists: no change */
    EXPECT_OK(create_table(&f, "first"));
    struct buf own = {0};
    make_table_request(&own, "d", "own");
    wire_put_uint(&own, 3, 1);
    EXPECT_OK(apply_body(&f, COMMAND_CREATE_TABLE, buf_bytes(&own)));
    EXPECT_OK(change(&f, COMMAND_ALTER_DATABASE, 7, ""));
    EXPECT_ERR(change(&f, COMMAND_ALTER_DATABASE, UINT64_MAX, ""), ERR_RANGE);
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_OK(create_table(&f, "second"));
    EXPECT_UINT(retention_of(&f, "first"), HOUR_MS);
    EXPECT_UINT(retention_of(&f, "own"), 0);
    EXPECT_UINT(retention_of(&f, "second"), 7);
    struct catalog *c = tsdb_catalog(f.db);
    EXPECT_STR(database_policy(catalog_find_database(c, bytes_str("d"))), "short");
    catalog_unref(c);
    buf_deinit(&own);
    fixture_close(&f);
}

TEST(database, version_1_refuses_a_retention_before_the_log_and_ignores_it_in_the_log)
{
    struct fixture f = fixture_open(true);
    struct buf request = {0};
    wire_put_str(&request, 1, "d");
    EXPECT_OK(database_check_request(buf_bytes(&request), 1, &f.err));
    wire_put_uint(&request, 3, HOUR_MS);
    EXPECT_OK(database_check_request(buf_bytes(&request), 2, &f.err));
    EXPECT_ERR(database_check_request(buf_bytes(&request), 1, &f.err), ERR_STATE);
    EXPECT_CONTAINS(f.err.text, "tidemark upgrade finalize");
    EXPECT_OK(change(&f, COMMAND_CREATE_DATABASE, UINT64_MAX, "\n"));
    EXPECT_OK(create_table(&f, "t"));
    EXPECT_UINT(retention_of(&f, "t"), 0);
    buf_deinit(&request);
    fixture_close(&f);
}

/* 'value' NULL resets. */
static enum err_code set(struct fixture *f, const char *name, const char *value)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, name);
    wire_put_str(&b, 3, value != NULL ? value : "");
    wire_put_uint(&b, 4, value == NULL ? 1 : 0);
    enum err_code code = apply_body(f, COMMAND_DATABASE_SETTING, buf_bytes(&b));
    buf_deinit(&b);
    return code;
}

TEST(database, settings_have_a_limit_and_survive_a_checkpoint)
{
    struct fixture f = fixture_open(true);
    char large[LIMIT_DATABASE_SETTINGS_SIZE_MAX] = {0};
    memset(large, 'x', sizeof large - 3);
    REQUIRE_OK(raise_cluster_version(&f, 4));
    EXPECT_ERR(set(&f, "a", "1"), ERR_NOT_FOUND);
    EXPECT_OK(change(&f, COMMAND_CREATE_DATABASE, 0, ""));
    EXPECT_OK(set(&f, "a", large));
    EXPECT_ERR(set(&f, "b", ""), ERR_RANGE);
    EXPECT_OK(set(&f, "A", "2"));
    EXPECT_OK(set(&f, "b", ""));
    EXPECT_OK(set(&f, "c", "3"));
    EXPECT_OK(set(&f, "c", NULL));
    EXPECT_ERR(set(&f, "", "1"), ERR_INVALID);
    EXPECT_ERR(set(&f, "a", "\xff"), ERR_INVALID);
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    struct catalog *c = tsdb_catalog(f.db);
    const struct database *d = catalog_find_database(c, bytes_str("d"));
    EXPECT_STR(database_setting(d, "a"), "2");
    EXPECT_STR(database_setting(d, "b"), "");
    EXPECT(database_setting(d, "c") == NULL);
    catalog_unref(c);
    fixture_close(&f);
}

TEST(database, settings_that_are_no_pairs_are_not_decoded)
{
    struct buf b = {0};
    struct database d = {.name = "d", .settings = "a\0b", .settings_size = 3};
    for (size_t size = 1; size <= 4; size++) {
        d.settings_size = size;
        buf_reset(&b);
        database_encode(&d, 4, &b);
        struct cursor in = cursor_of(buf_bytes(&b));
        struct database decoded;
        database_decode(&in, 4, &decoded);
        EXPECT(in.bad == (size < 4));
    }
    buf_deinit(&b);
}

TEST(database, the_form_of_the_change_log_leaves_out_keep)
{
    struct database d = {.name = "d", .retention_ms = 86400000, .history.level_count = 1};
    struct buf b = {0};
    database_encode(&d, 2, &b);
    struct cursor in = cursor_of(buf_bytes(&b));
    database_decode(&in, 2, &d);
    EXPECT(!in.bad);
    EXPECT_UINT(in.size, 0);
    buf_deinit(&b);
}
