/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches and pins kept checkpoints, and runs SHOW CHECKPOINTS. */
#include "sql/statements/sql_kept.h"

#include "sql/core/sql_activity_wire.h"
#include "sql/core/sql_strings.h"
#include "sql/session/sql_figures.h"
#include "tsdb/catalog/catalog.h"

enum { POLL_MS = 5 };

static void release_list(void *list)
{
    kept_list_deinit(list);
    mem_free(list);
}

static void release_buf(void *b)
{
    buf_deinit(b);
    mem_free(b);
}

static struct buf *new_buf(struct sql_context *c)
{
    struct buf *b = mem_zalloc(sizeof *b);
    sql_defer(c, release_buf, b);
    return b;
}

/* Malformed bytes give an empty list. */
static struct kept_list decode(struct sql_context *c, struct bytes encoded)
{
    struct kept_list *list = mem_zalloc(sizeof *list);
    sql_defer(c, release_list, list);
    (void)kept_list_decode(encoded, list);
    return *list;
}

bool sql_kept_list(struct sql_execution *x, struct kept_list *out)
{
    struct sql_kept_figures f = {.list = new_buf(x->context)};
    *out = (struct kept_list){0};
    if (sql_execution_newest_catalog(x, true) == NULL ||
        (x->backend->figures != NULL && !sql_figures_read(x->context, SQL_FIGURES_KEPT, &f))) {
        return false;
    }
    if (f.is_read_replica) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "a read replica keeps no checkpoints: connect to a voter");
    }
    *out = decode(x->context, buf_bytes(f.list));
    return true;
}

struct sql_list sql_kept_of_peers(struct sql_execution *x)
{
    static const uint8_t request = SQL_ACTIVITY_KEPT;
    const struct sql_backend *b = x->backend;
    struct buf *responses = new_buf(x->context);
    struct sql_list peers = {0};
    struct err e;
    if (b->ask_peers == NULL ||
        b->ask_peers(b->self, bytes_of(&request, 1), responses, &e) != ERR_OK) {
        return peers;
    }
    struct cursor in = cursor_of(buf_bytes(responses));
    for ((void)cursor_blob(&in); in.size > 0 && !in.bad;) {
        struct sql_kept_peer *p = sql_new(x->arena, 1, sizeof *p);
        p->name = sql_string(x->arena, cursor_blob(&in));
        bool has_answered = cursor_blob(&in).size == 0;
        p->list = decode(x->context, cursor_blob(&in));
        if (has_answered) {
            sql_list_add(x->arena, &peers, p);
        }
    }
    return peers;
}

struct kept_pin *sql_kept_pin(struct sql_execution *x, uint64_t index)
{
    struct sql_kept_figures f = {.pin_index = index};
    (void)sql_figures_read(x->context, SQL_FIGURES_KEPT, &f);
    while (f.pin != NULL && f.pin->state == KEPT_PIN_WRITING && sql_continue(x->context)) {
        x->backend->pause(x->backend->self, POLL_MS);
    }
    if (f.pin != NULL && (sql_failed(x->context) || kept_pin_is_lost(f.pin))) {
        kept_pin_unref(f.pin);
        return NULL;
    }
    return f.pin;
}

/* --- SHOW CHECKPOINTS --- */

static void put_separator(struct buf *text)
{
    buf_put_bytes(text, bytes_str(text->size > 0 ? ", " : ""));
}

static struct bytes list_kinds(struct sql_arena *a, const struct kept_causes *causes)
{
    struct buf text = {0};
    unsigned listed = 0;
    for (size_t i = 0; i < causes->count; i++) {
        const struct kept_cause *c = &causes->items[i];
        if (c->kind == KEPT_RESTORE_POINT) {
            put_separator(&text);
            buf_printf(&text, "%s \"%s\"", kept_kind_text(c->kind), c->name);
        } else if ((listed & 1U << c->kind) == 0) {
            put_separator(&text);
            buf_printf(&text, "%s", kept_kind_text(c->kind));
        }
        listed |= 1U << c->kind;
    }
    return bytes_str(sql_keep_buf(a, &text));
}

static bool is_named_earlier(const struct kept_causes *causes, const struct kept_cause *c)
{
    const struct kept_cause *other = causes->items;
    while (strcmp(other->name, c->name) != 0 || strcmp(other->database, c->database) != 0) {
        other++;
    }
    return other != c;
}

static struct bytes list_relations(struct sql_arena *a, const struct kept_causes *causes)
{
    struct buf text = {0};
    for (size_t i = 0; i < causes->count; i++) {
        const struct kept_cause *c = &causes->items[i];
        if (c->database[0] != '\0' && !is_named_earlier(causes, c)) {
            put_separator(&text);
            buf_printf(&text, "%s.%s", c->database, c->name[0] != '\0' ? c->name : "*");
        }
    }
    return bytes_str(sql_keep_buf(a, &text));
}

static void bind_show(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"id", SQL_INT8, -1},
                                                {"time", SQL_TIMESTAMPTZ, -1},
                                                {"cause", SQL_TEXT, -1},
                                                {"relations", SQL_TEXT, -1},
                                                {"bytes", SQL_INT8, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void run_show(struct sql_execution *x)
{
    struct kept_list list;
    (void)sql_kept_list(x, &list);
    for (size_t i = 0; i < list.count && sql_continue(x->context); i++) {
        const struct kept_checkpoint *k = &list.items[i];
        const struct bytes kinds = list_kinds(x->arena, &k->causes);
        const struct bytes relations = list_relations(x->arena, &k->causes);
        const struct sql_datum row[] = {
            {.value.integer = (int64_t)k->index},
            {.value.integer = (int64_t)(k->time_us * 1000), .null = k->time_us == 0},
            {.value.text = &kinds},
            {.value.text = &relations},
            {.value.integer = (int64_t)k->size}};
        sql_execution_add_row(x, row);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"show checkpoints", "SHOW", 0, NULL, bind_show, run_show},
};
const struct sql_statement_set sql_kept_statements = {kinds, SQL_COUNT(kinds)};
