/* SPDX-License-Identifier: Apache-2.0 */
/* What a batch of lines counts for the write account. */
#include "ingest/lines/line_account.h"

#include "ingest/test/line_fixture.h"

static const char *account_of(struct lines *l, const char *text)
{
    (void)read_lines(l, text); /* creates the tables */
    (void)read_lines(l, text);
    const struct write_tally *t = line_batch_tally(l->batch);
    buf_reset(&l->text);
    for (size_t i = 0; i < t->count; i++) {
        const struct write_count *c = &t->items[i];
        buf_printf(&l->text, "%s.%s %s %" PRIu64 ";", c->table, c->column,
                   write_reason_info(c->reason)->name, c->count);
    }
    buf_put_u8(&l->text, 0);
    return (const char *)l->text.data;
}

TEST(line_account, a_joined_line_counts_only_if_it_changes_a_value)
{
    struct lines l = begin();
    EXPECT_STR(account_of(&l, "m a=1 1\nm b=2 1\nm a=1i,b=2 1"), "");
    EXPECT_STR(account_of(&l, "m,x=1,y=2 a=1,b=1 1\nm,y=2,x=1 a=2,b=2 1"), "m. replaced 1;");
    end(&l);
}

TEST(line_account, the_text_of_a_malformed_line_is_no_name)
{
    struct lines l = begin();
    l.options.doubts = write_reason_bit(WRITE_REASON_SHARED_POLICY);
    EXPECT_STR(account_of(&l, "m a=1 1\nm a=t 2\nm a=\nsecret"),
               "m.a type_conflict 1;m. refused 1;. refused 1;m. shared_policy 1;");
    end(&l);
}
