/* SPDX-License-Identifier: Apache-2.0 */
/* Uploads, finds and lists archive files in an object store, under keys that end with their content
 * hash. */
#include "s3/archive_object.h"

#include <stdio.h>

#include "base/mem.h"
#include "io/content_hash.h"
#include "io/object_file.h"
#include "proto/archive_file.h"

/* The multipart size is chosen so that an archive file of the default size needs one request. */
enum { PART_SIZE = 4 * OBJECT_PART_SIZE, HASH_DIGITS = HASH128_TEXT_SIZE - 1 };

static bool is_hash(const char *text)
{
    return strlen(text) == HASH_DIGITS && strspn(text, "0123456789abcdef") == HASH_DIGITS;
}

static enum err_code name_object(const char *path, const char *hash, char url[IO_PATH_MAX],
                                 struct err *e)
{
    return snprintf(url, IO_PATH_MAX, "%s.%s", path, hash) < IO_PATH_MAX
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the URL of the archive is too long");
}

static enum err_code copy(struct file *from, struct file *to, struct hash128 *hash, struct err *e)
{
    struct content_hash seen = {0};
    uint8_t *piece = mem_alloc(CONTENT_PIECE_SIZE);
    enum err_code code = ERR_OK;
    size_t size = CONTENT_PIECE_SIZE;
    for (uint64_t offset = 0; size == CONTENT_PIECE_SIZE && code == ERR_OK; offset += size) {
        code = file_read_at(from, offset, piece, CONTENT_PIECE_SIZE, &size, e);
        struct bytes bytes = bytes_of(piece, size);
        content_hash_add(&seen, bytes);
        if (code == ERR_OK) {
            code = file_write_at(to, offset, &bytes, 1, e);
        }
    }
    *hash = content_hash_end(&seen);
    content_hash_deinit(&seen);
    mem_free(piece);
    return code;
}

enum err_code archive_object_put(struct object_store *s, const char *path, struct file *file,
                                 struct hash128 hash, struct err *e)
{
    char text[HASH128_TEXT_SIZE];
    char url[IO_PATH_MAX];
    hash128_text(hash, text);
    enum err_code code = name_object(path, text, url, e);
    if (code != ERR_OK) {
        return code;
    }
    struct file *object = object_file_create(s, url, PART_SIZE);
    struct hash128 seen;
    code = copy(file, object, &seen, e);
    if (code == ERR_OK && !hash128_equal(seen, hash)) {
        code = err_set(e, ERR_CORRUPT, "%s: checksum mismatch in the local copy", path);
    }
    if (code == ERR_OK) {
        code = file_sync(object, e);
    }
    file_close(object);
    return code;
}

enum err_code archive_object_find(struct object_store *s, const char *path, char url[IO_PATH_MAX],
                                  struct err *e)
{
    struct object_listing listing = {0};
    size_t count = 0;
    enum err_code code = name_object(path, "", url, e);
    if (code == ERR_OK) {
        code = object_store_list(s, url, true, &listing, e);
    }
    for (size_t i = 0; i < listing.count && code == ERR_OK; i++) {
        if (is_hash(listing.items[i].name)) {
            code = name_object(path, listing.items[i].name, url, e);
            count++;
        }
    }
    object_listing_deinit(&listing);
    if (code == ERR_OK && count > 1) {
        return err_set(e, ERR_CORRUPT,
                       "%s exists with %zu different contents, so a copy of the cluster has "
                       "archived there too; move the copy's objects away",
                       path, count);
    }
    return code == ERR_OK && count == 0 ? err_set(e, ERR_NOT_FOUND, "%s does not exist", path)
                                        : code;
}

enum err_code archive_object_list(struct object_store *s, const char *place, struct io_name **names,
                                  size_t *count, struct err *e)
{
    size_t listed_count = 0;
    enum err_code code = object_file_list(s, place, names, &listed_count, e);
    *count = 0;
    for (size_t i = 0; i < listed_count && code == ERR_OK; i++) {
        struct io_name name = (*names)[i];
        struct archive_header named;
        char *dot = strrchr(name.name, '.');
        if (dot == NULL || !is_hash(dot + 1)) {
            continue;
        }
        *dot = 0;
        if (archive_name_parse(name.name, &named) &&
            (*count == 0 || strcmp((*names)[*count - 1].name, name.name) != 0)) {
            (*names)[(*count)++] = name;
        }
    }
    if (*count > 0) {
        return ERR_OK;
    }
    mem_free(*names);
    *names = NULL;
    return code != ERR_OK ? code : err_set(e, ERR_NOT_FOUND, "%s has no archive file", place);
}
