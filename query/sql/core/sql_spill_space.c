/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the temporary files to which statements spill, and enforces the limits on their disk
 * space. */
#include "sql/core/sql_spill_space.h"

#include <inttypes.h>
#include <stdio.h>

#include "io/unlinked_file.h"

#define FILE_PREFIX "spill-"
#define SMALLER_QUERY "select fewer rows or columns"

void sql_spill_space_clean(struct sql_spill_space *space)
{
    struct io_name *names = NULL;
    size_t count = 0;
    if (io_list(space->io, space->dir, &names, &count, NULL) != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        if (strncmp(names[i].name, FILE_PREFIX, strlen(FILE_PREFIX)) == 0 &&
            io_join(path, space->dir, names[i].name, NULL) == ERR_OK &&
            io_unlink(space->io, path, NULL) != ERR_OK) {
            break; /* the first statement that spills reports what is wrong with the directory */
        }
    }
    mem_free(names);
}

bool sql_spill_space_fail(struct sql_context *c, const struct err *e)
{
    if (e->code != ERR_NO_SPACE) {
        return sql_fail(c, SQLSTATE_IO_ERROR, "could not use a spill file: %s", e->text);
    }
    c->settings->spill->refused++;
    sql_fail(c, SQLSTATE_DISK_FULL, "disk full: could not spill rows that exceed the memory: %s",
             e->text);
    sql_hint(c, "Free disk space on this node, or " SMALLER_QUERY ".");
    return false;
}

struct file *sql_spill_space_create(struct sql_context *c)
{
    struct sql_spill_space *space = c->settings->spill;
    char name[sizeof FILE_PREFIX "18446744073709551615"];
    (void)snprintf(name, sizeof name, FILE_PREFIX "%" PRIu64, (uint64_t)++space->file_count);
    struct file *file = NULL;
    struct err e;
    if (unlinked_file_create(space->io, space->dir, name, &file, &e) != ERR_OK) {
        sql_spill_space_fail(c, &e);
        return NULL;
    }
    return file;
}

bool sql_spill_space_take(struct sql_context *c, uint64_t size)
{
    struct sql_spill_space *space = c->settings->spill;
    struct err e;
    if (unlinked_file_check_space(space->io, space->dir, size, space->reserve, &e) != ERR_OK) {
        return sql_spill_space_fail(c, &e);
    }
    if (atomic_fetch_add(&space->used, size) + size > space->size_max) {
        space->used -= size;
        space->refused++;
        sql_fail(c, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                 "spill limit reached: all statements together may keep %" PRIu64
                 " MiB of rows on disk",
                 space->size_max / LIMIT_MIB);
        sql_hint(c, "Retry when other statements have finished, " SMALLER_QUERY
                    ", or start the node with a larger --spill-size-max.");
        return false;
    }
    if (c->settings->spill_held != NULL) {
        *c->settings->spill_held += size;
    }
    return true;
}

void sql_spill_space_release(struct sql_context *c, uint64_t size)
{
    c->settings->spill->used -= size;
    if (c->settings->spill_held != NULL) {
        *c->settings->spill_held -= size;
    }
}
