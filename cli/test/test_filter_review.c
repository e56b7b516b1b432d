/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/filter_review.h"

#include <stdio.h>

#include "testkit/test.h"

/* "JOINER|NAME|NOTE" */
static const char *said(struct filter_doubt d)
{
    static char text[2 * ERR_TEXT_SIZE];
    bool joined = d.name.size > 0;
    (void)snprintf(text, sizeof text, "%.*s|%.*s|%s", (int)d.joiner.size,
                   joined ? (const char *)d.joiner.data : "", (int)d.name.size,
                   joined ? (const char *)d.name.data : "", d.note);
    return text;
}

TEST(filter_review, plain_filters_get_no_note)
{
    static const char *const tags[] = {"host=a,b",  "host=", "dir=C:\\temp",      "city=New York",
                                       "url=/?a=b", "host",  "kind=order,android"};
    static const char *const conditions[] = {
        "load > 90", "load is null", "s = 'a or s = b'", "s = ''",      "s =",
        "s = it's",  "s = 'null'",   "s = Lyon, France", "s = floor 2", "s = a = b"};
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
        EXPECT_STR(said(filter_review_tags(tags[i])), "||");
    }
    for (size_t i = 0; i < sizeof conditions / sizeof conditions[0]; i++) {
        EXPECT_STR(said(filter_review_condition(conditions[i])), "||");
    }
}

TEST(filter_review, a_note_shows_how_a_tag_value_is_read)
{
    EXPECT_CONTAINS(said(filter_review_tags("share=\\\\nas\\home")), "<\\nas\\home>: a backslash");
    EXPECT_CONTAINS(said(filter_review_tags("drive=C:\\,D:")), "<C:,D:>: a backslash");
    EXPECT_CONTAINS(said(filter_review_tags("host=a, b")), "< b>: blanks");
    EXPECT_CONTAINS(said(filter_review_tags("host='a'")), "<'a'>: quotes");
    EXPECT_CONTAINS(said(filter_review_tags("host==a")), "<=a>: the only operator");
    EXPECT_CONTAINS(said(filter_review_tags("host=a or b")), "||all of <a or b>");
}

TEST(filter_review, a_note_shows_how_a_condition_is_read)
{
    EXPECT_CONTAINS(said(filter_review_condition("s = up or down")), "||the value is read as <up ");
    EXPECT_CONTAINS(said(filter_review_condition("s = 'it''s'")), "<it''s>: only a pair");
    EXPECT_CONTAINS(said(filter_review_condition("s =~ /a/")), "<~ /a/>: the operators");
    EXPECT_CONTAINS(said(filter_review_condition("s != NULL")), "'is not null'");
}

TEST(filter_review, finds_a_second_filter)
{
    EXPECT_CONTAINS(said(filter_review_condition("s = up or s = down")), "or|s|");
    EXPECT_CONTAINS(said(filter_review_condition("s='up' AND (my load>'1'")), "AND|my load|");
    EXPECT_CONTAINS(said(filter_review_condition("s = a or b or t is null")), "or|t|");
    EXPECT_CONTAINS(said(filter_review_condition("s = up&&n<3")), "&&|n|");
    EXPECT_CONTAINS(said(filter_review_tags("host=a,b,rack=7")), ",|rack|");
    EXPECT_CONTAINS(said(filter_review_tags("dn=a\\,ou=b")), "||the value");
}
