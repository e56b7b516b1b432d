/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, decodes and validates the description file of a backup. */
#include "proto/backup_description.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/hash.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"

enum { MAGIC = 0x4b424d54 /* "TMBK" */, HEADER_SIZE = 8, FILE_SIZE_BITS = 44 };

static size_t trim(const char *text, size_t size, const char *characters)
{
    while (size > 0 && strchr(characters, text[size - 1]) != NULL) {
        size--;
    }
    return size;
}

/* Returns the size of "DIR/" in DIR/earlier/backup-INDEX, or SIZE_MAX for any other place. */
static size_t find_earlier(const char *place)
{
    static const char mark[] = BACKUP_EARLIER_DIR "/" BACKUP_EARLIER_PREFIX;
    size_t size = trim(place, trim(place, strlen(place), "/"), "0123456789");
    if (size < strlen(mark) || strstr(place, "://") != NULL) {
        return SIZE_MAX;
    }
    size -= strlen(mark);
    bool is_name = size == 0 || place[size - 1] == '/';
    return is_name && strncmp(place + size, mark, strlen(mark)) == 0 ? size : SIZE_MAX;
}

bool backup_is_earlier(const char *place)
{
    return find_earlier(place) != SIZE_MAX;
}

uint64_t backup_earlier_index(const char *place)
{
    size_t end = trim(place, strlen(place), "/");
    size_t start = trim(place, end, "0123456789");
    uint64_t index = 0;
    return backup_is_earlier(place) &&
                   digits_read(bytes_of(place + start, end - start), INT64_MAX, &index)
               ? index
               : 0;
}

enum err_code backup_files_dir(const char *place, char *dst, size_t size, struct err *e)
{
    int length = backup_is_earlier(place)
                     ? snprintf(dst, size, "%.*s" BACKUP_FILES_DIR, (int)find_earlier(place), place)
                     : snprintf(dst, size, "%s/" BACKUP_FILES_DIR, place);
    return (size_t)length < size ? ERR_OK
                                 : err_set(e, ERR_RANGE, "%s: the path is too long", place);
}

bool backup_file_name_is_valid(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        if (!ascii_is_lower(c) && !ascii_is_digit(c) && c != '-') {
            return false;
        }
    }
    return name.size > 0 && name.size <= BACKUP_FILE_NAME_SIZE_MAX;
}

enum err_code backup_description_check(const Tidemark__V1__BackupDescription *d, struct err *e)
{
    if (d->index == 0 || d->n_files == 0) {
        return err_set(e, ERR_CORRUPT, "the backup's description names no checkpoint");
    }
    for (size_t i = 0; i < d->n_files; i++) {
        const Tidemark__V1__BackupFile *f = d->files[i];
        if (!backup_file_name_is_valid(bytes_str(f->name)) || f->size == 0 ||
            f->size >> FILE_SIZE_BITS != 0 || strlen(f->hash) != HASH128_TEXT_SIZE - 1) {
            return err_set(e, ERR_CORRUPT, "file %zu of the backup's description is invalid",
                           i + 1);
        }
    }
    return ERR_OK;
}

uint64_t backup_description_size(const Tidemark__V1__BackupDescription *d)
{
    uint64_t size = 0;
    for (size_t i = 0; i < d->n_files; i++) {
        size += d->files[i]->size;
    }
    return size;
}

void backup_description_encode(const Tidemark__V1__BackupDescription *d, struct buf *out)
{
    size_t size = tidemark__v1__backup_description__get_packed_size(d);
    uint8_t *file = buf_extend(out, HEADER_SIZE + size);
    (void)tidemark__v1__backup_description__pack(d, file + HEADER_SIZE);
    bytes_put_u32(file, MAGIC);
    bytes_put_u32(file + sizeof(uint32_t), crc32c(0, file + HEADER_SIZE, size));
}

enum err_code backup_description_decode(struct bytes file, Tidemark__V1__BackupDescription **out,
                                        struct err *e)
{
    *out = NULL;
    if (file.size <= HEADER_SIZE || bytes_get_u32(file.data) != MAGIC) {
        return err_set(e, ERR_CORRUPT, "the file is not the description of a backup");
    }
    struct bytes message = bytes_of(file.data + HEADER_SIZE, file.size - HEADER_SIZE);
    if (bytes_get_u32(file.data + sizeof(uint32_t)) != crc32c(0, message.data, message.size)) {
        return err_set(e, ERR_CORRUPT, "checksum mismatch in the backup's description");
    }
    Tidemark__V1__BackupDescription *d =
        tidemark__v1__backup_description__unpack(NULL, message.size, message.data);
    if (d == NULL) {
        return err_set(e, ERR_CORRUPT, "the backup's description is malformed");
    }
    enum err_code code = backup_description_check(d, e);
    if (code != ERR_OK) {
        backup_description_free(d);
        return code;
    }
    *out = d;
    return ERR_OK;
}

void backup_description_free(Tidemark__V1__BackupDescription *d)
{
    if (d != NULL) {
        tidemark__v1__backup_description__free_unpacked(d, NULL);
    }
}
