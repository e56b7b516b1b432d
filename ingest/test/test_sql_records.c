/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/records/sql_records.h"
#include "proto/cluster_version.h"
#include "sql/test/session_fixture.h"
#include "sql/test/tables_fixture.h"
#include "tsdb/series/series_limits.h"

static void note_position(void *positions, const struct sql_record *record, const char *reason,
                          enum err_cause cause, bool is_type_conflict, struct bytes column)
{
    (void)reason;
    (void)cause;
    (void)is_type_conflict;
    (void)column;
    *(uint64_t *)positions |= UINT64_C(1) << record->position;
}

TEST(sql_records, a_record_that_breaks_a_constraint_is_refused_alone)
{
    /* A repeated key, a failed check and a missing parent in the same table. */
    static const uint64_t rows[][2] = {{1, 1}, {1, 1}, {0, 1}, {2, 9}, {2, 1}};
    struct session_fixture f;
    session_node_open(&f.node);
    session_connect(&f.client, &f.node);
    EXPECT_RUN(&f.client, "CREATE TABLE o (id int PRIMARY KEY CHECK (id > 0), up int REFERENCES o)",
               "CREATE TABLE");
    struct sql_record_value values[SQL_COUNT(rows)][2];
    struct sql_record items[SQL_COUNT(rows)];
    for (size_t i = 0; i < SQL_COUNT(rows); i++) {
        for (size_t k = 0; k < 2; k++) {
            values[i][k] = (struct sql_record_value){.name = bytes_str(k == 0 ? "id" : "up"),
                                                     .type = SQL_RECORD_INTEGER,
                                                     .word = rows[i][k]};
        }
        items[i] = (struct sql_record){
            .position = i, .table = bytes_str("o"), .values = values[i], .value_count = 2};
    }
    uint64_t refused = 0;
    struct sql_records records = {
        .items = items, .count = SQL_COUNT(rows), .refuse = note_position, .self = &refused};
    struct err e;
    EXPECT_OK(sql_records_store(f.client.session, &records, &e));
    EXPECT_UINT(refused, 1U << 1 | 1U << 2 | 1U << 3);
    (void)session_output(&f.client);
    EXPECT_RUN(&f.client, "SELECT * FROM o ORDER BY id", "1|1\n2|1");
    session_fixture_close(&f);
}

TEST(sql_records, a_limit_of_series_refuses_a_record_but_a_full_node_fails_the_batch)
{
    static const char *const devices[] = {"a", "b", "a"};
    struct session_fixture f;
    session_node_open(&f.node);
    session_connect(&f.client, &f.node);
    EXPECT_RUN(&f.client,
               "CREATE TABLE r (time timestamptz NOT NULL, v float8 DEFAULT 1) "
               "TAGS (device text NOT NULL) PRIMARY TAGS (device)",
               "NOTICE 00000\nNOTICE 00000\nCREATE TABLE");
    struct sql_record_value values[SQL_COUNT(devices)];
    struct sql_record items[SQL_COUNT(devices)];
    for (size_t i = 0; i < SQL_COUNT(devices); i++) {
        values[i] = (struct sql_record_value){
            .name = bytes_str("device"), .type = SQL_RECORD_TAG, .text = bytes_str(devices[i])};
        items[i] = (struct sql_record){.position = i,
                                       .table = bytes_str("r"),
                                       .values = &values[i],
                                       .value_count = 1,
                                       .has_time = true,
                                       .time = (int64_t)i};
    }
    const struct series_limits limits = {.count_max = 1, .size_max = UINT32_MAX};
    static const enum err_code outcomes[] = {ERR_NO_SPACE, ERR_FULL, ERR_OK};
    for (size_t i = 0; i < SQL_COUNT(outcomes); i++) {
        uint64_t refused = 0;
        struct sql_records records = {.items = items,
                                      .count = SQL_COUNT(devices),
                                      .unit_ns = 1000000000,
                                      .series_limits = &limits,
                                      .refuse = note_position,
                                      .self = &refused};
        struct err e;
        f.node.failure = outcomes[i];
        EXPECT_UINT(sql_records_store(f.client.session, &records, &e), outcomes[i]);
        EXPECT_UINT(refused, 1U << 1);
    }
    (void)session_output(&f.client);
    EXPECT_RUN(&f.client, "SELECT device FROM r", "a\na");
    session_fixture_close(&f);
}

TEST(sql_records, a_record_that_breaks_the_merged_row_is_refused_alone)
{
    static const uint64_t rows[][2] = {{2, 9}, {1, 9}, {3, 9}};
    struct session_fixture f;
    session_node_open(&f.node);
    session_connect(&f.client, &f.node);
    PREPARE(&f.client, "SET CLUSTER SETTING ts.dedup.rule = 'merge'");
    EXPECT_OK(checkpoint(&f.node.store, NULL));
    PREPARE(&f.client, "CREATE TABLE t (ts timestamptz DEFAULT '2020-01-01Z', k int, low int, high "
                       "int, PRIMARY KEY (ts, k), CHECK (low <= high))");
    PREPARE(&f.client, "INSERT INTO t (k, low, high) VALUES (1, 2, 5)");
    struct sql_record_value values[SQL_COUNT(rows)][2];
    struct sql_record items[SQL_COUNT(rows)];
    for (size_t i = 0; i < SQL_COUNT(rows); i++) {
        for (size_t k = 0; k < 2; k++) {
            values[i][k] = (struct sql_record_value){.name = bytes_str(k == 0 ? "k" : "low"),
                                                     .type = SQL_RECORD_INTEGER,
                                                     .word = rows[i][k]};
        }
        items[i] = (struct sql_record){
            .position = i, .table = bytes_str("t"), .values = values[i], .value_count = 2};
    }
    uint64_t refused = 0;
    struct sql_records records = {
        .items = items, .count = SQL_COUNT(rows), .refuse = note_position, .self = &refused};
    struct err e;
    EXPECT_OK(sql_records_store(f.client.session, &records, &e));
    EXPECT_UINT(refused, 1U << 1);
    (void)session_output(&f.client);
    EXPECT_RUN(&f.client, "SELECT k, low, high FROM t ORDER BY k", "1|2|5\n2|9|NULL\n3|9|NULL");
    session_fixture_close(&f);
}
