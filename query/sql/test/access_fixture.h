/* SPDX-License-Identifier: Apache-2.0 */
/* A node with the admin "root" and the user "ann", each with a session in the database d. The
 * tables d.t, d.u and other.t have the columns ts and v, the tag k, and two rows each. */
#ifndef TIDEMARK_SQL_TEST_ACCESS_FIXTURE_H
#define TIDEMARK_SQL_TEST_ACCESS_FIXTURE_H

#include "sql/test/session_fixture.h"

#define DENIED "ERROR 42501"

struct access_fixture {
    struct session_node node;
    struct session_client root, ann;
};

UNUSED_OK static void session_connect_as(struct session_client *c, struct session_node *n,
                                         const char *user)
{
    const struct sql_startup_parameter parameters[] = {{"user", user}, {"database", "d"}};
    session_connect_with(c, n, parameters, SQL_COUNT(parameters));
}

UNUSED_OK static void access_fixture_open(struct access_fixture *f)
{
    static const char *const tables[] = {"d.t", "d.u", "other.t"};
    session_node_open(&f->node);
    session_connect(&f->root, &f->node);
    EXPECT_RUN(&f->root, "CREATE DATABASE other", "CREATE DATABASE");
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        char text[256];
        (void)snprintf(text, sizeof text,
                       "CREATE TABLE %s (ts timestamptz NOT NULL, v int8) TAGS (k text NOT NULL, "
                       "g text) PRIMARY TAGS (k); INSERT INTO %s VALUES (1, 10, 'a'), (2, 20, 'b')",
                       tables[i], tables[i]);
        EXPECT_RUN(&f->root, text, "NOTICE 00000\nCREATE TABLE\nINSERT 0 2");
    }
    EXPECT_RUN(&f->root, "CREATE USER root PASSWORD 'r'", "NOTICE 00000\nCREATE ROLE");
    session_disconnect(&f->root);
    session_connect_as(&f->root, &f->node, "root");
    REQUIRE(f->root.session != NULL);
    EXPECT_RUN(&f->root, "CREATE USER ann PASSWORD 'a'", "CREATE ROLE");
    session_connect_as(&f->ann, &f->node, "ann");
    REQUIRE(f->ann.session != NULL);
}

UNUSED_OK static void access_fixture_close(struct access_fixture *f)
{
    session_disconnect(&f->root);
    session_disconnect(&f->ann);
    session_node_close(&f->node);
}

#endif
