/* SPDX-License-Identifier: Apache-2.0 */
/* The node on which scripts/sql-script plays: script_node FOLDER SEED
 *
 * It is the production member, gateway and sessions on a fake disk. FOLDER is its external
 * directory. Each session has a thread that takes turns with the main one, so a run is
 * deterministic. The clock moves only on request, and while a statement waits.
 *
 * A request on standard input is four strings that each end with a zero byte: a verb, the number of
 * a connection, and two arguments. The response is a line with its size, and then such strings. The
 * first letter of each says what it is:
 *
 *   T  a column's type      V  a value      0  a null      R  the end of a row
 *   C  a command tag        M  a report     B  the statement has not ended */
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "io/io_posix.h"
#include "io/time_zone.h"
#include "node/archive/backup_source.h"
#include "node/member/member_internal.h"
#include "node/service/alerting.h"
#include "node/sql/sql_backup_reader.h"
#include "node/sql/sql_gateway.h"
#include "node/test/solo.h"
#include "promql/promql_api.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/core/sql_spill_space.h"
#include "sql/session/sql_row_ids.h"
#include "sql/session/sql_session.h"
#include "sql/types/sql_text.h"
#include "tsdb/access/access.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/rollup/rollup_status.h"

enum {
    CONNECTIONS_MAX = 32,
    FIELD_COUNT = 4, /* of a request */
    STEP_MS = 5,
    PATIENCE_MS = 100, /* a statement that pauses for longer may be waiting for a refresh */
    WAIT_MS_MAX = 60 * 1000,
    REFRESH_TURNS_MAX = 1000,
};

static const int64_t start_ms = INT64_C(1704164645000); /* 2024-01-02 03:04:05 UTC */

struct connection {
    struct sql_channel channel; /* must be the first member */
    struct sql_node_backend backend;
    struct sql_session *session;
    pthread_t thread;
    sem_t resumed;
    void (*task)(struct connection *c); /* NULL: idle */
    char *arguments[2];                 /* of the task; owned */
    uint64_t wake_ms;
    bool has_result; /* the running statement returns rows */
    bool is_closed;
    struct buf output;
};

static struct {
    struct solo solo;
    const struct io_ops *disk_ops;
    struct io_ops io_ops;
    struct sql_gateway gateway;
    struct sql_node_ops ops;
    struct sql_id_pool ids;
    struct sql_memory_pool pool;
    struct sql_spill_space spill;
    struct sql_backup_reader backups;
    struct sql_row_ids *row_ids;
    struct sql_activities *activities;
    struct connection *connections[CONNECTIONS_MAX];
    sem_t yielded;
} node;

static void hand_over(sem_t *to, sem_t *back)
{
    int rv = to != NULL ? sem_post(to) : 0;
    CHECK(rv == 0);
    while (sem_wait(back) != 0) {
        CHECK(errno == EINTR);
    }
}

static void put(struct buf *out, char kind, const char *text)
{
    buf_printf(out, "%c%s", kind, text);
    buf_put_u8(out, 0);
}

/* --- on the thread of a connection --- */

static void call(void *self, struct sql_request *r)
{
    struct connection *c = self;
    if (sql_channel_submit(&c->channel, r)) {
        hand_over(&node.yielded, &c->resumed);
    }
}

static void pause_for(void *self, uint64_t ms)
{
    struct connection *c = self;
    c->wake_ms = node.solo.now_ms + ms;
    hand_over(&node.yielded, &c->resumed);
}

static const char *interruption(void *self)
{
    struct connection *c = self;
    return c->session != NULL ? sql_session_interruption(c->session) : NULL;
}

static bool on_describe(void *self, const struct sql_shape *shape)
{
    struct connection *c = self;
    c->has_result = shape->returns_rows;
    for (size_t i = 0; i < shape->column_count; i++) {
        put(&c->output, 'T', sql_type_name(shape->columns[i].type));
    }
    return true;
}

static bool on_rows(void *self, const struct sql_context *context, const struct sql_shape *shape,
                    const struct sql_vector *columns, size_t count)
{
    struct buf *out = &((struct connection *)self)->output;
    for (size_t row = 0; row < count; row++) {
        for (size_t i = 0; i < shape->column_count; i++) {
            bool is_null = sql_is_null(columns[i], row);
            buf_put_u8(out, is_null ? '0' : 'V');
            if (!is_null) {
                sql_format(context, shape->columns[i].type, columns[i].values[row], out);
            }
            buf_put_u8(out, 0);
        }
        put(out, 'R', "");
    }
    return true;
}

static void on_complete(void *self, const char *tag)
{
    struct connection *c = self;
    if (!c->has_result && tag != NULL) {
        put(&c->output, 'C', tag);
    }
    c->has_result = false;
}

static void on_report(void *self, const struct sql_report *r)
{
    struct connection *c = self;
    buf_printf(&c->output, "M%s %s %s %s %s", r->is_error ? "ERROR" : r->severity, r->state,
               r->message, r->detail, r->hint);
    buf_put_u8(&c->output, 0);
}

static bool refuse_copy(void *self, bool in, bool binary, size_t column_count)
{
    (void)self;
    (void)in;
    (void)binary;
    (void)column_count;
    return false;
}

/* A login without the password. */
static bool log_in(struct connection *c, const char *name)
{
    struct access *a = tsdb_access(member_tsdb(node.solo.member));
    const struct access_user *user = access_find_user(a, bytes_str(name));
    struct err e = {.text = "there is no such user"};
    c->backend.actor = (struct actor){.user = user != NULL ? user->id : 0};
    bool ok = !access_has_users(a) ||
              (user != NULL &&
               access_check_login(a, c->backend.actor, io_wall_us(c->backend.io), &e) == ERR_OK);
    access_unref(a);
    if (!ok) {
        on_report(
            c,
            &(struct sql_report){
                .is_error = true, .state = "28000", .message = e.text, .hint = "", .detail = ""});
    }
    return ok;
}

static void open_session(struct connection *c)
{
    if (!log_in(c, c->arguments[0])) {
        return;
    }
    struct sql_backend backend = sql_node_backend_calls(&c->backend, &node.pool);
    backend.process_id = (int32_t)c->backend.process_id;
    backend.actor = c->backend.actor;
    backend.spill = &node.spill;
    backend.external_dir = node.backups.external_dir;
    backend.backups = &node.backups.backups;
    backend.row_ids = node.row_ids;
    backend.activities = node.activities;
    const struct sql_client client = {.self = c,
                                      .describe = on_describe,
                                      .rows = on_rows,
                                      .complete = on_complete,
                                      .report = on_report,
                                      .copy_begin = refuse_copy};
    const struct sql_startup_parameter parameters[] = {{"user", c->arguments[0]},
                                                       {"database", c->arguments[1]}};
    c->session = sql_session_open(&backend, &client, parameters, SQL_COUNT(parameters));
}

static void query(struct connection *c)
{
    CHECK(c->session != NULL);
    (void)sql_session_query(c->session, bytes_str(c->arguments[0]));
}

static void close_session(struct connection *c)
{
    sql_session_close(c->session);
    c->is_closed = true;
}

static void *run_tasks(void *self)
{
    struct connection *c = self;
    while (!c->is_closed) {
        hand_over(NULL, &c->resumed);
        c->task(c);
        c->task = NULL;
        int rv = sem_post(&node.yielded);
        CHECK(rv == 0);
    }
    return NULL;
}

/* --- time and turns --- */

static void pass_time(uint64_t ms)
{
    node.solo.now_ms += ms;
    fake_disk_set_monotonic(node.solo.disk, node.solo.now_ms * 1000);
    fake_disk_set_wall(node.solo.disk, (start_ms + (int64_t)node.solo.now_ms - 1000) * 1000);
}

/* Runs the member and all connections until each waits. Expiry and refreshes stay on hold. */
static void settle(void)
{
    struct member *m = node.solo.member;
    for (bool any = true; any;) {
        m->retention.next_ms = UINT64_MAX;
        m->rollups.poll_ms = UINT64_MAX;
        member_time(m, node.solo.now_ms);
        sql_gateway_serve(&node.gateway);
        any = solo_turn(&node.solo);
        if (node.solo.stopped) {
            PANIC("the node has stopped: %s", node.solo.reason);
        }
        for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
            struct connection *c = node.connections[i];
            if (c != NULL && c->channel.state == CHANNEL_ASKED) {
                c->channel.abandoned = c->channel.request->gives_up(c->channel.request->caller);
                sql_channel_sweep(&c->channel);
            }
            if (c != NULL && c->task != NULL && c->channel.state == CHANNEL_IDLE &&
                c->wake_ms <= node.solo.now_ms) {
                hand_over(&c->resumed, &node.yielded);
                any = true;
            }
        }
    }
}

/* False: some buckets cannot be computed. */
static bool refresh(void)
{
    struct member *m = node.solo.member;
    for (size_t turns = 0; turns < REFRESH_TURNS_MAX; turns++) {
        struct rollup_work work = tsdb_rollup_work(m->db, member_trusted_time_ms(m));
        if (!work.advances && !work.refreshes) {
            return true;
        }
        m->rollups.poll_ms = m->rollups.advance_ms = m->rollups.resume_ms = 0;
        member_rollups_tick(m);
        settle();
    }
    return false;
}

static void await(struct connection *c, bool stops_at_lock, struct buf *out)
{
    bool can_refresh = true;
    settle();
    for (uint64_t ms = 0; c->task != NULL && ms < WAIT_MS_MAX; ms += STEP_MS) {
        if (stops_at_lock && c->channel.state == CHANNEL_ASKED &&
            c->channel.request->kind == SQL_REQUEST_LOCK) {
            break;
        }
        if (can_refresh && ms >= PATIENCE_MS && c->channel.state == CHANNEL_IDLE) {
            can_refresh = refresh();
        }
        pass_time(STEP_MS);
        settle();
    }
    if (c->task != NULL) {
        put(out, 'B', "");
    } else {
        buf_put_bytes(out, buf_bytes(&c->output));
        buf_reset(&c->output);
    }
}

/* --- requests --- */

static void begin(struct connection *c, void (*task)(struct connection *c), char *const *arguments)
{
    CHECK(c->task == NULL);
    c->task = task;
    c->has_result = false;
    for (size_t i = 0; arguments != NULL && i < SQL_COUNT(c->arguments); i++) {
        mem_free(c->arguments[i]);
        c->arguments[i] = mem_dup(arguments[i], strlen(arguments[i]) + 1);
    }
}

static struct connection *open_connection(size_t number)
{
    struct connection *c = mem_zalloc(sizeof *c);
    sql_channel_init(&c->channel, &node.gateway);
    c->backend = (struct sql_node_backend){.ops = &node.ops,
                                           .node = c,
                                           .io = node.spill.io,
                                           .ids = &node.ids,
                                           .data_dir = "/data",
                                           .interruption = interruption,
                                           .owner = c,
                                           .process_id = (uint32_t)number + 1};
    pthread_attr_t attributes;
    int rv = sem_init(&c->resumed, 0, 0);
    rv |= pthread_attr_init(&attributes);
    rv |= pthread_attr_setstacksize(&attributes, SQL_LIMIT_STACK_SIZE);
    rv |= pthread_create(&c->thread, &attributes, run_tasks, c);
    rv |= pthread_attr_destroy(&attributes);
    CHECK(rv == 0);
    return c;
}

static void close_connection(size_t number, struct buf *out)
{
    struct connection *c = node.connections[number];
    if (c == NULL) {
        return;
    }
    if (c->task != NULL) {
        sql_session_terminate(c->session);
        await(c, false, out);
    }
    begin(c, close_session, NULL);
    await(c, false, out);
    CHECK(c->is_closed);
    int rv = pthread_join(c->thread, NULL);
    CHECK(rv == 0);
    node.connections[number] = NULL;
    sql_channel_deinit(&c->channel);
    buf_deinit(&c->output);
    mem_free(c->arguments[0]);
    mem_free(c->arguments[1]);
    mem_free(c);
}

static void write_file(const char *dir, const char *name, struct buf *content)
{
    char path[IO_PATH_MAX];
    struct file *f = NULL;
    struct err e;
    if (io_join(path, dir, name, &e) != ERR_OK ||
        io_open(io_posix(), path, IO_WRITE | IO_CREATE, &f, &e) != ERR_OK ||
        file_write_at(f, 0, &(struct bytes){content->data, content->size}, 1, &e) != ERR_OK) {
        PANIC("backup: %s", e.text);
    }
    file_close(f);
    buf_deinit(content);
}

/* Copies the newest checkpoint. The folder and its subfolder for the files exist. */
static void back_up(const char *dir, const char *files_dir)
{
    struct backup_source_options options = {.io = node.spill.io,
                                            .dir = storage_tsdb_dir(node.solo.storage)};
    struct backup_source *source = NULL;
    struct err e;
    if (member_checkpoint_hold(node.solo.member, 0, &options.held, &e) != ERR_OK ||
        backup_source_open(&options, &source, &e) != ERR_OK) {
        PANIC("backup: %s", e.text);
    }
    const Tidemark__V1__BackupDescription *d = backup_source_description(source);
    for (size_t i = 0; i < d->n_files; i++) {
        struct buf content = {0};
        backup_source_seek(source, i, 0);
        for (size_t size; (size = backup_source_next_size(source)) > 0;) {
            enum err_code code = backup_source_read(source, buf_extend(&content, size), &e);
            CHECK(code == ERR_OK);
        }
        write_file(files_dir, d->files[i]->name, &content);
    }
    struct buf description = {0};
    backup_description_encode(d, &description);
    write_file(dir, BACKUP_DESCRIPTION_NAME, &description);
    backup_source_close(source);
    member_checkpoint_release(node.solo.member, options.held.index);
}

static void serve(const char *verb, size_t number, char *const *arguments, struct buf *out)
{
    CHECK(number < CONNECTIONS_MAX);
    if (strcmp(verb, "connect") == 0) {
        close_connection(number, out);
        buf_reset(out);
        node.connections[number] = open_connection(number);
        begin(node.connections[number], open_session, arguments);
        await(node.connections[number], false, out);
    } else if (strcmp(verb, "send") == 0) {
        begin(node.connections[number], query, arguments);
    } else if (strcmp(verb, "await") == 0) {
        await(node.connections[number], strcmp(arguments[0], "lock") == 0, out);
    } else if (strcmp(verb, "advance") == 0) {
        pass_time(strtoull(arguments[0], NULL, 10));
    } else if (strcmp(verb, "refresh") == 0) {
        if (!refresh()) {
            put(out, 'M', "ERROR XX000 the refresh does not end");
        }
    } else if (strcmp(verb, "expire") == 0) {
        node.solo.member->retention.next_ms = 0;
        member_retention_tick(node.solo.member);
    } else {
        CHECK(strcmp(verb, "backup") == 0);
        back_up(arguments[0], arguments[1]);
    }
    settle();
}

/* --- the node --- */

/* Only the time zones come from the real disk. */
static bool is_real(const char *path)
{
    return strncmp(path, TIME_ZONE_DIRECTORY, strlen(TIME_ZONE_DIRECTORY)) == 0;
}

static enum err_code open_file(struct io *io, const char *path, unsigned flags, struct file **out,
                               struct err *e)
{
    return is_real(path) ? io_open(io_posix(), path, flags, out, e)
                         : node.disk_ops->open(io, path, flags, out, e);
}

static enum err_code list_files(struct io *io, const char *path, struct io_name **names,
                                size_t *count, struct err *e)
{
    return is_real(path) ? io_list(io_posix(), path, names, count, e)
                         : node.disk_ops->list(io, path, names, count, e);
}

/* RESTORE reads the cluster's id. The status lists no members. */
static void tell_status(void *owner, bool voters_only,
                        void (*done)(void *context, struct bytes status), void *context)
{
    (void)owner;
    (void)voters_only;
    struct buf status = {0};
    wire_put_fixed64(&status, PB_CLUSTER_STATUS_RESPONSE_CLUSTER_ID,
                     member_status(node.solo.member).cluster_id);
    done(context, buf_bytes(&status));
    buf_deinit(&status);
}

static bool cancel(void *owner, int32_t process_id, bool terminate)
{
    (void)owner;
    struct connection *c =
        process_id > 0 && process_id <= CONNECTIONS_MAX ? node.connections[process_id - 1] : NULL;
    if (c != NULL && c->session != NULL) {
        (terminate ? sql_session_terminate : sql_session_cancel)(c->session);
    }
    return c != NULL;
}

static void open_node(const char *folder, uint64_t seed)
{
    node.solo = (struct solo){.options = {.wal_level = 2,
                                          .cluster_version_new = CLUSTER_VERSION_MAX,
                                          .segment_size = UINT64_C(4) * LIMIT_MIB},
                              .disk = fake_disk_create(seed)};
    struct io *io = fake_disk_io(node.solo.disk);
    node.disk_ops = io->ops;
    node.io_ops = *io->ops;
    node.io_ops.open = open_file;
    node.io_ops.list = list_files;
    io->ops = &node.io_ops;
    pass_time(1000);
    solo_start(&node.solo);
    node.ops = sql_channel_ops;
    node.ops.call = call;
    node.ops.pause = pause_for;
    node.pool.limit = SIZE_MAX;
    node.spill = (struct sql_spill_space){.io = io, .dir = "/data/spill", .size_max = UINT64_MAX};
    node.backups = sql_backup_reader_of("", folder, NULL);
    node.row_ids = sql_row_ids_open();
    node.activities = sql_activities_open(io_wall_us(io) * 1000, cancel, NULL);
    int rv = pthread_mutex_init(&node.ids.mutex, NULL);
    rv |= sem_init(&node.yielded, 0, 0);
    CHECK(rv == 0);
    sql_gateway_init(&node.gateway, NULL, tell_status, NULL);
    sql_gateway_start(&node.gateway, node.solo.member);
}

/* False: the input has ended. */
static bool read_request(struct buf *request, char *fields[FIELD_COUNT])
{
    buf_reset(request);
    for (size_t count = 0; count < FIELD_COUNT;) {
        int byte = getchar();
        if (byte == EOF) {
            return false;
        }
        buf_put_u8(request, (uint8_t)byte);
        count += byte == 0 ? 1 : 0;
    }
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        fields[i] = i == 0 ? (char *)request->data : strchr(fields[i - 1], 0) + 1;
    }
    return true;
}

int main(int argc, char **argv)
{
    char *fields[FIELD_COUNT];
    struct buf request = {0};
    struct buf out = {0};
    CHECK(argc == 3);
    promql_register_sql_function();
    alerting_register_sql();
    open_node(argv[1], strtoull(argv[2], NULL, 10));
    while (read_request(&request, fields)) {
        buf_reset(&out);
        serve(fields[0], strtoul(fields[1], NULL, 10), &fields[2], &out);
        (void)printf("%zu\n", out.size);
        (void)fwrite(out.size > 0 ? (const char *)out.data : "", 1, out.size, stdout);
        (void)fflush(stdout);
    }
    for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
        close_connection(i, &out);
    }
    CHECK(node.pool.used == 0);
    CHECK(node.spill.used == 0);
    sql_gateway_deinit(&node.gateway);
    sql_activities_close(node.activities);
    sql_row_ids_close(node.row_ids);
    solo_close(&node.solo);
    buf_deinit(&request);
    buf_deinit(&out);
    return 0;
}
