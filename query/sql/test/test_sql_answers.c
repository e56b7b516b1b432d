/* SPDX-License-Identifier: Apache-2.0 */
/* Compares functions and operators with PostgreSQL's recorded answers.
 * scripts/generate/record-sql-answers describes the files and records them again.
 * TIDEMARK_SQL_ANSWERS names another folder of them. */
#include <stdlib.h>

#include "base/mem.h"
#include "sql/test/sql_fixture.h"

static const char separator[] = " ==> ";

/* "types: rows" on one line, or "ERROR" and the SQLSTATE. */
static void put_answer(struct sql_fixture *f, const char *line, struct buf *out)
{
    bool statement = strncmp(line, "SELECT ", 7) == 0 || strncmp(line, "WITH ", 5) == 0;
    buf_reset(out);
    buf_printf(out, "%s%s", statement ? "" : "SELECT ", line);
    const char *rows = sql_fixture_run(f, buf_bytes(out));
    buf_reset(out);
    for (const char *at = (const char *)f->columns.data; f->error.state[0] == 0 && *at != 0;) {
        at = strchr(at, ' ') + 1;
        size_t size = strcspn(at, ",");
        buf_printf(out, "%.*s%s", (int)size, at, at[size] != 0 ? ", " : ": ");
        at += size + (at[size] != 0 ? 2 : 0);
    }
    for (; *rows != 0; rows++) {
        buf_put_bytes(out, *rows == '\n' ? bytes_str("\\n") : bytes_of(rows, 1));
    }
    buf_put(out, ";", 2);
}

static void check_line(struct sql_fixture *f, char *line, struct time_zone **zone,
                       struct test_place place)
{
    static const char set_zone[] = "SET TIME ZONE '";
    if (strncmp(line, set_zone, sizeof set_zone - 1) == 0) {
        line[strlen(line) - 1] = 0;
        time_zone_close(*zone);
        REQUIRE_OK(time_zone_open(io_posix(), line + sizeof set_zone - 1, zone, NULL));
        f->settings.zone = *zone;
    } else if (line[0] != '#' && line[0] != 0) {
        char *want = strstr(line, separator);
        REQUIRE(want != NULL);
        *want = 0;
        struct buf got = {0};
        put_answer(f, line, &got);
        test_str((const char *)got.data, want + sizeof separator - 1, line, place);
        buf_deinit(&got);
    }
}

static void check_file(const char *path)
{
    struct buf text = {0};
    REQUIRE_OK(io_read_file(io_posix(), path, SQL_LIMIT_STATEMENT_SIZE, &text, NULL));
    buf_put_u8(&text, 0);
    struct sql_fixture f;
    sql_fixture_open(&f);
    struct time_zone *zone = NULL;
    struct test_place place = {path, 1, false};
    for (char *line = (char *)text.data, *end = NULL; (end = strchr(line, '\n')) != NULL;
         line = end + 1, place.line++) {
        *end = 0;
        check_line(&f, line, &zone, place);
    }
    sql_fixture_close(&f);
    time_zone_close(zone);
    buf_deinit(&text);
}

TEST(sql_answers, are_those_of_postgresql)
{
    const char *folder = getenv("TIDEMARK_SQL_ANSWERS");
    folder = folder != NULL ? folder : TEST_DATA_DIR "/answers";
    struct io_name *names = NULL;
    size_t count = 0;
    REQUIRE_OK(io_list(io_posix(), folder, &names, &count, NULL));
    EXPECT(count > 0);
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, folder, names[i].name, NULL));
        check_file(path);
    }
    mem_free(names);
}
