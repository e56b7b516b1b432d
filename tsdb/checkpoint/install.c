/* SPDX-License-Identifier: Apache-2.0 */
/* Installs a snapshot: a checkpoint that is fetched from a peer, file by file.
 *
 *   dir/incoming/<part>.partial   a prefix of the part, not yet verified
 *   dir/incoming/<part>           complete, verified against its name, and synced
 *   dir/<part>                    in place: from an older checkpoint, or moved by finish
 *
 * tsdb_install_finish() moves the parts into place, makes their names durable, and only then
 * writes the manifest. A crash at any point leaves the existing checkpoints intact, and the
 * next attempt reuses what was fetched. */
#include "tsdb/checkpoint/install.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/state/db.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_repair.h"

enum { SYNC_STEP = LIMIT_MIB };

static const char incoming_name[] = TSDB_INCOMING_DIR;

struct tsdb_install {
    struct io *io;
    char dir[IO_PATH_MAX];
    char incoming[IO_PATH_MAX];
    const atomic_bool *stop; /* another thread sets it to cancel reading; may be NULL */
    const char *suffix;      /* file name suffix of unverified files */
    bool refill;             /* repairs a single part, without a manifest */
    struct buf manifest_file;
    struct manifest manifest; /* index, term and parts only */
    bool *here;               /* for each part: it is complete in 'dir' or 'incoming' */
    bool *unread;             /* for each part: found by name and size, but not yet verified */
    size_t at;                /* the part being fetched; part_count: none is left */
    struct file *file;        /* owned; the partial file of part 'at', once it is open */
    uint64_t offset;          /* bytes of part 'at' received so far */
};

/* --- paths --- */

static enum err_code part_path(const char *dir, const struct part_info *p, const char *suffix,
                               char path[IO_PATH_MAX], struct err *e)
{
    char name[PART_NAME_SIZE + 16];
    part_name(p->hash, name);
    size_t size = strlen(name);
    (void)snprintf(name + size, sizeof name - size, "%s", suffix);
    return io_join(path, dir, name, e);
}

static enum err_code partial_path(const struct tsdb_install *t, char path[IO_PATH_MAX],
                                  struct err *e)
{
    return part_path(t->incoming, &t->manifest.parts[t->at], t->suffix, path, e);
}

/* --- finding the parts that are already present --- */

/* Sets *whole if 'dir' has the part and its content matches the hash in its name. With 'known', the
 * content is trusted to have been verified when the file got that name. */
static enum err_code check_whole(const struct tsdb_install *t, const char *dir,
                                 const struct part_info *p, bool known, bool *whole, struct err *e)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    struct err why;
    *whole = false;
    enum err_code code = part_path(dir, p, "", path, e);
    if (code != ERR_OK) {
        return code;
    }
    code = io_open(t->io, path, IO_READ, &file, &why);
    if (code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    uint64_t size = 0;
    struct hash128 hash = {0};
    if (code == ERR_OK) {
        code = file_size(file, &size, &why);
    }
    *whole = code == ERR_OK && size == p->size;
    if (*whole && !known) {
        file_forget(file, 0, size);
        code = content_hash_file(file, size, t->stop, &hash, &why);
        *whole = code == ERR_OK && hash128_equal(hash, p->hash);
    }
    file_close(file);
    if (code == ERR_CANCELLED) {
        return err_set(e, code, "%s", why.text);
    }
    /* An unreadable part is fetched again, just like a corrupt part. */
    return ERR_OK;
}

/* Whether the part's file is in use, and no read of it has failed. */
static bool is_in_use(const struct part_set *parts, const struct part_info *p)
{
    if (parts == NULL) {
        return false;
    }
    size_t at = part_set_position(parts, p->vgroup, p->index_until);
    const struct part *x = at < parts->counts[p->vgroup] ? parts->items[p->vgroup][at] : NULL;
    if (x != NULL && part_is_cold(x)) {
        x = part_set_thawed(parts, p);
    }
    return x != NULL && hash128_equal(part_info(x)->hash, p->hash) && !part_is_damaged(x);
}

/* Finds the parts that are already present. Unverified files are trusted for now and verified last.
 * Reading the whole database first would give the peer time to compact away the parts that are
 * still missing. */
static enum err_code find_parts(struct tsdb_install *t, const struct part_set *in_use,
                                struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < t->manifest.part_count && code == ERR_OK; i++) {
        const struct part_info *p = &t->manifest.parts[i];
        t->here[i] = is_in_use(in_use, p);
        if (!t->here[i]) {
            code = check_whole(t, t->incoming, p, true, &t->here[i], e);
        }
        if (code == ERR_OK && !t->here[i]) {
            code = check_whole(t, t->dir, p, true, &t->here[i], e);
            t->unread[i] = t->here[i];
        }
    }
    return code;
}

static enum err_code read_unread(struct tsdb_install *t, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < t->manifest.part_count && code == ERR_OK; i++) {
        if (t->unread[i]) {
            code = check_whole(t, t->dir, &t->manifest.parts[i], false, &t->here[i], e);
            t->unread[i] = false;
        }
    }
    return code;
}

/* Returns the newest missing part. It is fetched first because it is usually small, and the peers
 * will soon compact it away. */
static size_t find_missing(const struct tsdb_install *t)
{
    const struct part_info *parts = t->manifest.parts;
    size_t found = t->manifest.part_count;
    for (size_t i = 0; i < t->manifest.part_count; i++) {
        if (!t->here[i] &&
            (found == t->manifest.part_count || parts[i].index_until > parts[found].index_until)) {
            found = i;
        }
    }
    return found;
}

/* Opens the partial file of the next missing part, to resume at its end. Once no part is missing,
 * verifies the unread parts, which may reveal more to fetch. */
static enum err_code open_missing(struct tsdb_install *t, struct err *e)
{
    file_close(t->file);
    t->file = NULL;
    t->offset = 0;
    t->at = find_missing(t);
    enum err_code code = ERR_OK;
    if (t->at == t->manifest.part_count) {
        code = read_unread(t, e);
        t->at = find_missing(t);
    }
    if (code != ERR_OK || t->at == t->manifest.part_count) {
        return code;
    }
    char path[IO_PATH_MAX];
    code = partial_path(t, path, e);
    if (code == ERR_OK) {
        code = io_open(t->io, path, IO_WRITE | IO_CREATE, &t->file, e);
    }
    return code == ERR_OK ? file_size(t->file, &t->offset, e) : code;
}

static enum err_code drop_content(struct tsdb_install *t, struct err *e)
{
    t->offset = 0;
    return file_resize(t->file, 0, e);
}

/* Syncs the partial file, and discards its content if that fails. After a failed sync, the file may
 * still read back correctly and the next sync may succeed without writing anything. */
static enum err_code sync_content(struct tsdb_install *t, struct err *e)
{
    enum err_code code = file_sync(t->file, e);
    if (code != ERR_OK) {
        (void)drop_content(t, NULL);
    }
    return code;
}

static enum err_code judge_content(const struct tsdb_install *t, bool *right, struct err *e)
{
    const struct part_info *p = &t->manifest.parts[t->at];
    struct hash128 hash = {0};
    enum err_code code = content_hash_file(t->file, p->size, t->stop, &hash, e);
    *right = code == ERR_OK && hash128_equal(hash, p->hash);
    return code;
}

/* Syncs a complete, verified file and renames it to its part name. */
static enum err_code keep_file(struct tsdb_install *t, struct err *e)
{
    char from[IO_PATH_MAX];
    char to[IO_PATH_MAX];
    enum err_code code = sync_content(t, e);
    if (code == ERR_OK) {
        code = partial_path(t, from, e);
    }
    if (code == ERR_OK) {
        code = part_path(t->incoming, &t->manifest.parts[t->at], "", to, e);
    }
    if (code == ERR_OK) {
        code = io_rename(t->io, from, to, e);
    }
    if (code == ERR_OK) {
        code = io_sync_dir(t->io, t->incoming, e);
    }
    t->here[t->at] = t->here[t->at] || code == ERR_OK;
    return code;
}

/* Verifies a partial file that an earlier process completed but did not rename. An unreadable file
 * counts as wrong. */
static enum err_code judge_found(struct tsdb_install *t, bool *right, struct err *e)
{
    uint64_t size = t->manifest.parts[t->at].size;
    *right = false;
    if (t->offset > size) {
        return ERR_OK;
    }
    enum err_code code = sync_content(t, e);
    if (code != ERR_OK) {
        return code;
    }
    file_forget(t->file, 0, size);
    code = judge_content(t, right, e);
    return code == ERR_CANCELLED ? code : ERR_OK;
}

static enum err_code go_to_missing(struct tsdb_install *t, struct err *e)
{
    enum err_code code = open_missing(t, e);
    while (code == ERR_OK && t->at < t->manifest.part_count &&
           t->offset >= t->manifest.parts[t->at].size) {
        bool right = false;
        code = judge_found(t, &right, e);
        if (code == ERR_OK && !right) {
            return drop_content(t, e);
        }
        if (code == ERR_OK) {
            code = keep_file(t, e);
        }
        if (code == ERR_OK) {
            code = open_missing(t, e);
        }
    }
    return code;
}

/* Removes the incoming files that do not belong to this checkpoint. A running part repair then
 * starts over. */
static enum err_code remove_others(struct tsdb_install *t, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = io_list(t->io, t->incoming, &names, &count, e);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        bool ours = false;
        for (size_t j = 0; j < t->manifest.part_count && !ours; j++) {
            char name[PART_NAME_SIZE];
            part_name(t->manifest.parts[j].hash, name);
            ours = strncmp(names[i].name, name, strlen(name)) == 0;
        }
        char path[IO_PATH_MAX];
        if (!ours && !names[i].is_dir) {
            code = io_join(path, t->incoming, names[i].name, e);
            if (code == ERR_OK) {
                code = io_unlink(t->io, path, e);
            }
            if (code == ERR_NOT_FOUND) {
                code = ERR_OK; /* a part repair has moved the file meanwhile */
            }
        }
    }
    mem_free(names);
    return code;
}

/* --- beginning and fetching --- */

/* The whole manifest is decoded once, so that no damaged one is ever put in place. */
static enum err_code read_manifest(struct tsdb_install *t, uint64_t index, struct bytes file,
                                   struct err *e)
{
    /* Only for validation; keeping it would hold memory during the whole transfer. */
    struct manifest all;
    enum err_code code = manifest_decode(file, &all, e);
    manifest_deinit(&all);
    if (code == ERR_OK) {
        code = manifest_decode_parts(file, &t->manifest, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (t->manifest.index != index) {
        return err_set(e, ERR_CORRUPT, "it is that of index %" PRIu64, t->manifest.index);
    }
    buf_put_bytes(&t->manifest_file, file);
    t->here = mem_array(t->manifest.part_count + 1, sizeof *t->here);
    t->unread = mem_array(t->manifest.part_count + 1, sizeof *t->unread);
    return ERR_OK;
}

static enum err_code prepare(struct tsdb_install *t, const struct part_set *in_use, struct err *e)
{
    enum err_code code = io_join(t->incoming, t->dir, incoming_name, e);
    if (code == ERR_OK) {
        code = db_make_dir(t->io, t->dir, e);
    }
    if (code == ERR_OK) {
        code = db_make_dir(t->io, t->incoming, e);
    }
    if (code == ERR_OK && !t->refill) {
        code = remove_others(t, e);
    }
    if (code == ERR_OK) {
        code = find_parts(t, in_use, e);
    }
    return code == ERR_OK ? go_to_missing(t, e) : code;
}

static struct tsdb_install *new_install(struct io *io, const char *dir)
{
    struct tsdb_install *t = mem_zalloc(sizeof *t);
    t->io = io;
    t->suffix = ".partial";
    CHECK(strlen(dir) < sizeof t->dir);
    memcpy(t->dir, dir, strlen(dir) + 1);
    return t;
}

enum err_code tsdb_install_begin(const struct tsdb_install_options *o, struct tsdb_install **out,
                                 struct err *e)
{
    *out = NULL;
    struct tsdb_install *t = new_install(o->io, o->dir);
    t->stop = o->stop;
    struct version *now = o->db != NULL ? versions_pin(&o->db->versions) : NULL;
    enum err_code code = read_manifest(t, o->index, o->manifest, e);
    if (code == ERR_OK) {
        code = prepare(t, now != NULL ? now->parts : NULL, e);
    }
    if (now != NULL) {
        version_unpin(now);
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "installing checkpoint %" PRIu64, o->index);
        tsdb_install_close(t);
        return code;
    }
    *out = t;
    return ERR_OK;
}

/* Sets up a part list with the single part to repair, in place of a manifest. */
static enum err_code list_one(struct tsdb_install *t, const struct tsdb_file *file, struct err *e)
{
    struct part_info *p = mem_zalloc(sizeof *p);
    t->manifest.parts = p;
    t->manifest.part_count = 1;
    t->here = mem_array(1, sizeof *t->here);
    t->unread = mem_array(1, sizeof *t->unread);
    p->size = file->size;
    return part_hash(file->name, &p->hash)
               ? ERR_OK
               : err_set(e, ERR_INVALID, "%s is not the name of a part", file->name);
}

enum err_code tsdb_part_repair_begin(struct io *io, const char *dir, const struct tsdb_file *file,
                                     const atomic_bool *stop, struct tsdb_install **out,
                                     struct err *e)
{
    *out = NULL;
    struct tsdb_install *t = new_install(io, dir);
    t->stop = stop;
    t->refill = true;
    /* A separate suffix, because a snapshot install may run concurrently. */
    t->suffix = TSDB_REPAIR_SUFFIX;
    enum err_code code = list_one(t, file, e);
    if (code == ERR_OK) {
        code = prepare(t, NULL, e);
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "refilling %s", file->name);
        tsdb_install_close(t);
        return code;
    }
    *out = t;
    return ERR_OK;
}

bool tsdb_install_next(struct tsdb_install *t, struct tsdb_file *file, uint64_t *offset)
{
    if (t->at == t->manifest.part_count) {
        return false;
    }
    const struct part_info *p = &t->manifest.parts[t->at];
    char name[PART_NAME_SIZE];
    part_name(p->hash, name);
    (void)snprintf(file->name, sizeof file->name, "%s", name);
    file->size = p->size;
    *offset = t->offset;
    return true;
}

size_t tsdb_install_upcoming(const struct tsdb_install *t, struct tsdb_file *files,
                             size_t count_max)
{
    const struct part_info *parts = t->manifest.parts;
    size_t *order = mem_array(count_max + 1, sizeof *order);
    size_t count = 0;
    for (size_t i = t->manifest.part_count; i-- > 0;) {
        if (t->here[i] || i == t->at) {
            continue;
        }
        size_t place = count;
        for (; place > 0 && parts[order[place - 1]].index_until <= parts[i].index_until; place--) {
            order[place] = order[place - 1];
        }
        order[place] = i;
        count += count < count_max ? 1 : 0;
    }
    for (size_t i = 0; i < count; i++) {
        part_name(parts[order[i]].hash, files[i].name);
        files[i].size = parts[order[i]].size;
    }
    mem_free(order);
    return count;
}

/* Verifies a fully fetched file, renames it, and moves on to the next missing part. */
static enum err_code complete(struct tsdb_install *t, struct err *e)
{
    bool right = false;
    enum err_code code = judge_content(t, &right, e);
    if (code == ERR_OK && !right) {
        code = drop_content(t, e);
        return code != ERR_OK
                   ? code
                   : err_set(
                         e, ERR_CORRUPT,
                         "checksum mismatch: the hash of the fetched file differs from its name");
    }
    if (code == ERR_OK) {
        code = keep_file(t, e);
    }
    return code == ERR_OK ? go_to_missing(t, e) : code;
}

struct tsdb_install_progress tsdb_install_progress(const struct tsdb_install *t)
{
    struct tsdb_install_progress p = {.files = t->manifest.part_count, .size_done = t->offset};
    for (size_t i = 0; i < t->manifest.part_count; i++) {
        p.size += t->manifest.parts[i].size;
        p.size_done += t->here[i] ? t->manifest.parts[i].size : 0;
        p.files_done += t->here[i] ? 1 : 0;
    }
    return p;
}

enum err_code tsdb_part_repair_drop(struct tsdb_install *t, struct err *e)
{
    CHECK(t->refill);
    CHECK(t->file != NULL);
    return drop_content(t, e);
}

static enum err_code take_chunk(struct tsdb_install *t, const char *name, uint64_t offset,
                                struct bytes data, struct err *e)
{
    struct tsdb_file file;
    uint64_t offset_next = 0;
    if (!tsdb_install_next(t, &file, &offset_next) || strcmp(file.name, name) != 0 ||
        offset != offset_next) {
        return err_set(e, ERR_STATE, "bytes at %" PRIu64 " are not what is needed next", offset);
    }
    if (data.size == 0 || data.size > file.size - offset) {
        return err_set(e, ERR_INVALID, "%zu bytes at %" PRIu64 " of a file of %" PRIu64, data.size,
                       offset, file.size);
    }
    enum err_code code = file_write_at(t->file, offset, &data, 1, e);
    if (code == ERR_NO_SPACE && t->refill) {
        /* Free the disk space for other writers, because the retry may be much later. */
        (void)drop_content(t, NULL);
    }
    if (code != ERR_OK) {
        return code;
    }
    t->offset += data.size;
    if (t->offset == file.size) {
        return complete(t, e);
    }
    /* Sync in small steps. The logs share this disk, and their syncs must finish within 2 s. */
    return offset / SYNC_STEP == t->offset / SYNC_STEP ? ERR_OK : sync_content(t, e);
}

enum err_code tsdb_install_chunk(struct tsdb_install *t, const char *name, uint64_t offset,
                                 struct bytes data, struct err *e)
{
    enum err_code code = take_chunk(t, name, offset, data, e);
    if (code != ERR_OK) {
        (void)err_wrap(e, "fetching %s", name);
    }
    return code;
}

enum err_code tsdb_install_again(struct tsdb_install *t, struct err *e)
{
    return go_to_missing(t, e);
}

/* --- finishing --- */

static enum err_code move_part(struct tsdb_install *t, size_t i, struct err *e)
{
    const struct part_info *p = &t->manifest.parts[i];
    char from[IO_PATH_MAX];
    char to[IO_PATH_MAX];
    bool fetched = false;
    enum err_code code = part_path(t->incoming, p, "", from, e);
    if (code == ERR_OK) {
        code = part_path(t->dir, p, "", to, e);
    }
    if (code == ERR_OK) {
        code = io_exists(t->io, from, &fetched, e);
    }
    if (code == ERR_OK && fetched) {
        code = io_rename(t->io, from, to, e);
    }
    bool in_place = false;
    if (code == ERR_OK) {
        code = io_exists(t->io, to, &in_place, e);
    }
    if (code == ERR_OK && !in_place) {
        t->here[i] = false;
        code = err_set(e, ERR_STATE, "%s is gone: fetch it again", to);
    }
    return code;
}

/* Verifies a repaired part by reading it back from disk. */
static enum err_code read_back(struct tsdb_install *t, struct err *e)
{
    const struct part_info *p = &t->manifest.parts[0];
    bool whole = false;
    enum err_code code = check_whole(t, t->dir, p, false, &whole, e);
    return code == ERR_OK && !whole
               ? err_set(e, ERR_CORRUPT, "it was written, but does not read back")
               : code;
}

static enum err_code put_in_place(struct tsdb_install *t, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < t->manifest.part_count && code == ERR_OK; i++) {
        code = move_part(t, i, e);
    }
    if (code == ERR_OK) {
        /* The part names must be durable before the manifest. */
        code = io_sync_dir(t->io, t->dir, e);
    }
    if (code == ERR_OK && !t->refill) {
        char name[TSDB_NAME_SIZE];
        tsdb_manifest_name(t->manifest.index, name);
        code = io_replace_file(t->io, t->dir, name, buf_bytes(&t->manifest_file), e);
    } else if (code == ERR_OK) {
        code = read_back(t, e);
    }
    return code;
}

enum err_code tsdb_install_finish(struct tsdb_install *t, uint64_t *index, uint64_t *term,
                                  struct err *e)
{
    CHECK(t->at == t->manifest.part_count);
    enum err_code code = put_in_place(t, e);
    if (code == ERR_STATE) {
        enum err_code missing = go_to_missing(t, NULL);
        code = missing == ERR_OK ? ERR_STATE : missing;
    }
    if (code != ERR_OK) {
        return t->refill ? err_wrap(e, "refilling a part")
                         : err_wrap(e, "installing checkpoint %" PRIu64, t->manifest.index);
    }
    *index = t->manifest.index;
    *term = t->manifest.term;
    return ERR_OK;
}

enum err_code tsdb_install_forget(struct io *io, const char *dir, struct err *e)
{
    /* An install without parts, so that remove_others() removes every file. */
    struct tsdb_install *t = new_install(io, dir);
    enum err_code code = io_join(t->incoming, dir, incoming_name, e);
    if (code == ERR_OK) {
        code = remove_others(t, e);
    }
    tsdb_install_close(t);
    if (code != ERR_OK && code != ERR_NOT_FOUND) {
        return err_wrap(e, "removing what was fetched");
    }
    return ERR_OK;
}

void tsdb_install_close(struct tsdb_install *t)
{
    if (t == NULL) {
        return;
    }
    file_close(t->file);
    mem_free(t->here);
    mem_free(t->unread);
    manifest_deinit(&t->manifest);
    buf_deinit(&t->manifest_file);
    mem_free(t);
}
