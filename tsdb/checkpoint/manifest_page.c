/* SPDX-License-Identifier: Apache-2.0 */
/* Identifies and reads the pages of a manifest. */
#include "tsdb/checkpoint/manifest_page.h"

#include "base/check.h"
#include "tsdb/store/blob_part.h"

struct part_info manifest_page_info(struct bytes content)
{
    const struct hash128 hash = hash128(content);
    uint64_t key = hash.low >> 1 | 1;
    return (struct part_info){.vgroup = PART_GROUP_PAGE,
                              .index_from = key,
                              .index_until = key,
                              .index_deletes = hash.high | UINT64_C(1) << 63};
}

struct part_info manifest_page_copy(struct part_info first, size_t distance)
{
    CHECK(distance < PAGE_COPIES);
    first.index_from -= distance;
    first.index_until -= distance;
    return first;
}

static enum err_code read_copy(struct io *io, const char *dir, const struct part_info *info,
                               struct buf *out, struct err *e)
{
    struct part *file = NULL;
    struct buf content = {0};
    enum err_code code = part_open(io, dir, info, &file, e);
    if (code == ERR_OK) {
        code = blob_part_load(file, &content, e);
    }
    if (code == ERR_OK &&
        manifest_page_info(buf_bytes(&content)).index_deletes != info->index_deletes) {
        char name[PART_NAME_SIZE];
        part_name(info->hash, name);
        code = err_set(e, ERR_CORRUPT, "part %s has the bytes of another page", name);
    }
    if (code == ERR_OK) {
        buf_put_bytes(out, buf_bytes(&content));
    }
    buf_deinit(&content);
    part_close(file);
    return code;
}

enum err_code manifest_page_read(struct io *io, const char *dir,
                                 const struct part_info copies[PAGE_COPIES], struct buf *out,
                                 struct err *e)
{
    struct err why;
    for (size_t i = 0; i < PAGE_COPIES; i++) {
        enum err_code code = read_copy(io, dir, &copies[i], out, &why);
        if (code != ERR_CORRUPT && code != ERR_IO && code != ERR_NOT_FOUND) {
            return code == ERR_OK ? ERR_OK : err_set(e, code, "%s", why.text);
        }
    }
    return err_set(e, ERR_CORRUPT, "both copies of a page are missing or corrupt: %s", why.text);
}
