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

/* Returns the lowest limit of the cgroup at 'path', which ends at a newline, and of its ancestors.
 * In a container, 'path' may be the host's path. Then only the root is found, which is the
 * container's own cgroup. */
static uint64_t least_limit(struct io *io, const char *root, const char *name, const char *path)
{
    uint64_t least = UINT64_MAX;
    struct buf text = {0};
    char at[IO_PATH_MAX];
    (void)snprintf(at, sizeof at, "%.*s", (int)strcspn(path, "\n"), path);
    for (char *end = at + strlen(at); end != NULL; end = strrchr(at, '/')) {
        char file[IO_PATH_MAX];
        *end = '\0';
        (void)snprintf(file, sizeof file, "%s%s/%s", root, at, name);
        /* "max" parses as 0, which means no limit. */
        uint64_t limit = strtoull(read_text(io, file, &text), NULL, 10);
        if (limit > 0 && limit < least) {
            least = limit;
        }
    }
    buf_deinit(&text);
    return least;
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

uint64_t process_memory_size(struct io *io)
{
    static const struct {
        const char *line, *root, *name;
    } kinds[] = {{"0::/", "/sys/fs/cgroup", "memory.max"},
                 {"0::/", "/sys/fs/cgroup", "memory.high"},
                 {":memory:/", "/sys/fs/cgroup/memory", "memory.limit_in_bytes"}};
    struct buf text = {0};
    uint64_t size = size_named(read_text(io, "/proc/meminfo", &text), "MemTotal:");
    const char *groups = read_text(io, "/proc/self/cgroup", &text);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const char *p = strstr(groups, kinds[i].line);
        if (p != NULL) {
            const char *path = p + strlen(kinds[i].line) - 1;
            uint64_t limit = least_limit(io, kinds[i].root, kinds[i].name, path);
            size = limit < size ? limit : size;
        }
    }
    buf_deinit(&text);
    uint64_t space = process_address_space_size(io);
    return space != 0 && usable_size(space) < size ? usable_size(space) : size;
}
