/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the data directory and sums the allocated size of its files by category. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): fts */
#include "node/sql/sql_disk_usage.h"

#include <fts.h>
#include <sys/stat.h>

#include "tsdb/cold/cold_cache.h"

enum { STAT_BLOCK_SIZE = 512 };

static uint64_t *sum_for(const FTSENT *entry, struct sql_disk_figures *f)
{
    const struct {
        const char *name;
        uint64_t *sum;
    } places[] = {{"tsdb", &f->checkpoints},    {"raft", &f->raft_log},  {"wal", &f->local_wal},
                  {COLD_CACHE_NAME, &f->cache}, {"extern", &f->exports}, {"lost", &f->set_aside}};
    const char *below = "";
    for (; entry->fts_level > 1; entry = entry->fts_parent) {
        below = entry->fts_name;
    }
    if (strcmp(entry->fts_name, "wal") == 0 && strcmp(below, "lost") == 0) {
        return &f->set_aside;
    }
    for (size_t i = 0; i < SQL_COUNT(places); i++) {
        if (strcmp(entry->fts_name, places[i].name) == 0) {
            return places[i].sum;
        }
    }
    return &f->other;
}

enum err_code sql_disk_usage_measure(const char *data_dir, struct sql_disk_figures *out,
                                     struct err *e)
{
    char *const roots[] = {(char *)(uintptr_t)data_dir, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    bool was_read = false;
    *out = (struct sql_disk_figures){0};
    for (FTSENT *entry; walk != NULL && (entry = fts_read(walk)) != NULL;) {
        if (entry->fts_level == 0) {
            was_read = entry->fts_info == FTS_DP;
        } else if (entry->fts_info == FTS_F) {
            *sum_for(entry, out) += (uint64_t)entry->fts_statp->st_blocks * STAT_BLOCK_SIZE;
        } else if (entry->fts_info == FTS_SL && entry->fts_level == 1) {
            (void)fts_set(walk, entry, FTS_FOLLOW);
        }
    }
    if (walk != NULL) {
        (void)fts_close(walk);
    }
    return was_read ? ERR_OK : err_set(e, ERR_IO, "cannot read the node's data directory");
}
