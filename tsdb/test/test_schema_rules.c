/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/schema_rules.h"

#include <stdio.h>

#include "ingest/test/line_catalog.h"
#include "proto/wire.h"
#include "testkit/test.h"

static const char finalize[] = "`tidemark upgrade finalize`";
static struct err err;

TEST(schema_rules, version_2_allows_the_database_names_of_influxdb)
{
    static const char *const names[] = {"Metrics", "site-7", "eu.west", "2024", "My Bucket"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        test_context("%s", names[i]);
        EXPECT_OK(schema_check_database(2, bytes_str(names[i]), &err));
        EXPECT_ERR(schema_check_database(1, bytes_str(names[i]), &err), ERR_INVALID);
        EXPECT_CONTAINS(err.text, finalize);
    }
    EXPECT_OK(schema_check_database(1, bytes_str("_metrics_2"), &err));
}

TEST(schema_rules, what_no_version_allows_does_not_advise_an_upgrade)
{
    static const char *const names[] = {"", "a/b", "a\\b", "a\"b", "a\nb", " a"};
    for (size_t i = 0; i < 2 * sizeof names / sizeof names[0]; i++) {
        test_context("%s", names[i / 2]);
        EXPECT_ERR(schema_check_database(1 + i % 2, bytes_str(names[i / 2]), &err), ERR_INVALID);
        EXPECT(strstr(err.text, finalize) == NULL);
    }
}

struct shape {
    size_t name_size;
    uint64_t type;
    unsigned primary, others;
    uint64_t size_max;
};

static enum err_code create(uint32_t version, struct shape s)
{
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 2] = "";
    struct line_command table = {.kind = COMMAND_CREATE_TABLE};
    size_t definition = wire_begin(&table.body, 1);
    wire_put_str(&table.body, 1, "plant");
    wire_put_str(&table.body, 2, "t");
    line_put_definition(&table.body, 3, "at", (uint64_t[]){VALUE_TIMESTAMP, 1, 0, 0});
    memset(name, 'c', s.name_size);
    line_put_definition(&table.body, 3, name, (uint64_t[]){s.type, 0, s.size_max, 0});
    for (unsigned i = 0; i < s.primary + s.others; i++) {
        (void)snprintf(name, sizeof name, "t%u", i);
        line_put_definition(&table.body, 4, name, (uint64_t[]){VALUE_STRING, i < s.primary, 1, 0});
    }
    wire_end(&table.body, definition);
    struct catalog *first = line_catalog_at(CLUSTER_VERSION_1);
    struct catalog *c = catalog_with_cluster_version(first, version);
    enum err_code code = line_change(&c, &table, &err);
    catalog_unref(first);
    catalog_unref(c);
    buf_deinit(&table.body);
    return code;
}

TEST(schema_rules, version_1_adds_no_column_with_a_quote)
{
    struct catalog *c = line_catalog_at(CLUSTER_VERSION_1);
    struct line_command alter = {.kind = COMMAND_ALTER_TABLE};
    wire_put_str(&alter.body, 1, "plant");
    wire_put_str(&alter.body, 2, "strict");
    line_put_definition(&alter.body, 4, "5\"", (uint64_t[]){VALUE_DOUBLE, 0, 0, 0});
    EXPECT_ERR(line_change(&c, &alter, &err), ERR_INVALID);
    struct catalog *raised = catalog_with_cluster_version(c, 2);
    EXPECT_OK(line_change(&raised, &alter, &err));
    catalog_unref(raised);
    catalog_unref(c);
    buf_deinit(&alter.body);
}

/* The codes at version 1 are those of release 0.1.0, also for a request with two faults. */
TEST(schema_rules, tables_follow_the_limits_of_their_version)
{
    static const struct {
        struct shape shape;
        enum err_code at_1, at_2;
    } cases[] = {
        {{63, VALUE_INT64, 32, 96, 0}, ERR_OK, ERR_OK},
        {{64, VALUE_INT64, 1, 0, 0}, ERR_INVALID, ERR_OK},
        {{255, VALUE_INT64, 1, 0, 0}, ERR_INVALID, ERR_OK},
        {{256, VALUE_INT64, 1, 0, 0}, ERR_INVALID, ERR_INVALID},
        {{1, VALUE_UINT64, 1, 0, 0}, ERR_INVALID, ERR_OK},
        {{1, VALUE_INT64, 33, 0, 0}, ERR_INVALID, ERR_OK},
        {{1, VALUE_INT64, 1, 128, 0}, ERR_RANGE, ERR_OK},
        {{1, VALUE_INT64, 512, 0, 0}, ERR_RANGE, ERR_OK},
        {{1, VALUE_INT64, 513, 0, 0}, ERR_RANGE, ERR_RANGE},
        {{64, VALUE_INT64, 513, 0, 0}, ERR_INVALID, ERR_RANGE},
        {{1, VALUE_STRING, 33, 0, 70000}, ERR_INVALID, ERR_RANGE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("case %zu", i);
        EXPECT_INT(create(2, cases[i].shape), cases[i].at_2);
        EXPECT_INT(create(1, cases[i].shape), cases[i].at_1);
        if (cases[i].at_1 != cases[i].at_2) {
            EXPECT_CONTAINS(err.text, finalize);
        }
    }
}
