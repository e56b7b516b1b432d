/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/sql/sql_script.h"

#include <inttypes.h>

#include "testkit/test.h"

static enum err_code read_one_byte(void *context, struct bytes *text, struct err *e)
{
    const char **next = context;
    (void)e;
    *text = bytes_of(*next, **next != 0 ? 1 : 0);
    *next += text->size;
    return ERR_OK;
}

/* Shows each statement as LINE[TEXT], each line of COPY data as <TEXT>, and an error at the end. */
static void expect_split(const char *text, const char *want)
{
    struct sql_script s = {.read = read_one_byte, .context = (void *)&text};
    struct buf shown = {0};
    struct err e = {0};
    while (e.code == ERR_OK && sql_script_next(&s, &e) == ERR_OK && s.statement.size > 0) {
        buf_printf(&shown, "%" PRIu64 "[%.*s]", s.statement_line, (int)s.statement.size,
                   (const char *)s.statement.data);
        struct bytes line;
        while (s.statement.data[0] == 'C' && sql_script_data(&s, &line, &e) == ERR_OK &&
               line.size > 0) {
            buf_printf(&shown, "<%.*s>", (int)line.size, (const char *)line.data);
        }
    }
    buf_printf(&shown, "%.18s%c", e.text, 0);
    EXPECT_STR((const char *)shown.data, want);
    buf_deinit(&shown);
    sql_script_deinit(&s);
}

TEST(sql_script, statements_end_at_semicolons_and_at_the_end)
{
    expect_split("\xef\xbb\xbf-- first\n;a;; b\r\n c;\n/* x\n*/ d", "2[a;]2[b\r\n c;]5[d]");
    expect_split("-- only a comment; really", "");
    expect_split("-- note\ra;\rb;", "1[a;]1[b;]");
}

TEST(sql_script, quotes_and_comments_hide_semicolons)
{
    expect_split("a ';''\\'; b \";\";", "1[a ';''\\';]1[b \";\";]");
    expect_split("a E'\\';''\\';'; date'\\'; b", "1[a E'\\';''\\';';]1[date'\\';]1[b]");
    expect_split("a $x$;$$;$x$ $1 b$c$; d", "1[a $x$;$$;$x$ $1 b$c$;]1[d]");
    expect_split("a /* ; /* ; */ ; */ -- ;\n;", "1[a /* ; /* ; */ ; */ -- ;\n;]");
}

TEST(sql_script, copy_data_follows_its_statement)
{
    expect_split("COPY t; -- rows\n1;'\n\n\\. \r\nb;", "1[COPY t;]<1;'\n><\n>5[b;]");
    expect_split("COPY t;\n1", "1[COPY t;]<1>");
    expect_split("COPY t; b;\n1", "1[COPY t;]line 1: COPY FROM ");
}

TEST(sql_script, what_would_be_skipped_silently_is_an_error)
{
    expect_split("a;\n\\dt\n", "1[a;]line 2: backslash ");
    expect_split("a;\n/* b;\nc;", "1[a;]line 2: a comment ");
}
