/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the record of a backup in an object store, and the keys of its chunks. */
#include "s3/backup_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"

enum { MAGIC = 0x52424d54 /* "TMBR" */, FORMAT = 1, HEADER_SIZE = 8 };

void backup_chunks_add(struct backup_chunks *c, struct backup_chunk chunk)
{
    CHECK(chunk.offset == c->size);
    c->items = mem_grow(c->items, &c->capacity, c->count + 1, sizeof *c->items);
    c->items[c->count++] = chunk;
    c->size += chunk.size;
}

void backup_chunks_deinit(struct backup_chunks *c)
{
    mem_free(c->items);
    *c = (struct backup_chunks){0};
}

const char *backup_chunk_key(const char *name, const struct backup_chunk *chunk,
                             char dst[BACKUP_CHUNK_KEY_SIZE])
{
    (void)snprintf(dst, BACKUP_CHUNK_KEY_SIZE, "%.*s/%010" PRIu64 "-%012" PRIx64 "-%016" PRIx64,
                   BACKUP_FILE_NAME_SIZE_MAX, name, chunk->sequence, chunk->offset, chunk->attempt);
    return dst;
}

bool backup_chunk_parse(const char *key, char name[BACKUP_FILE_NAME_SIZE_MAX + 1],
                        struct backup_chunk *out)
{
    char again[BACKUP_CHUNK_KEY_SIZE];
    size_t size = strcspn(key, "/");
    if (key[size] != '/' || !backup_file_name_is_valid(bytes_of(key, size))) {
        return false;
    }
    memcpy(name, key, size);
    name[size] = 0;
    char *end = NULL;
    *out = (struct backup_chunk){.sequence = strtoull(key + size + 1, &end, 10)};
    out->offset = *end == '-' ? strtoull(end + 1, &end, 16) : 0;
    out->attempt = *end == '-' ? strtoull(end + 1, &end, 16) : 0;
    return strcmp(backup_chunk_key(name, out, again), key) == 0;
}

void backup_record_encode(const Tidemark__V1__BackupDescription *d,
                          const struct backup_chunks *files, struct buf *out)
{
    struct buf description = {0};
    size_t start = out->size;
    backup_description_encode(d, &description);
    buf_put_u32(out, MAGIC);
    buf_put_u32(out, 0);
    buf_put_u8(out, FORMAT);
    buf_put_blob(out, buf_bytes(&description));
    buf_deinit(&description);
    for (size_t i = 0; i < d->n_files; i++) {
        CHECK(files[i].size == d->files[i]->size);
        for (size_t k = 0; k < files[i].count; k++) {
            buf_put_varint(out, files[i].items[k].sequence);
            buf_put_u64(out, files[i].items[k].attempt);
            buf_put_varint(out, files[i].items[k].size);
        }
    }
    uint8_t *record = out->data + start;
    bytes_put_u32(record + sizeof(uint32_t),
                  crc32c(0, record + HEADER_SIZE, out->size - start - HEADER_SIZE));
}

static void decode_file(struct cursor *in, uint64_t size, struct backup_chunks *out)
{
    while (out->size < size && !in->bad) {
        struct backup_chunk chunk = {.sequence = cursor_varint(in), .offset = out->size};
        chunk.attempt = cursor_u64(in);
        chunk.size = cursor_varint(in);
        if (chunk.sequence > BACKUP_SEQUENCE_MAX || chunk.size == 0 ||
            chunk.size > BACKUP_CHUNK_SIZE_MAX || chunk.size > size - out->size) {
            in->bad = true;
        } else {
            backup_chunks_add(out, chunk);
        }
    }
}

enum err_code backup_record_decode(struct bytes bytes, struct backup_record *out, struct err *e)
{
    struct cursor in = cursor_of(bytes);
    *out = (struct backup_record){0};
    uint32_t magic = cursor_u32(&in);
    uint32_t crc = cursor_u32(&in);
    if (in.bad || magic != MAGIC || crc != crc32c(0, in.data, in.size)) {
        return err_set(e, ERR_CORRUPT, "checksum mismatch in the backup's description");
    }
    if (cursor_u8(&in) > FORMAT) {
        return err_set(e, ERR_UNSUPPORTED, "a newer release has made the backup; run that one");
    }
    if (backup_description_decode(cursor_blob(&in), &out->description, e) != ERR_OK) {
        return ERR_CORRUPT;
    }
    out->files = mem_array(out->description->n_files, sizeof *out->files);
    for (size_t i = 0; i < out->description->n_files; i++) {
        decode_file(&in, out->description->files[i]->size, &out->files[i]);
    }
    if (!cursor_done(&in)) {
        backup_record_deinit(out);
        return err_set(e, ERR_CORRUPT, "the backup's list of objects is malformed");
    }
    return ERR_OK;
}

void backup_record_deinit(struct backup_record *r)
{
    for (size_t i = 0; r->description != NULL && i < r->description->n_files; i++) {
        backup_chunks_deinit(&r->files[i]);
    }
    mem_free(r->files);
    backup_description_free(r->description);
    *r = (struct backup_record){0};
}
