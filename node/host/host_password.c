/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the first admin's password, and generates it for a new standalone node. */
#include "node/host/host_password.h"

#include <stdio.h>

#include "base/text/quote.h"
#include "io/secret_file.h"
#include "node/access/user_report.h"

enum { RANDOM_SIZE = 16 };

static enum err_code read_verifier(struct io *io, const char *path, struct scram_verifier *out,
                                   struct err *e)
{
    char password[SECRET_FILE_SIZE_MAX + 1];
    enum err_code code = secret_file_read(io, path, password, e);
    if (code == ERR_OK) {
        code = scram_verifier_make(bytes_str(password), out, e);
    }
    secret_wipe(password, sizeof password);
    return code;
}

/* A directory that cannot be read counts as used. The node then fails to open it. */
static bool is_new(struct io *io, const char *data_dir)
{
    static const char *const names[] = {"control.0", "control.1"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[IO_PATH_MAX];
        bool exists = false;
        if (io_join(path, data_dir, names[i], NULL) != ERR_OK ||
            io_exists(io, path, &exists, NULL) != ERR_OK || exists) {
            return false;
        }
    }
    return true;
}

static enum err_code generate(struct io *io, const char *path, struct err *e)
{
    const char *slash = strrchr(path, '/');
    char dir[IO_PATH_MAX] = ".";
    if (slash != NULL) {
        (void)snprintf(dir, sizeof dir, "%.*s", slash == path ? 1 : (int)(slash - path), path);
    }
    uint8_t random[RANDOM_SIZE];
    struct buf line = {0};
    secret_random(random, sizeof random);
    /* Hexadecimal digits need no escapes in a URL or a shell. */
    quote_put_hex(&line, "", bytes_of(random, sizeof random));
    buf_put_u8(&line, '\n');
    enum err_code code =
        io_replace_file(io, dir, slash != NULL ? slash + 1 : path, buf_bytes(&line), e);
    secret_wipe(random, sizeof random);
    secret_wipe(line.data, line.size);
    buf_deinit(&line);
    return code;
}

static enum err_code find_generated(const struct config *c, struct io *io, const struct log *log,
                                    bool *found, struct err *e)
{
    const char *path = c->generated_password_file;
    enum err_code code = io_exists(io, path, found, e);
    if (code != ERR_OK || *found || !is_new(io, c->data_dir)) {
        return code;
    }
    code = generate(io, path, e);
    if (code == ERR_OK) {
        *found = true;
        log_info(log, "node", "password-generated", "user=admin file=%s", path);
    }
    return code;
}

enum err_code host_password_find(const struct config *c, struct io *io, const struct log *log,
                                 bool *found, struct scram_verifier *out, struct err *e)
{
    *found = c->admin_password_file[0] != '\0';
    if (*found) {
        return read_verifier(io, c->admin_password_file, out, e) == ERR_OK
                   ? ERR_OK
                   : err_wrap(e, "--admin-password-file");
    }
    if (c->generated_password_file[0] == '\0' || c->cluster || c->insecure ||
        user_report_is_stored(io, c->data_dir)) {
        return ERR_OK;
    }
    enum err_code code = find_generated(c, io, log, found, e);
    if (code == ERR_OK && *found) {
        code = read_verifier(io, c->generated_password_file, out, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "--generated-password-file");
}
