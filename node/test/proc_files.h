/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the files of /proc and /sys on a fake disk. */
#ifndef TIDEMARK_NODE_TEST_PROC_FILES_H
#define TIDEMARK_NODE_TEST_PROC_FILES_H

#include <stdio.h>
#include <string.h>

#include "testkit/fake_disk.h"
#include "testkit/test.h"

/* Also creates the file's directories. */
static inline void proc_files_put(struct fake_disk *d, const char *path, const char *text)
{
    struct io *io = fake_disk_io(d);
    char dir[IO_PATH_MAX];
    for (const char *p = strchr(path + 1, '/'); p != NULL; p = strchr(p + 1, '/')) {
        (void)snprintf(dir, sizeof dir, "%.*s", (int)(p - path), path);
        bool exists = false;
        REQUIRE_OK(io_exists(io, dir, &exists, NULL));
        if (!exists) {
            REQUIRE_OK(io_mkdir(io, dir, NULL));
        }
    }
    struct file *file;
    struct bytes part = bytes_str(text);
    REQUIRE_OK(io_open(io, path, IO_WRITE | IO_CREATE, &file, NULL));
    REQUIRE_OK(file_write_at(file, 0, &part, 1, NULL));
    file_close(file);
}

#endif
