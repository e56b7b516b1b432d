/* SPDX-License-Identifier: Apache-2.0 */
/* Lists, adds and removes the earlier backups of a directory. */
#include "cli/backup/backup_set.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "cli/backup/backup_store.h"

static int compare_numbers(const void *a, const void *b)
{
    const char *x = ((const struct io_name *)a)->name;
    const char *y = ((const struct io_name *)b)->name;
    return strlen(x) == strlen(y) ? strcmp(x, y) : strlen(x) < strlen(y) ? -1 : 1;
}

/* An interrupted run may have left an empty directory, or a second description of the newest
 * backup. Neither counts. */
static void add_earlier(struct backup_set *s, const char *dir, const char *name, uint64_t newest)
{
    struct listed_backup *b = &s->items[s->count];
    *b = (struct listed_backup){0};
    size_t size = strlen(BACKUP_EARLIER_PREFIX);
    if (strncmp(name, BACKUP_EARLIER_PREFIX, size) == 0 &&
        strtoull(name + size, NULL, 10) != newest &&
        (io_join(b->place, dir, name, &b->err) != ERR_OK ||
         backup_store_describe(s->io, b->place, &b->description, &b->err) != ERR_NOT_FOUND)) {
        s->count++;
    }
}

enum err_code backup_set_init(struct backup_set *s, struct io *io, const char *dir, struct err *e)
{
    struct listed_backup newest = {0};
    char earlier[IO_PATH_MAX];
    struct io_name *names = NULL;
    size_t count = 0;
    *s = (struct backup_set){.io = io};
    enum err_code code = io_join(earlier, dir, BACKUP_EARLIER_DIR, e);
    code = code == ERR_OK ? backup_store_describe(io, dir, &newest.description, e) : code;
    if (code != ERR_OK) {
        return code;
    }
    code = io_list(io, earlier, &names, &count, e);
    if (count > 0) {
        qsort(names, count, sizeof *names, compare_numbers);
    }
    s->items = mem_array(count + 1, sizeof *s->items);
    for (size_t i = 0; i < count; i++) {
        add_earlier(s, earlier, names[i].name, newest.description->index);
    }
    mem_free(names);
    (void)snprintf(newest.place, sizeof newest.place, "%s", dir);
    s->items[s->count++] = newest;
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

void backup_set_deinit(struct backup_set *s)
{
    for (size_t i = 0; i < s->count; i++) {
        backup_description_free(s->items[i].description);
    }
    mem_free(s->items);
}

static int compare_name(const void *name, const void *file)
{
    return strcmp(name, (*(const Tidemark__V1__BackupFile *const *)file)->name);
}

static int compare_files(const void *a, const void *b)
{
    return compare_name((*(const Tidemark__V1__BackupFile *const *)a)->name, b);
}

struct backup_files backup_set_files(const struct backup_set *s, size_t first)
{
    size_t capacity = 1;
    size_t count = 0;
    struct backup_files all = {.items = mem_array(capacity, sizeof(void *))};
    for (size_t i = first; i < s->count; i++) {
        const Tidemark__V1__BackupDescription *d = s->items[i].description;
        for (size_t j = 0; d != NULL && j < d->n_files; j++) {
            all.items = mem_grow(all.items, &capacity, count + 1, sizeof(void *));
            all.items[count++] = d->files[j];
        }
    }
    qsort(all.items, count, sizeof(void *), compare_files);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || compare_files(&all.items[all.count - 1], &all.items[i]) != 0) {
            all.size += all.items[i]->size;
            all.items[all.count++] = all.items[i];
        }
    }
    return all;
}

size_t backup_files_position(const struct backup_files *all, const Tidemark__V1__BackupFile *file)
{
    const Tidemark__V1__BackupFile **found =
        bsearch(file->name, all->items, all->count, sizeof(void *), compare_name);
    CHECK(found != NULL);
    return (size_t)(found - all->items);
}

enum err_code backup_set_check(const struct backup_set *s, size_t first, struct err *e)
{
    for (size_t i = first; i < s->count; i++) {
        if (s->items[i].description == NULL) {
            return err_set(e, s->items[i].err.code, "%s", s->items[i].err.text);
        }
    }
    return ERR_OK;
}

static enum err_code remove_file(struct io *io, const char *dir, const char *name, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, dir, name, e);
    return code == ERR_OK ? io_unlink(io, path, e) : code;
}

static enum err_code remove_unused(const struct backup_set *s, size_t first, struct err *e)
{
    char dir[IO_PATH_MAX];
    struct backup_files kept = backup_set_files(s, first);
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = io_join(dir, s->items[s->count - 1].place, BACKUP_FILES_DIR, e);
    code = code == ERR_OK ? io_list(s->io, dir, &names, &count, e) : code;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        const char *name = names[i].name;
        bool ours = strncmp(name, "part-", strlen("part-")) == 0 ||
                    strncmp(name, "checkpoint-", strlen("checkpoint-")) == 0;
        if (ours && bsearch(name, kept.items, kept.count, sizeof(void *), compare_name) == NULL) {
            code = remove_file(s->io, dir, name, e);
        }
    }
    mem_free(names);
    mem_free(kept.items);
    return code;
}

enum err_code backup_set_trim(const struct backup_set *s, size_t first, struct err *e)
{
    CHECK(first < s->count);
    char earlier[IO_PATH_MAX];
    enum err_code code = io_join(earlier, s->items[s->count - 1].place, BACKUP_EARLIER_DIR, e);
    for (size_t i = 0; i < first && code == ERR_OK; i++) {
        /* A crash must not bring back a description whose files are gone. */
        code = remove_file(s->io, s->items[i].place, BACKUP_DESCRIPTION_NAME, e);
        code = code == ERR_OK ? io_sync_dir(s->io, s->items[i].place, e) : code;
        /* These fail while a directory has anything else in it. */
        (void)!io_rmdir(s->io, s->items[i].place, NULL);
        (void)!io_rmdir(s->io, earlier, NULL);
    }
    return code == ERR_OK && backup_set_check(s, first, NULL) == ERR_OK ? remove_unused(s, first, e)
                                                                        : code;
}

static enum err_code make_below(struct io *io, const char *dir, const char *name,
                                char path[IO_PATH_MAX], struct err *e)
{
    enum err_code code = io_join(path, dir, name, e);
    code = code == ERR_OK ? io_mkdir(io, path, e) : code;
    return code == ERR_OK || code == ERR_EXISTS ? io_sync_dir(io, dir, e) : code;
}

enum err_code backup_set_add(struct io *io, const char *dir,
                             const Tidemark__V1__BackupDescription *d, struct err *e)
{
    char name[32];
    char earlier[IO_PATH_MAX];
    char place[IO_PATH_MAX];
    struct buf file = {0};
    (void)snprintf(name, sizeof name, BACKUP_EARLIER_PREFIX "%" PRIu64, d->index);
    backup_description_encode(d, &file);
    enum err_code code = make_below(io, dir, BACKUP_EARLIER_DIR, earlier, e);
    code = code == ERR_OK ? make_below(io, earlier, name, place, e) : code;
    if (code == ERR_OK) {
        code = io_replace_file(io, place, BACKUP_DESCRIPTION_NAME, buf_bytes(&file), e);
    }
    buf_deinit(&file);
    return code;
}
