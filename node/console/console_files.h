/* SPDX-License-Identifier: Apache-2.0 */
/* The files of the web console. The build generates both tables with embed_files.cmake. */
#ifndef TIDEMARK_NODE_CONSOLE_CONSOLE_FILES_H
#define TIDEMARK_NODE_CONSOLE_CONSOLE_FILES_H

#include <stddef.h>
#include <stdint.h>

struct console_file {
    const char *name; /* NULL ends a table */
    const char *type;
    const char *etag; /* in its quotes */
    const uint8_t *data;
    size_t size;
};

extern const struct console_file console_own_files[];
extern const struct console_file console_library_files[]; /* from Debian's packages */

#endif
