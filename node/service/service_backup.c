/* SPDX-License-Identifier: Apache-2.0 */
/* The Admin method Backup, which streams the files of the newest checkpoint (backup_source.h).
 *
 * One job runs at a time. The first reads the manifest, and each later one reads a piece of a file.
 * The next job starts when the client has taken enough of the output. The jobs run in the pool,
 * except for those of cold parts, which may wait for the store. */
#include "node/archive/backup_source.h"
#include "node/member/repair/member_part_repair.h"
#include "node/member/tier/member_tier.h"
#include "node/service/service_internal.h"
#include "proto/backup_request.h"
#include "proto/tidemark/v1/admin.fields.h"

/* How long a failed object store request is retried. It is short, because the client retries too
 * and scans wait for the same lane. */
enum { STORE_RETRY_MS = 1000 };

struct backup_call {
    struct call call; /* must be the first field */
    struct backup_source_options options;
    Tidemark__V1__BackupRequest *request;
    struct backup_source *source; /* NULL: the manifest is not read yet */

    size_t position; /* index of the file that is sent next */
    uint64_t offset;
    bool is_begun; /* 'source' has been positioned at that file */

    struct buf response;
    enum err_code code;
    struct err err;
};

/* --- jobs --- */

static void work_describe(struct job *job)
{
    struct backup_call *b = (struct backup_call *)call_of_job(job);
    b->code = backup_source_open(&b->options, &b->source, &b->err);
    if (b->code == ERR_OK) {
        Tidemark__V1__BackupResponse response;
        tidemark__v1__backup_response__init(&response);
        response.description = backup_source_description(b->source);
        size_t size = tidemark__v1__backup_response__get_packed_size(&response);
        (void)tidemark__v1__backup_response__pack(&response, buf_extend(&b->response, size));
    }
}

static void work_piece(struct job *job)
{
    struct backup_call *b = (struct backup_call *)call_of_job(job);
    size_t size = backup_source_next_size(b->source);
    wire_put_uint(&b->response, PB_BACKUP_RESPONSE_FILE, b->position);
    wire_put_uint(&b->response, PB_BACKUP_RESPONSE_OFFSET, b->offset);
    wire_put_tag(&b->response, PB_BACKUP_RESPONSE_DATA, WIRE_BYTES);
    buf_put_varint(&b->response, size);
    b->code = backup_source_read(b->source, buf_extend(&b->response, size), &b->err);
    if (b->code == ERR_CORRUPT && backup_source_key(b->source) != NULL) {
        b->code = backup_source_confirm_damage(b->source, &b->err);
    }
    b->offset += size;
    if (b->code == ERR_OK && backup_source_next_size(b->source) == 0) {
        b->position++;
        b->is_begun = false;
    }
}

static bool is_abandoned(void *context)
{
    return !call_is_open(context);
}

/* --- on the loop --- */

/* Advances to the next data that the client lacks. Returns false if there is none. */
static bool find_piece(struct backup_call *b)
{
    const Tidemark__V1__BackupDescription *d = backup_source_description(b->source);
    if (!backup_request_fits(b->request, d)) {
        return false;
    }
    while (!b->is_begun && b->position < d->n_files) {
        b->offset = backup_request_size_present(b->request, d, b->position);
        b->is_begun = b->offset < d->files[b->position]->size;
        if (b->is_begun) {
            backup_source_seek(b->source, b->position, b->offset);
        } else {
            b->position++;
        }
    }
    return b->is_begun;
}

static void fail_for_objects(struct backup_call *b, const struct cold_key *key)
{
    struct cold_store *store = member_cold_store(b->call.member);
    if (store != NULL) {
        cold_store_report_damage(store, key);
    }
    struct err e;
    (void)err_set(&e, ERR_CORRUPT, "a cold part is damaged (%.300s); " COLD_DAMAGE_ADVICE,
                  b->err.text);
    call_fail(&b->call, ERR_CORRUPT, e.text, NULL);
}

static void fail(struct backup_call *b)
{
    const char *node = b->call.service->name;
    if (b->code == ERR_UNAVAILABLE || b->code == ERR_CANCELLED) {
        (void)err_wrap(&b->err, "node %s cannot fetch a cold part for the backup", node);
        call_fail(&b->call, ERR_UNAVAILABLE, b->err.text, NULL);
        return;
    }
    const struct cold_key *key = b->source != NULL ? backup_source_key(b->source) : NULL;
    if (key != NULL && b->code == ERR_CORRUPT) {
        fail_for_objects(b, key);
        return;
    }
    const Tidemark__V1__BackupDescription *d =
        b->source != NULL ? backup_source_description(b->source) : NULL;
    /* The file is a part, since the manifest comes last. */
    if (d != NULL && b->position + 1 < d->n_files) {
        member_suspect(b->call.member, d->files[b->position]->name);
    }
    /* A full disk or a snapshot install may remove a checkpoint even while a backup holds it. */
    bool removed = b->code == ERR_NOT_FOUND;
    (void)err_wrap(&b->err, "node %s cannot read its checkpoint", node);
    call_fail(&b->call, removed ? ERR_UNAVAILABLE : ERR_CORRUPT, b->err.text, NULL);
}

static void done_step(struct job *job);

static void step(struct call *c)
{
    struct backup_call *b = (struct backup_call *)c;
    if (c->service->draining) {
        call_fail(c, ERR_UNAVAILABLE, "the node is stopping", NULL);
    } else if (c->job_out || !grpc_call_writable(c->grpc)) {
        return;
    } else if (b->source == NULL) {
        call_submit(c, LANE_POOL, work_describe, done_step);
    } else if (find_piece(b)) {
        call_submit(c, backup_source_may_wait(b->source) ? LANE_COLD : LANE_POOL, work_piece,
                    done_step);
    } else {
        call_end_stream(c);
    }
}

static void done_step(struct job *job)
{
    struct backup_call *b = (struct backup_call *)call_of_job(job);
    if (!call_job_ended(&b->call)) {
        (void)call_is_over(&b->call);
    } else if (b->code != ERR_OK) {
        fail(b);
    } else {
        grpc_call_send_take(b->call.grpc, &b->response);
        step(&b->call);
    }
}

static void release(struct call *c)
{
    struct backup_call *b = (struct backup_call *)c;
    member_checkpoint_release(c->member, b->options.held.index);
    backup_request_free(b->request);
    backup_source_close(b->source);
    object_store_close(b->options.place.store);
    buf_deinit(&b->response);
    mem_free(b);
}

static struct cold_place open_place(struct backup_call *b, const struct member_tier_options *tier)
{
    struct cold_place place = {.url = tier->url};
    if (tier->stores != NULL) {
        place.store = tier->stores->open(tier->stores);
        place.store->patience = (struct object_patience){
            .retry_ms = STORE_RETRY_MS, .is_cancelled = is_abandoned, .context = &b->call};
    }
    return place;
}

static void on_backup(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    Tidemark__V1__BackupRequest *request = backup_request_decode(message);
    if (request == NULL) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "BackupRequest: not a valid message");
        return;
    }
    struct member_checkpoint_held held;
    struct err e;
    if (member_checkpoint_hold(s->member, request->index_min, &held, &e) != ERR_OK) {
        backup_request_free(request);
        grpc_call_fail(grpc, &e);
        return;
    }
    struct backup_call *b = mem_zalloc(sizeof *b);
    const struct storage *storage = member_storage(s->member);
    b->options = (struct backup_source_options){
        .io = storage_io(storage),
        .dir = storage_tsdb_dir(storage),
        .held = held,
        .place = open_place(b, member_tier_options(s->member)),
    };
    b->request = request;
    call_begin(&b->call, s, grpc, release);
    b->call.writable = step;
    step(&b->call);
}

const struct service_method service_backup_methods[] = {
    {"/tidemark.v1.Admin/Backup", .serve = on_backup, .kind = GRPC_SERVER_STREAM},
    {0},
};
