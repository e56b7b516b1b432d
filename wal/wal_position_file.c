/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and overwrites the position record, and decides at open whether it is exact. */
#include "wal/wal_position_file.h"

#include <stdatomic.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"

enum {
    MAGIC = 0x53504d54, /* "TMPS" */
    FORMAT = 1,
    FLAG_IN_DOUBT = 1,
    OFFSET_NUMBERS = 8,
    OFFSET_CRC = WAL_POSITION_RECORD_SIZE - 4,
    FILE_SIZE = 512, /* one sector, which a disk writes atomically */
};

struct wal_position_file {
    struct file *file;       /* owned; the log's thread uses it */
    struct file *background; /* owned; the same file, for the background sync */
    struct wal_position_record record;
    bool exact;
    bool written;      /* this process has written the record */
    atomic_bool dirty; /* set after a write, cleared before a sync */
};

void wal_position_record_encode(const struct wal_position_record *r,
                                uint8_t dst[WAL_POSITION_RECORD_SIZE])
{
    CHECK(r->role == WAL_RAFT || r->role == WAL_LOCAL);
    CHECK(r->directory_id != 0);
    const uint64_t numbers[] = {r->directory_id, r->start_counter, r->boot_id,   r->end.lsn,
                                r->end.index,    r->end.term,      r->end.commit};
    _Static_assert(OFFSET_NUMBERS + sizeof numbers == OFFSET_CRC, "the crc follows the numbers");
    const uint8_t small[] = {FORMAT, (uint8_t)r->role, r->in_doubt ? FLAG_IN_DOUBT : 0, 0};
    bytes_put_u32(dst, MAGIC);
    memcpy(dst + sizeof(uint32_t), small, sizeof small);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        bytes_put_u64(dst + OFFSET_NUMBERS + i * sizeof numbers[0], numbers[i]);
    }
    bytes_put_u32(dst + OFFSET_CRC, crc32c(0, dst, OFFSET_CRC));
}

bool wal_position_record_decode(struct bytes bytes, struct wal_position_record *out)
{
    CHECK(out != NULL);
    CHECK(bytes.data != NULL || bytes.size == 0);
    struct cursor c = cursor_of(bytes);
    uint32_t magic = cursor_u32(&c);
    uint8_t format = cursor_u8(&c);
    uint8_t role = cursor_u8(&c);
    uint16_t flags = cursor_u16(&c);
    out->role = role == WAL_RAFT ? WAL_RAFT : WAL_LOCAL;
    out->in_doubt = flags == FLAG_IN_DOUBT;
    out->directory_id = cursor_u64(&c);
    out->start_counter = cursor_u64(&c);
    out->boot_id = cursor_u64(&c);
    out->end.lsn = cursor_u64(&c);
    out->end.index = cursor_u64(&c);
    out->end.term = cursor_u64(&c);
    out->end.commit = cursor_u64(&c);
    uint32_t crc = cursor_u32(&c);
    return !c.bad && crc == crc32c(0, bytes.data, OFFSET_CRC) && magic == MAGIC &&
           format == FORMAT && role == out->role && flags <= FLAG_IN_DOUBT &&
           out->directory_id != 0;
}

static enum err_code path_of(char dst[IO_PATH_MAX], const char *dir, enum wal_role role,
                             struct err *e)
{
    CHECK(dir != NULL);
    CHECK(role == WAL_RAFT || role == WAL_LOCAL);
    return io_join(dst, dir, role == WAL_RAFT ? "position.raft" : "position.wal", e);
}

/* A read error counts as a corrupt record. */
static struct wal_position_record read_record(struct file *file, enum wal_role role,
                                              uint64_t directory_id)
{
    CHECK(file != NULL);
    CHECK(role == WAL_RAFT || role == WAL_LOCAL);
    uint8_t bytes[WAL_POSITION_RECORD_SIZE];
    struct wal_position_record r;
    bool ours = file_read_exact(file, 0, bytes, sizeof bytes, NULL) == ERR_OK &&
                wal_position_record_decode(bytes_of(bytes, sizeof bytes), &r) && r.role == role &&
                r.directory_id == directory_id;
    return ours ? r : (struct wal_position_record){.role = role};
}

struct wal_position_record wal_position_record_read(struct io *io, const char *dir,
                                                    enum wal_role role, uint64_t directory_id)
{
    CHECK(io != NULL);
    CHECK(dir != NULL);
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    struct wal_position_record r = {.role = role};
    if (path_of(path, dir, role, NULL) == ERR_OK &&
        io_open(io, path, IO_READ, &file, NULL) == ERR_OK) {
        r = read_record(file, role, directory_id);
        file_close(file);
    }
    return r;
}

/* Takes the file's disk space now, so that no later write needs any. */
static enum err_code allocate(struct wal_position_file *f, const struct wal_position_options *o,
                              struct err *e)
{
    CHECK(f->file != NULL);
    CHECK(!f->written);
    static const uint8_t zeros[FILE_SIZE];
    uint64_t size = 0;
    enum err_code code = file_size(f->file, &size, e);
    if (code != ERR_OK || size >= FILE_SIZE) {
        return code;
    }
    struct bytes rest = bytes_of(zeros, FILE_SIZE - (size_t)size);
    code = file_write_at(f->file, size, &rest, 1, e);
    if (code == ERR_OK) {
        code = file_sync(f->file, e);
    }
    return code == ERR_OK ? io_sync_dir(o->io, o->dir, e) : code;
}

static void judge(struct wal_position_file *f, const struct wal_position_options *o)
{
    CHECK(o->directory_id != 0);
    CHECK(o->start_counter > 0);
    struct wal_position_record found = read_record(f->file, o->role, o->directory_id);
    uint64_t boot_id = io_boot_id(o->io);
    bool previous = found.end.lsn != 0 && found.start_counter == o->start_counter - 1;
    f->exact = previous && (o->was_clean || (boot_id != 0 && found.boot_id == boot_id));
    f->record = (struct wal_position_record){
        .role = o->role,
        .directory_id = o->directory_id,
        .start_counter = o->start_counter,
        .boot_id = boot_id,
        .end = found.end,
        .in_doubt = found.in_doubt || (!o->was_clean && !f->exact),
    };
}

enum err_code wal_position_file_open(const struct wal_position_options *options,
                                     struct wal_position_file **out, struct err *e)
{
    CHECK(options->io != NULL);
    CHECK(out != NULL);
    struct io *unwatched = options->io->real != NULL ? options->io->real : options->io;
    struct wal_position_file *f = mem_zalloc(sizeof *f);
    char path[IO_PATH_MAX];
    enum err_code code = path_of(path, options->dir, options->role, e);
    if (code == ERR_OK) {
        code = io_open(options->io, path, IO_WRITE | IO_CREATE, &f->file, e);
    }
    if (code == ERR_OK) {
        code = allocate(f, options, e);
    }
    if (code == ERR_OK) {
        code = io_open(unwatched, path, IO_WRITE, &f->background, e);
    }
    if (code != ERR_OK) {
        wal_position_file_close(f);
        return code;
    }
    judge(f, options);
    *out = f;
    return ERR_OK;
}

void wal_position_file_close(struct wal_position_file *f)
{
    if (f != NULL) {
        CHECK(f->file != NULL || f->background == NULL);
        file_close(f->file);
        file_close(f->background);
        mem_free(f);
    }
}

struct wal_synced_end wal_position_file_end(const struct wal_position_file *f)
{
    CHECK(f != NULL);
    CHECK(!f->written || f->record.end.lsn != 0);
    return f->record.end;
}

bool wal_position_file_is_exact(const struct wal_position_file *f)
{
    CHECK(f != NULL);
    CHECK(!f->exact || f->record.end.lsn != 0);
    return f->exact;
}

bool wal_position_file_in_doubt(const struct wal_position_file *f)
{
    CHECK(f != NULL);
    CHECK(f->record.directory_id != 0);
    return f->record.in_doubt;
}

void wal_position_file_forget(struct wal_position_file *f)
{
    CHECK(f != NULL);
    CHECK(f->file != NULL);
    f->exact = false;
    f->record.end = (struct wal_synced_end){0};
    f->record.in_doubt = false;
}

static enum err_code write_record(struct wal_position_file *f, struct err *e)
{
    CHECK(f->written);
    CHECK(f->record.end.lsn != 0);
    CHECK(f->record.start_counter > 0);
    uint8_t bytes[WAL_POSITION_RECORD_SIZE];
    wal_position_record_encode(&f->record, bytes);
    struct bytes part = bytes_of(bytes, sizeof bytes);
    enum err_code code = file_write_at(f->file, 0, &part, 1, e);
    f->dirty = true;
    return code;
}

enum err_code wal_position_file_put(struct wal_position_file *f, const struct wal_synced_end *end,
                                    struct err *e)
{
    CHECK(end->lsn != 0);
    CHECK(!f->written || end->lsn >= f->record.end.lsn);
    const struct wal_synced_end *old = &f->record.end;
    if (f->written && end->lsn == old->lsn && end->index == old->index && end->term == old->term) {
        return ERR_OK;
    }
    f->record.end = *end;
    f->written = true;
    return write_record(f, e);
}

enum err_code wal_position_file_put_counter(struct wal_position_file *f, uint64_t start_counter,
                                            struct err *e)
{
    CHECK(f != NULL);
    CHECK(start_counter >= f->record.start_counter);
    f->record.start_counter = start_counter;
    return f->written ? write_record(f, e) : ERR_OK;
}

enum err_code wal_position_file_end_doubt(struct wal_position_file *f, struct err *e)
{
    CHECK(f != NULL);
    CHECK(f->written);
    f->record.in_doubt = false;
    return write_record(f, e);
}

bool wal_position_file_is_dirty(const struct wal_position_file *f)
{
    CHECK(f != NULL);
    return f->dirty;
}

enum err_code wal_position_file_sync(struct wal_position_file *f, struct err *e)
{
    CHECK(f != NULL);
    CHECK(f->file != NULL);
    f->dirty = false;
    return f->written ? file_sync(f->file, e) : ERR_OK;
}

enum err_code wal_position_file_sync_background(struct wal_position_file *f, struct err *e)
{
    CHECK(f != NULL);
    CHECK(f->background != NULL);
    return atomic_exchange(&f->dirty, false) ? file_sync(f->background, e) : ERR_OK;
}
