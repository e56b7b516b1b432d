/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds, the log lines and the encoding of the write account. */
#include "tsdb/account/write_account.h"

#include <stdio.h>

#include "base/log.h"
#include "base/mem.h"
#include "testkit/test.h"

static void add(struct write_account *a, int table, enum write_reason reason, int64_t second)
{
    char name[16];
    struct write_tally t = {0};
    (void)snprintf(name, sizeof name, "t\"%d", table);
    write_tally_add(&t, bytes_str(name), reason, 3, bytes_str("v"));
    write_account_add(a, bytes_str("d"), &t,
                      (struct write_moment){second * 1000000, (uint64_t)second * 1000000});
    write_tally_deinit(&t);
}

TEST(write_account, the_quietest_entry_gives_up_its_names_but_not_its_count)
{
    struct write_account *a = write_account_open(NULL);
    for (int i = 1; i < WRITE_ACCOUNT_NAMED_MAX + 5; i++) {
        add(a, 0, WRITE_REASON_EXPIRED, i);
        add(a, i, WRITE_REASON_EXPIRED, i);
    }
    size_t count = 0;
    struct write_entry *entries = write_account_list(a, &count);
    EXPECT_UINT(count, WRITE_ACCOUNT_NAMED_MAX + 1);
    EXPECT_STR(entries[0].sum.table, "t\"0");
    EXPECT_STR(entries[count - 1].database, "");
    EXPECT_STR(entries[count - 1].sum.column, "");
    EXPECT_UINT(entries[count - 1].sum.count, 15);
    EXPECT_INT(entries[count - 1].last_us, 5000000);
    mem_free(entries);
    write_account_close(a);
}

static int64_t no_time(void *context)
{
    (void)context;
    return 0;
}

static void count_line(void *count, const char *line)
{
    EXPECT(strstr(line, "reason=expired database=\"d\" table=\"t?") != NULL);
    ++*(unsigned *)count;
}

TEST(write_account, the_log_has_a_limited_rate_and_no_duplicates)
{
    unsigned lines = 0;
    const struct log log = {.wall_us = no_time, .write = count_line, .context = &lines};
    struct write_account *a = write_account_open(&log);
    add(a, 0, WRITE_REASON_PAIR_DUPLICATE, 0);
    add(a, 0, WRITE_REASON_EXPIRED, 0);
    add(a, 0, WRITE_REASON_EXPIRED, 599);
    EXPECT_UINT(lines, 1);
    for (int i = 0; i < 100; i++) {
        add(a, i, WRITE_REASON_EXPIRED, 600);
    }
    EXPECT_UINT(lines, 1 + WRITE_ACCOUNT_LINES_PER_MINUTE);
    add(a, 99, WRITE_REASON_EXPIRED, 660);
    EXPECT_UINT(lines, 2 + WRITE_ACCOUNT_LINES_PER_MINUTE);
    write_account_close(a);
}

TEST(write_account, totals_that_the_rate_holds_back_are_logged_later)
{
    const uint64_t minute_us = 60000000;
    unsigned lines = 0;
    const struct log log = {.wall_us = no_time, .write = count_line, .context = &lines};
    struct write_account *a = write_account_open(&log);
    add(a, 0, WRITE_REASON_PAIR_DUPLICATE, 0);
    for (int i = 0; i < 70; i++) {
        add(a, i, WRITE_REASON_EXPIRED, 0);
    }
    add(a, 0, WRITE_REASON_EXPIRED, 1);
    write_account_tick(a, minute_us / 2);
    EXPECT_UINT(lines, 20);
    write_account_tick(a, minute_us);
    EXPECT_UINT(lines, 40);
    write_account_flush_log(a);
    EXPECT_UINT(lines, 71);
    write_account_tick(a, 60 * minute_us);
    EXPECT_UINT(lines, 71);
    write_account_close(a);
}

TEST(write_account, a_peer_skips_a_reason_that_it_does_not_know)
{
    struct write_account *a = write_account_open(NULL);
    struct buf encoded = {0};
    struct write_entry entry;
    add(a, 1, WRITE_REASON_EXPIRED, 1);
    add(a, 2, WRITE_REASON_REPLACED, 2);
    write_account_encode(a, &encoded);
    encoded.data[5] = '?';
    struct cursor in = cursor_of(buf_bytes(&encoded));
    REQUIRE(write_account_decode_next(&in, &entry));
    EXPECT(entry.sum.reason == WRITE_REASON_REPLACED && entry.sum.count == 3);
    EXPECT_STR(entry.sum.table, "t\"2");
    EXPECT(cursor_done(&in));
    buf_deinit(&encoded);
    write_account_close(a);
}
