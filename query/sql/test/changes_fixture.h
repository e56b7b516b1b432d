/* SPDX-License-Identifier: Apache-2.0 */
/* A node with two clients and the two empty tables a and b. Tests give times as integers, which
 * count milliseconds. */
#ifndef TIDEMARK_SQL_TEST_CHANGES_FIXTURE_H
#define TIDEMARK_SQL_TEST_CHANGES_FIXTURE_H

#include "sql/test/session_fixture.h"

#define DEFINITION                                                                                 \
    "(ts timestamptz NOT NULL, v int) TAGS (host text NOT NULL, site text) PRIMARY TAGS (host)"
#define MS "(extract(epoch FROM ts) * 1000)::int"
#define ROWS "SELECT " MS ", v, host, site FROM a ORDER BY host, ts"
#define AT(ms) "'1970-01-01 00:00:00." #ms "+00'" /* with three digits */

/* Runs statements that must not fail. */
#define RUN(c, text)                                                                               \
    test_str(strstr(session_run((c), (text)), "ERROR") != NULL ? (c)->message : "", "", #text,     \
             TEST_HERE(false))

struct changes {
    struct session_node node;
    struct session_client client;
    struct session_client other;
};

UNUSED_OK static struct session_client *changes_open(struct changes *f)
{
    session_node_open(&f->node);
    session_connect(&f->client, &f->node);
    session_connect(&f->other, &f->node);
    RUN(&f->client, "CREATE TABLE a " DEFINITION "; CREATE TABLE b " DEFINITION);
    return &f->client;
}

UNUSED_OK static void changes_close(struct changes *f)
{
    session_disconnect(&f->client);
    session_disconnect(&f->other);
    session_node_close(&f->node);
}

#endif
