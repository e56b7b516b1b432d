/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves untrusted paths one component at a time with openat(), or passes them to an object
 * store. */
#include "io/confined_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "io/io_posix_parts.h"
#include "io/object_file.h"

enum { FILE_MODE = 0666, DIR_MODE = 0777, DIR_FLAGS = O_RDONLY | O_DIRECTORY | O_CLOEXEC };

/* The last component of a path, with a descriptor of its parent directory. */
struct place {
    struct confined_dir dir;
    int parent; /* directory descriptor; -1 if not open */
    char name[IO_NAME_MAX + 1];
    char shown[IO_PATH_MAX]; /* the full path, for messages */
};

static void leave(struct place *p)
{
    if (p->parent >= 0) {
        (void)close(p->parent);
    }
    p->parent = -1;
}

static enum err_code open_name(const struct place *p, int flags, int *fd, struct err *e)
{
    /* Without O_NONBLOCK, opening a named pipe would wait for a writer. */
    flags |= O_CLOEXEC | O_NONBLOCK | O_NOCTTY | (p->dir.follows_links ? 0 : O_NOFOLLOW);
    *fd = openat(p->parent, p->name, flags, FILE_MODE);
    if (*fd >= 0) {
        return ERR_OK;
    }
    bool no_directory = errno == ENOTDIR;
    enum err_code code = io_posix_fail(e, p->shown, "open");
    struct stat status;
    if (!p->dir.follows_links && fstatat(p->parent, p->name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISLNK(status.st_mode)) {
        return err_set(e, ERR_PERMISSION, "%s: \"%s\" is a symbolic link, which is not followed",
                       p->shown, p->name);
    }
    return no_directory
               ? err_set(e, ERR_INVALID, "%s: \"%s\" is not a directory", p->shown, p->name)
               : code;
}

static enum err_code sync_descriptor(int fd, const char *shown, struct err *e)
{
    /* Some file systems cannot sync a directory. */
    return fsync(fd) == 0 || errno == EINVAL ? ERR_OK : io_posix_fail(e, shown, "fsync");
}

/* Opens the directory p->name as the new p->parent. With 'makes', creates it if it is missing. */
static enum err_code descend(struct place *p, bool makes, struct err *e)
{
    CHECK(p->parent >= 0);
    int fd = -1;
    enum err_code code = ERR_OK;
    struct stat status;
    if (makes && fstatat(p->parent, p->name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        code = mkdirat(p->parent, p->name, DIR_MODE) == 0 || errno == EEXIST
                   ? sync_descriptor(p->parent, p->shown, e)
                   : io_posix_fail(e, p->shown, "mkdir");
    }
    if (code == ERR_OK) {
        code = open_name(p, DIR_FLAGS, &fd, e);
    }
    leave(p);
    p->parent = fd;
    return code;
}

static enum err_code walk(struct place *p, const char *path, bool makes, struct err *e)
{
    enum err_code code = ERR_OK;
    (void)snprintf(p->name, sizeof p->name, ".");
    for (path += strspn(path, "/"); *path != 0 && code == ERR_OK; path += strspn(path, "/")) {
        size_t size = strcspn(path, "/");
        if (size > IO_NAME_MAX) {
            return err_set(e, ERR_RANGE, "a name in a path may have %d bytes", IO_NAME_MAX);
        }
        code = strcmp(p->name, ".") != 0 ? descend(p, makes, e) : ERR_OK;
        (void)snprintf(p->name, sizeof p->name, "%.*s", (int)size, path);
        path += size;
    }
    return code;
}

/* The root is trusted, so the walk to it follows links and "..". */
static enum err_code make_root(const char *root, struct err *e)
{
    struct place p = {.dir = {root, true, NULL},
                      .parent = open(root[0] == '/' ? "/" : ".", DIR_FLAGS)};
    (void)snprintf(p.shown, sizeof p.shown, "%s", root);
    enum err_code code = p.parent >= 0 ? walk(&p, root, true, e) : io_posix_fail(e, root, "open");
    if (code == ERR_OK) {
        code = descend(&p, true, e);
    }
    leave(&p);
    return code;
}

static bool has_parent_step(const char *path)
{
    for (const char *at = strstr(path, ".."); at != NULL; at = strstr(at + 1, "..")) {
        if ((at == path || at[-1] == '/') && (at[2] == 0 || at[2] == '/')) {
            return true;
        }
    }
    return false;
}

/* Resolves 'path' into *p. The caller must call leave(p), even after a failure. */
static enum err_code find(struct confined_dir d, const char *path, bool makes, struct place *p,
                          struct err *e)
{
    *p = (struct place){.dir = d, .parent = -1};
    if (has_parent_step(path)) {
        return err_set(e, ERR_PERMISSION, "the path \"%s\" must not contain \"..\"", path);
    }
    if (snprintf(p->shown, sizeof p->shown, "%s%s%s", d.root, path[0] != 0 ? "/" : "", path) >=
        IO_PATH_MAX) {
        return err_set(e, ERR_RANGE, "a path may have %d bytes", IO_PATH_MAX - 1);
    }
    p->parent = open(d.root, DIR_FLAGS);
    if (p->parent < 0 && errno == ENOENT && makes) {
        enum err_code code = make_root(d.root, e);
        if (code != ERR_OK) {
            return code;
        }
        p->parent = open(d.root, DIR_FLAGS);
    }
    return p->parent >= 0 ? walk(p, path, makes, e) : io_posix_fail(e, p->shown, "open");
}

/* Resolves and opens 'path'. The caller need not call leave(p). */
static enum err_code open_path(struct confined_dir d, const char *path, int flags, struct place *p,
                               int *fd, struct err *e)
{
    enum err_code code = find(d, path, false, p, e);
    if (code == ERR_OK) {
        code = open_name(p, flags, fd, e);
    }
    leave(p);
    return code;
}

enum err_code confined_dir_open(struct confined_dir d, const char *path, struct file **out,
                                struct err *e)
{
    if (d.store != NULL) {
        return object_file_open(d.store, path, out, e);
    }
    struct place p;
    int fd = -1;
    enum err_code code = open_path(d, path, O_RDONLY, &p, &fd, e);
    if (fd < 0) {
        return code;
    }
    struct stat status;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        (void)close(fd);
        return err_set(e, ERR_INVALID, "%s is not a regular file", p.shown);
    }
    *out = io_posix_file(fd, p.shown);
    return ERR_OK;
}

enum err_code confined_dir_create(struct confined_dir d, const char *path, struct file **out,
                                  struct err *e)
{
    if (d.store != NULL) {
        *out = object_file_create(d.store, path, OBJECT_PART_SIZE);
        return ERR_OK;
    }
    struct place p;
    int fd = -1;
    enum err_code code = open_path(d, path, O_WRONLY | O_CREAT | O_EXCL, &p, &fd, e);
    if (fd >= 0) {
        *out = io_posix_file(fd, p.shown);
    }
    return code;
}

enum err_code confined_dir_make(struct confined_dir d, const char *path, struct err *e)
{
    if (d.store != NULL) {
        return ERR_OK;
    }
    struct place p;
    enum err_code code = find(d, path, true, &p, e);
    if (code == ERR_OK) {
        code = descend(&p, true, e);
    }
    leave(&p);
    return code;
}

/* A URL without objects below it is an empty directory, unless it names an object itself. */
static enum err_code list_objects(struct object_store *s, const char *url, struct io_name **names,
                                  size_t *count, struct err *e)
{
    struct buf first = {0};
    struct object_info info;
    enum err_code code = object_file_list(s, url, names, count, e);
    if (code != ERR_OK || *count > 0) {
        return code;
    }
    code = object_store_get(s, url, (struct object_range){0, 1}, &first, &info, e);
    buf_deinit(&first);
    if (code == ERR_OK) {
        return err_set(e, ERR_INVALID, "%s is an object, and not a prefix", url);
    }
    /* A policy may allow only the objects below the prefix. */
    return code == ERR_NOT_FOUND || code == ERR_PERMISSION ? ERR_OK : code;
}

enum err_code confined_dir_list(struct confined_dir d, const char *path, struct io_name **names,
                                size_t *count, struct err *e)
{
    struct place p;
    int fd = -1;
    *names = NULL;
    *count = 0;
    if (d.store != NULL) {
        return list_objects(d.store, path, names, count, e);
    }
    enum err_code code = open_path(d, path, DIR_FLAGS, &p, &fd, e);
    if (fd < 0) {
        return code;
    }
    DIR *dir = fdopendir(fd);
    if (dir == NULL) {
        code = io_posix_fail(e, p.shown, "opendir");
        (void)close(fd);
        return code;
    }
    return io_posix_list(dir, p.shown, names, count, e);
}

enum err_code confined_dir_sync(struct confined_dir d, const char *path, struct err *e)
{
    if (d.store != NULL) {
        return ERR_OK;
    }
    struct place p;
    int fd = -1;
    enum err_code code = open_path(d, path, O_RDONLY, &p, &fd, e);
    if (fd >= 0) {
        code = sync_descriptor(fd, p.shown, e);
        (void)close(fd);
    }
    return code;
}

enum err_code confined_dir_remove(struct confined_dir d, const char *path, struct err *e)
{
    if (d.store != NULL) {
        return object_store_remove(d.store, path, e);
    }
    struct place p;
    enum err_code code = find(d, path, false, &p, e);
    if (p.parent >= 0 && code == ERR_OK && unlinkat(p.parent, p.name, 0) != 0 &&
        (errno != EISDIR || unlinkat(p.parent, p.name, AT_REMOVEDIR) != 0)) {
        code = io_posix_fail(e, p.shown, "remove");
    }
    leave(&p);
    return code;
}
