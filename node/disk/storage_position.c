/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and syncs the position records, the small files that record how far each log was synced
 * (wal/wal_position_file.h). */
#include "node/disk/storage_state.h"

enum err_code storage_open_positions(struct storage *s, struct err *e)
{
    const struct hard_state *hard = hard_state_get(s->hard);
    for (size_t i = 0; i < LOG_COUNT; i++) {
        const struct wal_position_options options = {
            .io = s->io,
            .dir = s->dir,
            .role = i == STORAGE_RAFT ? WAL_RAFT : WAL_LOCAL,
            .directory_id = hard->directory_id,
            .start_counter = hard->start_counter,
            .was_clean = s->was_clean,
        };
        enum err_code code = wal_position_file_open(&options, &s->logs[i].position, e);
        if (code != ERR_OK) {
            return err_wrap(e, "position record");
        }
    }
    if (hard->cluster_id != 0 && hard->raft_extent.segment_last != 0) {
        const struct wal_position_file *raft = s->logs[STORAGE_RAFT].position;
        s->tail = (struct storage_tail){.in_doubt = wal_position_file_in_doubt(raft),
                                        .commit = wal_position_file_end(raft).commit};
    }
    return ERR_OK;
}

struct storage_tail storage_tail(const struct storage *s)
{
    return s->tail;
}

enum err_code storage_end_doubt(struct storage *s, struct err *e)
{
    return wal_position_file_end_doubt(s->logs[STORAGE_RAFT].position, e);
}

bool storage_positions_are_dirty(const struct storage *s)
{
    return wal_position_file_is_dirty(s->logs[STORAGE_RAFT].position) ||
           wal_position_file_is_dirty(s->logs[STORAGE_LOCAL].position);
}

enum err_code storage_sync_positions(struct storage *s, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < LOG_COUNT && code == ERR_OK; i++) {
        code = wal_position_file_sync_background(s->logs[i].position, e);
    }
    return code;
}
