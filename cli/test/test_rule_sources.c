/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/alerts/test_loading.py has the directories. */
#include "cli/rules/rule_sources.h"
#include "io/io_posix.h"
#include "testkit/test.h"

/* Each file has one rule in the group g, which is named after the first letter of its path. A
 * stored file is written as that letter and its name. Both lists end with NULL. */
static void expect_names(const char *const *paths, const char *const *stored, const char *names)
{
    struct rule_sources s = {.io = io_posix(), .working_directory = "/w"};
    struct buf text = {0};
    struct err e;
    for (; *paths != NULL; paths++) {
        EXPECT_OK(rule_sources_add(&s, *paths, &e));
        buf_put_str(&s.items[s.count - 1].file.rules, "g");
        buf_put_blob(&s.items[s.count - 1].file.rules, bytes_of(*paths, 1));
    }
    for (; *stored != NULL; stored++) {
        buf_put_str(&s.stored, *stored + 1);
        buf_put_str(&s.stored, "g");
        buf_put_blob(&s.stored, bytes_of(*stored, 1));
    }
    rule_sources_choose_names(&s);
    for (const struct rule_source *f = s.items; f < s.items + s.count; f++) {
        buf_printf(&text, "%s%s%.*s ", f->name, f->twin.size > 0 ? "=" : "", (int)f->twin.size,
                   (const char *)f->twin.data);
    }
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, names);
    buf_deinit(&text);
    rule_sources_deinit(&s);
}

#define PATHS(...) ((const char *const[]){__VA_ARGS__, NULL})

TEST(rule_sources, equal_names_grow_until_they_differ)
{
    expect_names(PATHS("a/x/r", "b/x/r", "c//./r", "d/s", "e/../d/s"), PATHS(NULL),
                 "a/x/r b/x/r c/r s ");
    expect_names(PATHS("/w/r", "w/r", "/r"), PATHS(NULL), "w/r w/w/r r ");
}

TEST(rule_sources, a_file_keeps_its_stored_name)
{
    expect_names(PATHS("a/r"), PATHS("aa/r", "bb/r"), "a/r ");
    expect_names(PATHS("a/r", "b/r"), PATHS("br"), "a/r r ");
    expect_names(PATHS("a/r", "b/r"), PATHS("cr"), "a/r b/r ");
}

TEST(rule_sources, a_second_copy_is_pointed_out)
{
    expect_names(PATHS("a/r"), PATHS("ar", "aa/r"), "a/r=r ");
    expect_names(PATHS("a/r", "ab/r"), PATHS("ar"), "a/r=r ab/r=r ");
    expect_names(PATHS("a/r"), PATHS("alink/r", "bs"), "r=link/r ");
}
