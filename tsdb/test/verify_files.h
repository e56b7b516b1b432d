/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the files of a checkpoint whole, and checks every checksum. */
#ifndef TIDEMARK_TSDB_TEST_VERIFY_FILES_H
#define TIDEMARK_TSDB_TEST_VERIFY_FILES_H

#include "tsdb/checkpoint/manifest.h"
#include "tsdb/store/part.h"
#include "tsdb/tier/cold_list.h"

static inline enum err_code verify_files(struct io *io, const char *dir, uint64_t index,
                                         unsigned *parts, struct err *e)
{
    struct manifest m;
    *parts = 0;
    enum err_code code = manifest_read(io, dir, index, false, &m, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < m.part_count && code == ERR_OK; i++) {
        struct part *p = NULL;
        code = part_open(io, dir, &m.parts[i], &p, e);
        if (code == ERR_OK) {
            code = part_verify(p, e);
            *parts += code == ERR_OK ? 1 : 0;
        }
        part_close(p);
    }
    struct cold_entries cold = {0};
    if (code == ERR_OK) {
        code = cold_list_read(io, dir, &m, &cold, e);
    }
    cold_entries_deinit(&cold);
    manifest_deinit(&m);
    return code;
}

#endif
