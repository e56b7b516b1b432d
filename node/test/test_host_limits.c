/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_limits.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "io/io_posix.h"
#include "node/service/process_stats.h"
#include "node/test/proc_files.h"
#include "testkit/test.h"

/* Counts the bits of the mask "Cpus_allowed", which no cgroup's weight changes. */
static uint64_t count_cores_in_status(void)
{
    static const char name[] = "Cpus_allowed:\t";
    struct buf text = {0};
    uint64_t count = 0;
    EXPECT_OK(io_read_file(io_posix(), "/proc/self/status", LIMIT_MIB, &text, NULL));
    buf_put_u8(&text, 0);
    char *at = strstr((char *)text.data, name);
    for (at = at != NULL ? at + sizeof name - 2 : NULL; at != NULL && *at != '\n';) {
        count += (uint64_t)__builtin_popcountl(strtoul(at + 1, &at, 16));
    }
    buf_deinit(&text);
    return count;
}

TEST(host_limits, cores_follow_the_lowest_cpu_quota)
{
    static const char v1[] = "5:cpuset:/x\n4:cpu,cpuacct:/a\n0::/\n";
    static const struct {
        const char *cgroup, *file, *quota;
        uint64_t cores;
    } cases[] = {
        {"0::/a/b\n", "/sys/fs/cgroup/a/b/cpu.max", "50000 100000\n", 1},
        {"0::/a/b\n", "/sys/fs/cgroup/a/cpu.max", "150000 100000\n", 2},
        {"0::/a/b\n", "/sys/fs/cgroup/a/cpu.max", "max 100000\n", 0},
        {"0::/a/b\n", "/sys/fs/cgroup/a/cpu.max", "100000 0\n", 0},
        {"0::/c/d\n", "/sys/fs/cgroup/c/d/cpu.max", "9000000 1000\n", 5000},
        {"0::/\n", "/sys/fs/cgroup/cpu.max", "20000 10000\n", 2}, /* a container */
        {v1, "/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us", "150000\n", 3},
        {v1, "/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us", "-1\n", 0},
        {"4:cpuacct,cpu:/a\n", "/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us", "50000\n", 1},
        {"4:cpu:/of/host\n", "/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "100000\n", 1},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fake_disk *d = fake_disk_create(1);
        proc_files_put(d, "/proc/self/cgroup", cases[i].cgroup);
        proc_files_put(d, "/sys/fs/cgroup/c/cpu.max", "5000000 1000\n");
        proc_files_put(d, "/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        proc_files_put(d, "/sys/fs/cgroup/cpu/a/cpu.cfs_period_us", "50000\n");
        proc_files_put(d, cases[i].file, cases[i].quota);
        test_context("case %zu", i);
        uint64_t all = count_cores_in_status();
        uint64_t quota = cases[i].cores;
        EXPECT_UINT(process_cpu_quota(fake_disk_io(d)), quota);
        EXPECT_UINT(host_limits_core_count(fake_disk_io(d)),
                    quota > 0 && quota < all ? quota : all);
        fake_disk_destroy(d);
    }
}

TEST(host_limits, a_percentage_applies_to_the_machine_and_not_to_the_cgroup)
{
    struct fake_disk *d = fake_disk_create(1);
    struct io *io = fake_disk_io(d);
    EXPECT_UINT(host_limits_memory_size(io, 25), 0);
    proc_files_put(d, "/proc/meminfo", "MemTotal: 4000 kB\n");
    EXPECT_UINT(host_limits_memory_size(io, 100), 4096000);
    proc_files_put(d, "/proc/self/cgroup", "0::/\n");
    proc_files_put(d, "/sys/fs/cgroup/memory.max", "2000000\n");
    EXPECT_UINT(host_limits_memory_size(io, 25), 1024000);
    EXPECT_UINT(host_limits_memory_size(io, 50), 2000000);
    fake_disk_destroy(d);
}

TEST(host_limits, a_listener_gets_a_sixth_of_a_low_file_limit)
{
    EXPECT_UINT(host_limits_connections_max(5), 1);
    EXPECT_UINT(host_limits_connections_max(1024), 170);
    EXPECT_UINT(host_limits_connections_max(16384), LIMIT_CONNECTIONS);
    EXPECT_UINT(host_limits_connections_max(UINT64_MAX), LIMIT_CONNECTIONS);
}
