/* SPDX-License-Identifier: Apache-2.0 */
#include "node/service/process_stats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "io/io_posix.h"
#include "node/test/proc_files.h"
#include "testkit/test.h"

/* The name of a process may hold anything. */
TEST(process_stats, stat_is_read_behind_the_name)
{
    struct process_stats f = {0};
    process_stats_take_stat(&f, "42 (a ) b) S 1 2 3 4 5 6 7 8 9 10 150 50 13 14 15 16 17 18 19 "
                                "123456789 1000 18446744073709551615 1\n");
    EXPECT_UINT(f.cpu_us, 2000000);
    EXPECT_UINT(f.virtual_size, 123456789);
    EXPECT_UINT(f.resident_size, 1000 * (uint64_t)sysconf(_SC_PAGESIZE));
}

TEST(process_stats, cut_texts_change_nothing)
{
    static const char *const cases[] = {"", "42 (a", "42 (a)", "42 (a) S 1 2 3"};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct process_stats f = {.cpu_us = 7};
        process_stats_take_stat(&f, cases[i]);
        process_stats_take_limits(&f, cases[i]);
        EXPECT_UINT(f.cpu_us, 7);
        EXPECT_UINT(f.files_max, 0);
    }
}

TEST(process_stats, limit_of_files_is_the_soft_one)
{
    struct process_stats f = {0};
    process_stats_take_limits(&f, "Limit           Soft Limit  Hard Limit  Units\n"
                                  "Max open files  1024        1048576     files\n");
    EXPECT_UINT(f.files_max, 1024);
}

TEST(process_stats, this_process_has_some_of_everything)
{
    if (getenv("TEST_EMULATED") != NULL) {
        test_skip("QEMU's /proc/self/stat has no memory sizes");
        return;
    }
    struct process_stats f = process_stats_read(io_posix());
    EXPECT(f.resident_size > 0);
    EXPECT(f.virtual_size > f.resident_size);
    EXPECT(f.files >= 3);
    EXPECT(f.files_max >= f.files);
}

/* --- memory --- */

TEST(process_stats, memory_is_the_least_that_the_machine_or_a_cgroup_gives)
{
    static const struct {
        const char *cgroup, *file, *limit;
        uint64_t size;
    } cases[] = {
        {"0::/a/b\n", "/sys/fs/cgroup/a/b/memory.max", "1000000\n", 1000000},
        {"0::/a/b\n", "/sys/fs/cgroup/a/memory.max", "2000000\n", 2000000},
        {"0::/a/b\n", "/sys/fs/cgroup/a/memory.max", "max\n", 4096000},
        {"0::/a/b\n", "/sys/fs/cgroup/a/memory.max", "9000000\n", 4096000},
        {"0::/a/b\n", "/sys/fs/cgroup/a/memory.high", "1500000\n", 1500000},
        {"0::/a/b\n", "/sys/fs/cgroup/a/b/memory.high", "max\n", 4096000},
        {"0::/\n", "/proc/self/limits",
         "Max data size  unlimited  unlimited  bytes\nMax address space  85886080  unlimited\n",
         1000000},
        {"0::/\n", "/proc/self/limits",
         "Max data size  87886080  unlimited  bytes\nMax address space  99000000  unlimited\n",
         2000000},
        {"0::/\n", "/sys/fs/cgroup/memory.max", "3000000\n", 3000000}, /* a container */
        {"5:pids:/x\n4:memory:/of/host\n0::/\n", "/sys/fs/cgroup/memory/memory.limit_in_bytes",
         "3000000\n", 3000000},
        {"4:memory:/a\n", "/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "9223372036854771712\n",
         4096000},
        {"4:memory:/ecs/task/container\n", "/sys/fs/cgroup/memory/memory.stat",
         "cache 7\nhierarchical_memory_limit 1048576\nhierarchical_memsw_limit 9\n", 1048576},
        {"4:memory:/a\n", "/sys/fs/cgroup/memory/a/memory.stat",
         "cache 7\nhierarchical_memory_limit 9223372036854771712\n", 4096000},
        {"4:memory:/a\n", "/sys/fs/cgroup/memory/a/memory.stat", "7\ncache 7\n", 4096000},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fake_disk *d = fake_disk_create(1);
        EXPECT_UINT(process_memory_size(fake_disk_io(d)), 0);
        proc_files_put(d, "/proc/meminfo", "MemTotal:        4000 kB\nMemFree:  1 kB\n");
        EXPECT_UINT(process_memory_size(fake_disk_io(d)), 4096000);
        proc_files_put(d, "/proc/self/cgroup", cases[i].cgroup);
        proc_files_put(d, cases[i].file, cases[i].limit);
        test_context("case %zu", i);
        EXPECT_UINT(process_memory_size(fake_disk_io(d)), cases[i].size);
        fake_disk_destroy(d);
    }
    EXPECT(process_memory_size(io_posix()) > 0);
}
