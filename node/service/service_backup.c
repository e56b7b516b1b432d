/* SPDX-License-Identifier: Apache-2.0 */
/* The Admin method Backup, which streams the files of the newest checkpoint.
 *
 * One job at a time runs in the pool. The first reads the manifest, and each later one reads a
 * piece of a file. The next job starts when the client has taken enough of the output. A part that
 * is sent from its beginning is checked against its hash on the way. */
#include <stdlib.h>
#include <string.h>

#include "io/content_hash.h"
#include "node/member/checkpoint/member_checkpoint.h"
#include "node/member/repair/member_part_repair.h"
#include "node/service/service_internal.h"
#include "proto/backup_description.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "tsdb/checkpoint/manifest.h"

/* A buffer of MEM_LARGE_SIZE would come from the system for each piece, with all its page faults. */
enum { PIECE_SIZE = 2 * CONTENT_PIECE_SIZE };

struct backup_call {
    struct call call; /* first */
    struct member_checkpoint_held held;
    Tidemark__V1__BackupRequest *request; /* 'have' is sorted by name */
    struct arena arena;                   /* of the description */
    Tidemark__V1__BackupDescription description;

    size_t position;   /* of the file that is sent next */
    struct file *file; /* that one; NULL: not open yet */
    uint64_t offset;
    bool verifies; /* it is sent from its beginning */
    struct content_hash hash;

    struct buf response;
    enum err_code code;
    struct err err;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp((*(Tidemark__V1__BackupFile *const *)a)->name,
                  (*(Tidemark__V1__BackupFile *const *)b)->name);
}

static uint64_t size_at_client(const struct backup_call *b, Tidemark__V1__BackupFile *file)
{
    const Tidemark__V1__BackupRequest *r = b->request;
    Tidemark__V1__BackupFile *const *found =
        r->n_have == 0 ? NULL : bsearch(&file, r->have, r->n_have, sizeof(void *), compare_names);
    return found != NULL && (*found)->size <= file->size ? (*found)->size : 0;
}

/* --- jobs --- */

static void add_file(struct backup_call *b, const char *name, uint64_t size, struct hash128 hash)
{
    Tidemark__V1__BackupFile *f = arena_take(&b->arena, sizeof *f);
    tidemark__v1__backup_file__init(f);
    f->name = memcpy(arena_take(&b->arena, strlen(name) + 1), name, strlen(name) + 1);
    f->size = size;
    f->hash = arena_take(&b->arena, HASH128_TEXT_SIZE);
    hash128_text(hash, f->hash);
    b->description.files[b->description.n_files++] = f;
}

static void describe(struct backup_call *b, const struct manifest *m, const char *name,
                     struct bytes file)
{
    Tidemark__V1__BackupDescription *d = &b->description;
    d->cluster_id = b->held.cluster_id;
    d->timeline = b->held.timeline;
    d->index = m->index;
    d->term = m->term;
    d->time_ms = (uint64_t)io_wall_us(b->call.service->io) / 1000;
    d->cluster_version = manifest_cluster_version(file);
    d->files = arena_array(&b->arena, m->part_count + 1, sizeof(void *));
    for (size_t i = 0; i < m->part_count; i++) {
        char part[PART_NAME_SIZE];
        part_name(m->parts[i].hash, part);
        add_file(b, part, m->parts[i].size, m->parts[i].hash);
    }
    struct content_hash hash = {0};
    content_hash_add(&hash, file);
    add_file(b, name, file.size, content_hash_end(&hash));
    content_hash_deinit(&hash);

    Tidemark__V1__BackupResponse response;
    tidemark__v1__backup_response__init(&response);
    response.description = d;
    size_t size = tidemark__v1__backup_response__get_packed_size(&response);
    (void)tidemark__v1__backup_response__pack(&response, buf_extend(&b->response, size));
}

static enum err_code read_manifest(struct backup_call *b, struct err *e)
{
    struct storage *s = member_storage(b->call.member);
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf file = {0};
    struct manifest m = {0};
    tsdb_manifest_name(b->held.index, name);
    enum err_code code = io_join(path, storage_tsdb_dir(s), name, e);
    if (code == ERR_OK) {
        code = io_read_file(storage_io(s), path, LIMIT_MANIFEST_SIZE_MAX, &file, e);
    }
    if (code == ERR_OK) {
        code = manifest_decode_parts(buf_bytes(&file), &m, e);
    }
    if (code == ERR_OK) {
        describe(b, &m, name, buf_bytes(&file));
        manifest_deinit(&m);
    }
    buf_deinit(&file);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "%s", name);
}

/* Opens the next file that the client lacks, if there is one. */
static enum err_code open_next(struct backup_call *b, struct err *e)
{
    struct storage *s = member_storage(b->call.member);
    for (; b->position < b->description.n_files; b->position++) {
        Tidemark__V1__BackupFile *f = b->description.files[b->position];
        b->offset = size_at_client(b, f);
        if (b->offset < f->size) {
            char path[IO_PATH_MAX];
            b->verifies = b->offset == 0;
            enum err_code code = io_join(path, storage_tsdb_dir(s), f->name, e);
            return code == ERR_OK ? io_open(storage_io(s), path, IO_READ, &b->file, e) : code;
        }
    }
    return ERR_OK;
}

static enum err_code end_file(struct backup_call *b, const Tidemark__V1__BackupFile *f,
                              struct err *e)
{
    char hash[HASH128_TEXT_SIZE];
    hash128_text(content_hash_end(&b->hash), hash);
    content_hash_deinit(&b->hash);
    file_close(b->file);
    b->file = NULL;
    if (b->verifies && strcmp(hash, f->hash) != 0) {
        return err_set(e, ERR_CORRUPT, "checksum mismatch");
    }
    b->position++;
    return ERR_OK;
}

static enum err_code read_piece(struct backup_call *b, struct err *e)
{
    const Tidemark__V1__BackupFile *f = b->description.files[b->position];
    size_t size = f->size - b->offset < PIECE_SIZE ? (size_t)(f->size - b->offset) : PIECE_SIZE;
    wire_put_uint(&b->response, PB_BACKUP_RESPONSE_FILE, b->position);
    wire_put_uint(&b->response, PB_BACKUP_RESPONSE_OFFSET, b->offset);
    wire_put_tag(&b->response, PB_BACKUP_RESPONSE_DATA, WIRE_BYTES);
    buf_put_varint(&b->response, size);
    uint8_t *data = buf_extend(&b->response, size);
    enum err_code code = file_read_exact(b->file, b->offset, data, size, e);
    if (code != ERR_OK) {
        return code;
    }
    if (b->verifies) {
        content_hash_add(&b->hash, bytes_of(data, size));
    }
    b->offset += size;
    return b->offset == f->size ? end_file(b, f, e) : ERR_OK;
}

static void work_step(struct job *job)
{
    struct backup_call *b = (struct backup_call *)call_of_job(job);
    if (b->description.n_files == 0) {
        b->code = read_manifest(b, &b->err);
        return;
    }
    b->code = b->file == NULL ? open_next(b, &b->err) : ERR_OK;
    if (b->code == ERR_OK && b->file != NULL) {
        b->code = read_piece(b, &b->err);
    }
}

/* --- on the loop --- */

static void fail(struct backup_call *b)
{
    if (b->position + 1 < b->description.n_files) { /* a part */
        const char *name = b->description.files[b->position]->name;
        (void)err_wrap(&b->err, "%s", name);
        member_suspect(b->call.member, name);
    }
    /* A full disk or a snapshot removes a checkpoint although it is held. */
    bool removed = b->code == ERR_NOT_FOUND;
    (void)err_wrap(&b->err, "node %s cannot read its checkpoint", b->call.service->name);
    call_fail(&b->call, removed ? ERR_UNAVAILABLE : ERR_CORRUPT, b->err.text, NULL);
}

static void done_step(struct job *job);

static void step(struct call *c)
{
    if (c->service->draining) {
        call_fail(c, ERR_UNAVAILABLE, "the node is stopping", NULL);
    } else if (!c->job_out && grpc_call_writable(c->grpc)) {
        call_submit(c, LANE_POOL, work_step, done_step);
    }
}

static void done_step(struct job *job)
{
    struct backup_call *b = (struct backup_call *)call_of_job(job);
    if (!call_job_ended(&b->call)) {
        (void)call_is_over(&b->call);
    } else if (b->code != ERR_OK) {
        fail(b);
    } else if (b->response.size == 0) {
        call_end_stream(&b->call);
    } else {
        grpc_call_send_take(b->call.grpc, &b->response);
        step(&b->call);
    }
}

static void release(struct call *c)
{
    struct backup_call *b = (struct backup_call *)c;
    member_checkpoint_release(c->member, b->held.index);
    tidemark__v1__backup_request__free_unpacked(b->request, NULL);
    file_close(b->file);
    content_hash_deinit(&b->hash);
    arena_deinit(&b->arena);
    buf_deinit(&b->response);
    mem_free(b);
}

static void on_backup(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    if (!service_is_ready(s, grpc)) {
        return;
    }
    Tidemark__V1__BackupRequest *request = tidemark__v1__backup_request__unpack(
        NULL, message.size, message.size > 0 ? message.data : (const uint8_t *)"");
    if (request == NULL) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "BackupRequest: not a valid message");
        return;
    }
    struct member_checkpoint_held held;
    struct err e;
    if (member_checkpoint_hold(s->member, request->index_min, &held, &e) != ERR_OK) {
        tidemark__v1__backup_request__free_unpacked(request, NULL);
        grpc_call_fail(grpc, &e);
        return;
    }
    if (request->n_have > 0) {
        qsort(request->have, request->n_have, sizeof(void *), compare_names);
    }
    struct backup_call *b = mem_zalloc(sizeof *b);
    b->held = held;
    b->request = request;
    tidemark__v1__backup_description__init(&b->description);
    call_begin(&b->call, s, grpc, release);
    b->call.writable = step;
    step(&b->call);
}

size_t service_backup_add(struct service *s, struct grpc_method *methods)
{
    methods[0] = (struct grpc_method){.path = "/tidemark.v1.Admin/Backup",
                                      .kind = GRPC_SERVER_STREAM,
                                      .message = on_backup,
                                      .context = s};
    return 1;
}
