/* SPDX-License-Identifier: Apache-2.0 */
/* Extracts and validates the single line of a password or token file. */
#include "io/secret_file.h"

#include <string.h>

#include "base/utf8.h"

enum { FILE_SIZE_MAX = 4 * SECRET_FILE_SIZE_MAX };

/* Strips trailing blank lines, but keeps the trailing spaces of the secret's own line. */
static size_t size_without_blank_lines(struct bytes text)
{
    size_t size = text.size;
    for (size_t i = text.size; i > 0; i--) {
        uint8_t c = text.data[i - 1];
        if (c == '\n' || c == '\r') {
            size = i - 1;
        } else if (c != ' ' && c != '\t') {
            break;
        }
    }
    return size;
}

enum err_code secret_file_parse(struct bytes content, char dst[SECRET_FILE_SIZE_MAX + 1],
                                struct err *e)
{
    struct bytes line = content;
    (void)utf8_take_mark(&line);
    line.size = size_without_blank_lines(line);
    if (line.size == 0) {
        return err_set(e, ERR_INVALID, "it is empty");
    }
    if (bytes_has(line, 0) || !utf8_is_valid(line)) {
        return err_set(e, ERR_INVALID, "it is not UTF-8 text; save it as UTF-8");
    }
    if (bytes_has(line, '\n') || bytes_has(line, '\r')) {
        return err_set(e, ERR_INVALID, "it has more than one line; keep only the secret in it");
    }
    if (line.size > SECRET_FILE_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "it is longer than %d bytes", SECRET_FILE_SIZE_MAX);
    }
    memcpy(dst, line.data, line.size);
    dst[line.size] = '\0';
    return ERR_OK;
}

enum err_code secret_file_read(struct io *io, const char *path, char dst[SECRET_FILE_SIZE_MAX + 1],
                               struct err *e)
{
    struct buf content = {0};
    enum err_code code = io_read_file(io, path, FILE_SIZE_MAX, &content, e);
    if (code == ERR_OK && secret_file_parse(buf_bytes(&content), dst, e) != ERR_OK) {
        code = ERR_INVALID;
        (void)err_wrap(e, "%s", path);
    }
    buf_deinit(&content);
    return code;
}
