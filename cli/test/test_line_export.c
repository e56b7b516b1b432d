/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/line_export.h"

#include "testkit/test.h"

static struct err err;

/* One pass. A line that is a row adds its target and a blank to 'targets'. */
static enum err_code pass(struct line_export *x, const char *text, struct buf *targets)
{
    enum err_code code = ERR_OK;
    for (const char *p = text; code == ERR_OK && *p != '\0'; p = strchr(p, '\n') + 1) {
        struct line_target t;
        enum line_export_kind kind = line_export_take(x, bytes_of(p, strcspn(p, "\n")), &err);
        if (kind != LINE_EXPORT_ROW) {
            code = kind == LINE_EXPORT_TAKEN ? ERR_OK : ERR_UNSUPPORTED;
        } else if (targets == NULL) {
            code = line_export_note_rows(x, &err);
        } else {
            code = line_export_target(x, &t, &err);
            buf_printf(targets, "%s ", code == ERR_OK ? t.database : "!");
        }
    }
    return code;
}

/* The target of each row; "!" where the import stops, alone if that is before the first row. */
static void expect_targets(const char *text, bool is_file, const char *mapping, const char *want)
{
    struct line_export *x = line_export_open("cli");
    struct buf targets = {0};
    if (mapping != NULL) {
        REQUIRE_OK(line_export_map(x, mapping, &err));
    }
    if (is_file && (pass(x, text, NULL) != ERR_OK || line_export_end_survey(x, &err) != ERR_OK)) {
        buf_printf(&targets, "! ");
    } else {
        (void)pass(x, text, &targets);
    }
    buf_put_u8(&targets, 0);
    EXPECT_STR((const char *)targets.data, want);
    buf_deinit(&targets);
    line_export_close(x);
}

#define ROWS(database, policy)                                                                     \
    "# CONTEXT-DATABASE:" database "\n# CONTEXT-RETENTION-POLICY: " policy "\r\nm v=1 1\n"

TEST(line_export, one_database_goes_to_the_name_on_the_command_line)
{
    expect_targets("m v=1 1\n# a comment\nm v=2 2\n", true, NULL, "cli cli ");
    expect_targets("# DDL\nCREATE DATABASE a\n# DML\n" ROWS("a", "p") ROWS("a", "p"), true, NULL,
                   "cli cli ");
    expect_targets(ROWS("a", "p"), false, NULL, "cli ");
}

TEST(line_export, several_databases_keep_their_names_unless_mapped)
{
    static const char text[] = ROWS("a", "p") ROWS("b", "p") ROWS("a", "p");
    expect_targets(text, true, NULL, "a b a ");
    expect_targets(text, true, "b=z", "a z a ");
    expect_targets(text, true, "b=a", "! ");
    expect_targets(text, true, "typo=z", "! ");
    EXPECT_CONTAINS(err.text, "--map 'typo=z'");
}

TEST(line_export, several_policies_of_a_database_need_a_mapping)
{
    static const char text[] = ROWS("a", "raw") ROWS("a", "year");
    expect_targets(text, true, NULL, "! ");
    EXPECT_CONTAINS(err.text, "--map 'a/year=NAME'");
    expect_targets(text, true, "a/year=a_year", "cli a_year ");
    expect_targets(text, true, "a=all", "all all ");
}

TEST(line_export, a_pipe_relies_on_the_ddl_and_stops_at_a_contradiction)
{
    expect_targets("# DDL\nCREATE DATABASE a WITH NAME p\nCREATE DATABASE b WITH NAME p\n" ROWS(
                       "a", "p") ROWS("b", "p"),
                   false, NULL, "a b ");
    expect_targets(
        "# DDL\nCREATE DATABASE a WITH NAME p\nCREATE DATABASE a WITH NAME q\n" ROWS("a", "p"),
        false, NULL, "! ");
    expect_targets(ROWS("a", "p") ROWS("b", "p"), false, NULL, "cli ! ");
    expect_targets(ROWS("cli", "p") ROWS("b", "p"), false, NULL, "cli b ");
}

TEST(line_export, the_ddl_gives_a_retention_and_drops_nothing)
{
    struct line_export *x = line_export_open("cli");
    struct line_target t;
    EXPECT_ERR(pass(x, "# DDL\nDROP DATABASE a\n", NULL), ERR_UNSUPPORTED);
    EXPECT_OK(pass(x, "CREATE DATABASE a WITH DURATION 1h\n# CONTEXT-DATABASE:a\n", NULL));
    REQUIRE_OK(line_export_target(x, &t, &err));
    EXPECT_UINT(t.retention_ms, 3600000);
    EXPECT_ERR(line_export_map(x, "a/=b", &err), ERR_INVALID);
    EXPECT_ERR(line_export_map(x, "a", &err), ERR_INVALID);
    line_export_close(x);
}

TEST(line_export, a_marker_inside_a_quoted_text_is_none)
{
    static const char rows[] = "m s=\"x\n# CONTEXT-DATABASE:no\n\" 1\n# note\nm v=1 1\n";
    struct buf text = {0};
    buf_printf(&text, "%s", rows);
    EXPECT_UINT(line_export_rows_size(buf_bytes(&text)), strlen(rows));
    buf_printf(&text, "# CONTEXT-DATABASE:b\n");
    EXPECT_UINT(line_export_rows_size(buf_bytes(&text)), strlen(rows));
    buf_printf(&text, "m v=2 2\n");
    EXPECT_UINT(line_export_rows_size(buf_bytes(&text)), strlen(rows));
    buf_deinit(&text);
}
