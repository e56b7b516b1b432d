/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes DIR/kept. No committed write depends on that file, so an error only warns. */
#include "node/member/kept/kept_state.h"
#include "node/member/member_internal.h"
#include "tsdb/tsdb_install.h"

enum { FILE_SIZE_MAX = 4 * LIMIT_MIB };

static const char FILE_NAME[] = "kept";

struct save_job {
    struct job job;
    struct member *member;
    struct buf content;
    enum err_code code;
    struct err err;
};

static bool is_missing(struct storage *s, uint64_t index)
{
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    bool exists = true;
    tsdb_manifest_name(index, name);
    return io_join(path, storage_tsdb_dir(s), name, NULL) == ERR_OK &&
           io_exists(storage_io(s), path, &exists, NULL) == ERR_OK && !exists;
}

void member_kept_read(const struct member *m, uint64_t checkpoint_index, struct kept_list *out)
{
    char path[IO_PATH_MAX];
    struct buf content = {0};
    struct err e;
    *out = (struct kept_list){0};
    enum err_code code = io_join(path, storage_dir(m->storage), FILE_NAME, &e);
    if (code == ERR_OK) {
        code = io_read_file(storage_io(m->storage), path, FILE_SIZE_MAX, &content, &e);
    }
    if (code == ERR_OK && !kept_list_decode(buf_bytes(&content), out)) {
        code = err_set(&e, ERR_CORRUPT, "%s is corrupt", path);
    }
    if (code != ERR_OK && code != ERR_NOT_FOUND) {
        log_warn(m->log, "node", "kept-list-lost", "reason=\"%s\"", e.text);
    }
    buf_deinit(&content);
    for (size_t i = out->count; i-- > 0;) {
        if (out->items[i].index > checkpoint_index || is_missing(m->storage, out->items[i].index)) {
            kept_list_remove(out, &out->items[i]);
        }
    }
}

static void work_save(struct job *job)
{
    struct save_job *j = (struct save_job *)job;
    j->code = storage_replace_file(j->member->storage, FILE_NAME, buf_bytes(&j->content), &j->err);
}

static void done_save(struct job *job)
{
    struct save_job *j = (struct save_job *)job;
    struct member *m = j->member;
    if (member_job_ended(m, job) && j->code != ERR_OK) {
        log_warn(m->log, "node", "kept-list-not-saved", "reason=\"%s\"", j->err.text);
        m->kept->is_changed = true;
    }
    buf_deinit(&j->content);
    mem_free(j);
}

void member_kept_save(struct member *m)
{
    if (m->kept->is_changed) {
        struct save_job *j = mem_zalloc(sizeof *j);
        j->member = m;
        kept_list_encode(&m->kept->list, member_status(m).cluster_version, &j->content);
        m->kept->is_changed = false;
        member_submit(m, &j->job, LANE_LOG, work_save, done_save);
    }
}
