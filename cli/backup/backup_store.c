/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and verifies a backup in a local directory. Parts from earlier runs are reused, and a
 * partly copied part is resumed. */
#include "cli/backup/backup_store.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cli/backup/backup_set.h"
#include "io/content_hash.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

#define LOCK_NAME "backup.lock"
#define PARTIAL ".partial"

struct backup_store {
    struct io *io;
    char dir[IO_PATH_MAX];
    char files_dir[IO_PATH_MAX];
    struct file *lock;
    bool keeps_previous;
    /* The directory's existing backup; owned; NULL: none. */
    Tidemark__V1__BackupDescription *previous;
    const Tidemark__V1__BackupDescription *next;
    bool *is_checked; /* for each file of 'next': it was hashed as it arrived */

    struct file *partial; /* the file being written; NULL: none */
    uint64_t position;    /* index of the partial file in next->files */
    uint64_t size;        /* bytes in the partial file so far */
    struct content_hash hash;
};

static enum err_code path_of(const struct backup_store *s, const char *name, const char *suffix,
                             char path[IO_PATH_MAX], struct err *e)
{
    char full[IO_NAME_MAX + sizeof PARTIAL];
    (void)snprintf(full, sizeof full, "%s%s", name, suffix);
    return io_join(path, s->files_dir, full, e);
}

/* Returns the size of a file, or 0 if it is missing or unreadable. */
static uint64_t size_of(const struct backup_store *s, const char *name, const char *suffix)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    uint64_t size = 0;
    bool known = path_of(s, name, suffix, path, NULL) == ERR_OK &&
                 io_open(s->io, path, IO_READ, &file, NULL) == ERR_OK &&
                 file_size(file, &size, NULL) == ERR_OK;
    file_close(file);
    return known ? size : 0;
}

static void close_partial(struct backup_store *s)
{
    file_close(s->partial);
    s->partial = NULL;
    content_hash_deinit(&s->hash);
}

/* --- opening --- */

/* Checks that the directory is empty or a backup directory. The lock file identifies a backup. The
 * 'tsdb' subdirectory cannot, because a data directory has one too. */
static enum err_code check_owner(struct io *io, const char *dir, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = io_list(io, dir, &names, &count, e);
    bool ours = false;
    bool empty = true;
    for (size_t i = 0; i < count; i++) {
        ours = ours || strcmp(names[i].name, LOCK_NAME) == 0;
        empty = empty && strcmp(names[i].name, "lost+found") == 0;
    }
    mem_free(names);
    if (code == ERR_OK && !ours && !empty) {
        return err_set(e, ERR_EXISTS, "%s is neither empty nor a backup; name another directory",
                       dir);
    }
    return code;
}

static enum err_code make_dir(struct io *io, const char *dir, struct err *e)
{
    enum err_code code = io_mkdir(io, dir, e);
    if (code == ERR_OK) {
        code = io_sync_parent(io, dir, e);
    }
    return code == ERR_EXISTS ? ERR_OK : code;
}

static enum err_code prepare(struct backup_store *s, const char *dir, struct err *e)
{
    char lock[IO_PATH_MAX];
    enum err_code code = io_join(s->files_dir, dir, BACKUP_FILES_DIR, e);
    (void)snprintf(s->dir, sizeof s->dir, "%s", dir);
    if (code == ERR_OK) {
        code = io_join(lock, dir, LOCK_NAME, e);
    }
    if (code == ERR_OK) {
        code = make_dir(s->io, dir, e);
    }
    if (code == ERR_OK) {
        code = check_owner(s->io, dir, e);
    }
    if (code == ERR_OK) {
        code = io_lock(s->io, lock, &s->lock, e);
    }
    if (code == ERR_OK) {
        code = io_sync_dir(s->io, dir, e);
    }
    if (code == ERR_OK) {
        code = make_dir(s->io, s->files_dir, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    code = backup_store_describe(s->io, dir, &s->previous, e);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

enum err_code backup_store_open(struct io *io, const char *dir, struct backup_store **out,
                                struct err *e)
{
    struct backup_store *s = mem_zalloc(sizeof *s);
    s->io = io;
    enum err_code code = prepare(s, dir, e);
    if (code != ERR_OK) {
        backup_store_close(s);
        return code;
    }
    *out = s;
    return ERR_OK;
}

void backup_store_close(struct backup_store *s)
{
    if (s != NULL) {
        close_partial(s);
        file_close(s->lock);
        mem_free(s->is_checked);
        backup_description_free(s->previous);
        mem_free(s);
    }
}

/* --- copying --- */

/* Only parts are named by their content, so only they are kept from another run. */
static bool is_part(const char *name)
{
    return strncmp(name, "part-", strlen("part-")) == 0;
}

/* Returns how many bytes of a file the node need not send. A partial file is reported one byte
 * short, so that a final piece always arrives and completes it. */
static uint64_t size_present(const struct backup_store *s, const char *name)
{
    uint64_t partial = size_of(s, name, PARTIAL);
    return !is_part(name) ? 0 : partial > 0 ? partial - 1 : size_of(s, name, "");
}

enum err_code backup_store_list(struct backup_store *s, struct buf *request, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    close_partial(s);
    enum err_code code = io_list(s->io, s->files_dir, &names, &count, e);
    for (size_t i = 0; i < count; i++) {
        char *name = names[i].name;
        name[strcspn(name, ".")] = '\0';
        size_t mark = wire_begin(request, PB_BACKUP_REQUEST_HAVE);
        wire_put_str(request, PB_BACKUP_FILE_NAME,
                     backup_file_name_is_valid(bytes_str(name)) ? name : "");
        wire_put_uint(request, PB_BACKUP_FILE_SIZE, size_present(s, name));
        wire_end(request, mark);
    }
    mem_free(names);
    return code;
}

enum err_code backup_store_begin(struct backup_store *s, const Tidemark__V1__BackupDescription *d,
                                 uint64_t *present, struct err *e)
{
    close_partial(s);
    s->next = NULL;
    if (backup_description_check(d, e) != ERR_OK) {
        return ERR_CORRUPT;
    }
    if (s->previous != NULL && s->previous->cluster_id != d->cluster_id) {
        return err_set(e, ERR_EXISTS,
                       "%s holds a backup of cluster %016" PRIx64
                       ", and this is cluster %016" PRIx64
                       "; move that backup aside, or name another directory",
                       s->dir, s->previous->cluster_id, d->cluster_id);
    }
    if (s->previous != NULL && s->previous->index > d->index) {
        return err_set(e, ERR_EXISTS,
                       "%s holds a backup at index %" PRIu64 ", which is newer than the node's "
                       "checkpoint at %" PRIu64 "; name another directory or another node",
                       s->dir, s->previous->index, d->index);
    }
    *present = 0;
    for (size_t i = 0; i < d->n_files; i++) {
        uint64_t size = size_present(s, d->files[i]->name);
        *present += size <= d->files[i]->size ? size : 0;
    }
    s->next = d;
    mem_free(s->is_checked);
    s->is_checked = mem_zalloc(d->n_files * sizeof *s->is_checked);
    return ERR_OK;
}

/* Opens a file to continue it at 'offset'. A truncated file that has its final name is first
 * renamed to a partial file. */
static enum err_code open_partial(struct backup_store *s, const char *name, uint64_t offset,
                                  struct err *e)
{
    char path[IO_PATH_MAX];
    char complete[IO_PATH_MAX];
    enum err_code code = path_of(s, name, PARTIAL, path, e);
    if (code == ERR_OK) {
        code = path_of(s, name, "", complete, e);
    }
    if (code == ERR_OK && offset > 0 && size_of(s, name, PARTIAL) == 0) {
        code = io_rename(s->io, complete, path, e);
    }
    if (code == ERR_OK) {
        code = io_open(s->io, path, IO_WRITE | IO_CREATE, &s->partial, e);
    }
    if (code == ERR_OK) {
        code = file_resize(s->partial, offset, e);
    }
    uint8_t *piece = mem_alloc(CONTENT_PIECE_SIZE);
    for (s->size = 0; code == ERR_OK && s->size < offset;) {
        size_t size =
            offset - s->size < CONTENT_PIECE_SIZE ? (size_t)(offset - s->size) : CONTENT_PIECE_SIZE;
        code = file_read_exact(s->partial, s->size, piece, size, e);
        content_hash_add(&s->hash, bytes_of(piece, code == ERR_OK ? size : 0));
        s->size += size;
    }
    mem_free(piece);
    return code;
}

static enum err_code end_partial(struct backup_store *s, const Tidemark__V1__BackupFile *f,
                                 struct err *e)
{
    char from[IO_PATH_MAX];
    char to[IO_PATH_MAX];
    char hash[HASH128_TEXT_SIZE];
    hash128_text(content_hash_end(&s->hash), hash);
    enum err_code code = file_sync(s->partial, e);
    close_partial(s);
    if (code == ERR_OK) {
        code = path_of(s, f->name, PARTIAL, from, e);
    }
    if (code == ERR_OK) {
        code = path_of(s, f->name, "", to, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (strcmp(hash, f->hash) == 0) {
        s->is_checked[s->position] = true;
        return io_rename(s->io, from, to, e);
    }
    code = io_unlink(s->io, from, e);
    return code != ERR_OK ? code
                          : err_set(e, ERR_CORRUPT, "%s: checksum mismatch in the copy", f->name);
}

enum err_code backup_store_put(struct backup_store *s, uint64_t file, uint64_t offset,
                               struct bytes data, struct err *e)
{
    const Tidemark__V1__BackupFile *f =
        s->next != NULL && file < s->next->n_files ? s->next->files[file] : NULL;
    if (f == NULL || offset > f->size || data.size > f->size - offset ||
        (s->partial != NULL && (file != s->position || offset != s->size))) {
        return err_set(e, ERR_CORRUPT, "the node sent a piece that was not expected");
    }
    enum err_code code = s->partial == NULL ? open_partial(s, f->name, offset, e) : ERR_OK;
    if (code == ERR_OK) {
        code = content_hash_append(&s->hash, s->partial, offset, data, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    s->position = file;
    s->size = offset + data.size;
    return s->size == f->size ? end_partial(s, f, e) : ERR_OK;
}

/* --- finishing --- */

void backup_store_keep_previous(struct backup_store *s)
{
    s->keeps_previous = true;
}

/* A run without --keep must not cost a directory of several backups one of them. */
static enum err_code keep_previous(struct backup_store *s, struct err *e)
{
    if (s->previous == NULL || s->previous->index == s->next->index) {
        return ERR_OK;
    }
    struct backup_set all;
    enum err_code code = backup_set_init(&all, s->io, s->dir, e);
    bool keeps = s->keeps_previous || all.count > 1;
    backup_set_deinit(&all);
    return code == ERR_OK && keeps ? backup_set_add(s->io, s->dir, s->previous, e) : code;
}

static enum err_code remove_obsolete(struct backup_store *s, struct err *e)
{
    struct backup_set all;
    enum err_code code = backup_set_init(&all, s->io, s->dir, e);
    code = code == ERR_OK ? backup_set_trim(&all, 0, e) : code;
    backup_set_deinit(&all);
    return code;
}

/* Reads the parts that earlier runs have left, and removes those that are corrupt. */
static enum err_code check_kept(struct backup_store *s, struct err *e)
{
    size_t corrupt_count = 0;
    struct err last;
    for (size_t i = 0; i < s->next->n_files; i++) {
        const Tidemark__V1__BackupFile *f = s->next->files[i];
        char path[IO_PATH_MAX];
        struct err why;
        enum err_code code =
            s->is_checked[i] ? ERR_OK : backup_store_verify(s->io, s->dir, f, &why);
        if (code == ERR_CORRUPT) {
            corrupt_count++;
            last = why;
            code = path_of(s, f->name, "", path, &why);
            if (code == ERR_OK) {
                code = io_unlink(s->io, path, &why);
            }
        }
        if (code != ERR_OK) {
            return err_set(e, ERR_IO,
                           "cannot check a part of the earlier backup: %s; delete %s "
                           "and run the command again",
                           why.text, f->name);
        }
    }
    return corrupt_count == 0
               ? ERR_OK
               : err_set(e, ERR_NOT_FOUND, "removed %zu corrupt %s of the earlier backup (%s)",
                         corrupt_count, corrupt_count == 1 ? "part" : "parts", last.text);
}

enum err_code backup_store_finish(struct backup_store *s, struct err *e)
{
    if (s->next == NULL) {
        return err_set(e, ERR_CORRUPT, "the node sent no description");
    }
    for (size_t i = 0; i < s->next->n_files; i++) {
        const Tidemark__V1__BackupFile *f = s->next->files[i];
        if (size_of(s, f->name, "") != f->size) {
            return err_set(e, ERR_CORRUPT, "the node did not send all of %s", f->name);
        }
    }
    enum err_code code = check_kept(s, e);
    code = code == ERR_OK ? keep_previous(s, e) : code;
    if (code != ERR_OK) {
        return code;
    }
    struct buf file = {0};
    backup_description_encode(s->next, &file);
    code = io_sync_dir(s->io, s->files_dir, e);
    if (code == ERR_OK) {
        code = io_replace_file(s->io, s->dir, BACKUP_DESCRIPTION_NAME, buf_bytes(&file), e);
    }
    buf_deinit(&file);
    return code == ERR_OK ? remove_obsolete(s, e) : code;
}

/* --- reading --- */

enum err_code backup_store_describe(struct io *io, const char *dir,
                                    Tidemark__V1__BackupDescription **out, struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf file = {0};
    enum err_code code = io_join(path, dir, BACKUP_DESCRIPTION_NAME, e);
    if (code == ERR_OK) {
        code = io_read_file(io, path, BACKUP_DESCRIPTION_SIZE_MAX, &file, e);
    }
    if (code == ERR_NOT_FOUND) {
        (void)err_set(
            e, code, "%s has no complete backup; run 'tidemark backup' to make or finish one", dir);
    } else if (code == ERR_OK && backup_description_decode(buf_bytes(&file), out, e) != ERR_OK) {
        code = err_wrap(e, "%s is corrupt; delete it and run 'tidemark backup' again", path);
    }
    buf_deinit(&file);
    return code;
}

enum err_code backup_store_verify(struct io *io, const char *dir,
                                  const Tidemark__V1__BackupFile *file, struct err *e)
{
    char files_dir[IO_PATH_MAX];
    char path[IO_PATH_MAX];
    struct file *f = NULL;
    uint64_t size = 0;
    struct hash128 hash = {0};
    enum err_code code = backup_files_dir(dir, files_dir, sizeof files_dir, e);
    if (code == ERR_OK) {
        code = io_join(path, files_dir, file->name, e);
    }
    if (code == ERR_OK) {
        code = io_open(io, path, IO_READ, &f, e);
    }
    if (code == ERR_OK) {
        code = file_size(f, &size, e);
    }
    if (code == ERR_OK) {
        file_forget(f, 0, size); /* verify the data on disk, not in the page cache */
        code = content_hash_file(f, size, NULL, &hash, e);
    }
    file_close(f);
    char text[HASH128_TEXT_SIZE];
    hash128_text(hash, text);
    if (code == ERR_OK && size != file->size) {
        return err_set(e, ERR_CORRUPT, "%s has %" PRIu64 " bytes instead of %" PRIu64, path, size,
                       file->size);
    }
    if (code == ERR_OK && strcmp(text, file->hash) != 0) {
        return err_set(e, ERR_CORRUPT, "%s: checksum mismatch", path);
    }
    return code;
}
