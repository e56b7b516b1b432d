/* SPDX-License-Identifier: Apache-2.0 */
/* Creates temporary files without a name, and checks the disk space for them. */
#include "io/unlinked_file.h"

#include <inttypes.h>

enum err_code unlinked_file_create(struct io *io, const char *dir, const char *name,
                                   struct file **out, struct err *e)
{
    char path[IO_PATH_MAX];
    *out = NULL;
    enum err_code code = io_mkdir(io, dir, e);
    if (code == ERR_OK || code == ERR_EXISTS) {
        code = io_join(path, dir, name, e);
    }
    if (code == ERR_OK) {
        code = io_open(io, path, IO_WRITE | IO_CREATE | IO_EXCL, out, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    code = io_unlink(io, path, e);
    if (code != ERR_OK) {
        file_close(*out);
        *out = NULL;
    }
    return code;
}

enum err_code unlinked_file_check_space(struct io *io, const char *dir, uint64_t size,
                                        uint64_t reserve, struct err *e)
{
    uint64_t free_size = 0;
    enum err_code code = io_space(io, dir, &free_size, e);
    if (code == ERR_OK && free_size < reserve + size) {
        return err_set(e, ERR_NO_SPACE,
                       "%s has %" PRIu64 " bytes free, and %" PRIu64 " are reserved for the log",
                       dir, free_size, reserve);
    }
    return code;
}
