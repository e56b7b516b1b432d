/* SPDX-License-Identifier: Apache-2.0 */
/* Removes a directory tree without recursion. */
#include "io/dir_tree.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"

/* Removes the files of a folder, up to its first subfolder. 'inner' gets that subfolder, or "". */
static enum err_code remove_files(struct io *io, const char *dir, char inner[IO_PATH_MAX],
                                  struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = io_list(io, dir, &names, &count, e);
    inner[0] = '\0';
    for (size_t i = 0; code == ERR_OK && i < count && inner[0] == '\0'; i++) {
        code = io_join(inner, dir, names[i].name, e);
        if (code != ERR_OK) {
            break;
        }
        /* Unlinking comes first, so that a symbolic link is removed and not followed. */
        code = io_unlink(io, inner, e);
        if (code == ERR_OK) {
            inner[0] = '\0';
        } else if (names[i].is_dir && code != ERR_PERMISSION) {
            code = ERR_OK;
        }
    }
    mem_free(names);
    return code;
}

enum err_code dir_tree_remove(struct io *io, const char *root, struct err *e)
{
    char dir[IO_PATH_MAX];
    char inner[IO_PATH_MAX];
    enum err_code code = io_unlink(io, root, e);
    if (code == ERR_OK || code == ERR_NOT_FOUND || code == ERR_PERMISSION) {
        return code == ERR_PERMISSION ? code : ERR_OK;
    }
    (void)snprintf(dir, sizeof dir, "%s", root);
    for (;;) {
        code = remove_files(io, dir, inner, e);
        bool is_empty = inner[0] == '\0';
        if (code == ERR_OK && is_empty) {
            code = io_rmdir(io, dir, e);
        }
        if (code != ERR_OK || (is_empty && strcmp(dir, root) == 0)) {
            return code;
        }
        (void)snprintf(dir, sizeof dir, "%s", is_empty ? root : inner);
    }
}
