/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/changes/sql_transaction.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/test/fixture_steps.h"

/* The test is the session. */
void sql_session_notice(struct sql_session *s, const char *severity, const char *state,
                        const char *format, ...)
{
    (void)s, (void)severity, (void)state, (void)format;
}

const char *sql_session_setting(struct sql_session *s, const char *name)
{
    (void)s, (void)name;
    return "off";
}

void sql_session_transaction_ended(struct sql_session *s, bool committed)
{
    (void)s, (void)committed;
}

static struct catalog *get_catalog(void *self)
{
    return tsdb_catalog(((struct fixture *)self)->db);
}

static enum err_code propose(void *self, enum command_kind kind, struct bytes body,
                             struct tsdb_result *out, struct err *e)
{
    struct fixture *f = self;
    enum err_code code = apply_body(f, kind, body);
    *out = f->result;
    return code == ERR_OK ? code : err_set(e, code, "%s", out->text);
}

TEST(sql_transaction, writes_to_two_tables_commit_as_one_command)
{
    struct fixture f = fixture_open_two();
    struct sql_backend backend = {.self = &f, .catalog = get_catalog, .propose = propose};
    struct sql_transaction *t = sql_transaction_open(NULL, &backend);
    struct catalog *catalog = sql_transaction_catalog(t);
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, catalog);
    uint64_t index = f.index;
    for (size_t i = 0; i < 2; i++) {
        struct buf request = {0};
        make_write_request(&request, catalog_table(catalog, i)->name, "a 1 -", "1 10 - - -\n");
        EXPECT(sql_transaction_write(t, &c, catalog_table(catalog, i), &request));
    }
    EXPECT(sql_transaction_finish(t, &c));
    EXPECT_UINT(f.index, index + 1);
    EXPECT_UINT(f.result.rows, 2);
    sql_context_deinit(&c);
    catalog_unref(catalog);
    sql_transaction_close(t);
    fixture_close(&f);
}
