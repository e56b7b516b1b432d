/* SPDX-License-Identifier: Apache-2.0 */
/* The interface to files, clocks and entropy.
 *
 * Higher components reach these only through a 'struct io' that is passed to them. io_posix.h is
 * the real implementation. testkit has one that injects lost writes, torn writes, bit flips and
 * errors.
 *
 * Calls block. Several threads may share an io. A file is used by one thread at a time, but any
 * thread may call file_read_at() while another writes.
 *
 * A write is durable only after file_sync(). A created, renamed or removed name is durable only
 * after io_sync_dir() of its directory. After a failed sync the file's contents are unknown,
 * even if a later sync succeeds. */
#ifndef TIDEMARK_IO_IO_H
#define TIDEMARK_IO_IO_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum io_open_flags {
    IO_READ = 1,
    IO_WRITE = 2,  /* implies IO_READ */
    IO_CREATE = 4, /* create the file if it is missing */
    IO_EXCL = 8    /* with IO_CREATE: fail with ERR_EXISTS if the file exists */
};

enum { IO_PATH_MAX = 1024, IO_NAME_MAX = 255 };

struct io;
struct file;

struct io_name {
    char name[IO_NAME_MAX + 1];
    bool is_dir;
};

/* FILE_SYNC_DATA is fdatasync(). FILE_SYNC_ALL is fsync(), which also syncs the timestamps. */
enum file_sync_kind { FILE_SYNC_DATA, FILE_SYNC_ALL };

struct file_ops {
    enum err_code (*read_at)(struct file *f, uint64_t offset, void *dst, size_t size, size_t *got,
                             struct err *e);
    enum err_code (*write_at)(struct file *f, uint64_t offset, const struct bytes *parts,
                              size_t count, struct err *e);
    enum err_code (*sync)(struct file *f, struct err *e);
    enum err_code (*size)(struct file *f, uint64_t *size, struct err *e);
    enum err_code (*resize)(struct file *f, uint64_t size, struct err *e);
    void (*forget)(struct file *f, uint64_t offset, uint64_t size);
    void (*close)(struct file *f);
    /* These two may be NULL. 'sync_all' then falls back to 'sync', and 'write_through' to
     * 'write_at' followed by a sync. */
    enum err_code (*sync_all)(struct file *f, struct err *e);
    enum err_code (*write_through)(struct file *f, uint64_t offset, const struct bytes *parts,
                                   size_t count, enum file_sync_kind kind, struct err *e);
};

/* An implementation embeds this struct as its first member. */
struct file {
    const struct file_ops *ops;
    atomic_uint *pulse; /* the progress counter of the io that opened the file */
};

struct io_ops {
    enum err_code (*open)(struct io *io, const char *path, unsigned flags, struct file **out,
                          struct err *e);
    enum err_code (*rename)(struct io *io, const char *from, const char *to, struct err *e);
    enum err_code (*unlink)(struct io *io, const char *path, struct err *e);
    enum err_code (*mkdir)(struct io *io, const char *path, struct err *e);
    enum err_code (*rmdir)(struct io *io, const char *path, struct err *e);
    enum err_code (*list)(struct io *io, const char *path, struct io_name **names, size_t *count,
                          struct err *e);
    enum err_code (*sync_dir)(struct io *io, const char *path, struct err *e);
    enum err_code (*lock)(struct io *io, const char *path, struct file **out, struct err *e);
    enum err_code (*lock_read)(struct io *io, const char *path, struct file **out, struct err *e);
    enum err_code (*space)(struct io *io, const char *path, uint64_t *free_size, struct err *e);
    uint64_t (*monotonic_us)(struct io *io);
    int64_t (*wall_us)(struct io *io);
    void (*entropy)(struct io *io, void *dst, size_t size);
    uint64_t (*boot_id)(struct io *io);
};

/* An implementation embeds this struct as its first member. */
struct io {
    const struct io_ops *ops;
    struct io *real;    /* the io that io_watched() has wrapped, or NULL */
    atomic_uint *pulse; /* progress counter for a watchdog, or NULL */
};

/* Wraps 'real' so that a watchdog can detect a hung disk. Each completed operation on a path or
 * file increments *pulse. Use the result from one thread only, or the progress of one thread
 * could hide that another hangs. 'real' and 'pulse' are borrowed. */
struct io io_watched(struct io *real, atomic_uint *pulse);

/* --- names. Paths are absolute or relative to the working directory. --- */

/* The caller closes *out with file_close(). Errors include ERR_NOT_FOUND, ERR_EXISTS (with
 * IO_EXCL), ERR_NO_SPACE and ERR_IO. */
MUST_CHECK enum err_code io_open(struct io *io, const char *path, unsigned flags, struct file **out,
                                 struct err *e);
/* Replaces 'to' atomically if it exists. */
MUST_CHECK enum err_code io_rename(struct io *io, const char *from, const char *to, struct err *e);
MUST_CHECK enum err_code io_unlink(struct io *io, const char *path, struct err *e);
/* Creates a directory with mode 0700, but not its parents. Returns ERR_EXISTS if it exists. */
MUST_CHECK enum err_code io_mkdir(struct io *io, const char *path, struct err *e);
MUST_CHECK enum err_code io_rmdir(struct io *io, const char *path, struct err *e);
/* Lists a directory, sorted bytewise, without "." and "..". The caller frees *names with
 * mem_free(). */
MUST_CHECK enum err_code io_list(struct io *io, const char *path, struct io_name **names,
                                 size_t *count, struct err *e);
MUST_CHECK enum err_code io_sync_dir(struct io *io, const char *path, struct err *e);
/* Syncs the directory that contains 'path', ignoring trailing slashes. Like io_sync_dir(),
 * returns ERR_UNSUPPORTED if the file system cannot sync directories. */
MUST_CHECK enum err_code io_sync_parent(struct io *io, const char *path, struct err *e);
/* Locks 'path' exclusively until file_close() or process exit. Creates the file if it is
 * missing. Returns ERR_STATE if the file is already locked. */
MUST_CHECK enum err_code io_lock(struct io *io, const char *path, struct file **out, struct err *e);
/* Takes a shared lock, which excludes io_lock(), without creating or changing the file. Returns
 * ERR_NOT_FOUND if the file does not exist. */
MUST_CHECK enum err_code io_lock_read(struct io *io, const char *path, struct file **out,
                                      struct err *e);
/* Gets the free bytes available to an unprivileged user in the file system of 'path'. */
MUST_CHECK enum err_code io_space(struct io *io, const char *path, uint64_t *free_size,
                                  struct err *e);
/* Whether a file or directory of that name is there. */
MUST_CHECK enum err_code io_exists(struct io *io, const char *path, bool *exists, struct err *e);

/* --- clocks and entropy --- */

uint64_t io_monotonic_us(struct io *io); /* never goes back; for timers */
int64_t io_wall_us(struct io *io);       /* since 1970 UTC; may jump; for display and retention */
void io_entropy(struct io *io, void *dst, size_t size); /* unpredictable bytes */
uint64_t io_entropy_u64(struct io *io);
/* A number that changes whenever the machine restarts and loses its page cache. While it stays
 * the same, a read shows every write that has returned, synced or not. Returns 0 if unavailable. */
uint64_t io_boot_id(struct io *io);

/* --- one file --- */

/* Reads 'size' bytes, or fewer at the end of the file, and stores the count in *got. An error
 * message includes the offset. For a pipe, the offset is ignored. */
MUST_CHECK enum err_code file_read_at(struct file *f, uint64_t offset, void *dst, size_t size,
                                      size_t *got, struct err *e);
/* Like file_read_at(), but returns ERR_CORRUPT if the file ends before 'size' bytes. */
MUST_CHECK enum err_code file_read_exact(struct file *f, uint64_t offset, void *dst, size_t size,
                                         struct err *e);
/* Writes the parts consecutively. After an error, any subset of the bytes may have been written. */
MUST_CHECK enum err_code file_write_at(struct file *f, uint64_t offset, const struct bytes *parts,
                                       size_t count, struct err *e);
/* Makes the file's data and size durable (fdatasync). */
MUST_CHECK enum err_code file_sync(struct file *f, struct err *e);
MUST_CHECK enum err_code file_sync_as(struct file *f, enum file_sync_kind kind, struct err *e);
/* Like file_write_at(), but the bytes are durable on return, as with O_DSYNC or O_SYNC. Earlier
 * writes may remain unsynced. Falls back to a write and a sync if the system has no single call
 * for this. Treat any error as a failed sync. */
MUST_CHECK enum err_code file_write_through(struct file *f, uint64_t offset,
                                            const struct bytes *parts, size_t count,
                                            enum file_sync_kind kind, struct err *e);
MUST_CHECK enum err_code file_size(struct file *f, uint64_t *size, struct err *e);
/* Truncates the file, or extends it sparsely with zeros. */
MUST_CHECK enum err_code file_resize(struct file *f, uint64_t size, struct err *e);
/* Asks the kernel to drop the range's clean pages from the page cache, so that the next read
 * goes to the disk. This is only advice, and never loses data. */
void file_forget(struct file *f, uint64_t offset, uint64_t size);
void file_close(struct file *f); /* NULL is fine; does not sync */

/* --- helpers --- */

/* "dir/name" into dst; a path too long is ERR_RANGE. */
MUST_CHECK enum err_code io_join(char dst[IO_PATH_MAX], const char *dir, const char *name,
                                 struct err *e);
/* Appends a whole file, or all output of a pipe, to 'out'. Returns ERR_RANGE if there are more
 * than size_max bytes. */
MUST_CHECK enum err_code io_read_file(struct io *io, const char *path, size_t size_max,
                                      struct buf *out, struct err *e);
/* Replaces a file atomically, so that a crash leaves the old or the new content. Writes and
 * syncs "NAME.tmp", renames it, and syncs the directory. */
MUST_CHECK enum err_code io_replace_file(struct io *io, const char *dir, const char *name,
                                         struct bytes content, struct err *e);

/* Orders two struct io_name for qsort(). */
static inline int io_compare_names(const void *a, const void *b)
{
    return strcmp(((const struct io_name *)a)->name, ((const struct io_name *)b)->name);
}

#endif
