/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/man_page.h"

#include "testkit/test.h"

static const struct flag_definition flags[] = {
    {.name = "kind",
     .type = FLAG_CHOICE,
     .choices = "red|green",
     .default_value = "red",
     .help = "the colour"},
};

static const struct cli_command table[] = {
    {.path = "thing show",
     .arguments = "NAME",
     .summary = "show a thing",
     .details = "  Some prose.\n  .More.\n\n    tidemark thing show --kind red",
     .flags = flags,
     .flag_count = 1},
};

TEST(man_page, has_each_command_with_its_details_and_flags)
{
    struct buf out = {0};
    man_page_put(table, 1, "9.9.9", &out);
    buf_put_u8(&out, 0);
    const char *page = (const char *)out.data;
    EXPECT_CONTAINS(page, ".TH TIDEMARK 1 \"\" \"Tidemark 9.9.9\"");
    EXPECT_CONTAINS(page, ".TP\n.B \\-\\-endpoints ADDRESS,...\n");
    EXPECT_CONTAINS(page, ".SS tidemark thing show NAME\nshow a thing\n"
                          ".PP\nSome prose.\n\\&.More.\n"
                          ".PP\n.nf\n  tidemark thing show \\-\\-kind red\n.fi\n"
                          ".TP\n.B \\-\\-kind red|green\nthe colour (default red)\n");
    buf_deinit(&out);
}
