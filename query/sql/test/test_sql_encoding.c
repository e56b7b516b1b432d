/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_encoding.h"

#include "sql/session/session_state.h"
#include "sql/test/session_fixture.h"

static const struct sql_encoding *named(const char *name)
{
    const struct sql_encoding *encoding = sql_encoding_find(bytes_str(name));
    REQUIRE(encoding != NULL);
    return encoding;
}

TEST(sql_encoding, names_ignore_case_and_punctuation)
{
    EXPECT_STR(named("utf_8")->name, "UTF8");
    EXPECT_STR(named("ISO-8859-1")->name, "LATIN1");
    EXPECT_STR(named("Windows-1252")->name, "WIN1252");
    EXPECT(!named("sql_ascii")->converts);
    EXPECT(sql_encoding_find(bytes_str("ISO-8859-15")) == NULL);
    EXPECT(sql_encoding_find(bytes_str("")) == NULL);
}

TEST(sql_encoding, every_character_comes_back_as_its_byte)
{
    const char *const names[] = {"LATIN1", "WIN1252"};
    const size_t refusals[] = {0, 5};
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        size_t refused = 0;
        for (unsigned value = 1; value <= UINT8_MAX; value++) {
            uint8_t byte = (uint8_t)value;
            struct buf wide = {0};
            struct buf back = {0};
            if (sql_encoding_convert(named(names[i]), SQL_TO_UTF8, bytes_of(&byte, 1), &wide,
                                     NULL) == ERR_OK) {
                EXPECT_OK(sql_encoding_convert(named(names[i]), SQL_FROM_UTF8, buf_bytes(&wide),
                                               &back, NULL));
                EXPECT(bytes_equal(buf_bytes(&back), bytes_of(&byte, 1)));
            } else {
                refused++;
            }
            buf_deinit(&wide);
            buf_deinit(&back);
        }
        EXPECT_UINT(refused, refusals[i]);
    }
}

TEST(sql_encoding, only_a_message_replaces_a_character_without_equivalent)
{
    struct buf out = {0};
    struct err e;
    struct bytes text = bytes_str("5 \u20ac!");
    EXPECT_ERR(sql_encoding_convert(named("LATIN1"), SQL_FROM_UTF8, text, &out, &e), ERR_INVALID);
    EXPECT_STR(e.text, "character with byte sequence 0xe2 0x82 0xac in encoding \"UTF8\" has no "
                       "equivalent in encoding \"LATIN1\"");
    buf_reset(&out);
    EXPECT_OK(sql_encoding_convert(named("LATIN1"), SQL_FROM_UTF8_LOSSY, text, &out, &e));
    EXPECT(bytes_equal(buf_bytes(&out), bytes_str("5 ?!")));
    buf_deinit(&out);
}

TEST(sql_encoding, statements_are_read_in_the_encoding_of_the_session)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SET NAMES 'win1252'; SELECT pg_client_encoding()", "SET\nWIN1252");
    EXPECT_RUN(c, "SELECT ascii('\x80'), octet_length('\xe9')", "8364|2");
    EXPECT_RUN(c, "SELECT '\x81'", "ERROR 22P05");
    EXPECT_RUN(c, "SELECT '\xe9\xe9', nothing", "ERROR 42703");
    EXPECT_UINT(c->position, 14);
    EXPECT_RUN(c, "BEGIN; SET client_encoding = utf8; ROLLBACK", "BEGIN\nSET\nROLLBACK");
    EXPECT_RUN(c, "SELECT ascii('\x80')", "8364");
    EXPECT_RUN(c, "SET client_encoding = 'SJIS'", "ERROR 0A000");
    EXPECT(strstr(c->hint, "PGCLIENTENCODING") != NULL);
    EXPECT_RUN(c, "SET client_encoding = 'SQL_ASCII'", "SET");
    EXPECT_RUN(c, "SELECT '\xe9'", "ERROR 22021");
    session_fixture_close(&f);
}

TEST(sql_encoding, a_client_that_cannot_convert_keeps_utf8)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    c->session->client.converts = false;
    EXPECT_RUN(c, "SELECT set_config('client_encoding', 'latin1', false)", "ERROR 0A000");
    EXPECT_RUN(c, "SET NAMES 'utf-8'", "SET");
    session_fixture_close(&f);
}

TEST(sql_encoding, copy_has_an_encoding_of_its_own)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v text)",
               "NOTICE 00000\nCREATE TABLE");
    c->copy_input = bytes_str("2024-01-01,caf\xe9 \x80\n");
    c->copy_piece_size = 1;
    EXPECT_RUN(c, "COPY t FROM STDIN (FORMAT csv, ENCODING 'WIN1252')", "COPY 1");
    EXPECT_RUN(c, "SELECT v FROM t", "caf\u00e9 \u20ac");
    c->copy_input = bytes_str("2024-01-02,a\n2024-01-03,b\n2024-01-04,\x8d\n2024-01-05,c\n");
    c->copy_piece_size = 0;
    EXPECT_RUN(c, "COPY t FROM STDIN (FORMAT csv, ENCODING 'WIN1252')", "ERROR 22P05");
    EXPECT_STR(c->where, "COPY t, line 3");
    EXPECT_RUN(c, "COPY t (v) TO STDOUT (ENCODING 'LATIN1')", "ERROR 22P05");
    EXPECT_RUN(c, "SET NAMES win1252; COPY t (v) TO STDOUT", "SET\nCOPY 1");
    EXPECT_STR((const char *)c->copy_output.data, "caf\xe9 \x80\n");
    EXPECT_RUN(c, "COPY t (v) TO STDOUT (ENCODING 'utf_8')", "COPY 1");
    EXPECT_STR((const char *)c->copy_output.data, "caf\u00e9 \u20ac\n");
    EXPECT_RUN(c, "COPY t TO STDOUT (ENCODING 'KOI8')", "ERROR 0A000");
    session_fixture_close(&f);
}
