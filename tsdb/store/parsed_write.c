/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a parsed write request for reuse at apply time. It checks that the table is unchanged, and
 * rebases the pointers when the request was copied. */
#include "tsdb/store/parsed_write.h"

#include "base/check.h"
#include "proto/command.h"
#include "proto/packed.h"
#include "proto/transaction.h"

enum { BULKY_FACTOR = 16, BULKY_SIZE_MIN = 16 * LIMIT_KIB };
enum { OWN_ENTRY_SIZE_MIN = 128 * LIMIT_KIB }; /* smaller writes gain from sharing an entry */

/* Puts the request that the reader has just read into the reader's own arena. */
static struct parsed_write *keep(struct write_batch *reader, const struct catalog *catalog,
                                 struct bytes request)
{
    struct parsed_write *p = arena_take(&reader->arena, sizeof *p);
    *p = (struct parsed_write){.batch = *reader,
                               .cluster_version = catalog_cluster_version(catalog),
                               .request_address = (uintptr_t)request.data,
                               .request_size = request.size};
    return p;
}

enum err_code parsed_write_open(const struct catalog *catalog, struct bytes request,
                                struct parsed_write **out, struct err *e)
{
    struct write_batch w = {0};
    *out = NULL;
    enum err_code code = write_batch_read(&w, catalog, request, e);
    if (code != ERR_OK) {
        write_batch_deinit(&w);
        return code;
    }
    (void)table_ref(w.table);
    *out = keep(&w, catalog, request);
    return ERR_OK;
}

void parsed_write_close(struct parsed_write *p)
{
    if (p != NULL) {
        struct write_batch w = p->batch; /* a copy, because 'p' itself lives in the batch's arena */
        buf_deinit(&p->packed);
        table_unref(w.table);
        write_batch_deinit(&w);
    }
}

void parsed_write_pack(struct parsed_write *p, struct bytes request)
{
    CHECK(request.size == p->request_size);
    CHECK(p->packed.size == 0);
    if (request.size >= OWN_ENTRY_SIZE_MIN) {
        struct buf plain = {0};
        command_put(&plain, &(struct command){.kind = COMMAND_WRITE, .body = request});
        (void)packed_put(&p->packed, PACKED_LZ4, buf_bytes(&plain));
        buf_deinit(&plain);
    }
}

bool parsed_write_is_bulky(const struct parsed_write *p)
{
    return p->batch.arena.size > BULKY_SIZE_MIN + BULKY_FACTOR * p->request_size;
}

/* --- reusing a parsed write --- */

/* Rebases a pointer into the old request onto the new copy. Values that the parser assembled in the
 * arena are left alone. */
static void move_view(const struct parsed_write *p, struct bytes request, struct bytes *view)
{
    uintptr_t offset = (uintptr_t)view->data - p->request_address;
    if (view->size == 0) {
        view->data = request.data;
    } else if (offset < p->request_size) {
        view->data = request.data + offset;
    }
}

static void move_views(struct parsed_write *p, struct bytes request)
{
    for (size_t i = 0; i < p->batch.column_count; i++) {
        struct write_column *c = &p->batch.columns[i];
        /* Writable, because the array is in the batch's arena. */
        struct bytes *strings = (struct bytes *)(uintptr_t)c->strings;
        move_view(p, request, &c->values);
        move_view(p, request, &c->nulls);
        for (size_t row = 0; strings != NULL && row < p->batch.row_count; row++) {
            move_view(p, request, &strings[row]);
        }
    }
    p->request_address = (uintptr_t)request.data;
}

/* Returns the catalog's table with the same id and version, or NULL. It is a different struct after
 * the retention cutoff advances or series are removed. */
static struct table *find_same(const struct catalog *catalog, const struct table *parsed)
{
    struct table *now = NULL;
    if (catalog_find(catalog, bytes_str(parsed->database), bytes_str(parsed->name), &now, NULL) !=
        ERR_OK) {
        return NULL;
    }
    return now->id == parsed->id && now->version == parsed->version ? now : NULL;
}

struct write_batch *parsed_write_batch(struct parsed_write *p, const struct catalog *catalog,
                                       struct bytes request)
{
    if (p == NULL || p->cluster_version != catalog_cluster_version(catalog)) {
        return NULL;
    }
    CHECK(request.size == p->request_size);
    struct table *now = find_same(catalog, p->batch.table);
    if (now == NULL) {
        return NULL;
    }
    /* A batch that owns its arena also holds a table reference. */
    if (now != p->batch.table && p->batch.arena.blocks != NULL) {
        (void)table_ref(now);
        table_unref(p->batch.table);
    }
    p->batch.table = now;
    if ((uintptr_t)request.data != p->request_address) {
        move_views(p, request);
    }
    return &p->batch;
}

/* --- whole entries --- */

static size_t count_commands(struct bytes entry)
{
    struct cursor c = cursor_of(entry);
    struct command command;
    size_t count = 0;
    while (c.size > 0 && command_next(&c, &command, NULL) == ERR_OK) {
        count++;
    }
    return count;
}

struct parsed_writes parsed_writes_read(struct write_batch *reader, const struct catalog *catalog,
                                        struct bytes entry)
{
    size_t count = count_commands(entry);
    struct parsed_writes out = {
        .items = arena_take(&reader->arena, count * sizeof(struct parsed_write *))};
    struct cursor c = cursor_of(entry);
    while (out.count < count && reader->arena.size < PARSED_WRITES_SIZE_MAX) {
        struct command command;
        enum err_code code = command_next(&c, &command, NULL);
        CHECK(code == ERR_OK);
        struct parsed_write *p = NULL;
        struct bytes request = command.kind == COMMAND_TRANSACTION
                                   ? transaction_lone_write(command.body)
                                   : command.body;
        if ((command.kind == COMMAND_WRITE || command.kind == COMMAND_TRANSACTION) &&
            request.size > 0 && write_batch_read_next(reader, catalog, request, NULL) == ERR_OK) {
            p = keep(reader, catalog, request);
            p->batch.arena = (struct arena){0}; /* the reader keeps ownership of the arena */
        }
        out.items[out.count++] = p;
    }
    return out;
}
