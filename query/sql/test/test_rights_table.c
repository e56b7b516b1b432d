/* SPDX-License-Identifier: Apache-2.0 */
/* A failure here names what lacks a row in sql/access/rights_table.c. */
#include "sql/access/rights_table.h"

#include "sql/catalog/sql_virtual.h"
#include "sql/functions/sql_function.h"
#include "sql/session/session_state.h"
#include "sql/test/access_fixture.h"

static void expect_row(const char *name, const struct sql_rule *rule)
{
    EXPECT_STR(rule == &sql_missing_rule ? name : "", "");
}

TEST(rights_table, every_kind_of_statement_has_a_row)
{
    const struct sql_statement_kind *kind = NULL;
    size_t count = 0;
    while ((kind = sql_statement_kind_at(count++)) != NULL) {
        expect_row(kind->words, sql_rule_of_statement(kind->words));
    }
    EXPECT(count > 60);
    EXPECT(sql_rule_of_statement(sql_query_kind.words) != &sql_missing_rule);
    EXPECT(sql_rule_of_statement(sql_explain_kind.words) != &sql_missing_rule);
}

TEST(rights_table, every_system_function_and_statistics_view_has_a_row)
{
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (size_t k = 0; k < set->count; k++) {
            expect_row(set->functions[k].name, sql_rule_of_function(&set->functions[k]));
        }
    }
    const struct sql_virtual_table *v = NULL;
    for (size_t i = 0; (v = sql_virtual_table_at(i)) != NULL; i++) {
        expect_row(v->name, sql_rule_of_view(v->name, v->fill != NULL));
    }
}

TEST(rights_table, what_has_no_row_is_for_admins)
{
    const struct sql_function function = {.name = "pg_new", .flags = SQL_VOLATILE};
    EXPECT(sql_rule_of_statement("new")->admin_action != NULL);
    EXPECT(sql_rule_of_function(&function)->admin_action != NULL);
    EXPECT(sql_rule_of_view("pg_stat_new", true)->admin_action != NULL);
}

TEST(rights_table, all_rights_on_a_database_make_no_admin)
{
    static const char *const statements[] = {
        "CREATE DATABASE x",
        "DROP DATABASE d CASCADE",
        "CHECKPOINT",
        "SET CLUSTER SETTING ts.dedup.rule = 'merge'",
        "ALTER SYSTEM SET max_wal_senders = 3",
        "CREATE USER x PASSWORD 'x'",
        "GRANT admin TO ann",
        "SELECT pg_reload_conf()",
        "SELECT accept_clock()",
        "SELECT tier_now()",
        "SELECT tier_dismiss_claim('0123456789abcdef')",
        "SELECT sys_stat_statements_reset()",
        "SELECT * FROM pg_reload_conf()",
    };
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT ALL ON DATABASE d TO ann", "GRANT");
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        EXPECT_RUN(&f.ann, statements[i], DENIED);
    }
    access_fixture_close(&f);
}
