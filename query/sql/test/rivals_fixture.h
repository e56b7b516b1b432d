/* SPDX-License-Identifier: Apache-2.0 */
/* Two sessions at cluster version 3, with parents p (1, 2, 3) and their children c (10 of 1). */
#ifndef TIDEMARK_SQL_TEST_RIVALS_FIXTURE_H
#define TIDEMARK_SQL_TEST_RIVALS_FIXTURE_H

#include "sql/test/session_fixture.h"

struct rivals {
    struct session_node node;
    struct session_client a;
    struct session_client b;
    const char *meanwhile; /* what b runs */
};

#define EXPECT_DONE(c, text) EXPECT(strstr(session_run((c), (text)), "ERROR") == NULL)

/* 'reference' follows REFERENCES p. */
UNUSED_OK static void rivals_open(struct rivals *r, const char *reference)
{
    char text[512];
    session_node_open(&r->node);
    session_connect(&r->a, &r->node);
    session_connect(&r->b, &r->node);
    (void)snprintf(text, sizeof text,
                   "CREATE TABLE p (id int PRIMARY KEY, n int DEFAULT 0 CHECK (n >= 0));"
                   "CREATE TABLE c (id int PRIMARY KEY, p int DEFAULT 3 REFERENCES p %s);"
                   "INSERT INTO p (id) VALUES (1), (2), (3); INSERT INTO c VALUES (10, 1)",
                   reference);
    EXPECT_RUN(&r->a, text, "CREATE TABLE\nCREATE TABLE\nINSERT 0 3\nINSERT 0 1");
}

UNUSED_OK static void rivals_close(struct rivals *r)
{
    session_disconnect(&r->a);
    session_disconnect(&r->b);
    session_node_close(&r->node);
}

static void rivals_run_other(void *rivals)
{
    struct rivals *r = rivals;
    EXPECT_DONE(&r->b, r->meanwhile);
    r->meanwhile = NULL;
}

/* b runs it when a waits for a lock. */
UNUSED_OK static void while_a_waits(struct rivals *r, const char *text)
{
    r->meanwhile = text;
    r->node.context = r;
    r->node.while_waiting = rivals_run_other;
}

/* b runs it before the next command of a. */
UNUSED_OK static void before_a_proposes(struct rivals *r, const char *text)
{
    r->meanwhile = text;
    r->node.context = r;
    r->node.before_proposal = rivals_run_other;
}

UNUSED_OK static void rivals_checkpoint(struct rivals *r)
{
    EXPECT_RUN(&r->b, "CHECKPOINT", "CHECKPOINT");
}

#endif
