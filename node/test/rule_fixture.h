/* SPDX-License-Identifier: Apache-2.0 */
/* Runs statements on a live node that knows rules. cluster-tests/alerts/ has the longer tests. */
#ifndef TIDEMARK_NODE_TEST_RULE_FIXTURE_H
#define TIDEMARK_NODE_TEST_RULE_FIXTURE_H

#include "node/service/alerting.h"
#include "node/test/live_service.h"
#include "node/test/live_sql.h"
#include "testkit/test.h"

/* 'steps' has each statement and a part of its response (live_sql.h), and ends with NULL. */
static inline void rule_fixture_play(const char *const (*steps)[2])
{
    struct live_service service;
    struct live_sql client;
    alerting_register_sql();
    live_service_open(&service);
    live_sql_open(&client, service.node.sql_port);
    for (; (*steps)[0] != NULL; steps++) {
        EXPECT_CONTAINS(live_sql_query(&client, (*steps)[0]), (*steps)[1]);
    }
    live_sql_close(&client);
    live_service_close(&service);
}

#endif
