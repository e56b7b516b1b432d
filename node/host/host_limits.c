/* SPDX-License-Identifier: Apache-2.0 */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): sched_getaffinity() */
#define _GNU_SOURCE
#include "node/host/host_limits.h"

#include <inttypes.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/limits.h"
#include "node/service/process_stats.h"

enum {
    FILES_WANTED = 16384,
    /* There are four client listeners: gRPC, HTTP, SQL and Thanos. SQL accepts an eighth more than
     * its limit. */
    LISTENER_SHARE = 6,
};

/* libuv 1.49 and 1.50 would scale this by the cgroup's CPU weight, which limits nothing. */
static size_t count_allowed_cores(void)
{
    cpu_set_t allowed; /* too small on a machine with more than 1,024 cores */
    long count = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                     ? CPU_COUNT(&allowed)
                     : sysconf(_SC_NPROCESSORS_ONLN);
    return count > 0 ? (size_t)count : 1;
}

size_t host_limits_core_count(struct io *io)
{
    size_t count = count_allowed_cores();
    uint64_t quota = process_cpu_quota(io);
    return quota > 0 && quota < count ? (size_t)quota : count;
}

uint64_t host_limits_memory_size(struct io *io, uint64_t percent)
{
    CHECK(percent > 0);
    CHECK(percent <= 100);
    uint64_t usable = process_memory_size(io);
    uint64_t share = process_machine_memory_size(io) * percent / 100;
    return share < usable ? share : usable;
}

static struct rlimit read_file_limit(void)
{
    struct rlimit limit;
    int rv = getrlimit(RLIMIT_NOFILE, &limit);
    CHECK(rv == 0);
    return limit;
}

void host_limits_raise_files(const struct log *log)
{
    struct rlimit limit = read_file_limit();
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit); /* on failure, run with the current limit */
    uint64_t files_max = host_limits_files_max();
    if (files_max < FILES_WANTED) {
        log_warn(log, "node", "file-limit-low",
                 "files=%" PRIu64 " connections_per_port=%zu remedy=\"allow %d open files, with "
                 "ulimit -n or LimitNOFILE\"",
                 files_max, host_limits_connections_max(files_max), FILES_WANTED);
    }
}

uint64_t host_limits_files_max(void)
{
    return read_file_limit().rlim_cur;
}

size_t host_limits_connections_max(uint64_t files_max)
{
    uint64_t share = files_max / LISTENER_SHARE;
    if (share == 0) {
        return 1;
    }
    return share < LIMIT_CONNECTIONS ? (size_t)share : LIMIT_CONNECTIONS;
}
