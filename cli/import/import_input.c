/* SPDX-License-Identifier: Apache-2.0 */
/* Opens, polls and reads the input of an import: a file, a pipe or standard input. */
#include "cli/import/import_input.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum err_code import_input_open(struct import_input *in, const char *path, struct err *e)
{
    in->ended = false;
    in->fd = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (in->fd < 0 || fstat(in->fd, &st) != 0) {
        return err_set(e, ERR_IO, "%s: %s", path, strerror(errno));
    }
    if (S_ISDIR(st.st_mode)) {
        return err_set(e, ERR_IO, "%s: is a directory", path);
    }
    in->regular = S_ISREG(st.st_mode);
    in->size = in->regular ? (uint64_t)st.st_size : 0;
    return ERR_OK;
}

void import_input_close(struct import_input *in)
{
    if (in->fd > STDIN_FILENO) {
        (void)close(in->fd);
    }
    in->fd = -1;
}

bool import_input_is_ready(const struct import_input *in, int wait_ms)
{
    struct pollfd p = {.fd = in->fd, .events = POLLIN};
    return in->regular || poll(&p, 1, wait_ms) != 0;
}

enum err_code import_input_read(struct import_input *in, struct bytes *piece, struct err *e)
{
    ssize_t got = -1;
    do {
        got = read(in->fd, in->piece, sizeof in->piece);
    } while (got < 0 && errno == EINTR);
    if (got < 0) {
        return err_set(e, ERR_IO, "cannot read the file: %s", strerror(errno));
    }
    in->ended = got == 0;
    *piece = bytes_of(in->piece, (size_t)got);
    return ERR_OK;
}
