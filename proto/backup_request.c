/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes a BackupRequest, and determines which bytes of a checkpoint the client already has. */
#include "proto/backup_request.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

static int compare_names(const void *a, const void *b)
{
    return strcmp((*(Tidemark__V1__BackupFile *const *)a)->name,
                  (*(Tidemark__V1__BackupFile *const *)b)->name);
}

Tidemark__V1__BackupRequest *backup_request_decode(struct bytes message)
{
    Tidemark__V1__BackupRequest *r = tidemark__v1__backup_request__unpack(
        NULL, message.size, message.size > 0 ? message.data : (const uint8_t *)"");
    if (r != NULL && r->n_have > 0) {
        qsort(r->have, r->n_have, sizeof(void *), compare_names);
    }
    return r;
}

void backup_request_free(Tidemark__V1__BackupRequest *r)
{
    if (r != NULL) {
        tidemark__v1__backup_request__free_unpacked(r, NULL);
    }
}

/* The manifest is the last file. It lists the others, so its hash identifies the checkpoint. */
static const char *manifest_hash(const Tidemark__V1__BackupDescription *d)
{
    CHECK(d->n_files > 0);
    return d->files[d->n_files - 1]->hash;
}

bool backup_request_fits(const Tidemark__V1__BackupRequest *r,
                         const Tidemark__V1__BackupDescription *d)
{
    return r->manifest_hash[0] == 0 || strcmp(r->manifest_hash, manifest_hash(d)) == 0;
}

uint64_t backup_request_size_present(const Tidemark__V1__BackupRequest *r,
                                     const Tidemark__V1__BackupDescription *d, size_t position)
{
    CHECK(position < d->n_files);
    Tidemark__V1__BackupFile *const *file = &d->files[position];
    if (position / 8 < r->complete.len && r->manifest_hash[0] != 0 && backup_request_fits(r, d) &&
        (r->complete.data[position / 8] & 1U << position % 8) != 0) {
        return (*file)->size;
    }
    Tidemark__V1__BackupFile *const *found =
        r->n_have == 0 ? NULL : bsearch(file, r->have, r->n_have, sizeof(void *), compare_names);
    return found != NULL && (*found)->size <= (*file)->size ? (*found)->size : 0;
}

void backup_request_shorten(struct buf *message, const Tidemark__V1__BackupDescription *d)
{
    Tidemark__V1__BackupRequest *r = backup_request_decode(buf_bytes(message));
    CHECK(r != NULL);
    size_t bits_size = (d->n_files + 7) / 8;
    uint8_t *bits = mem_zalloc(bits_size);
    buf_reset(message);
    wire_put_uint(message, PB_BACKUP_REQUEST_INDEX_MIN, r->index_min);
    for (size_t i = 0; i < d->n_files; i++) {
        uint64_t size = backup_request_size_present(r, d, i);
        if (size == d->files[i]->size) {
            bits[i / 8] |= (uint8_t)(1U << i % 8);
        } else if (size > 0) {
            size_t mark = wire_begin(message, PB_BACKUP_REQUEST_HAVE);
            wire_put_str(message, PB_BACKUP_FILE_NAME, d->files[i]->name);
            wire_put_uint(message, PB_BACKUP_FILE_SIZE, size);
            wire_end(message, mark);
        }
    }
    wire_put_str(message, PB_BACKUP_REQUEST_MANIFEST_HASH, manifest_hash(d));
    wire_put_bytes(message, PB_BACKUP_REQUEST_COMPLETE, bytes_of(bits, bits_size));
    mem_free(bits);
    backup_request_free(r);
}
