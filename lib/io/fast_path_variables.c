/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the two variables, and appends to the file of used paths. */
#include "io/fast_path_variables.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fast_path.h"

static const char off_variable[] = "TIDEMARK_TEST_FAST_PATHS_OFF";
static const char used_variable[] = "TIDEMARK_TEST_FAST_PATHS_USED";

static int used_fd = -1; /* open until the process ends */

static void append_used(const char *name)
{
    if (dprintf(used_fd, "%s\n", name) < 0) {
        perror(used_variable);
    }
}

enum err_code fast_path_variables_load(struct err *e)
{
    const char *off = getenv(off_variable);
    const char *used = getenv(used_variable);
    if (off == NULL && used == NULL) {
        return ERR_OK;
    }
    if (used != NULL) {
        int fd = open(used, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        if (fd < 0) {
            return err_set(e, ERR_IO, "%s: cannot open %s: %s", used_variable, used,
                           strerror(errno));
        }
        if (used_fd >= 0) {
            (void)close(used_fd);
        }
        used_fd = fd;
    }
    if (fast_path_configure(off != NULL ? off : "", used != NULL ? append_used : NULL, e) !=
        ERR_OK) {
        return err_wrap(e, "%s", off_variable);
    }
    return ERR_OK;
}
