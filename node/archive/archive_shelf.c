/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and opens archive files for a restore, in directories or through --restore-command. */
#include "node/archive/archive_shelf.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/shell_command.h"

/* The restore command cannot list the archive, so it is probed with a limited number of file
 * names. */
enum { LATER_FILES_ASKED = 2, TIMELINES_ASKED_MAX = 1000 };

size_t archive_shelf_places(const struct archive_shelf *s)
{
    return s->dir_count + (s->command != NULL ? 1 : 0);
}

static enum err_code fetch(const struct archive_shelf *s, const char *name, struct file **out,
                           struct err *e)
{
    char path[IO_PATH_MAX];
    struct err why;
    enum err_code code = io_join(path, s->scratch_dir, "fetched-archive-file", e);
    if (code != ERR_OK) {
        return code;
    }
    code = shell_command_run(
        &(struct shell_command){.text = s->command, .path = path, .name = name}, &why);
    if (code != ERR_OK) {
        (void)err_set(e, code, "--restore-command %s", why.text);
    } else if (io_open(s->io, path, IO_READ, out, &why) != ERR_OK) {
        code = err_set(e, ERR_IO, "--restore-command succeeded for %s, but did not write %%p: %s",
                       name, why.text);
    }
    enum err_code removed = io_unlink(s->io, path, NULL); /* an open file stays readable */
    (void)removed;
    return code;
}

enum err_code archive_shelf_open(const struct archive_shelf *s, size_t place, const char *name,
                                 struct archive_shelf_file *out, struct err *e)
{
    CHECK(place < archive_shelf_places(s));
    out->file = NULL;
    if (place == s->dir_count) {
        (void)snprintf(out->label, sizeof out->label, "%s", name);
        return fetch(s, name, &out->file, e);
    }
    enum err_code code = io_join(out->label, s->dirs[place], name, e);
    return code == ERR_OK ? io_open(s->io, out->label, IO_READ, &out->file, e) : code;
}

enum err_code archive_shelf_read_header(const struct archive_shelf *s,
                                        const struct archive_header *named,
                                        struct archive_header *out, struct err *e)
{
    char name[ARCHIVE_NAME_SIZE];
    char found[ARCHIVE_NAME_SIZE];
    (void)archive_name(named, name);
    for (size_t place = 0; place < archive_shelf_places(s); place++) {
        struct archive_shelf_file copy;
        uint8_t bytes[ARCHIVE_HEADER_SIZE_MAX];
        size_t size = 0;
        enum err_code code = archive_shelf_open(s, place, name, &copy, e);
        if (code != ERR_OK && code != ERR_NOT_FOUND && place == s->dir_count) {
            return code;
        }
        if (code == ERR_OK) {
            code = file_read_at(copy.file, 0, bytes, sizeof bytes, &size, e);
        }
        file_close(copy.file);
        if (code == ERR_OK && archive_header_decode(bytes_of(bytes, size), out, e) == ERR_OK &&
            strcmp(archive_name(out, found), name) == 0) {
            return ERR_OK;
        }
    }
    return err_set(e, ERR_NOT_FOUND, "the archive has no usable copy of %s", name);
}

enum err_code archive_shelf_list(const struct archive_shelf *s,
                                 void (*visit)(void *context, const struct archive_header *named),
                                 void *context, struct err *e)
{
    for (size_t i = 0; i < s->dir_count; i++) {
        struct io_name *names = NULL;
        size_t count = 0;
        enum err_code code = io_list(s->io, s->dirs[i], &names, &count, e);
        if (code != ERR_OK) {
            (void)err_wrap(e, "--archive");
            return code;
        }
        for (size_t k = 0; k < count; k++) {
            struct archive_header named;
            if (archive_name_parse(names[k].name, &named)) {
                visit(context, &named);
            }
        }
        mem_free(names);
    }
    return ERR_OK;
}

static enum err_code ask_command(const struct archive_shelf *s, const struct archive_header *named,
                                 bool *has, struct err *e)
{
    char name[ARCHIVE_NAME_SIZE];
    struct file *file = NULL;
    (void)archive_name(named, name);
    enum err_code code = s->command != NULL ? fetch(s, name, &file, e) : ERR_NOT_FOUND;
    file_close(file);
    *has = code == ERR_OK;
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

/* --- what follows a missing file --- */

struct later {
    const struct archive_header *missing;
    uint64_t marker_min;
    char *name;
};

static void note_later(void *context, const struct archive_header *named)
{
    struct later *l = context;
    uint64_t plain_last = l->missing->names_cluster ? l->missing->range.number - 1 : UINT64_MAX;
    uint64_t min = named->is_gap ? l->marker_min : l->missing->range.number + 1;
    if (l->name[0] == '\0' && archive_name_is_akin(named, l->missing) &&
        named->range.number >= min &&
        (named->names_cluster ? named->cluster_id == l->missing->cluster_id
                              : named->range.number <= plain_last)) {
        (void)archive_name(named, l->name);
    }
}

enum err_code archive_shelf_find_later(const struct archive_shelf *s,
                                       const struct archive_header *missing, uint64_t number_first,
                                       char name[ARCHIVE_NAME_SIZE], struct err *e)
{
    /* A gap marker may have the number before the missing file, because the gap's first file may
     * have been stored just as the archiver gave up on it. */
    uint64_t number = missing->range.number;
    struct later l = {missing, number > number_first ? number - 1 : number, name};
    name[0] = '\0';
    enum err_code code = archive_shelf_list(s, note_later, &l, e);
    for (uint64_t n = l.marker_min;
         n <= number + LATER_FILES_ASKED && code == ERR_OK && name[0] == '\0'; n++) {
        struct archive_header named = *missing;
        named.is_gap = n <= number;
        named.range.number = n;
        bool has = false;
        code = ask_command(s, &named, &has, e);
        /* Try the other form of the name too. Names may have gained the cluster id between file n
         * and the missing file. */
        if (code == ERR_OK && !has && (missing->names_cluster ? n < number : n > number)) {
            named.names_cluster = !named.names_cluster;
            code = ask_command(s, &named, &has, e);
        }
        if (has) {
            note_later(&l, &named);
        }
    }
    return code;
}

/* --- timelines --- */

static void note_timeline(void *context, const struct archive_header *named)
{
    uint32_t *timeline = context;
    if (named->timeline >= *timeline && named->timeline < UINT32_MAX) {
        *timeline = named->timeline + 1;
    }
}

enum err_code archive_shelf_check(const struct archive_shelf *s, struct err *e)
{
    uint32_t timeline = 0;
    return archive_shelf_list(s, note_timeline, &timeline, e);
}

enum err_code archive_shelf_free_timeline(const struct archive_shelf *s, uint32_t *timeline,
                                          struct err *e)
{
    enum err_code code = archive_shelf_list(s, note_timeline, timeline, e);
    bool has = true;
    for (int i = 0; i < TIMELINES_ASKED_MAX && code == ERR_OK && has; i++) {
        struct archive_header named = {.timeline = *timeline, .is_gap = true, .range.number = 1};
        code = ask_command(s, &named, &has, e);
        if (code == ERR_OK && !has) {
            named.is_gap = false;
            code = ask_command(s, &named, &has, e);
        }
        if (has) {
            note_timeline(timeline, &named);
        }
    }
    return code;
}
