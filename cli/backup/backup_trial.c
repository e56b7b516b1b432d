/* SPDX-License-Identifier: Apache-2.0 */
/* Runs one restore of a rehearsal in tidemarkd, because the client has no storage engine. */
#include <errno.h>
#include <inttypes.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "cli/backup/backup_commands.h"
#include "io/io_posix.h"

extern char **environ;

struct child {
    struct buf output;
    int status; /* as from waitpid() */
};

static void read_output(int fd, struct buf *out)
{
    char piece[LIMIT_KIB];
    for (ssize_t size;
         (size = read(fd, piece, sizeof piece)) != 0 && (size > 0 || errno == EINTR);) {
        buf_put(out, piece, size > 0 && out->size < LIMIT_MIB ? (size_t)size : 0);
    }
}

/* Returns an errno, or 0 once the child has ended. Unlike a shell_command, the child shares our
 * standard error and process group, so that it shows its progress and ends at Ctrl-C. */
static int run_child(struct child *c, const char **words)
{
    int fds[2];
    if (pipe(fds) != 0) {
        return errno;
    }
    pid_t pid = 0;
    posix_spawn_file_actions_t actions;
    int error = posix_spawn_file_actions_init(&actions);
    if (error == 0) {
        error = posix_spawn_file_actions_adddup2(&actions, fds[1], STDOUT_FILENO);
        if (error == 0) {
            error =
                posix_spawnp(&pid, words[0], &actions, NULL, (char **)(uintptr_t)words, environ);
        }
        (void)posix_spawn_file_actions_destroy(&actions);
    }
    (void)close(fds[1]);
    read_output(fds[0], &c->output);
    (void)close(fds[0]);
    while (error == 0 && waitpid(pid, &c->status, 0) < 0) {
        error = errno == EINTR ? 0 : errno;
    }
    return error;
}

/* Prefers the program beside this one, which has the same release. */
static const char *find_server(char path[IO_PATH_MAX])
{
    static const char name[] = "tidemarkd";
    ssize_t size = readlink("/proc/self/exe", path, IO_PATH_MAX - sizeof name);
    path[size > 0 ? size : 0] = 0;
    char *slash = strrchr(path, '/');
    if (slash == NULL) {
        return name;
    }
    memcpy(slash + 1, name, sizeof name);
    return access(path, X_OK) == 0 ? path : name;
}

static enum err_code read_result(const struct child *c, char hash[BACKUP_HASH_SIZE], struct err *e)
{
    static const char label[] = "\nhash ";
    size_t size = strlen(label) + BACKUP_HASH_SIZE;
    if (WIFSIGNALED(c->status)) {
        return err_set(e, ERR_IO,
                       "signal %d has ended tidemarkd; it needs as much memory as a node",
                       WTERMSIG(c->status));
    }
    if (c->status != 0 || c->output.size < size ||
        memcmp(c->output.data + c->output.size - size, label, strlen(label)) != 0) {
        return err_set(e, ERR_CORRUPT, "see the message of tidemarkd above");
    }
    memcpy(hash, c->output.data + c->output.size - BACKUP_HASH_SIZE, BACKUP_HASH_SIZE - 1);
    hash[BACKUP_HASH_SIZE - 1] = '\0';
    return ERR_OK;
}

enum err_code backup_commands_try(struct cli *cli, const char *place, uint64_t until,
                                  char hash[BACKUP_HASH_SIZE], struct err *e)
{
    char program[IO_PATH_MAX];
    char target[sizeof "--target-lsn=18446744073709551615"];
    const char *fixed[] = {find_server(program),
                           "restore",
                           place,
                           flag_text(cli->flags, "rehearse"),
                           "--trial",
                           "--name=rehearsal",
                           "--wal-segment-size=4MiB",
                           flag_switch(cli->flags, "instance-role") ? "--instance-role=true"
                                                                    : "--instance-role=false"};
    size_t count = sizeof fixed / sizeof fixed[0];
    size_t archive_count = until != 0 ? flag_list_count(cli->flags, "archive") : 0;
    const char **words = mem_array(count + (2 * archive_count) + 2, sizeof *words);
    memcpy((void *)words, (void *)fixed, sizeof fixed);
    for (size_t i = 0; i < archive_count; i++) {
        words[count++] = "--archive";
        words[count++] = flag_list_item(cli->flags, "archive", i);
    }
    (void)snprintf(target, sizeof target, "--target-lsn=%" PRIu64, until);
    words[count] = until != 0 ? target : NULL;
    struct child child = {.status = 0};
    int error = run_child(&child, words);
    enum err_code code = error == 0
                             ? read_result(&child, hash, e)
                             : err_set(e, ERR_IO, "cannot run %s: %s; install it beside tidemark",
                                       words[0], strerror(error));
    buf_deinit(&child.output);
    mem_free((void *)words);
    return code == ERR_OK
               ? ERR_OK
               : err_wrap(e, "cannot restore %s%s", place, until != 0 ? " with the archive" : "");
}
