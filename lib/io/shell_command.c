/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes the placeholders of a shell command, spawns it, and polls for its output and exit. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): pipe2, closefrom in posix_spawn */
#endif
#include "io/shell_command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "io/io_posix.h"

enum { OUTPUT_SIZE = 160, POLL_MS = 50, EXIT_OWN_MAX = 125 };

/* --- placeholder expansion --- */

/* 'quote' is the quote that is open at this point of the command, or 0. */
static void put_literal(struct buf *out, const char *text, char quote)
{
    if (quote != 0) {
        buf_put_u8(out, (uint8_t)quote);
    }
    buf_put_u8(out, '\'');
    for (const char *p = text; *p != '\0'; p++) {
        buf_put_bytes(out, *p == '\'' ? bytes_str("'\\''") : bytes_of(p, 1));
    }
    buf_put_u8(out, '\'');
    if (quote != 0) {
        buf_put_u8(out, (uint8_t)quote);
    }
}

/* A word without special characters is not quoted, so it also works inside a nested command. */
static void put_word(struct buf *out, const char *text, char quote)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    if (text[strspn(text, plain)] == '\0') {
        buf_put_bytes(out, bytes_str(text));
    } else {
        put_literal(out, text, quote);
    }
}

void shell_command_expand(const struct shell_command *c, struct buf *out)
{
    char quote = 0;
    for (const char *p = c->text; *p != '\0'; p++) {
        if (p[0] == '%' && (p[1] == 'p' || p[1] == 'f')) {
            put_word(out, *++p == 'p' ? c->path : c->name, quote);
            continue;
        }
        buf_put(out, p, 1);
        if (p[0] == '%' && p[1] == '%') {
            p++;
        } else if (p[0] == '\\' && quote != '\'' && p[1] != '\0' && p[1] != '%') {
            buf_put(out, ++p, 1);
        } else if (*p == quote) {
            quote = 0;
        } else if (quote == 0 && (*p == '\'' || *p == '"')) {
            quote = *p;
        }
    }
    buf_put_u8(out, 0);
}

/* --- the process --- */

struct child {
    pid_t pid;
    int output_fd; /* -1 after EOF */
    char output[OUTPUT_SIZE + 1];
    size_t output_size;
    struct buf *kept; /* if not NULL, receives stdout instead of 'output' */
    size_t kept_size_max;
    bool has_overflowed;
};

/* Returns 0 or an errno. The node ignores some signals, which the command must not inherit. */
static int spawn(char *text, int output_fd, bool hides_errors, pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t all;
    sigset_t none;
    int rv = sigfillset(&all) | sigemptyset(&none);
    rv |= posix_spawn_file_actions_init(&files);
    rv |= posix_spawn_file_actions_adddup2(&files, output_fd, STDOUT_FILENO);
    rv |= hides_errors
              ? posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0)
              : posix_spawn_file_actions_adddup2(&files, output_fd, STDERR_FILENO);
    rv |= posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    rv |= posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    rv |= posix_spawnattr_init(&attributes);
    rv |= posix_spawnattr_setsigdefault(&attributes, &all);
    rv |= posix_spawnattr_setsigmask(&attributes, &none);
    rv |= posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF |
                                                    POSIX_SPAWN_SETSIGMASK);
    CHECK(rv == 0);
    char shell[] = "/bin/sh";
    char option[] = "-c";
    char *const argv[] = {shell, option, text, NULL};
    rv = posix_spawn(pid, shell, &files, &attributes, argv, environ);
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    return rv;
}

static enum err_code start(const struct shell_command *c, struct child *child, struct err *e)
{
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) != 0) {
        return err_set(e, ERR_IO, "could not be started: %s", strerrordesc_np(errno));
    }
    struct buf text = {0};
    if (child->kept != NULL) {
        buf_put(&text, c->text, strlen(c->text) + 1);
    } else {
        shell_command_expand(c, &text);
    }
    int rv = spawn((char *)text.data, fds[1], child->kept != NULL, &child->pid);
    buf_deinit(&text);
    (void)close(fds[1]);
    if (rv != 0) {
        (void)close(fds[0]);
        return err_set(e, ERR_IO, "could not be started: /bin/sh: %s", strerrordesc_np(rv));
    }
    child->output_fd = fds[0];
    return ERR_OK;
}

static void keep_output(struct child *child, uint8_t byte)
{
    if (child->output_size == OUTPUT_SIZE) {
        memmove(child->output, child->output + 1, --child->output_size);
    }
    bool is_space = byte <= ' ';
    child->output[child->output_size++] = (char)(is_space ? ' ' : byte > '~' ? '?' : byte);
}

/* Reads output, waiting up to 'wait_ms'. Returns false if there was none. */
static bool read_output(struct child *child, int wait_ms)
{
    struct pollfd p = {.fd = child->output_fd, .events = POLLIN};
    if (poll(&p, 1, wait_ms) <= 0) {
        return false;
    }
    uint8_t bytes[4096];
    ssize_t got = read(child->output_fd, bytes, sizeof bytes);
    if (child->kept == NULL) {
        for (ssize_t i = got > OUTPUT_SIZE ? got - OUTPUT_SIZE : 0; i < got; i++) {
            keep_output(child, bytes[i]);
        }
    } else if (got > 0 && child->kept->size + (size_t)got > child->kept_size_max) {
        child->has_overflowed = true;
    } else if (got > 0) {
        buf_put(child->kept, bytes, (size_t)got);
    }
    if (got == 0) {
        (void)close(child->output_fd);
        child->output_fd = -1;
    }
    return got > 0;
}

/* Waits for the child to exit. Does not wait for EOF, because a background process may keep the
 * pipe open. */
static enum err_code await(const struct shell_command *c, struct child *child, int *status)
{
    uint64_t started_us = io_monotonic_us(io_posix());
    enum err_code killed = ERR_OK;
    for (;;) {
        pid_t ended = waitpid(child->pid, status, WNOHANG);
        if (ended != 0) {
            return ended < 0 ? ERR_IO : killed;
        }
        bool late =
            c->limit_ms != 0 && (io_monotonic_us(io_posix()) - started_us) / 1000 >= c->limit_ms;
        if (killed == ERR_OK &&
            (late || child->has_overflowed || (c->stop != NULL && atomic_load(c->stop)))) {
            killed = late ? ERR_DEADLINE : ERR_CANCELLED;
        }
        /* The signal is repeated, because posix_spawn() may return before the group exists. */
        if (killed != ERR_OK) {
            (void)kill(-child->pid, SIGKILL);
        }
        (void)read_output(child, child->output_fd < 0 ? 1 : POLL_MS);
    }
}

static enum err_code describe(struct child *child, int status, struct err *e)
{
    while (child->output_size > 0 && child->output[child->output_size - 1] == ' ') {
        child->output_size--;
    }
    child->output[child->output_size] = '\0';
    const char *colon = child->output_size > 0 ? ": " : "";
    if (WIFSIGNALED(status)) {
        return err_set(e, ERR_IO, "was ended by signal %d%s%s", WTERMSIG(status), colon,
                       child->output);
    }
    int exit_code = WEXITSTATUS(status);
    if (exit_code == 0) {
        return ERR_OK;
    }
    return err_set(e, exit_code <= EXIT_OWN_MAX ? ERR_NOT_FOUND : ERR_IO,
                   "failed with exit code %d%s%s", exit_code, colon, child->output);
}

static enum err_code run(const struct shell_command *c, struct child child, struct err *e)
{
    enum { LAST_READS_MAX = 17 }; /* enough reads to drain a full 64 KiB pipe */
    int status = 0;
    enum err_code code = start(c, &child, e);
    if (code != ERR_OK) {
        return code;
    }
    code = await(c, &child, &status);
    for (int i = 0; i < LAST_READS_MAX && read_output(&child, 0); i++) {
    }
    if (child.output_fd >= 0) {
        (void)close(child.output_fd);
    }
    if (child.has_overflowed) {
        return err_set(e, ERR_RANGE, "printed too much");
    }
    if (code == ERR_DEADLINE) {
        return err_set(e, code, "did not end within %" PRIu64 " s", c->limit_ms / 1000);
    }
    if (code != ERR_OK) {
        return err_set(e, code, code == ERR_IO ? "could not be waited for" : "was stopped");
    }
    return describe(&child, status, e);
}

enum err_code shell_command_run(const struct shell_command *c, struct err *e)
{
    return run(c, (struct child){.output_fd = -1}, e);
}

enum err_code shell_command_read(const struct shell_command *c, size_t size_max, struct buf *out,
                                 struct err *e)
{
    return run(
        c, (struct child){.output_fd = -1, .kept = out, .kept_size_max = out->size + size_max}, e);
}
