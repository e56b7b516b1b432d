/* SPDX-License-Identifier: Apache-2.0 */
/* The input is the message. It gets a correct header, so that it reaches the decoder. */
#include <string.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "proto/backup_description.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf file = {0};
    Tidemark__V1__BackupDescription *d = NULL;
    buf_put(&file, "TMBK", 4);
    buf_put_u32(&file, crc32c(0, data, size));
    buf_put(&file, data, size);
    if (backup_description_decode(buf_bytes(&file), &d, NULL) == ERR_OK) {
        for (size_t i = 0; i < d->n_files; i++) {
            CHECK(strpbrk(d->files[i]->name, "/.") == NULL);
        }
        backup_description_free(d);
    }
    buf_deinit(&file);
    return 0;
}
