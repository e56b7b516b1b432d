/* SPDX-License-Identifier: Apache-2.0 */
#include <sys/mman.h>

#include "sql/catalog/sql_bucket_tables.h"
#include "sql/functions/sql_function.h"
#include "sql/test/sql_fixture.h"

TEST(sql_function, every_entry_has_an_implementation)
{
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (size_t j = 0; j < set->count; j++) {
            const struct sql_function *f = &set->functions[j];
            EXPECT(f->call != NULL || f->kernel != NULL || f->aggregate != NULL ||
                   (f->flags & SQL_WINDOW_ONLY) != 0);
        }
    }
}

/* A new volatile function joins this list only if it changes nothing. */
TEST(sql_function, a_volatile_function_declares_its_effects)
{
    static const char *const without =
        " uuidv4 uuidv7"
        " random gen_random_uuid clock_timestamp currval lastval age txid_current_if_assigned "
        "pg_current_xact_id_if_assigned txid_current_snapshot pg_current_snapshot "
        "pg_current_wal_lsn pg_current_wal_insert_lsn pg_current_wal_flush_lsn "
        "pg_last_wal_receive_lsn pg_last_wal_replay_lsn pg_last_xact_replay_timestamp "
        "pg_walfile_name pg_walfile_name_offset pg_control_checkpoint " SQL_BUCKETS_FUNCTION " ";
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (const struct sql_function *f = set->functions; f < set->functions + set->count; f++) {
            char word[SQL_LIMIT_NAME_SIZE + 3];
            (void)snprintf(word, sizeof word, " %s ", f->name);
            bool changes = (f->flags & (SQL_VOLATILE | SQL_DEFINES)) != 0 && !strstr(without, word);
            test_context("%s", f->name);
            EXPECT(changes == ((f->flags & SQL_EFFECTS) != 0));
            EXPECT(!changes || (f->flags & SQL_VOLATILE) != 0);
        }
    }
}

static const char *note_setting(void *reached, const char *name)
{
    (void)name;
    *(bool *)reached = true;
    return NULL;
}

static const char *sample_of(enum sql_type type)
{
    if (type == SQL_ANY || type == SQL_ANYELEMENT) {
        return "'1'::text";
    }
    if (type == SQL_ANYARRAY) {
        return "ARRAY[1]";
    }
    if (type >= SQL_ARRAY) {
        return "'{1}'";
    }
    return sql_type_category(type) == 'D' ? "'2024-01-01 10:00'" : "'1'";
}

/* Whether a call with sample arguments reads a setting by name. It crashes if it follows the
 * pointer to the backend or to the activities. */
static bool reaches_session(struct sql_fixture *fixture, const struct sql_function *f,
                            size_t *run_count)
{
    struct buf text = {0};
    buf_printf(&text, "SELECT \"%s\"(", f->name);
    for (size_t i = 0; i < sql_function_arity(f); i++) {
        const char *sample = sample_of(f->args[i]);
        bool is_typed = sample[strlen(sample) - 1] != '\'';
        buf_printf(&text, "%s%s%s%s", i > 0 ? ", " : "", sample,
                   is_typed ? "" : "::", is_typed ? "" : sql_type_name(f->args[i]));
    }
    buf_printf(&text, ") IS NULL");
    struct tsdb_view *view = tsdb_view_pin(fixture->store.db);
    struct sql_settings settings = fixture->settings;
    struct sql_context c;
    sql_context_init(&c, &settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    const struct sql_query *query = sql_parse(&a, buf_bytes(&text), &statements)
                                        ? sql_bind(&a, statements.items[0], NULL)
                                        : NULL;
    bool reached = false;
    if (query != NULL) {
        void *forbidden = mmap(NULL, 1 << 20, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        REQUIRE(forbidden != MAP_FAILED);
        settings.backend = forbidden;
        settings.activities = forbidden;
        settings.session = &reached;
        settings.setting = note_setting;
        sql_fixture_execute(fixture, &a, query, view);
        REQUIRE(munmap(forbidden, 1 << 20) == 0);
        ++*run_count;
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    tsdb_view_unpin(view);
    buf_deinit(&text);
    return reached;
}

TEST(sql_function, a_parallel_function_does_not_reach_the_session)
{
    struct sql_fixture fixture;
    sql_fixture_open(&fixture);
    size_t run_count = 0;
    EXPECT(reaches_session(&fixture, sql_function_named("current_setting"), &run_count));
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (const struct sql_function *f = set->functions; f < set->functions + set->count; f++) {
            test_context("%s", f->name);
            EXPECT((f->flags & SQL_NOT_PARALLEL) != 0 || !reaches_session(&fixture, f, &run_count));
        }
    }
    EXPECT(run_count > 400);
    sql_fixture_close(&fixture);
}

TEST(sql_function, overloads_are_chosen_as_in_postgresql)
{
    EXPECT_SQL("SELECT pg_typeof(1::int2 + 1), pg_typeof(1::real * 2), pg_typeof(1 * 0.5), "
               "pg_typeof(1::int8 + '1')",
               "integer|double precision|numeric|bigint");
    EXPECT_SQL("SELECT sum(s) FROM m", "ERROR 42883");
}

TEST(sql_function, arithmetic_reports_overflow_and_division_by_zero)
{
    EXPECT_SQL("SELECT 2147483647 + 1", "ERROR 22003");
    EXPECT_SQL("SELECT -9223372036854775808 / -1", "ERROR 22003");
    EXPECT_SQL("SELECT 1e308::float8 * 10", "ERROR 22003");
    EXPECT_SQL("SELECT 1 / (i - 1) FROM m", "ERROR 22012");
    EXPECT_SQL("SELECT CASE WHEN i <> 1 THEN 9 / (i - 1) END FROM m ORDER BY i",
               "NULL\n9\n1\n0\nNULL");
}

/* Whether the page has the name at the start of a piece of code. */
static bool is_documented(const char *page, const char *name)
{
    size_t size = strlen(name);
    for (const char *at = strstr(page, name); at != NULL; at = strstr(at + 1, name)) {
        if (at > page && at[-1] == '`' && strchr("`( ", at[size]) != NULL) {
            return true;
        }
    }
    return false;
}

/* A name with a blank is internal. The sets of the catalog come last, and have their own page. */
TEST(sql_function, the_manual_names_every_function)
{
    struct buf page = {0};
    REQUIRE_OK(io_read_file(io_posix(), TEST_DATA_DIR "/../../../docs/reference/sql-functions.md",
                            SQL_LIMIT_STATEMENT_SIZE, &page, NULL));
    static const char *const others[] = {
        (TEST_DATA_DIR "/../../../docs/reference/sql-types.md"),
        (TEST_DATA_DIR "/../../../docs/reference/sql-summaries.md")};
    for (size_t i = 0; i < SQL_COUNT(others); i++) {
        struct buf other = {0};
        REQUIRE_OK(io_read_file(io_posix(), others[i], SQL_LIMIT_STATEMENT_SIZE, &other, NULL));
        buf_put_bytes(&page, buf_bytes(&other));
        buf_deinit(&other);
    }
    buf_put_u8(&page, 0);
    EXPECT(!is_documented((const char *)page.data, "time_buck"));
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != &sql_session_functions; i++) {
        REQUIRE(set != NULL);
        for (size_t j = 0; j < set->count; j++) {
            const char *name = set->functions[j].name;
            struct buf escaped = {0}; /* as a table writes it */
            for (const char *at = name; at == name || at[-1] != 0; at++) {
                buf_put(&escaped, "\\", *at == '|' ? 1 : 0);
                buf_put_u8(&escaped, (uint8_t)*at);
            }
            test_true(strchr(name, ' ') != NULL ||
                          is_documented((const char *)page.data, (const char *)escaped.data),
                      name, TEST_HERE(false));
            buf_deinit(&escaped);
        }
    }
    buf_deinit(&page);
}

TEST(sql_function, habits_from_other_databases_get_advice)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(&f, "SELECT mean(x) FROM m", "ERROR 42883");
    EXPECT_STR(f.error.hint, "Use avg().");
    EXPECT_SQL_IN(&f, "SELECT round(avg(x), 2) FROM m", "ERROR 42883");
    EXPECT_CONTAINS(f.error.hint, "::numeric");
    sql_fixture_close(&f);
}
