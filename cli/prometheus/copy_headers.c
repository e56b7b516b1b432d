/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that a user's header is one line of HTTP. */
#include "cli/prometheus/copy_headers.h"

#include <ctype.h>

#include "io/io_posix.h"

enum { FILE_SIZE_MAX = 16 * 1024 };

static enum err_code add_line(struct buf *headers, struct bytes line, struct err *e)
{
    size_t colon = 0;
    while (line.size > 0 && isspace(line.data[line.size - 1])) {
        line.size--;
    }
    while (colon < line.size && line.data[colon] > ' ' && line.data[colon] != ':') {
        colon++;
    }
    bool is_fine = colon > 0 && colon + 1 < line.size && line.data[colon] == ':';
    for (size_t i = 0; is_fine && i < line.size; i++) {
        is_fine = !iscntrl(line.data[i]);
    }
    if (!is_fine) {
        return err_set(e, ERR_INVALID, "a header must be one line of the form 'NAME: VALUE'");
    }
    buf_put_bytes(headers, line);
    buf_put_u8(headers, 0);
    return ERR_OK;
}

enum err_code copy_headers_add(struct buf *headers, const char *argument, struct err *e)
{
    if (argument[0] != '@') {
        return add_line(headers, bytes_str(argument), e);
    }
    struct buf content = {0};
    enum err_code code = io_read_file(io_posix(), argument + 1, FILE_SIZE_MAX, &content, e);
    if (code == ERR_OK) {
        code = add_line(headers, buf_bytes(&content), e);
    }
    buf_deinit(&content);
    return code;
}
