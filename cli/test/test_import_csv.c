/* SPDX-License-Identifier: Apache-2.0 */
/* Imports of CSV files by the program tidemark, against the fake cluster. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/test/fake_server.h"
#include "cli/test/program.h"
#include "csv/test/random_file.h"
#include "testkit/test.h"

#define CREATE "import", "--create", "--table", "db.t", "--tags", "site"

static struct fake *started(void)
{
    struct fake *f = fake_open(1, false);
    fake_start(f);
    return f;
}

static void finish(struct fake *f)
{
    fake_close(f);
    program_remove_files();
}

static const char *file_of(struct bytes content)
{
    const char *path = program_new_file();
    FILE *file = fopen(path, "wbe");
    REQUIRE(file != NULL);
    EXPECT_UINT(fwrite(content.data, 1, content.size, file), content.size);
    EXPECT_INT(fclose(file), 0);
    return path;
}

static void expect_rows(struct fake *f, const struct random_file *file)
{
    EXPECT_UINT(fake_row_count(f), file->row_count);
    for (size_t i = 0; i < file->row_count; i++) {
        const struct random_row *row = &file->rows[i];
        char want[100];
        (void)snprintf(want, sizeof want, "%s,%s,%s",
                       row->numbers[0][0] == 0 ? "null" : row->numbers[0],
                       row->numbers[1][0] == 0 ? "null" : row->numbers[1], row->note);
        const char *is = fake_find_row(f, row->site, row->time_s * 1000);
        EXPECT_STR(is == NULL ? "missing" : is, want);
    }
}

/* csv/test/test_csv_source.c reads many more of these files without the program. */
TEST(import_csv, a_random_file_is_stored_as_it_was_written_or_refused_as_ambiguous)
{
    for (uint64_t seed = 0; seed < (test_is_full() ? 1000 : 40); seed++) {
        struct random_file file;
        test_context("seed %" PRIu64, seed);
        random_file_make(seed, &file);
        struct fake *f = started();
        const char *path = file_of(buf_bytes(&file.bytes));
        const struct ran *r = RUN(fake_endpoints(f), CREATE, "--time-zone", file.zone, path);
        if (r->code == 1 && file.ambiguous) {
            EXPECT_CONTAINS(r->err, ": choose with --");
            r = RUN(fake_endpoints(f), CREATE, "--time-zone", file.zone, "--time-format",
                    file.time_format, "--decimal", file.decimal, path);
        }
        EXPECT_INT(r->code, 0);
        fake_stop(f);
        EXPECT_UINT(fake_calls(f, "CreateTable"), 1);
        expect_rows(f, &file);
        finish(f);
        buf_deinit(&file.bytes);
    }
}

TEST(import_csv, a_dry_run_prints_the_first_rows_and_stores_nothing)
{
    struct fake *f = started();
    const struct ran *r =
        RUN(fake_endpoints(f), CREATE, "--dry-run", "--time-zone", "-05:00", "--precision", "us",
            program_file("site;when;v\na;13.02.2026;1,50\na;13.02.2026;NA\n"));
    EXPECT_INT(r->code, 0);
    EXPECT_STR(r->out,
               "when,site,v\n2026-02-13T05:00:00.000000Z,a,1.5\n2026-02-13T05:00:00.000000Z,a,\n");
    EXPECT_CONTAINS(r->err, "separator ';', decimal comma");
    EXPECT_CONTAINS(r->err, "time: 'when', format dmy (%d.%m.%Y), zone -05:00");
    EXPECT_CONTAINS(r->err, "warning: 1 of 2 rows replace an earlier row");
    r = RUN(fake_endpoints(f), CREATE, "--dry-run", "--format", "json",
            program_file("ts,site\n1,a\n2\n"));
    EXPECT_INT(r->code, 1);
    EXPECT(program_json_error(r) == NULL);
    EXPECT_CONTAINS(r->err, "line 3: 1 fields, the header has 2\n");
    r = RUN(fake_endpoints(f), "import", "--lines", "db", "--dry-run", program_file("m v=1 1\n"));
    EXPECT_INT(r->code, 2);
    fake_stop(f);
    EXPECT_UINT(fake_calls(f, "CreateDatabase") + fake_calls(f, "CreateTable"), 0);
    EXPECT_UINT(fake_row_count(f), 0);
    finish(f);
}

TEST(import_csv, a_file_that_stores_no_row_leaves_no_table)
{
    static const char *const cases[][2] = {
        {"id,site\n1,a\n", "no field holds a time"},
        {"time,site\n1/2/2026,a\n", "--time-format dmy or --time-format mdy"},
        {"time,site,v\n1,a,1\n2,a,x\n3,a,3\n", "--missing 'x'"},
        {"time,site\n1,a,b\n2,a\n3,a\n", "the table was not created"},
    };
    struct fake *f = started();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct ran *r = RUN(fake_endpoints(f), CREATE, program_file(cases[i][0]));
        EXPECT_INT(r->code, 1);
        EXPECT_CONTAINS(r->err, cases[i][1]);
    }
    fake_stop(f);
    EXPECT_UINT(fake_calls(f, "CreateDatabase") + fake_calls(f, "CreateTable"), 0);
    finish(f);
}

TEST(import_csv, says_so_if_the_cluster_refuses_the_first_rows_of_a_new_table)
{
    struct fake *f = fake_open(1, false);
    fake_rule(f, (struct fake_rule){.method = "Write",
                                    .from = 1,
                                    .count = 1,
                                    .action = FAKE_FAIL,
                                    .status = GRPC_INVALID_ARGUMENT,
                                    .message = "too many series"});
    fake_start(f);
    const struct ran *r = RUN(fake_endpoints(f), CREATE, program_file("ts,site\n1,a\n"));
    EXPECT_INT(r->code, 1);
    EXPECT_CONTAINS(r->err, "the table db.t was created, but the cluster acknowledged no row");
    finish(f);
}

TEST(import_csv, a_contradiction_after_the_sample_stops_it_and_says_what_was_stored)
{
    struct buf text = {0};
    buf_printf(&text, "ts,site,v\n");
    for (int i = 0; i < 20; i++) {
        buf_printf(&text, "%d,a,1.5%100000s\n", i, "");
    }
    buf_printf(&text, "20,a,\"2,5\"\n21,a,3\n");
    struct fake *f = started();
    const struct ran *r =
        RUN(fake_endpoints(f), CREATE, "--batch-rows", "7", file_of(buf_bytes(&text)));
    EXPECT_INT(r->code, 1);
    EXPECT_CONTAINS(r->err, "line 22: column 'v': the decimal mark of '2,5'");
    EXPECT_CONTAINS(r->err, "rows stored: 20, up to line 21\n");
    fake_stop(f);
    EXPECT_UINT(fake_row_count(f), 20);
    buf_deinit(&text);
    finish(f);
}

TEST(import_csv, a_file_with_a_code_page_after_the_sample_stores_nothing)
{
    struct buf text = {0};
    buf_printf(&text, "ts,site\n");
    for (int i = 0; i < 30; i++) {
        buf_printf(&text, "%d,%s%100000s\n", i, i < 29 ? "a" : "\xe9", "");
    }
    struct fake *f = started();
    const struct ran *r = RUN(fake_endpoints(f), CREATE, file_of(buf_bytes(&text)));
    EXPECT_CONTAINS(r->err, "nothing was stored: line 31 is not UTF-8");
    fake_stop(f);
    EXPECT_UINT(fake_row_count(f), 0);
    buf_deinit(&text);
    finish(f);
}

TEST(import_csv, each_flag_reaches_the_reader)
{
    static const char *const cases[][4] = {
        {"--encoding=windows-1252", "ts,site\n1,\xc3\xa9\n", "Z,\xc3\x83\xc2\xa9\n"},
        {"--decimal=comma", "ts,site,v\n1,a,1.250\n", ",a,1250\n"},
        {"--header-line=2", "ts,site,x\nts,site,y\n1,a,2\n", "ts,site,y\n"},
        {"--data-line=3", "ts,site\n1,a\n2,b\n", "site\n1970-01-01T00:00:02"},
        {"--names=,,w", "ts,site,v\n1,a,2\n", "ts,site,w\n"},
        {"--missing=9", "ts,site,v\n1,a,9\n2,a,1\n", "Z,a,\n"},
        {"--keep-blanks", "ts,site\n1, a\n", "Z,\" a\"\n"},
        {"--no-annotations", "#datatype,string,string\nts,site,v\n1,a,1.50\n", ",a,1.5\n"},
        {"--clock-change=later", "ts,site\n2025-10-26 01:30,a\n", "T01:30"},
        {"--clock-change=order", "ts,site\n2025-10-26 01:30,a\n", "T00:30"},
        {"--compression=gzip", "ts,site\n1,a\n", NULL, "gzip data is corrupt"},
        {"--line-ends=lf", "ts,site\r1,a\r", NULL, "carriage return"},
        {"--exact-names", "ts,Site\n1,a\n", NULL, "no field 'site'"},
        {"--keep-rows", "ts,site\n1,a\n,\n", NULL, "line 3: time"},
        {"--no-header", "1,a\n", NULL, "--no-header requires --names"},
    };
    struct fake *f = started();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("%s", cases[i][0]);
        const struct ran *r = RUN(fake_endpoints(f), CREATE, "--dry-run", "--time-zone",
                                  "europe/london", cases[i][0], program_file(cases[i][1]));
        bool works = cases[i][2] != NULL;
        EXPECT((r->code == 0) == works);
        EXPECT_CONTAINS(works ? r->out : r->err, cases[i][works ? 2 : 3]);
        program_remove_files();
    }
    EXPECT_INT(RUN(fake_endpoints(f), CREATE, "--time-zone", "Atlantis", "-")->code, 2);
    finish(f);
}
