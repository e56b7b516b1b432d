/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_memory.h"

#include "base/idle_memory.h"
#include "io/io_posix.h"
#include "testkit/test.h"

TEST(host_memory, the_ceiling_leaves_a_fifth_of_the_memory)
{
    EXPECT_UINT(host_memory_ceiling(1000, 300, (struct process_memory){200, 5000}), 800);
}

TEST(host_memory, uncounted_memory_lowers_the_ceiling)
{
    EXPECT_UINT(host_memory_ceiling(1000, 300, (struct process_memory){450, 5000}), 650);
    EXPECT_UINT(host_memory_ceiling(1000, 10, (struct process_memory){900, 5000}), 0);
}

TEST(host_memory, other_processes_lower_the_ceiling)
{
    EXPECT_UINT(host_memory_ceiling(1000, 300, (struct process_memory){300, 150}), 250);
}

TEST(host_memory, a_tick_revokes_the_loans_that_do_not_fit)
{
    struct host_memory m;
    struct idle_loan loan;
    host_memory_init(&m, io_posix());
    EXPECT(process_memory_read(m.io).available_size > 0);
    REQUIRE(idle_memory_borrow(&(struct idle_pass){0}, 1, 1, &loan));
    idle_memory_unpin(loan);
    m.size = 1000;
    (void)host_memory_tick(&m, 100, 0);
    EXPECT_UINT(idle_memory_size(), 0);
}
