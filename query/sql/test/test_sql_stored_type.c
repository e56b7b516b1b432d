/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_stored_type.h"

#include <inttypes.h>

#include "base/text/quote.h"
#include "sql/parser/sql_parser.h"
#include "sql/types/sql_text.h"
#include "testkit/test.h"

struct bench {
    struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena;
    struct buf text;
};

static void bench_init(struct bench *b)
{
    *b = (struct bench){.arena.context = &b->context};
    sql_context_init(&b->context, &b->settings, NULL);
}

static void bench_deinit(struct bench *b)
{
    buf_deinit(&b->text);
    sql_arena_deinit(&b->arena);
    sql_context_deinit(&b->context);
}

static bool choose(struct bench *b, const char *name, struct sql_stored_type *out)
{
    struct sql_parser p;
    sql_parser_init(&p, &b->arena, bytes_str(name));
    struct sql_type_name type = sql_parse_type(&p);
    return sql_stored_type_choose(type.type, type.modifier, 6, out);
}

/* "stored form -> text that is read back", or the SQLSTATE. */
static const char *stored(struct bench *b, const char *type, const char *text)
{
    struct sql_stored_type s;
    union sql_value value;
    REQUIRE(choose(b, type, &s));
    REQUIRE(sql_input(&b->arena, s.type, bytes_str(text), &value));
    buf_reset(&b->text);
    if (!sql_stored_assign(&b->arena, &s, &value)) {
        buf_printf(&b->text, "%s", b->context.error.state);
        b->context.error = (struct sql_error){0};
        return sql_string(&b->arena, buf_bytes(&b->text));
    }
    struct sql_stored_value form = sql_stored_encode(&b->arena, &s, value);
    buf_printf(&b->text, "%s%s ", value_type_name(s.stored), s.is_opaque ? "*" : "");
    if (s.stored == VALUE_BYTES) {
        quote_put_hex(&b->text, "", form.bytes);
    } else if (s.stored == VALUE_STRING) {
        buf_put_bytes(&b->text, form.bytes);
    } else {
        buf_printf(&b->text, "%" PRId64, (int64_t)form.word);
    }
    buf_printf(&b->text, " -> ");
    EXPECT(sql_stored_format(&b->arena, &s, form, &b->text));
    EXPECT(sql_compare(s.type, value, sql_stored_decode(&b->arena, &s, form).value) == 0);
    return sql_string(&b->arena, buf_bytes(&b->text));
}

/* Stored data has these forms, so a case may be added but never changed. */
TEST(sql_stored_type, the_stored_forms_stay_as_they_are)
{
    static const char *const cases[][3] = {
        {"date", "2024-03-05", "int64 19787 -> 2024-03-05"},
        {"date", "-infinity", "int64 -9223372036854775808 -> -infinity"},
        {"time", "00:00:01.0000015", "int64 1000002000 -> 00:00:01.000002"},
        {"time(0)", "23:59:59.5", "int64 86400000000000 -> 24:00:00"},
        {"timestamp", "1969-12-31 23:59:59.5+05", "timestamp -500000 -> 1969-12-31 23:59:59.5"},
        {"timestamp", "9999-01-01", "timestamp 253370764800000000 -> 9999-01-01 00:00:00"},
        {"timestamp", "infinity", "timestamp 9223372036854775807 -> infinity"},
        {"timestamptz(0)", "2001-01-01 00:00:00.5+00",
         "timestamp 978307201000000 -> 2001-01-01 00:00:01+00"},
        {"numeric(5,2)", "-1.005", "int64 -101 -> -1.01"},
        {"numeric(5,2)", "0", "int64 0 -> 0.00"},
        {"numeric(18)", "999999999999999999", "int64 999999999999999999 -> 999999999999999999"},
        {"numeric(3,-2)", "12345", "int64 12300 -> 12300"},
        {"numeric(2,20)", "1e-19", "int64 10 -> 0.00000000000000000010"},
        {"numeric(17,-2)", "12345", "string* 12300 -> 12300"},
        {"numeric(19,1)", "NaN", "string* NaN -> NaN"},
        {"numeric", "1.50e-1", "string* 0.150 -> 0.150"},
        {"numeric", "-inf", "string* -Infinity -> -Infinity"},
        {"varchar(2)", "°C  ", "string °C -> °C"},
        {"char(3)", "é", "string é -> é  "},
        {"bpchar", "a ", "string a -> a"},
        {"json", " {\"b\":1e0} ", "string*  {\"b\":1e0}  ->  {\"b\":1e0} "},
        {"jsonb", "{\"bb\":1e1,\"c\":\"\\u000c\\u007e\"}",
         "string* {\"c\": \"\\f~\", \"bb\": 10} -> {\"c\": \"\\f~\", \"bb\": 10}"},
        {"uuid", "000102030405060708090A0B0C0D0E0F",
         "varbytes 000102030405060708090a0b0c0d0e0f -> 00010203-0405-0607-0809-0a0b0c0d0e0f"},
        {"inet", "10.1.2.3/8", "varbytes 040a000000080a010203 -> 10.1.2.3/8"},
        {"cidr", "1::/16",
         "varbytes 10000100000000000000000000000000001000010000000000000000000000000000 -> 1::/16"},
        {"interval", "1 mon -2 days 3 us",
         "varbytes* 0000000000000003fffffffe00000001 -> 1 mon -2 days +00:00:00.000003"},
        {"int2[]", "[0:1]={7,NULL}",
         "varbytes* 0000000100000001000000150000000200000000000000020007ffffffff -> "
         "[0:1]={7,NULL}"},
        {"text[]", "{}", "varbytes* 000000000000000000000019 -> {}"},
        {"numeric(3,1)[]", "{1.25}",
         "varbytes* 0000000100000000000006a400000001000000010000000c000200000000000100010bb8 -> "
         "{1.3}"},
    };
    struct bench b;
    bench_init(&b);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        EXPECT_STR(stored(&b, cases[i][0], cases[i][1]), cases[i][2]);
    }
    bench_deinit(&b);
}

TEST(sql_stored_type, a_value_that_does_not_fit_is_refused)
{
    struct bench b;
    bench_init(&b);
    EXPECT_STR(stored(&b, "numeric(5,2)", "999.995"), "22003");
    EXPECT_STR(stored(&b, "numeric(5,2)", "Infinity"), "22003");
    EXPECT_STR(stored(&b, "numeric(5,2)", "NaN"), "0A000");
    EXPECT_STR(stored(&b, "varchar(2)", "°C x"), "22001");
    EXPECT_STR(stored(&b, "char(1)[]", "{a,bc}"), "22001");
    bench_deinit(&b);
}

TEST(sql_stored_type, only_some_types_can_be_stored_and_only_some_need_a_declaration)
{
    struct bench b;
    struct sql_stored_type s;
    bench_init(&b);
    EXPECT(choose(&b, "int4", &s) && !s.is_declared && s.stored == VALUE_INT32);
    EXPECT(choose(&b, "timestamptz", &s) && !s.is_declared && s.stored == VALUE_TIMESTAMP);
    EXPECT(choose(&b, "varchar(10)", &s) && s.is_declared && s.size_max == 40);
    EXPECT(!choose(&b, "regclass", &s));
    EXPECT(!choose(&b, "record[]", &s));
    EXPECT(!choose(&b, "timestamp(7)", &s));
    EXPECT(!choose(&b, "interval(9)", &s));
    bench_deinit(&b);
}

TEST(sql_stored_type, a_constant_is_compared_without_rounding)
{
    static const struct {
        const char *text;
        sql_wide first, end;
    } cases[] = {
        {"1.5", 150, 151},
        {"1.505", 151, 151},
        {"-1.505", -150, -150},
        {"1e30", (sql_wide)INT64_MAX + 1, (sql_wide)INT64_MAX + 1},
        {"NaN", (sql_wide)INT64_MAX + 1, (sql_wide)INT64_MAX + 1},
        {"-Infinity", INT64_MIN, INT64_MIN},
    };
    struct bench b;
    struct sql_stored_type s;
    bench_init(&b);
    REQUIRE(choose(&b, "numeric(5,2)", &s));
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        union sql_value value = {.numeric = sql_numeric_parse(&b.arena, bytes_str(cases[i].text))};
        struct sql_word_range range = sql_stored_words_of(&b.arena, &s, value);
        test_context("%s", cases[i].text);
        EXPECT(range.first == cases[i].first && range.end == cases[i].end);
    }
    bench_deinit(&b);
}

TEST(sql_stored_type, bytes_that_are_no_value_are_reported_as_corrupt)
{
    static const char *const types[] = {"uuid", "inet", "numeric", "interval", "int4[]"};
    for (size_t i = 0; i < SQL_COUNT(types); i++) {
        struct bench b;
        struct sql_stored_type s;
        bench_init(&b);
        REQUIRE(choose(&b, types[i], &s));
        EXPECT(sql_stored_decode(&b.arena, &s, (struct sql_stored_value){0, bytes_str("x")}).null);
        EXPECT_STR(b.context.error.state, "XX001");
        bench_deinit(&b);
    }
}
