/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/sql/sql_printer.h"

#include "rpc/pg_message.h"
#include "testkit/test.h"

static const struct {
    const char *name;
    uint32_t type;
    const char *value;
} columns[] = {
    {"n", 1700, "-12345678901234567890.50"},
    {"n", 701, "NaN"},
    {"b", 16, "t"},
    {"t", 25, "=1+1"},
    {"z", 25, NULL},
};

static void print(struct text_sink *out, enum output_format format)
{
    enum { COUNT = sizeof columns / sizeof columns[0] };
    struct buf description = {0};
    struct buf row = {0};
    pg_put_u16(&description, COUNT);
    pg_put_u16(&row, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        const char *value = columns[i].value;
        pg_put_string(&description, columns[i].name);
        buf_put_zeros(&description, 6);
        pg_put_u32(&description, columns[i].type);
        buf_put_zeros(&description, 8);
        pg_put_u32(&row, value != NULL ? (uint32_t)strlen(value) : UINT32_MAX);
        buf_put_bytes(&row, bytes_str(value != NULL ? value : ""));
    }
    text_sink_init(out, NULL);
    struct sql_printer p = {
        .out = out, .style = {.format = format, .name = "rows"}, .escape_formulas = true};
    EXPECT(!sql_printer_row(&p, buf_bytes(&row)));
    EXPECT(sql_printer_begin(&p, buf_bytes(&description)));
    EXPECT(sql_printer_row(&p, buf_bytes(&row)));
    EXPECT(sql_printer_end(&p, true));
    EXPECT(!sql_printer_end(&p, true));
    buf_deinit(&description);
    buf_deinit(&row);
}

TEST(sql_printer, csv_escapes_formulas_but_not_numbers)
{
    struct text_sink out;
    print(&out, FORMAT_CSV);
    EXPECT_STR(text_sink_text(&out), "n,n,b,t,z\n-12345678901234567890.50,NaN,true,'=1+1,\n");
    text_sink_deinit(&out);
}

TEST(sql_printer, json_keeps_types_digits_and_columns_of_one_name)
{
    static const char *const fields[] = {"\"n\": -12345678901234567890.50", "\"n_2\": \"NaN\"",
                                         "\"b\": true", "\"t\": \"=1+1\"", "\"z\": null"};
    struct text_sink out;
    print(&out, FORMAT_JSON);
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        EXPECT_CONTAINS(text_sink_text(&out), fields[i]);
    }
    text_sink_deinit(&out);
}
