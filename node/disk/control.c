/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, validates and writes the control file, and maintains its list of
 * eras. */
#include "node/disk/control.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/io_twin.h"
#include "proto/cluster_version.h"
#include "tsdb/settings/settings.h"

enum {
    FLAG_CLEAN = 1,
    FLAG_POINT_IN_TIME = 2,
    /* The minimum for tests; config.h limits what users may choose. */
    SEGMENT_SIZE_MIN = 64 * LIMIT_KIB,
    ERA_SIZE = 17,
};

_Static_assert(280 + CONTROL_ERAS_MAX * ERA_SIZE <= (int)IO_TWIN_SIZE - (int)IO_TWIN_HEADER_SIZE,
               "the largest control file fits in its twin");

const char *const wal_level_names[] = {
    [WAL_LEVEL_OFF] = "off",
    [WAL_LEVEL_SYNC] = "sync",
    [WAL_LEVEL_FLUSH] = "flush",
    [WAL_LEVEL_BYRL] = "byrl",
    NULL,
};

struct control_file {
    struct io_twin *twin; /* owned */
    struct buf scratch;
    struct control control; /* the content that is on disk */
};

static bool is_segment_size(uint64_t size)
{
    return size >= SEGMENT_SIZE_MIN && size <= LIMIT_SEGMENT_SIZE_MAX && (size & (size - 1)) == 0;
}

static void check_invariants(const struct control *c)
{
    CHECK(c->directory_id != 0);
    CHECK(is_segment_size(c->segment_size));
    CHECK(c->era_count <= CONTROL_ERAS_MAX);
    CHECK((c->checkpoint_index == 0) == (c->checkpoint_term == 0));
}

/* --- encoding and decoding --- */

void control_encode(const struct control *c, struct buf *out)
{
    check_invariants(c);
    buf_put_u32(out, CONTROL_FORMAT);
    buf_put_u64(out, c->cluster_id);
    buf_put_u64(out, c->directory_id);
    buf_put_u64(out, c->segment_size);
    buf_put_u32(out, c->timeline);
    buf_put_u8(out, (uint8_t)c->wal_level);
    buf_put_u8(out, (uint8_t)c->recovery_mode);
    buf_put_u8(out, (c->clean ? FLAG_CLEAN : 0U) |
                        (c->is_point_in_time_chosen ? FLAG_POINT_IN_TIME : 0U));
    buf_put_u64(out, c->checkpoint_index);
    buf_put_u64(out, c->checkpoint_term);
    wal_extent_encode(&c->local_extent, out);
    buf_put_u64(out, c->local_applied);
    buf_put_u16(out, (uint16_t)c->era_count);
    for (size_t i = 0; i < c->era_count; i++) {
        buf_put_u8(out, (uint8_t)c->eras[i].log);
        buf_put_u64(out, c->eras[i].index_first);
        buf_put_u64(out, c->eras[i].term_first);
    }
    buf_put_u64(out, c->checkpoint_time_ms);
    buf_put_u64(out, c->checkpoint_duration_ms);
    buf_put_u64(out, c->checkpoint_bytes);
}

static enum err_code decode_eras(struct cursor *c, struct control *out, struct err *e)
{
    size_t count = cursor_u16(c);
    if (count > CONTROL_ERAS_MAX) {
        return err_set(e, ERR_CORRUPT, "invalid number of eras: %zu", count);
    }
    for (size_t i = 0; i < count; i++) {
        struct control_era *era = &out->eras[i];
        uint8_t log = cursor_u8(c);
        era->log = (enum control_log)log;
        era->index_first = cursor_u64(c);
        era->term_first = cursor_u64(c);
        bool rises = i == 0 || (era->index_first > era[-1].index_first &&
                                era->term_first >= era[-1].term_first);
        if ((log != CONTROL_LOG_RAFT && log != CONTROL_LOG_LOCAL) || !rises) {
            return err_set(e, ERR_CORRUPT,
                           "era %zu is invalid: log %u, index %" PRIu64 ", term %" PRIu64, i, log,
                           era->index_first, era->term_first);
        }
        out->era_count = i + 1;
    }
    return ERR_OK;
}

static enum err_code decode_settings(struct cursor *c, struct control *out, struct err *e)
{
    out->segment_size = cursor_u64(c);
    out->timeline = cursor_u32(c);
    uint8_t level = cursor_u8(c);
    uint8_t mode = cursor_u8(c);
    uint8_t flags = cursor_u8(c);
    if (level > WAL_LEVEL_BYRL || mode > WAL_SKIP_ANY_CORRUPTED_RECORDS ||
        (flags & ~(FLAG_CLEAN | FLAG_POINT_IN_TIME)) != 0) {
        return err_set(e, ERR_CORRUPT, "invalid values: WAL level %u, recovery mode %u, flags %u",
                       level, mode, flags);
    }
    out->wal_level = (enum wal_level)level;
    out->recovery_mode = (enum wal_recovery_mode)mode;
    out->is_point_in_time_chosen = (flags & FLAG_POINT_IN_TIME) != 0;
    out->clean = (flags & FLAG_CLEAN) != 0;
    return ERR_OK;
}

static enum err_code decode_body(struct cursor *c, uint32_t format, struct control *out,
                                 struct err *e)
{
    out->cluster_id = cursor_u64(c);
    out->directory_id = cursor_u64(c);
    enum err_code code = decode_settings(c, out, e);
    if (code != ERR_OK) {
        return code;
    }
    out->checkpoint_index = cursor_u64(c);
    out->checkpoint_term = cursor_u64(c);
    wal_extent_decode(c, &out->local_extent);
    out->local_applied = cursor_u64(c);
    code = decode_eras(c, out, e);
    if (code != ERR_OK) {
        return code;
    }
    if (format >= 2) {
        out->checkpoint_time_ms = cursor_u64(c);
        out->checkpoint_duration_ms = cursor_u64(c);
        out->checkpoint_bytes = cursor_u64(c);
    }
    if (!cursor_done(c)) {
        return err_set(e, ERR_CORRUPT, "wrong size: %zu bytes are left over", c->size);
    }
    if (out->directory_id == 0 || !is_segment_size(out->segment_size)) {
        return err_set(e, ERR_CORRUPT,
                       "invalid values: node id %016" PRIx64 ", segments of %" PRIu64 " bytes",
                       out->directory_id, out->segment_size);
    }
    if ((out->checkpoint_index == 0) != (out->checkpoint_term == 0)) {
        return err_set(e, ERR_CORRUPT, "invalid checkpoint at index %" PRIu64 ", term %" PRIu64,
                       out->checkpoint_index, out->checkpoint_term);
    }
    return ERR_OK;
}

enum err_code control_decode(struct bytes b, struct control *out, struct err *e)
{
    struct cursor c = cursor_of(b);
    memset(out, 0, sizeof *out);
    uint32_t format = cursor_u32(&c);
    if (!c.bad && format > CONTROL_FORMAT) {
        return err_set(e, ERR_UNSUPPORTED,
                       "the control file was written by a newer tidemarkd (format %" PRIu32
                       ", this one knows up to %d): run the newer release",
                       format, CONTROL_FORMAT);
    }
    if (c.bad || format == 0) {
        return err_set(e, ERR_CORRUPT, "control file has the invalid format %" PRIu32, format);
    }
    enum err_code code = decode_body(&c, format, out, e);
    if (code != ERR_OK) {
        (void)err_wrap(e, "control file");
        return code;
    }
    check_invariants(out);
    return ERR_OK;
}

/* --- opening, writing and closing --- */

enum err_code control_create(struct io *io, const char *dir, const struct control *first,
                             struct control_file **out, struct err *e)
{
    struct control_file *f = mem_zalloc(sizeof *f);
    f->control = *first;
    control_encode(first, &f->scratch);
    enum err_code code =
        io_twin_create(io, dir, "control", CONTROL_MAGIC, buf_bytes(&f->scratch), &f->twin, e);
    if (code != ERR_OK) {
        control_close(f);
        return code;
    }
    *out = f;
    return ERR_OK;
}

enum err_code control_open(struct io *io, const char *dir, uint64_t directory_id,
                           struct control_file **out, struct err *e)
{
    struct control_file *f = mem_zalloc(sizeof *f);
    enum err_code code = io_twin_open(io, dir, "control", CONTROL_MAGIC, &f->twin, e);
    if (code == ERR_OK) {
        code = control_decode(io_twin_payload(f->twin), &f->control, e);
    }
    if (code == ERR_OK && f->control.directory_id != directory_id) {
        code = err_set(e, ERR_INVALID,
                       "the control file belongs to node id %016" PRIx64
                       " and the hard state to %016" PRIx64
                       ", so files of two directories were mixed: restore one complete directory, "
                       "or start with an empty one",
                       f->control.directory_id, directory_id);
    }
    if (code != ERR_OK) {
        control_close(f);
        return code;
    }
    *out = f;
    return ERR_OK;
}

const struct control *control_get(const struct control_file *f)
{
    return &f->control;
}

enum err_code control_write(struct control_file *f, const struct control *next, struct err *e)
{
    const struct control *from = &f->control;
    check_invariants(next);
    CHECK(next->directory_id == from->directory_id);
    CHECK(next->segment_size == from->segment_size);
    CHECK(from->cluster_id == 0 || next->cluster_id == from->cluster_id);
    /* Index 0 means that the checkpoint was lost to corruption. The state then comes from the log
     * or a peer. */
    CHECK(next->checkpoint_index == 0 || next->checkpoint_index >= from->checkpoint_index);
    CHECK(next->timeline >= from->timeline);
    buf_reset(&f->scratch);
    control_encode(next, &f->scratch);
    enum err_code code = io_twin_write(f->twin, buf_bytes(&f->scratch), e);
    if (code != ERR_OK) {
        (void)err_wrap(e, "control file");
        return code;
    }
    f->control = *next;
    return ERR_OK;
}

unsigned control_bad_copies(const struct control_file *f)
{
    return io_twin_bad_copies(f->twin);
}

void control_close(struct control_file *f)
{
    if (f == NULL) {
        return;
    }
    io_twin_close(f->twin);
    buf_deinit(&f->scratch);
    mem_free(f);
}

/* Below version 7, a reset stores point_in_time_recovery too, so that value shows no choice. */
bool control_set_recovery_mode(struct control *c, int64_t setting, uint32_t cluster_version)
{
    CHECK(setting <= SETTING_RECOVERY_AUTO);
    enum wal_recovery_mode mode = setting == SETTING_RECOVERY_AUTO
                                      ? WAL_POINT_IN_TIME_RECOVERY
                                      : (enum wal_recovery_mode)setting;
    bool is_chosen = setting == WAL_POINT_IN_TIME_RECOVERY && cluster_version >= CLUSTER_VERSION_7;
    bool changes = c->recovery_mode != mode || c->is_point_in_time_chosen != is_chosen;
    c->recovery_mode = mode;
    c->is_point_in_time_chosen = is_chosen;
    return changes;
}

/* --- eras --- */

enum err_code control_add_era(struct control *c, const struct control_era *era, struct err *e)
{
    CHECK(era->log == CONTROL_LOG_RAFT || era->log == CONTROL_LOG_LOCAL);
    CHECK(era->index_first > 0);
    struct control_era *last = c->era_count > 0 ? &c->eras[c->era_count - 1] : NULL;
    if (last != NULL &&
        (era->index_first < last->index_first || era->term_first < last->term_first)) {
        return err_set(e, ERR_INVALID,
                       "an era at index %" PRIu64 ", term %" PRIu64
                       " cannot follow one at index %" PRIu64 ", term %" PRIu64,
                       era->index_first, era->term_first, last->index_first, last->term_first);
    }
    if (last != NULL && era->index_first == last->index_first) {
        *last = *era;
        return ERR_OK;
    }
    if (c->era_count == CONTROL_ERAS_MAX) {
        return err_set(
            e, ERR_FULL,
            "the control file already records %d switches between the Raft log and the local WAL",
            CONTROL_ERAS_MAX);
    }
    c->eras[c->era_count++] = *era;
    return ERR_OK;
}

enum control_log control_log(const struct control *c)
{
    return c->era_count > 0 ? c->eras[c->era_count - 1].log : CONTROL_LOG_RAFT;
}

void control_forget_eras(struct control *c, uint64_t index)
{
    size_t over = 0;
    while (over + 1 < c->era_count && c->eras[over + 1].index_first <= index + 1) {
        over++;
    }
    c->era_count -= over;
    memmove(c->eras, c->eras + over, c->era_count * sizeof c->eras[0]);
}
