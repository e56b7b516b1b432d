/* SPDX-License-Identifier: Apache-2.0 */
/* Extracts the extent from the hard state or control file, without depending on node/. */
#include "wal/wal_promise.h"

#include <inttypes.h>

#include "base/check.h"
#include "io/io_twin.h"
#include "wal/wal_position_file.h"

enum { U8 = 1, U32 = 4, U64 = 8 };

static const struct {
    const char *name;
    uint32_t magic;
    uint32_t format_max;
} files[] = {
    [WAL_RAFT] = {"hard-state", 0x53484d54, 1},
    [WAL_LOCAL] = {"control", 0x54434d54, 2},
};

/* Skips the fields that precede the extent. */
static void skip(struct cursor *c, enum wal_role role)
{
    CHECK(c != NULL);
    CHECK(role == WAL_RAFT || role == WAL_LOCAL);
    (void)cursor_take(c, 2 * U64); /* cluster id and node id */
    if (role == WAL_LOCAL) {
        (void)cursor_take(c, U64 + U32 + 3 * U8); /* segment size, timeline, settings */
        (void)cursor_take(c, 2 * U64);            /* checkpoint */
        return;
    }
    (void)cursor_blob(c); /* name */
    (void)cursor_u64(c);  /* start counter; the list of starts follows */
    size_t starts = cursor_u16(c);
    (void)cursor_take(c, starts * 2 * U64);
    (void)cursor_take(c, 3 * U64 + U8); /* term, vote, repair term, flags */
}

static enum err_code decode(struct bytes payload, enum wal_role role, struct wal_extent *out,
                            struct err *e)
{
    CHECK(out != NULL);
    CHECK(role == WAL_RAFT || role == WAL_LOCAL);
    struct cursor c = cursor_of(payload);
    uint32_t format = cursor_u32(&c);
    if (format > files[role].format_max) {
        return err_set(e, ERR_UNSUPPORTED, "%s has format %" PRIu32 ", this program knows %" PRIu32,
                       files[role].name, format, files[role].format_max);
    }
    skip(&c, role);
    wal_extent_decode(&c, out);
    if (c.bad || out->segment_first > out->segment_last || out->index_cut == UINT64_MAX) {
        return err_set(e, ERR_CORRUPT, "%s has no valid extent", files[role].name);
    }
    return ERR_OK;
}

enum err_code wal_promise_read(struct io *io, const char *dir, enum wal_role role,
                               struct wal_extent *out, struct err *e)
{
    CHECK(io != NULL && dir != NULL);
    CHECK(role == WAL_RAFT || role == WAL_LOCAL);
    struct buf payload = {0};
    struct wal_extent extent = {0};
    enum err_code code = io_twin_read(io, dir, files[role].name, files[role].magic, &payload, e);
    if (code == ERR_OK) {
        code = decode(buf_bytes(&payload), role, &extent, e);
    }
    if (code == ERR_OK && extent.segment_last != 0) {
        uint64_t directory_id = bytes_get_u64(payload.data + U32 + U64);
        uint64_t lsn = wal_position_record_read(io, dir, role, directory_id).end.lsn;
        extent.lsn_durable = lsn > extent.lsn_durable ? lsn : extent.lsn_durable;
    }
    buf_deinit(&payload);
    *out = code == ERR_OK ? extent : (struct wal_extent){0};
    return code;
}
