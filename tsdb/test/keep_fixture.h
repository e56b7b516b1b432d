/* SPDX-License-Identifier: Apache-2.0 */
/* The table d.m of fixture.h under the KEEP of its database: rows for 5 s, and 1 s for ever. */
#ifndef TIDEMARK_TSDB_TEST_KEEP_FIXTURE_H
#define TIDEMARK_TSDB_TEST_KEEP_FIXTURE_H

#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/catalog/history.h"
#include "tsdb/test/rollup_fixture.h"

#define KEPT_BUCKETS "a 0 2 3\na 1000 1 4\na 9000 1 16\nb 0 1 8\n"

UNUSED_OK static enum err_code keep_levels(struct fixture *f, struct history_policy policy)
{
    struct buf encoded = {0};
    struct buf body = {0};
    history_policy_encode(&policy, &encoded);
    wire_put_str(&body, PB_KEEP_HISTORY_DATABASE, "d");
    wire_put_bytes(&body, PB_KEEP_HISTORY_POLICY, buf_bytes(&encoded));
    wire_put_uint(&body, PB_KEEP_HISTORY_RETENTION_MS, 5000);
    wire_put_uint(&body, PB_KEEP_HISTORY_START_MS, 1);
    enum err_code code = apply_body(f, COMMAND_KEEP_HISTORY, buf_bytes(&body));
    buf_deinit(&body);
    buf_deinit(&encoded);
    return code;
}

UNUSED_OK static const struct table *finest_level(struct fixture *f)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    REQUIRE(history_levels_of(f->db->versions.current->catalog, relation(f, SOURCE_ID), levels) >
            0);
    return levels[0];
}

UNUSED_OK static void start_keeping(struct fixture *f)
{
    EXPECT_OK(raise_cluster_version(f, CLUSTER_VERSION_5));
    REQUIRE_OK(keep_levels(f, (struct history_policy){.level_count = 1, .levels = {{1000, 0}}}));
}

/* Its buckets have ended, but are not stored yet. */
UNUSED_OK static struct fixture open_keeping(void)
{
    struct fixture f = fixture_open(false);
    f.audits = true;
    start_keeping(&f);
    put_value(&f, "a", 5, 1);
    put_value(&f, "a", 15, 2);
    put_value(&f, "a", 1005, 4);
    put_value(&f, "b", 25, 8);
    put_value(&f, "a", 9005, 16);
    advance(&f, 10000);
    return f;
}

/* The rows before 6000 have expired, and the table takes such rows again. */
UNUSED_OK static struct fixture open_extended(uint32_t cluster_version)
{
    struct fixture f = open_keeping();
    EXPECT_OK(raise_cluster_version(&f, cluster_version));
    (void)refresh(&f);
    expire(&f, 11000);
    EXPECT_OK(retain(&f, 11000));
    return f;
}

#endif
