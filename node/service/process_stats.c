/* SPDX-License-Identifier: Apache-2.0 */
/* Parses /proc and the cgroup files for the CPU time, memory usage and limits of this process. */
#include "node/service/process_stats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"

enum {
    TEXT_SIZE_MAX = 8 * 1024,
    TICK_US = 10 * 1000, /* USER_HZ is 100 for all programs */
    /* Field numbers in /proc/self/stat, counted after the process name, which may contain spaces.
     * The process state is field 0. */
    FIELD_UTIME = 11,
    FIELD_STIME = 12,
    FIELD_VSIZE = 20,
    FIELD_RSS = 21,
};

void process_stats_take_stat(struct process_stats *f, const char *text)
{
    const char *p = strrchr(text, ')');
    uint64_t fields[FIELD_RSS + 1] = {0};
    if (p == NULL) {
        return;
    }
    for (size_t i = 0; i <= FIELD_RSS; i++) {
        p = strchr(p, ' ');
        if (p == NULL) {
            return;
        }
        p++;
        fields[i] = strtoull(p, NULL, 10);
    }
    f->cpu_us = (fields[FIELD_UTIME] + fields[FIELD_STIME]) * TICK_US;
    f->virtual_size = fields[FIELD_VSIZE];
    f->resident_size = fields[FIELD_RSS] * (uint64_t)sysconf(_SC_PAGESIZE);
}

void process_stats_take_limits(struct process_stats *f, const char *text)
{
    static const char name[] = "Max open files";
    const char *p = strstr(text, name);
    if (p != NULL) {
        f->files_max = strtoull(p + sizeof name - 1, NULL, 10);
    }
}

/* Returns the content of a small file, or "" if it cannot be read. */
static const char *read_text(struct io *io, const char *path, struct buf *text)
{
    buf_reset(text);
    bool read = io_read_file(io, path, TEXT_SIZE_MAX, text, NULL) == ERR_OK;
    buf_put_u8(text, 0);
    return read ? (const char *)text->data : "";
}

struct process_stats process_stats_read(struct io *io)
{
    struct process_stats f = {0};
    struct buf text = {0};
    struct io_name *names = NULL;
    size_t count = 0;
    process_stats_take_stat(&f, read_text(io, "/proc/self/stat", &text));
    process_stats_take_limits(&f, read_text(io, "/proc/self/limits", &text));
    buf_deinit(&text);
    if (io_list(io, "/proc/self/fd", &names, &count, NULL) == ERR_OK) {
        f.files = count;
        mem_free(names);
    }
    return f;
}

/* The bytes in a line such as "MemTotal: 4 kB". */
static uint64_t size_named(const char *text, const char *name)
{
    const char *p = strstr(text, name);
    return p == NULL ? 0 : strtoull(p + strlen(name), NULL, 10) * LIMIT_KIB;
}

struct process_memory process_memory_read(struct io *io)
{
    struct buf text = {0};
    const char *status = read_text(io, "/proc/self/status", &text);
    struct process_memory m = {.own_size = size_named(status, "RssAnon:")};
    m.available_size = size_named(read_text(io, "/proc/meminfo", &text), "MemAvailable:");
    buf_deinit(&text);
    return m;
}

/* A limit that cgroups can have. */
struct cgroup_limit {
    const char *line; /* the text before the cgroup's path in /proc/self/cgroup, with the slash */
    const char *root, *name;
    /* For a CPU quota, the file that ends with its period. The limit is their quotient. */
    const char *period_name;
    const char *key; /* the text before the limit, in a file of several lines; NULL: none */
};

/* Returns the limit of the one cgroup at 'path', or 0 if it has none. */
static uint64_t read_limit(struct io *io, const struct cgroup_limit *kind, const char *path)
{
    struct buf text = {0};
    char file[IO_PATH_MAX];
    (void)snprintf(file, sizeof file, "%s%s/%s", kind->root, path, kind->name);
    /* "max" and "-1" mean no limit. */
    const char *key = kind->key != NULL ? kind->key : "";
    const char *found = strstr(read_text(io, file, &text), key);
    long long number = found != NULL ? strtoll(found + strlen(key), NULL, 10) : 0;
    uint64_t limit = number > 0 ? (uint64_t)number : 0;
    if (limit > 0 && kind->period_name != NULL) {
        (void)snprintf(file, sizeof file, "%s%s/%s", kind->root, path, kind->period_name);
        const char *words = read_text(io, file, &text);
        const char *last = strrchr(words, ' ');
        uint64_t period = strtoull(last != NULL ? last : words, NULL, 10);
        limit = period > 0 ? ((limit - 1) / period) + 1 : 0;
    }
    buf_deinit(&text);
    return limit;
}

/* Returns the lowest of these limits in the process's cgroups and their ancestors, or UINT64_MAX.
 * In a container, a cgroup's path may be the host's. Then only the root is found, which is the
 * container's own cgroup. */
static uint64_t least_limit(struct io *io, const struct cgroup_limit *kinds, size_t count)
{
    uint64_t least = UINT64_MAX;
    struct buf text = {0};
    const char *groups = read_text(io, "/proc/self/cgroup", &text);
    for (size_t i = 0; i < count; i++) {
        const char *line = strstr(groups, kinds[i].line);
        if (line == NULL) {
            continue;
        }
        const char *path = line + strlen(kinds[i].line) - 1;
        char at[IO_PATH_MAX];
        (void)snprintf(at, sizeof at, "%.*s", (int)strcspn(path, "\n"), path);
        for (char *end = at + strlen(at); end != NULL; end = strrchr(at, '/')) {
            *end = '\0';
            uint64_t limit = read_limit(io, &kinds[i], at);
            least = limit > 0 && limit < least ? limit : least;
        }
    }
    buf_deinit(&text);
    return least;
}

uint64_t process_cpu_quota(struct io *io)
{
    static const struct cgroup_limit kinds[] = {
        {"0::/", "/sys/fs/cgroup", "cpu.max", "cpu.max", NULL},
        {":cpu:/", "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", "cpu.cfs_period_us", NULL},
        {":cpu,cpuacct:/", "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", "cpu.cfs_period_us", NULL},
        {":cpuacct,cpu:/", "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", "cpu.cfs_period_us", NULL},
    };
    uint64_t quota = least_limit(io, kinds, sizeof kinds / sizeof kinds[0]);
    return quota == UINT64_MAX ? 0 : quota;
}

uint64_t process_address_space_size(struct io *io)
{
    static const char *const names[] = {"Max address space", "Max data size"};
    struct buf text = {0};
    const char *limits = read_text(io, "/proc/self/limits", &text);
    uint64_t least = 0;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *p = strstr(limits, names[i]);
        /* "unlimited" parses as 0. */
        uint64_t limit = p == NULL ? 0 : strtoull(p + strlen(names[i]), NULL, 10);
        if (limit > 0 && (least == 0 || limit < least)) {
            least = limit;
        }
    }
    buf_deinit(&text);
    return least;
}

/* Estimates the memory that fits into an address space. Code and thread stacks take a fixed share.
 * Of the rest only half is counted, because blocks that are partly used or freed take address space
 * too. */
static uint64_t usable_size(uint64_t address_space_size)
{
    enum { FIXED_SIZE = PROCESS_ADDRESS_SPACE_SIZE_MIN / 2 };
    return address_space_size > FIXED_SIZE + 2 ? (address_space_size - FIXED_SIZE) / 2 : 1;
}

uint64_t process_machine_memory_size(struct io *io)
{
    struct buf text = {0};
    uint64_t size = size_named(read_text(io, "/proc/meminfo", &text), "MemTotal:");
    buf_deinit(&text);
    return size;
}

uint64_t process_memory_size(struct io *io)
{
    static const struct cgroup_limit kinds[] = {
        {"0::/", "/sys/fs/cgroup", "memory.max", NULL, NULL},
        {"0::/", "/sys/fs/cgroup", "memory.high", NULL, NULL},
        {":memory:/", "/sys/fs/cgroup/memory", "memory.limit_in_bytes", NULL, NULL},
        /* A container sees the limits of its ancestors only here. */
        {":memory:/", "/sys/fs/cgroup/memory", "memory.stat", NULL, "hierarchical_memory_limit "},
    };
    uint64_t size = process_machine_memory_size(io);
    uint64_t limit = least_limit(io, kinds, sizeof kinds / sizeof kinds[0]);
    size = limit < size ? limit : size;
    uint64_t space = process_address_space_size(io);
    return space != 0 && usable_size(space) < size ? usable_size(space) : size;
}
