/* SPDX-License-Identifier: Apache-2.0 */
#include "node/config/restore_flags.h"

#include "io/io_posix.h"
#include "testkit/test.h"

static enum err_code take(const char *first, const char *second, struct restore_target *target,
                          struct err *e)
{
    const char *argv[] = {"NEWDIR", "--archive", "a", "--name=n", "--archive=b", first, second};
    int argc = second == NULL ? 6 : 7;
    struct archive_replay_options o = {.shelf.io = io_posix()};
    enum err_code code = restore_flags_take(&argc, argv, &o, e);
    if (code == ERR_OK) {
        EXPECT_INT(argc, 2);
        EXPECT_STR(argv[1], "--name=n");
        EXPECT_UINT(o.shelf.dir_count, 2);
    }
    *target = o.target;
    return code;
}

TEST(restore_flags, targets_are_read_as_sql_prints_them)
{
    static const struct {
        const char *flag, *value;
        uint64_t number;
    } cases[] = {
        {"--target-time", "1970-01-01 01:00:02.5+01", 2500000},
        {"--target-time=1970-01-01T00:00:03.000004Z", NULL, 3000004},
        {"--target-time", "1970-01-02", UINT64_C(86400000000)},
        {"--target-lsn", "0/12C", 300},
        {"--target-lsn", "300", 300},
        {"--target-xid", "739", 739},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct restore_target target;
        EXPECT_OK(take(cases[i].flag, cases[i].value, &target, NULL));
        EXPECT_UINT(target.number, cases[i].number);
    }
}

TEST(restore_flags, wrong_usage_is_explained)
{
    static const char *const cases[][3] = {
        {"--target-time", "noon", "is not a time"},
        {"--target-xid", "-1", "is not a transaction id"},
        {"--target-lsn", "0/", "is not an LSN"},
        {"--target-name", NULL, "needs a value"},
        {"--target-name=a", "--target-xid=1", "at most one target"},
        {"--target-timeline", "0", "is not current, latest"},
        {"--target-timeline", "4294967296", "is not current, latest"},
        {"--target-timeline", "2-abc", "is not current, latest"},
        {"--restore-command", "cp %f .", "with %f and %p"},
        {"--archive-dir", "d", "with --archive DIR"},
    };
    struct err e;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct restore_target target;
        EXPECT_ERR(take(cases[i][0], cases[i][1], &target, &e), ERR_INVALID);
        EXPECT_CONTAINS(e.text, cases[i][2]);
    }
    const char *argv[] = {"NEWDIR", "--target-name=a"};
    EXPECT_ERR(restore_flags_take(&(int){2}, argv, &(struct archive_replay_options){0}, &e),
               ERR_INVALID);
    EXPECT_CONTAINS(e.text, "needs --archive");
}
