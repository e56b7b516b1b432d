/* SPDX-License-Identifier: Apache-2.0 */
/* The files of the web console. The build generates both tables with embed_files.cmake. */
#ifndef TIDEMARK_NODE_CONSOLE_CONSOLE_FILES_H
#define TIDEMARK_NODE_CONSOLE_CONSOLE_FILES_H

#include <stddef.h>
#include <stdint.h>

struct console_file {
    const char *name; /* a NULL name terminates the array */
    const char *type;
    const char *etag; /* the HTTP ETag, including its quotes */
    const uint8_t *data;
    size_t size;
};

extern const struct console_file console_own_files[];
/* third-party files, from Debian's packages. */
extern const struct console_file console_library_files[];

#endif
