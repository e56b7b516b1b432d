/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the file DIR/succession. */
#include "node/disk/succession.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "proto/wire_message.h"

enum { CRC_SIZE = 4, SUCCESSION_FILE_SIZE_MAX = 16 * LIMIT_KIB };

enum {
    FIELD_NOTICE = 1,
    FIELD_STEP,
    FIELD_NEXT,
    FIELD_NAME,
    FIELD_TIME,
    FIELD_ADDRESS,
    FIELD_ACCEPTS_DAMAGE,
    FIELD_SEQUENCE_LEAPS,
    FIELD_UNFINISHED,
    FIELD_ARCHIVE_WAS_ON,
    FIELD_FAILURE,
    FIELD_HELD,
};

static const char succession_name[] = "succession";

void succession_add_address(struct succession *s, const char *address)
{
    bool is_wanted = address[0] != '\0' && s->address_count < LIMIT_NODES_MAX;
    for (size_t i = 0; i < s->address_count; i++) {
        is_wanted = is_wanted && strcmp(s->addresses[i], address) != 0;
    }
    if (is_wanted) {
        (void)snprintf(s->addresses[s->address_count++], sizeof s->addresses[0], "%s", address);
    }
}

void succession_encode(const struct succession *s, struct buf *out)
{
    succession_notice_put(out, FIELD_NOTICE, &s->notice);
    wire_put_uint(out, FIELD_STEP, s->step);
    succession_notice_put(out, FIELD_NEXT, &s->next);
    wire_put_str(out, FIELD_NAME, s->name);
    wire_put_uint(out, FIELD_TIME, s->time_ms);
    for (size_t i = 0; i < s->address_count; i++) {
        wire_put_str(out, FIELD_ADDRESS, s->addresses[i]);
    }
    wire_put_uint(out, FIELD_ACCEPTS_DAMAGE, s->accepts_damage ? 1 : 0);
    wire_put_uint(out, FIELD_SEQUENCE_LEAPS, s->sequence_leaps);
    wire_put_uint(out, FIELD_UNFINISHED, s->is_unfinished ? 1 : 0);
    wire_put_uint(out, FIELD_ARCHIVE_WAS_ON, s->archive_was_on ? 1 : 0);
    wire_put_str(out, FIELD_FAILURE, s->failure);
    wire_put_uint(out, FIELD_HELD, s->is_held ? 1 : 0);
}

static bool read_addresses(struct bytes fields, struct succession *out)
{
    struct cursor c = cursor_of(fields);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == FIELD_ADDRESS) {
            char address[sizeof out->addresses[0]] = "";
            wire_str(&c, &f, address, sizeof address);
            succession_add_address(out, address);
        }
    }
    return !c.bad;
}

bool succession_decode(struct bytes fields, struct succession *out)
{
    struct bytes notice = {0};
    struct bytes next = {0};
    uint32_t step = 0;
    *out = (struct succession){0};
    const struct wire_target targets[] = {
        wire_to_bytes(FIELD_NOTICE, &notice),
        wire_to_uint32(FIELD_STEP, &step),
        wire_to_bytes(FIELD_NEXT, &next),
        wire_to_str(FIELD_NAME, out->name, sizeof out->name),
        wire_to_uint(FIELD_TIME, &out->time_ms),
        wire_to_bool(FIELD_ACCEPTS_DAMAGE, &out->accepts_damage),
        wire_to_uint32(FIELD_SEQUENCE_LEAPS, &out->sequence_leaps),
        wire_to_bool(FIELD_UNFINISHED, &out->is_unfinished),
        wire_to_bool(FIELD_ARCHIVE_WAS_ON, &out->archive_was_on),
        wire_to_str(FIELD_FAILURE, out->failure, sizeof out->failure),
        wire_to_bool(FIELD_HELD, &out->is_held),
    };
    if (!WIRE_READ(fields, targets) || step > SUCCESSION_INSTALL || out->name[0] == '\0' ||
        out->sequence_leaps > SUCCESSION_IDS_MAX) {
        return false;
    }
    out->step = (enum succession_step)step;
    return succession_notice_read(notice, &out->notice) &&
           succession_notice_read(next, &out->next) && read_addresses(fields, out);
}

static bool decode_file(struct bytes file, struct succession *out)
{
    if (file.size < CRC_SIZE) {
        return false;
    }
    struct bytes fields = bytes_of(file.data + CRC_SIZE, file.size - CRC_SIZE);
    return bytes_get_u32(file.data) == crc32c_bytes(fields) && succession_decode(fields, out);
}

enum err_code succession_read(struct io *io, const char *dir, struct succession *out, struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf file = {0};
    *out = (struct succession){0};
    enum err_code code = io_join(path, dir, succession_name, e);
    if (code == ERR_OK) {
        code = io_read_file(io, path, SUCCESSION_FILE_SIZE_MAX, &file, e);
    }
    if (code == ERR_OK && !decode_file(buf_bytes(&file), out)) {
        code =
            err_set(e, ERR_CORRUPT,
                    "%s is corrupt, so this node cannot tell whether it is fenced; in a cluster, "
                    "start it with an empty directory, otherwise run 'tidemarkd salvage'",
                    path);
    }
    buf_deinit(&file);
    if (code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    /* The last process may have died between renaming the file and syncing its name. */
    return code == ERR_OK ? io_sync_dir(io, dir, e) : code;
}

enum err_code succession_write(struct io *io, const char *dir, const struct succession *s,
                               struct err *e)
{
    struct buf file = {0};
    buf_put_u32(&file, 0);
    succession_encode(s, &file);
    bytes_put_u32(file.data, crc32c(0, file.data + CRC_SIZE, file.size - CRC_SIZE));
    enum err_code code = io_replace_file(io, dir, succession_name, buf_bytes(&file), e);
    buf_deinit(&file);
    return code;
}
