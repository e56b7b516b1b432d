/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the record of the last reported backup, for the status and the metrics. */
#include "tsdb/state/last_backup.h"

#include <pthread.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "tsdb/state/db.h"
#include "tsdb/state/sections.h"

struct last_backup_state {
    pthread_mutex_t mutex; /* guards 'now' */
    struct last_backup now;
};

struct last_backup_state *last_backup_open(void)
{
    struct last_backup_state *s = mem_zalloc(sizeof *s);
    int rv = pthread_mutex_init(&s->mutex, NULL);
    CHECK(rv == 0);
    return s;
}

void last_backup_close(struct last_backup_state *s)
{
    if (s != NULL) {
        (void)pthread_mutex_destroy(&s->mutex);
        mem_free(s);
    }
}

struct last_backup last_backup_of(const struct tsdb *db)
{
    pthread_mutex_lock(&db->last_backup->mutex);
    struct last_backup b = db->last_backup->now;
    pthread_mutex_unlock(&db->last_backup->mutex);
    return b;
}

static void store(struct tsdb *db, const struct last_backup *b)
{
    pthread_mutex_lock(&db->last_backup->mutex);
    db->last_backup->now = *b;
    pthread_mutex_unlock(&db->last_backup->mutex);
}

static enum err_code read_body(struct bytes body, struct last_backup *out, struct err *e)
{
    const struct wire_target fields[] = {
        wire_to_uint(PB_RECORD_BACKUP_REQUEST_INDEX, &out->index),
        wire_to_uint(PB_RECORD_BACKUP_REQUEST_BYTES, &out->size),
        wire_to_str(PB_RECORD_BACKUP_REQUEST_PLACE, out->place, sizeof out->place),
        wire_to_bool(PB_RECORD_BACKUP_REQUEST_VERIFIED, &out->is_verified),
    };
    if (!WIRE_READ(body, fields) || out->place[0] == 0 || !utf8_is_valid(bytes_str(out->place))) {
        return err_set(e, ERR_INVALID,
                       "the record of a backup needs its place, in 1 to %d bytes of UTF-8",
                       IO_PATH_MAX - 1);
    }
    return ERR_OK;
}

enum err_code last_backup_check(struct bytes body, struct err *e)
{
    return read_body(body, &(struct last_backup){0}, e);
}

enum err_code last_backup_apply(struct tsdb *db, struct bytes body, struct err *e)
{
    struct last_backup b = {.time_us = tsdb_commit_time_us(db)};
    enum err_code code = read_body(body, &b, e);
    if (code == ERR_OK) {
        store(db, &b);
        sections_update(db);
    }
    return code;
}

void last_backup_forget(struct tsdb *db)
{
    store(db, &(struct last_backup){0});
    sections_update(db);
}

void last_backup_accept_clock(struct tsdb *db)
{
    struct last_backup b = last_backup_of(db);
    if (b.time_us > tsdb_commit_time_us(db)) {
        b.time_us = tsdb_commit_time_us(db);
        store(db, &b);
    }
}

void last_backup_encode(const struct tsdb *db, struct buf *out)
{
    struct last_backup b = last_backup_of(db);
    if (b.time_us != 0) {
        buf_put_varint(out, b.time_us);
        wire_put_uint(out, PB_RECORD_BACKUP_REQUEST_INDEX, b.index);
        wire_put_uint(out, PB_RECORD_BACKUP_REQUEST_BYTES, b.size);
        wire_put_str(out, PB_RECORD_BACKUP_REQUEST_PLACE, b.place);
        wire_put_uint(out, PB_RECORD_BACKUP_REQUEST_VERIFIED, b.is_verified ? 1 : 0);
    }
}

void last_backup_decode(struct tsdb *db, struct cursor *in)
{
    struct last_backup b = {.time_us = cursor_varint(in)};
    if (read_body(cursor_take(in, in->size), &b, NULL) == ERR_OK && b.time_us != 0) {
        store(db, &b);
    } else {
        in->bad = true;
    }
}
