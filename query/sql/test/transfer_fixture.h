/* SPDX-License-Identifier: Apache-2.0 */
/* A session on a node with an external directory. */
#ifndef TIDEMARK_SQL_TEST_TRANSFER_FIXTURE_H
#define TIDEMARK_SQL_TEST_TRANSFER_FIXTURE_H

#include "sql/test/session_fixture.h"
#include "testkit/scratch_dir.h"

#define URL(path) "\"nodelocal://1/" path "\""
#define IMPORTED(rows) "-|succeeded|1|" #rows "|0|0|None"

struct transfer_fixture {
    struct session_fixture session;
    struct scratch_dir dir;
};

static struct session_client *transfer_fixture_open(struct transfer_fixture *f)
{
    scratch_dir_init(&f->dir);
    session_node_open(&f->session.node);
    f->session.node.external_dir = f->dir.root;
    session_connect(&f->session.client, &f->session.node);
    return &f->session.client;
}

static void transfer_fixture_close(struct transfer_fixture *f)
{
    session_fixture_close(&f->session);
    scratch_dir_deinit(&f->dir);
}

#endif
