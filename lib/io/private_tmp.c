/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the mount of a path, and whether systemd made that mount for PrivateTmp. */
#include "io/private_tmp.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "io/io_posix.h"
#include "io/object_url.h"

enum { MOUNTS_SIZE_MAX = 16 * LIMIT_MIB, LINE_SIZE = 2048 };

/* The kernel writes a space in a mount point as \040. */
static bool is_below(const char *path, const char *mount_point)
{
    for (const char *at = mount_point; *at != '\0'; path++) {
        bool is_space = strncmp(at, "\\040", 4) == 0;
        if (*path != (is_space ? ' ' : *at)) {
            return false;
        }
        at += is_space ? 4 : 1;
    }
    return *path == '\0' || *path == '/';
}

bool private_tmp_contains(struct bytes mounts, const char *path)
{
    bool is_private = false;
    size_t longest = 0;
    for (size_t at = 0; at < mounts.size;) {
        const uint8_t *end = memchr(mounts.data + at, '\n', mounts.size - at);
        size_t size = (end != NULL ? (size_t)(end - mounts.data) : mounts.size) - at;
        char line[LINE_SIZE] = "";
        memcpy(line, mounts.data + at, size < sizeof line ? size : sizeof line - 1);
        at += size + 1;
        char *rest = line;
        for (unsigned i = 0; i < 3; i++) {
            (void)strsep(&rest, " "); /* the ids of the mount, its parent and its device */
        }
        const char *source = strsep(&rest, " ");
        const char *mount_point = strsep(&rest, " ");
        /* The deepest mount wins. Among mounts on the same directory, the last one wins. */
        if (source != NULL && mount_point != NULL && is_below(path, mount_point) &&
            strlen(mount_point) >= longest) {
            longest = strlen(mount_point);
            is_private = strstr(source, "/systemd-private-") != NULL;
        }
    }
    return is_private;
}

/* The canonical name of 'path', or of its nearest parent that exists. */
static bool resolve(const char *path, char resolved[PATH_MAX])
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    for (char *name = copy; realpath(name, resolved) == NULL; name = dirname(name)) {
        if (strcmp(name, ".") == 0 || strspn(name, "/") == strlen(name)) {
            return false;
        }
    }
    return true;
}

enum err_code private_tmp_refuse(const char *path, struct err *e)
{
    char resolved[PATH_MAX];
    struct buf mounts = {0};
    bool is_private = path[0] != '\0' && !object_url_is(path) && resolve(path, resolved) &&
                      io_read_file(io_posix(), "/proc/self/mountinfo", MOUNTS_SIZE_MAX, &mounts,
                                   NULL) == ERR_OK &&
                      private_tmp_contains(buf_bytes(&mounts), resolved);
    buf_deinit(&mounts);
    if (is_private) {
        return err_set(e, ERR_INVALID,
                       "systemd deletes %s when this service stops, because of PrivateTmp; "
                       "choose a directory outside /tmp and /var/tmp",
                       path);
    }
    return ERR_OK;
}
