/* SPDX-License-Identifier: Apache-2.0 */
/* A session at cluster version 3, for the tests of sql/tables/. */
#ifndef TIDEMARK_SQL_TEST_TABLES_FIXTURE_H
#define TIDEMARK_SQL_TEST_TABLES_FIXTURE_H

#include "base/mem.h"
#include "sql/test/session_fixture.h"
#include "tsdb/catalog/table_field.h"

UNUSED_OK static void tables_prepare(struct session_client *c, const char *text,
                                     struct test_place place)
{
    const char *output = session_run(c, text);
    test_str(strstr(output, "ERROR") != NULL ? c->message : "", "", text, place);
}

/* Runs statements that must not fail. */
#define PREPARE(c, text) tables_prepare((c), (text), TEST_HERE(false))

/* Runs each statement, and compares its output. */
#define EXPECT_CASES(c, cases)                                                                     \
    for (size_t case_index = 0; case_index < SQL_COUNT(cases); case_index++) {                     \
        test_context("%s", (cases)[case_index][0]);                                                \
        EXPECT_RUN((c), (cases)[case_index][0], (cases)[case_index][1]);                           \
    }

/* A relation of the database d, as committed. Valid until the next change. */
UNUSED_OK static const struct table *stored_table(struct session_fixture *f, const char *name)
{
    struct catalog *catalog = tsdb_catalog(f->node.store.db);
    struct table *t = NULL;
    enum err_code code = catalog_find(catalog, bytes_str("d"), bytes_str(name), &t, NULL);
    catalog_unref(catalog);
    REQUIRE(code == ERR_OK);
    return t;
}

/* A line for each default and each constraint, with its stored text. Valid until there is output. */
UNUSED_OK static const char *stored_texts(struct session_fixture *f, const char *name)
{
    const struct table *t = stored_table(f, name);
    struct buf *out = &f->client.output;
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct table_field field = table_declared_field(t, (struct declared_index){i});
        if (field.declared->default_text != NULL) {
            buf_printf(out, "%s = %s\n", field.name, field.declared->default_text);
        }
    }
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        buf_printf(out, "%s%s%s\n", k->name, k->text != NULL ? " " : "",
                   k->text != NULL ? k->text : "");
    }
    return session_output(&f->client);
}

#endif
