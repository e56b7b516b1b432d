/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define NARROW                                                                                     \
    "CREATE TABLE t (ts timestamptz(3), k int, v float4, n numeric(5, 2), PRIMARY KEY (k, ts)); "  \
    "INSERT INTO t VALUES (now(), 7, 0.5, 1.25)"

TEST(field_map, wider_fields_take_the_old_values)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, NARROW);
    PREPARE(c, "DROP TABLE t");
    PREPARE(c, "CREATE TABLE t (v float8, k text, at timestamptz(9), PRIMARY KEY (k, at))");
    EXPECT_RUN(c, RESTORE_T, "WARNING 01000\nt|f|1|0");
    EXPECT_RUN(c, RESTORE_T "; TABLE t", "t|f|0|1\n0.5|7|2024-01-02 03:04:05+00|1.25");
    session_fixture_close(&f.session);
}

TEST(field_map, a_time_with_fewer_digits_is_a_conflict)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, "CREATE TABLE t (k int PRIMARY KEY, a timestamptz, b timestamptz(2)); "
            "INSERT INTO t VALUES (1, now(), now())");
    PREPARE(c, "DROP TABLE t");
    PREPARE(c, "CREATE TABLE t (k int PRIMARY KEY, a timestamptz(0), b timestamptz(2))");
    EXPECT_RUN(c, RESTORE_T, "ERROR 42804");
    PREPARE(c, "DROP TABLE t");
    PREPARE(c, "CREATE TABLE t (k int PRIMARY KEY, a timestamptz(6), b timestamptz)");
    EXPECT_RUN(c, RESTORE_T, "t|f|1|0");
    session_fixture_close(&f.session);
}

TEST(field_map, another_scale_or_key_is_a_conflict)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, NARROW);
    PREPARE(c, "ALTER TABLE t ALTER n TYPE numeric(6, 3)");
    EXPECT_RUN(c, RESTORE_T, "ERROR 42804");
    PREPARE(c, "DROP TABLE t");
    PREPARE(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, k int)");
    EXPECT_RUN(c, RESTORE_T, "ERROR 42804");
    session_fixture_close(&f.session);
}
