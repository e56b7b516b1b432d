/* SPDX-License-Identifier: Apache-2.0 */
/* The input is an archive file. Its header gets a correct checksum, so that the records are
 * reached. The input is also read as a name, and as the body of an ARCHIVE command. */
#include "base/check.h"
#include "base/crc32c.h"
#include "proto/archive_event.h"
#include "proto/archive_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum err_code read_buf(void *context, uint64_t offset, void *dst, size_t size, size_t *got,
                              struct err *e)
{
    (void)e;
    const struct buf *file = context;
    CHECK(offset <= file->size);
    *got = file->size - offset < size ? (size_t)(file->size - offset) : size;
    memcpy(dst, file->data + offset, *got);
    return ERR_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct archive_event event;
    if (archive_event_read(bytes_of(data, size), &event, NULL) == ERR_OK) {
        CHECK(event.text.size < ARCHIVE_TEXT_SIZE);
    }
    char name[ARCHIVE_NAME_SIZE] = "";
    struct archive_header named;
    if (size > 0 && size < sizeof name) {
        memcpy(name, data, size);
        CHECK(!archive_name_parse(name, &named) || strlen(name) >= 24);
    }
    size_t header_size =
        size > 9 && bytes_get_u16(data + 8) > 1 ? ARCHIVE_HEADER_SIZE_MAX : ARCHIVE_HEADER_SIZE_MIN;
    if (size < header_size) {
        return 0;
    }
    struct buf file = {0};
    buf_put(&file, data, size);
    bytes_put_u32(file.data + 4, crc32c(0, file.data + 8, header_size - 8));
    struct archive_reader r = {.read = read_buf, .context = &file};
    bool more = archive_reader_start(&r, NULL) == ERR_OK;
    struct archive_record record;
    while (more && archive_reader_next(&r, &record, &more, NULL) == ERR_OK) {
        CHECK(!more || record.index >= r.header.range.index_first);
        CHECK(more || r.seen.size == size - header_size);
    }
    archive_reader_deinit(&r);
    buf_deinit(&file);
    return 0;
}
