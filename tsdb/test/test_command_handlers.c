/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/command_handlers.h"

#include "base/random.h"
#include "proto/cluster_version.h"
#include "proto/write_builder.h"
#include "tsdb/test/fixture.h"

TEST(command_handlers, every_kind_that_shares_entries_refuses_a_malformed_body)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_MAX));
    for (enum command_kind kind = 1; kind < COMMAND_KIND_COUNT; kind++) {
        test_context("%s", command_name(kind));
        if (!command_has(kind, COMMAND_STANDS_ALONE)) {
            EXPECT(apply_body(&f, kind, bytes_str("\xff\xff")) != ERR_OK);
        }
    }
    fixture_close(&f);
}

enum { HOST_COUNT = 2000 };

/* Most follow their predecessor. Each row has the number of its host as its time. */
static void write_hosts(struct fixture *f, struct random *r, bool written[HOST_COUNT])
{
    struct write_builder b;
    write_builder_init(&b, 1);
    write_builder_set_table(&b, bytes_str("d"), bytes_str("m"), 0);
    write_builder_add_tag(&b, bytes_str("host"));
    struct built_column *times = write_builder_add_column(&b, bytes_str("time"), VALUE_TIMESTAMP);
    for (uint64_t i = 0, host = 0; i < 1500; i++) {
        char name[24];
        host = random_chance(r, 1, 400) ? random_below(r, HOST_COUNT) : (host + 1) % HOST_COUNT;
        (void)snprintf(name, sizeof name, "%u", (unsigned)host);
        write_builder_put_tag(&b, bytes_str(name));
        size_t series = write_builder_add_series(&b);
        if (!random_chance(r, 1, 1000)) {
            write_builder_put_word(&b, times, host);
            write_builder_add_row(&b, series);
            written[host] = true;
        }
    }
    struct buf body = {0};
    write_builder_encode(&b, &body);
    EXPECT_OK(apply_body(f, COMMAND_WRITE, buf_bytes(&body)));
    buf_deinit(&body);
    write_builder_deinit(&b);
}

TEST(command_handlers, rows_reach_their_series_in_and_out_of_the_order_of_the_table)
{
    struct fixture f = fixture_open(false);
    struct random r = random_seeded(1);
    bool written[HOST_COUNT] = {0};
    for (int i = 0; i < 20; i++) {
        write_hosts(&f, &r, written);
    }
    size_t host_count = 0;
    size_t row_count = 0;
    for (size_t i = 0; i < HOST_COUNT; i++) {
        host_count += written[i] ? 1 : 0;
    }
    for (const char *p = scan_all(&f); *p != '\0'; p++) {
        row_count += *p == '\n' ? 1 : 0;
    }
    EXPECT_UINT(row_count, host_count);
    fixture_close(&f);
}
