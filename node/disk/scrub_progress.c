/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the file with the scrubber's progress. */
#include "node/disk/scrub_progress.h"

#include "base/check.h"
#include "base/crc32c.h"

enum { BODY_SIZE = 3 * 8 + 2, RECORD_SIZE = BODY_SIZE + 4 };

static const char FILE_NAME[] = "scrub";

bool scrub_progress_read(struct io *io, const char *dir, struct scrub_progress *out)
{
    char path[IO_PATH_MAX];
    struct buf record = {0};
    bool is_intact = io_join(path, dir, FILE_NAME, NULL) == ERR_OK &&
                     io_read_file(io, path, RECORD_SIZE, &record, NULL) == ERR_OK &&
                     record.size == RECORD_SIZE &&
                     bytes_get_u32(record.data + BODY_SIZE) == crc32c(0, record.data, BODY_SIZE);
    if (is_intact) {
        struct cursor c = cursor_of(buf_bytes(&record));
        out->began_ms = cursor_u64(&c);
        out->index_verified = cursor_u64(&c);
        out->position.index_from = cursor_u64(&c);
        out->position.vgroup = cursor_u8(&c);
        out->has_ended = cursor_u8(&c) != 0;
    }
    buf_deinit(&record);
    return is_intact;
}

void scrub_progress_write(struct io *io, const char *dir, const struct scrub_progress *p)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    if (io_join(path, dir, FILE_NAME, NULL) != ERR_OK ||
        io_open(io, path, IO_WRITE | IO_CREATE, &file, NULL) != ERR_OK) {
        return;
    }
    struct buf record = {0};
    buf_put_u64(&record, p->began_ms);
    buf_put_u64(&record, p->index_verified);
    buf_put_u64(&record, p->position.index_from);
    buf_put_u8(&record, (uint8_t)p->position.vgroup);
    buf_put_u8(&record, p->has_ended ? 1 : 0);
    buf_put_u32(&record, crc32c(0, record.data, record.size));
    CHECK(record.size == RECORD_SIZE);
    const struct bytes bytes = buf_bytes(&record);
    enum err_code code = file_write_at(file, 0, &bytes, 1, NULL);
    (void)code; /* ignore errors: a node must go on scrubbing on a full disk */
    file_close(file);
    buf_deinit(&record);
}
