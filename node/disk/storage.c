/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and updates the state of an open data directory: hard state, control file and failure. */
#include "node/disk/storage.h"

#include <string.h>

#include "base/mem.h"
#include "node/disk/storage_state.h"
#include "proto/cluster_version.h"

/* --- getters --- */

const struct hard_state *storage_hard(const struct storage *s)
{
    return hard_state_get(s->hard);
}

const struct control *storage_control(const struct storage *s)
{
    return control_get(s->control);
}

const struct wal_report *storage_report(const struct storage *s, enum storage_log log)
{
    return &s->logs[log].report;
}

bool storage_has(const struct storage *s, enum storage_log log)
{
    return s->logs[log].wal != NULL;
}

bool storage_was_clean(const struct storage *s)
{
    return s->was_clean;
}

uint64_t storage_analysis_ms(const struct storage *s)
{
    return s->analysis_ms;
}

struct io *storage_io(const struct storage *s)
{
    return s->watched.real;
}

const char *storage_dir(const struct storage *s)
{
    return s->dir;
}

const char *storage_tsdb_dir(const struct storage *s)
{
    return s->tsdb_dir;
}

uint64_t storage_segment_size(const struct storage *s)
{
    return s->segment_size;
}

/* --- on the log lane --- */

enum err_code storage_refuse_failed(const struct storage *s, struct err *e)
{
    return s->failed ? err_set(e, ERR_STATE, "%s: %s", s->dir, s->failure.text) : ERR_OK;
}

enum err_code storage_put_hard(struct storage *s, const struct hard_state *h, struct err *e)
{
    enum err_code code = storage_refuse_failed(s, e);
    if (code != ERR_OK) {
        return code;
    }
    struct hard_state *next = mem_dup(h, sizeof *next);
    const struct hard_state *now = hard_state_get(s->hard);
    next->raft_extent = now->raft_extent;
    next->start_counter = now->start_counter;
    next->start_count = now->start_count;
    memcpy(next->starts, now->starts, sizeof next->starts);
    code = hard_state_write(s->hard, next, e);
    mem_free(next);
    return code;
}

uint32_t storage_cluster_version(const struct storage *s)
{
    return s->cluster_version;
}

enum err_code storage_require_version(struct storage *s, uint32_t version, struct err *e)
{
    enum err_code code = storage_refuse_failed(s, e);
    if (code != ERR_OK || version <= storage_cluster_version(s)) {
        return code;
    }
    code = hard_state_require_version(s->hard, version, e);
    if (code == ERR_OK) {
        s->cluster_version = version;
    }
    return code;
}

enum err_code storage_admit(struct storage *s, const struct wal_entry *records, size_t count,
                            struct err *e)
{
    uint32_t needed = 0;
    for (size_t i = 0; i < count; i++) {
        bool command = records[i].type == WAL_COMMAND || records[i].type == WAL_METADATA;
        uint32_t version = command ? cluster_version_of_entry(records[i].payload) : 0;
        needed = version > needed ? version : needed;
    }
    return needed == 0 ? ERR_OK : storage_require_version(s, needed, e);
}

enum err_code storage_raise_counter(struct storage *s, struct err *e)
{
    enum err_code code = storage_refuse_failed(s, e);
    if (code == ERR_OK) {
        code = hard_state_raise_counter(s->hard, e);
    }
    for (size_t i = 0; i < LOG_COUNT && code == ERR_OK; i++) {
        code = wal_position_file_put_counter(s->logs[i].position,
                                             hard_state_get(s->hard)->start_counter, e);
    }
    return code == ERR_OK ? storage_put_moment(s, e) : code;
}

enum err_code storage_replace_file(struct storage *s, const char *name, struct bytes content,
                                   struct err *e)
{
    enum err_code code = storage_refuse_failed(s, e);
    return code == ERR_OK ? io_replace_file(s->io, s->dir, name, content, e) : code;
}

/* The position record is synced before a new checkpoint is named. Otherwise a power failure could
 * leave a log that has lost its tail unnoticed and ends before the checkpoint. Startup would take
 * it for a log that a snapshot has replaced, and discard it (safety-rules.md E3). */
enum err_code storage_put_control(struct storage *s, const struct control *c, struct err *e)
{
    enum err_code code = storage_refuse_failed(s, e);
    if (code == ERR_OK && control_log(c) == CONTROL_LOG_RAFT &&
        c->checkpoint_index > control_get(s->control)->checkpoint_index) {
        code = wal_position_file_sync(s->logs[STORAGE_RAFT].position, e);
    }
    struct control next = *c;
    next.local_extent = control_get(s->control)->local_extent;
    return code != ERR_OK ? code : control_write(s->control, &next, e);
}

unsigned storage_pulse(const struct storage *s)
{
    return s->pulse;
}

const char *storage_failed(const struct storage *s)
{
    return s->failed ? s->failure.text : NULL;
}

enum err_code storage_fail(struct storage *s, const struct err *e)
{
    if (!s->failed) {
        s->failure = *e;
        s->failed = true;
        log_error(s->log, "node", "disk-failed", "dir=%s reason=\"%s\"", s->dir, e->text);
    }
    return e->code;
}
