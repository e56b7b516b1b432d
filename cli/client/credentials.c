/* SPDX-License-Identifier: Apache-2.0 */
/* Loads the client's password or token from a file, the environment or a prompt, and builds the
 * authorization header. */
#include "cli/client/credentials.h"

#include <signal.h>
#include <stdio.h>
#include <termios.h>
#include <unistd.h>

#include "base/secret.h"
#include "io/io_posix.h"

static void ignore_signal(int number)
{
    (void)number;
}

enum err_code credentials_prompt(const char *prompt, char dst[SECRET_FILE_SIZE_MAX + 1],
                                 struct err *e)
{
    struct termios before;
    if (tcgetattr(STDIN_FILENO, &before) != 0) {
        return err_set(e, ERR_INVALID, "standard input is not a terminal");
    }
    struct termios silent = before;
    silent.c_lflag &= ~(tcflag_t)ECHO;
    /* Ctrl-C ends only the read, so that the terminal gets its echo back. */
    struct sigaction interrupt = {.sa_handler = ignore_signal};
    struct sigaction usual;
    (void)sigaction(SIGINT, &interrupt, &usual);
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &silent);
    (void)fprintf(stderr, "%s: ", prompt);
    char line[SECRET_FILE_SIZE_MAX + 3];
    bool typed = fgets(line, sizeof line, stdin) != NULL;
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
    (void)sigaction(SIGINT, &usual, NULL);
    (void)fputc('\n', stderr);
    if (!typed) {
        return err_set(e, ERR_CANCELLED, "no password was typed");
    }
    return secret_file_parse(bytes_str(line), dst, e) == ERR_OK ? ERR_OK
                                                                : err_wrap(e, "the password");
}

static enum err_code load_token(const struct credentials_source *s, struct credentials *out,
                                struct err *e)
{
    enum err_code code = s->token_file != NULL
                             ? secret_file_read(io_posix(), s->token_file, out->token, e)
                             : secret_file_parse(bytes_str(s->token), out->token, e);
    if (code != ERR_OK) {
        return err_wrap(e, "cannot read the token");
    }
    /* Trim the blanks that copy and paste may leave. Unlike a password, a token contains none. */
    const char *start = out->token + strspn(out->token, " \t");
    size_t size = 0;
    while (start[size] > ' ' && start[size] <= '~') {
        size++;
    }
    if (size == 0 || start[size + strspn(start + size, " \t")] != '\0') {
        return err_set(e, ERR_INVALID,
                       "cannot read the token: it must be one word, as 'tidemark token create' "
                       "prints it");
    }
    memmove(out->token, start, size);
    out->token[size] = '\0';
    (void)snprintf(out->authorization, sizeof out->authorization, "Bearer %s", out->token);
    return ERR_OK;
}

static enum err_code load_password(const struct credentials_source *s, struct credentials *out,
                                   struct err *e)
{
    if (s->password_file != NULL) {
        return secret_file_read(io_posix(), s->password_file, out->password, e);
    }
    if (s->password != NULL) {
        return secret_file_parse(bytes_str(s->password), out->password, e);
    }
    if (!s->may_prompt) {
        return err_set(e, ERR_INVALID, "give --password-file or set TIDEMARK_PASSWORD");
    }
    char prompt[sizeof out->user + 32];
    (void)snprintf(prompt, sizeof prompt, "Password for %s", out->user);
    return credentials_prompt(prompt, out->password, e);
}

static enum err_code load_user(const struct credentials_source *s, struct credentials *out,
                               struct err *e)
{
    if (s->user[0] == '\0' || strlen(s->user) >= sizeof out->user || strchr(s->user, ':') != NULL) {
        return err_set(e, ERR_INVALID, "--user: a name has 1 to %d bytes and no colon",
                       LIMIT_NAME_SIZE_MAX);
    }
    (void)snprintf(out->user, sizeof out->user, "%s", s->user);
    if (load_password(s, out, e) != ERR_OK) {
        return err_wrap(e, "cannot read the password of %s", out->user);
    }
    struct buf pair = {0};
    struct buf encoded = {0};
    buf_printf(&pair, "%s:%s", out->user, out->password);
    secret_put_base64(&encoded, buf_bytes(&pair));
    (void)snprintf(out->authorization, sizeof out->authorization, "Basic %.*s", (int)encoded.size,
                   (const char *)encoded.data);
    buf_deinit(&pair);
    buf_deinit(&encoded);
    return ERR_OK;
}

enum err_code credentials_load(const struct credentials_source *source, struct credentials *out,
                               struct err *e)
{
    bool has_token = source->token_file != NULL || source->token != NULL;
    bool has_password = source->password_file != NULL || source->password != NULL;
    *out = (struct credentials){0};
    if (has_token && has_password) {
        return err_set(e, ERR_INVALID, "both a password and a token are given; give one of them");
    }
    if (has_token) {
        return load_token(source, out, e);
    }
    if (source->user != NULL) {
        return load_user(source, out, e);
    }
    return has_password ? err_set(e, ERR_INVALID, "a password is given without --user") : ERR_OK;
}
