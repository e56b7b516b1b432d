/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains the file "starts", which counts how often the node was started. */
#include "node/disk/start_count.h"

#include "base/crc32c.h"

enum { COUNT_SIZE = 8, RECORD_SIZE = COUNT_SIZE + 4 };

uint64_t start_count_raise(struct io *io, const char *dir, uint64_t fallback)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    if (io_join(path, dir, "starts", NULL) != ERR_OK ||
        io_open(io, path, IO_WRITE | IO_CREATE, &file, NULL) != ERR_OK) {
        return fallback;
    }
    uint8_t record[RECORD_SIZE];
    bool intact = file_read_exact(file, 0, record, sizeof record, NULL) == ERR_OK &&
                  bytes_get_u32(record + COUNT_SIZE) == crc32c(0, record, COUNT_SIZE);
    uint64_t count = intact ? bytes_get_u64(record) + 1 : fallback;
    bytes_put_u64(record, count);
    bytes_put_u32(record + COUNT_SIZE, crc32c(0, record, COUNT_SIZE));
    enum err_code code = file_write_at(file, 0, &(struct bytes){record, sizeof record}, 1, NULL);
    (void)code; /* ignore errors: a node must start on a full disk */
    file_close(file);
    return count;
}
