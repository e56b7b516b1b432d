/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the pieces of an export, and maps table names to safe directory names. */
#include "csv/export_layout.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "base/hash.h"

enum { HASH_SUFFIX_SIZE = 18 };

void export_piece_put(struct buf *out, struct export_piece piece)
{
    buf_put_u8(out, (uint8_t)piece.kind);
    buf_put_blob(out, piece.bytes);
}

bool export_piece_next(struct cursor *in, struct export_piece *out)
{
    if (in->size == 0 || in->bad) {
        return false;
    }
    uint8_t kind = cursor_u8(in);
    struct bytes bytes = cursor_blob(in);
    bool is_path =
        bytes.size > 0 && bytes.size < IO_PATH_MAX && memchr(bytes.data, 0, bytes.size) == NULL;
    in->bad |= kind != EXPORT_DATA && (kind != EXPORT_FILE || !is_path);
    *out = (struct export_piece){kind == EXPORT_FILE ? EXPORT_FILE : EXPORT_DATA, bytes};
    return !in->bad;
}

static void print_table_dir(const char *table, const char *escaped, char out[EXPORT_TABLE_DIR_SIZE])
{
    struct buf name = {0};
    buf_reserve(&name, 1);
    for (const char *at = table; *at != 0; at++) {
        if (strchr(escaped, *at) != NULL || (*at == '.' && at == table)) {
            buf_printf(&name, "%%%02X", (unsigned)*at);
        } else {
            buf_put_u8(&name, (uint8_t)*at);
        }
    }
    if (name.size > IO_NAME_MAX) {
        name.size = IO_NAME_MAX - HASH_SUFFIX_SIZE;
        while (name.size > 0 && (name.data[name.size] & 0xc0) == 0x80) {
            name.size--;
        }
        buf_printf(&name, "%%-%016" PRIx64, hash64(bytes_str(table)));
    }
    (void)snprintf(out, EXPORT_TABLE_DIR_SIZE, EXPORT_TABLES_DIR "/%.*s", (int)name.size,
                   (const char *)name.data);
    buf_deinit(&name);
}

void export_table_dir(const char *table, char out[EXPORT_TABLE_DIR_SIZE])
{
    print_table_dir(table, "/%", out);
}

void export_parquet_table_dir(const char *table, char out[EXPORT_TABLE_DIR_SIZE])
{
    print_table_dir(table, "/\\%=*?[", out);
}

static bool ends_with(const char *name, const char *suffix)
{
    size_t size = strlen(name);
    return size > strlen(suffix) && strcasecmp(name + size - strlen(suffix), suffix) == 0;
}

bool export_is_data_name(const char *name)
{
    return name[0] != '.' && (ends_with(name, ".csv") || ends_with(name, ".csv.gz"));
}

struct bytes export_dir_of(struct bytes path)
{
    while (path.size > 0 && path.data[path.size - 1] != '/') {
        path.size--;
    }
    path.size -= path.size > 0 ? 1 : 0;
    return path;
}
