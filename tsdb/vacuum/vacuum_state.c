/* SPDX-License-Identifier: Apache-2.0 */
/* Copies, queries, encodes and decodes the replicated state of VACUUM and ANALYZE. vacuum_state.h
 * describes the format. */
#include "tsdb/vacuum/vacuum_state.h"

#include "base/mem.h"
#include "base/sorted.h"

enum {
    FIELD_COUNT = 8 + 2 * VISIT_KINDS,
    FLAG_FULL = 1,
    FLAG_COLD = 2,
    FLAG_AWAITS_THAW = 4,
    FLAG_DEFERRED = 8,
    FLAG_ERASED = 16
};

struct vacuum_state *vacuum_state_ref(struct vacuum_state *s)
{
    if (s != NULL) {
        s->references++;
    }
    return s;
}

void vacuum_state_unref(struct vacuum_state *s)
{
    while (s != NULL && --s->references == 0) {
        struct vacuum_state *deferred = s->deferred;
        mem_free(s->tables);
        mem_free(s);
        s = deferred;
    }
}

bool vacuum_state_is_running(const struct vacuum_state *s)
{
    return s != NULL && s->phase != VACUUM_IDLE;
}

bool vacuum_state_has_done(const struct vacuum_state *s, uint64_t index, bool is_cold)
{
    return s != NULL && s->index_done >= index && !(is_cold && (s->cold || s->deferred != NULL));
}

static size_t position_of(const struct vacuum_state *s, uint64_t table_id)
{
    return sorted_place(s->tables, s->count, SORTED_BY(struct vacuum_table, id), table_id);
}

const struct vacuum_table *vacuum_state_find(const struct vacuum_state *s, uint64_t table_id)
{
    size_t at = s == NULL ? 0 : position_of(s, table_id);
    return s != NULL && at < s->count && s->tables[at].id == table_id ? &s->tables[at] : NULL;
}

bool vacuum_state_covers(const struct vacuum_state *s, uint64_t table_id)
{
    const struct vacuum_table *t = vacuum_state_find(s, table_id);
    return t != NULL && t->index_wanted > t->index_clean;
}

struct vacuum_state *vacuum_state_copy(const struct vacuum_state *s)
{
    struct vacuum_state *copy = mem_zalloc(sizeof *copy);
    if (s != NULL) {
        *copy = *s;
        copy->tables = s->count == 0 ? NULL : mem_dup(s->tables, s->count * sizeof *s->tables);
        copy->capacity = s->count;
        copy->deferred = vacuum_state_ref(s->deferred);
    }
    copy->references = 1;
    return copy;
}

struct vacuum_table *vacuum_state_record(struct vacuum_state *s, uint64_t table_id)
{
    size_t at = position_of(s, table_id);
    if (at == s->count || s->tables[at].id != table_id) {
        s->tables = mem_grow(s->tables, &s->capacity, s->count + 1, sizeof *s->tables);
        memmove(s->tables + at + 1, s->tables + at, (s->count++ - at) * sizeof *s->tables);
        s->tables[at] = (struct vacuum_table){.id = table_id};
    }
    return &s->tables[at];
}

static void list_fields(struct vacuum_table *t, uint64_t *out[FIELD_COUNT])
{
    *out++ = &t->id;
    for (size_t i = 0; i < VISIT_KINDS; i++) {
        *out++ = &t->times_ms[i];
    }
    for (size_t i = 0; i < VISIT_KINDS; i++) {
        *out++ = &t->counts[i];
    }
    *out++ = &t->live_rows;
    *out++ = &t->index_clean;
    *out++ = &t->index_wanted;
    *out++ = &t->freed.row_count;
    *out++ = &t->freed.size;
    *out++ = &t->seen.row_count;
    *out = &t->seen.size;
}

static void encode_run(const struct vacuum_state *s, struct bytes deferred, struct buf *out)
{
    buf_put_u8(out, (uint8_t)s->phase);
    buf_put_u8(out, (uint8_t)((s->full ? FLAG_FULL : 0) | (s->cold ? FLAG_COLD : 0) |
                              (s->awaits_thaw ? FLAG_AWAITS_THAW : 0) |
                              (deferred.size > 0 ? FLAG_DEFERRED : 0) |
                              (s->index_erased > 0 ? FLAG_ERASED : 0)));
    buf_put_varint(out, s->index);
    buf_put_varint(out, s->index_done);
    if (deferred.size > 0) {
        buf_put_blob(out, deferred);
    }
    if (s->index_erased > 0) {
        buf_put_varint(out, s->index_erased);
    }
    for (size_t i = 0; i < s->count; i++) {
        struct vacuum_table t = s->tables[i];
        uint64_t *fields[FIELD_COUNT];
        list_fields(&t, fields);
        for (size_t j = 0; j < FIELD_COUNT; j++) {
            buf_put_varint(out, *fields[j]);
        }
    }
}

void vacuum_state_encode(const struct vacuum_state *s, struct buf *out)
{
    if (s == NULL) {
        return;
    }
    struct buf deferred = {0};
    if (s->deferred != NULL) {
        encode_run(s->deferred, (struct bytes){0}, &deferred);
    }
    encode_run(s, buf_bytes(&deferred), out);
    buf_deinit(&deferred);
}

static struct vacuum_state *decode_run(struct cursor *in, struct bytes *deferred)
{
    struct vacuum_state *s = vacuum_state_copy(NULL);
    uint8_t phase = cursor_u8(in);
    in->bad = in->bad || phase > VACUUM_SETTLING;
    s->phase = in->bad ? VACUUM_IDLE : (enum vacuum_phase)phase;
    uint8_t flags = cursor_u8(in);
    s->full = (flags & FLAG_FULL) != 0;
    s->cold = (flags & FLAG_COLD) != 0;
    s->awaits_thaw = (flags & FLAG_AWAITS_THAW) != 0;
    s->index = cursor_varint(in);
    s->index_done = cursor_varint(in);
    *deferred = (flags & FLAG_DEFERRED) != 0 ? cursor_blob(in) : (struct bytes){0};
    s->index_erased = (flags & FLAG_ERASED) != 0 ? cursor_varint(in) : 0;
    for (uint64_t before = 0; in->size > 0 && !in->bad;) {
        struct vacuum_table t;
        uint64_t *fields[FIELD_COUNT];
        list_fields(&t, fields);
        for (size_t j = 0; j < FIELD_COUNT; j++) {
            *fields[j] = cursor_varint(in);
        }
        in->bad = in->bad || t.id <= before;
        *vacuum_state_record(s, t.id) = t;
        before = t.id;
    }
    return s;
}

struct vacuum_state *vacuum_state_decode(struct cursor *in)
{
    struct bytes deferred;
    struct vacuum_state *s = decode_run(in, &deferred);
    if (deferred.size > 0) {
        struct cursor c = cursor_of(deferred);
        s->deferred = decode_run(&c, &deferred);
        in->bad = in->bad || c.bad || deferred.size > 0;
    }
    return s;
}
