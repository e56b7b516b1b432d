/* SPDX-License-Identifier: Apache-2.0 */
/* Backups of a made-up cluster. Backup n has the index n, the parts n and n + 1, and a manifest. */
#ifndef TIDEMARK_BUCKET_TEST_BACKUP_FIXTURE_H
#define TIDEMARK_BUCKET_TEST_BACKUP_FIXTURE_H

#include <stdio.h>

#include "io/content_hash.h"
#include "s3/backup_upload.h"
#include "testkit/store_fixture.h"

#define PLACE "s3://abc/b"

enum { FILES = 3, FILE_SIZE = 100, PIECE_SIZE = 30, CHUNK_SIZE = 40 };

struct source {
    Tidemark__V1__BackupDescription description;
    Tidemark__V1__BackupFile files[FILES];
    Tidemark__V1__BackupFile *pointers[FILES];
    char names[FILES][32];
    char hashes[FILES][HASH128_TEXT_SIZE];
    uint8_t data[FILES][FILE_SIZE];
    uint64_t sent_size;
};

static inline void source_init(struct source *s, unsigned number)
{
    tidemark__v1__backup_description__init(&s->description);
    s->description.cluster_id = 1;
    s->description.index = number;
    s->description.files = s->pointers;
    s->description.n_files = FILES;
    s->sent_size = 0;
    for (unsigned i = 0; i < FILES; i++) {
        struct content_hash hash = {0};
        (void)snprintf(s->names[i], sizeof s->names[i], "%s-%u",
                       i + 1 < FILES ? "part" : "checkpoint", number + i);
        for (unsigned k = 0; k < FILE_SIZE; k++) {
            s->data[i][k] = (uint8_t)(number + i + k);
        }
        content_hash_add(&hash, bytes_of(s->data[i], FILE_SIZE));
        hash128_text(content_hash_end(&hash), s->hashes[i]);
        content_hash_deinit(&hash);
        tidemark__v1__backup_file__init(&s->files[i]);
        s->files[i].name = s->names[i];
        s->files[i].hash = s->hashes[i];
        s->files[i].size = FILE_SIZE;
        s->pointers[i] = &s->files[i];
    }
}

static inline uint64_t size_in_request(const struct buf *message, const char *name)
{
    Tidemark__V1__BackupRequest *r = tidemark__v1__backup_request__unpack(
        NULL, message->size, message->size > 0 ? message->data : (const uint8_t *)"");
    uint64_t size = 0;
    for (size_t i = 0; r != NULL && i < r->n_have; i++) {
        size = strcmp(r->have[i]->name, name) == 0 ? r->have[i]->size : size;
    }
    tidemark__v1__backup_request__free_unpacked(r, NULL);
    return size;
}

/* Sends what the upload lacks, as a node does. */
static inline enum err_code source_send(struct source *s, struct backup_upload *u, struct err *e)
{
    struct buf request = {0};
    uint64_t present = 0;
    enum err_code code = backup_upload_list(u, &request, e);
    code = code == ERR_OK ? backup_upload_begin(u, &s->description, &present, e) : code;
    for (size_t i = 0; i < FILES; i++) {
        for (uint64_t at = size_in_request(&request, s->names[i]); at < FILE_SIZE && code == ERR_OK;
             at += PIECE_SIZE) {
            size_t size = FILE_SIZE - at < PIECE_SIZE ? (size_t)(FILE_SIZE - at) : PIECE_SIZE;
            code = backup_upload_put(u, i, at, bytes_of(s->data[i] + at, size), e);
            s->sent_size += size;
        }
    }
    buf_deinit(&request);
    return code == ERR_OK ? backup_upload_finish(u, e) : code;
}

static inline enum err_code source_back_up(struct source *s, struct store_fixture *f)
{
    struct backup_upload *u = NULL;
    enum err_code code = backup_upload_open(
        &(struct backup_upload_options){f->store, PLACE, CHUNK_SIZE, false}, &u, &f->err);
    code = code == ERR_OK ? source_send(s, u, &f->err) : code;
    backup_upload_close(u);
    return code;
}

static inline enum err_code back_up(struct store_fixture *f, unsigned number)
{
    struct source s;
    source_init(&s, number);
    return source_back_up(&s, f);
}

/* Ends an outage, and lets the locks expire. */
static inline void recover(struct store_fixture *f)
{
    fake_store_fail(&f->fake, 0, 0, FAKE_STORE_DROPPED);
    fake_store_pass_time(&f->fake, (uint64_t)BUCKET_LOCK_EXPIRY_S * 1000);
}

/* ERR_NOT_FOUND: there is no backup. */
static inline enum err_code verify_all(struct store_fixture *f)
{
    struct backup_series s;
    enum err_code code = backup_series_init(&s, f->store, PLACE, false, &f->err);
    for (size_t i = 0; code == ERR_OK && (i == 0 || i < s.backups.count); i++) {
        struct backup_record r;
        code = backup_series_load(&s, i, &r, &f->err);
        for (size_t k = 0; code == ERR_OK && k < FILES; k++) {
            code = backup_series_verify(&s, r.description->files[k], &r.files[k], &f->err);
        }
        backup_record_deinit(&r);
    }
    backup_series_deinit(&s);
    return code;
}

#endif
