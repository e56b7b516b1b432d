/* SPDX-License-Identifier: Apache-2.0 */
/* Loads and saves the resume file of `tidemark influx copy`, which records how far each table is
 * copied. */
#include "cli/influx/copy_state.h"

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"

#define MAGIC "TMINFLX1"

enum { WORD_SIZE = 8, ENTRY_SIZE = 2 * WORD_SIZE, FILE_SIZE_MAX = 64 * LIMIT_MIB };

void copy_state_deinit(struct copy_state *s)
{
    buf_deinit(&s->entries);
}

static bool is_intact(struct bytes file)
{
    return file.size >= ENTRY_SIZE && file.size % ENTRY_SIZE == 0 &&
           memcmp(file.data, MAGIC, WORD_SIZE) == 0 &&
           hash64(bytes_of(file.data, file.size - WORD_SIZE)) ==
               bytes_get_u64(file.data + file.size - WORD_SIZE);
}

enum err_code copy_state_load(struct copy_state *s, struct err *e)
{
    struct buf file = {0};
    enum err_code code = io_read_file(s->io, s->path, FILE_SIZE_MAX, &file, e);
    if (code == ERR_OK && is_intact(buf_bytes(&file))) {
        buf_put(&s->entries, file.data + WORD_SIZE, file.size - ENTRY_SIZE);
    } else if (code == ERR_OK) {
        code = err_set(e, ERR_CORRUPT,
                       "%.300s is not the state of a copy: name another file with --state, or "
                       "remove it to copy everything again",
                       s->path);
    }
    buf_deinit(&file);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

enum err_code copy_state_save(struct copy_state *s, struct err *e)
{
    if (s->entries.size == 0) {
        enum err_code code = io_unlink(s->io, s->path, e);
        return code == ERR_NOT_FOUND ? ERR_OK : code;
    }
    struct buf file = {0};
    buf_put(&file, MAGIC, WORD_SIZE);
    buf_put_bytes(&file, buf_bytes(&s->entries));
    buf_put_u64(&file, hash64(buf_bytes(&file)));
    const char *slash = strrchr(s->path, '/');
    char *dir =
        slash == NULL ? mem_strdup(".") : mem_format("%.*s/.", (int)(slash - s->path), s->path);
    enum err_code code =
        io_replace_file(s->io, dir, slash == NULL ? s->path : slash + 1, buf_bytes(&file), e);
    mem_free(dir);
    buf_deinit(&file);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "cannot write the file of --state");
}

static uint8_t *find_entry(const struct copy_state *s, uint64_t key)
{
    for (size_t at = 0; at < s->entries.size; at += ENTRY_SIZE) {
        if (bytes_get_u64(s->entries.data + at) == key) {
            return s->entries.data + at;
        }
    }
    return NULL;
}

bool copy_state_get(const struct copy_state *s, uint64_t key, int64_t *next)
{
    const uint8_t *entry = find_entry(s, key);
    if (entry != NULL) {
        *next = (int64_t)bytes_get_u64(entry + WORD_SIZE);
    }
    return entry != NULL;
}

void copy_state_set(struct copy_state *s, uint64_t key, int64_t next)
{
    uint8_t *entry = find_entry(s, key);
    if (entry == NULL) {
        entry = buf_extend(&s->entries, ENTRY_SIZE);
    }
    bytes_put_u64(entry, key);
    bytes_put_u64(entry + WORD_SIZE, (uint64_t)next);
}

void copy_state_forget(struct copy_state *s, uint64_t key)
{
    uint8_t *entry = find_entry(s, key);
    if (entry != NULL) {
        s->entries.size -= ENTRY_SIZE;
        memmove(entry, s->entries.data + s->entries.size, ENTRY_SIZE);
    }
}
