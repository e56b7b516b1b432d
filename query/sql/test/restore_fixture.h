/* SPDX-License-Identifier: Apache-2.0 */
/* A session in which FROM BACKUP reads a checkpoint of the node's own disk. */
#ifndef TIDEMARK_SQL_TEST_RESTORE_FIXTURE_H
#define TIDEMARK_SQL_TEST_RESTORE_FIXTURE_H

#include "sql/restore/sql_backups.h"
#include "sql/session/session_state.h"
#include "sql/test/views_fixture.h"

#define RESTORE_T "RESTORE TABLE t FROM BACKUP '/b'"
#define TABLE_T                                                                                    \
    "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int); INSERT INTO t VALUES ('epoch', 2), "      \
    "('epoch'::timestamptz + '1s', 5), ('2000-01-01', 0); "
#define VIEW_V(list)                                                                               \
    "CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1h', ts) AS b, " list                       \
    " FROM t GROUP BY 1 WITH NO DATA"

struct restore_fixture {
    struct sql_backups backups; /* must be the first member */
    struct sql_backup backup;
    struct session_fixture session;
};

static enum err_code check_backup(const struct sql_backup *b, struct err *e)
{
    (void)b;
    (void)e;
    return ERR_OK;
}

static void close_backup(struct sql_backup *b)
{
    mem_free(b);
}

static enum err_code open_backup(const struct sql_backups *self, const char *place,
                                 struct object_patience patience, struct sql_backup **out,
                                 struct err *e)
{
    (void)place;
    (void)patience;
    (void)e;
    *out = mem_dup(&((const struct restore_fixture *)self)->backup, sizeof **out);
    return ERR_OK;
}

UNUSED_OK static void restore_fixture_back_up(struct restore_fixture *f)
{
    struct fixture *store = &f->session.node.store;
    EXPECT_OK(checkpoint(store, NULL));
    f->backup =
        (struct sql_backup){.files = {.io = store->io, .dir = "tsdb", .index = store->index},
                            .check = check_backup,
                            .close = close_backup};
}

/* Runs the statements, and makes the backup. The client gets no notices. */
UNUSED_OK static struct session_client *restore_fixture_open(struct restore_fixture *f,
                                                             const char *statements)
{
    struct session_client *c = session_fixture_open(&f->session);
    f->session.node.store.audits = true;
    f->backups.open = open_backup;
    c->session->backend.backups = &f->backups;
    PREPARE(c, "SET client_min_messages = warning");
    PREPARE(c, statements);
    restore_fixture_back_up(f);
    return c;
}

#endif
