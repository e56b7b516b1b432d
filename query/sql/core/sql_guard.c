/* SPDX-License-Identifier: Apache-2.0 */
/* Implements guards with setjmp() and longjmp(), and tracks the buffers and cleanups to release
 * when a guard aborts. */
#include "sql/core/sql_guard.h"

#include <setjmp.h>

#include "base/buf_watch.h"
#include "base/check.h"
#include "base/mem.h"

/* Buffers below this size are not accounted, so that short texts need no update of the shared
 * memory pool. */
enum { COUNTED_SIZE_MIN = 64 * 1024 };

struct watched {
    struct buf *buf;
    size_t counted; /* bytes in the statement's account */
    bool is_own;    /* the buffer was first allocated under the guard, so an abort frees it */
};

struct guard {
    struct guard *outer;
    struct sql_context *context;
    jmp_buf exit;
    bool paused;
    struct sql_undo *undos;
    struct watched *bufs;
    size_t buf_count;
    size_t buf_capacity;
};

static _Thread_local struct guard *current;

static struct watched *find_watched(struct guard *g, const struct buf *b)
{
    for (size_t i = g->buf_count; i-- > 0;) {
        if (g->bufs[i].buf == b) {
            return &g->bufs[i];
        }
    }
    return NULL;
}

static void count_growth(struct buf *b, size_t capacity)
{
    struct guard *g = current;
    if (g->paused) {
        return;
    }
    struct watched *w = b->data != NULL ? find_watched(g, b) : NULL;
    if (w == NULL) {
        g->bufs = mem_grow(g->bufs, &g->buf_capacity, g->buf_count + 1, sizeof *g->bufs);
        w = &g->bufs[g->buf_count++];
        *w = (struct watched){.buf = b, .is_own = b->data == NULL};
    }
    if (capacity >= COUNTED_SIZE_MIN) {
        sql_charge(capacity);
        if (!sql_take_memory(g->context, capacity - w->counted)) {
            sql_guard_leave(g->context);
        }
        w->counted = capacity;
    }
}

static void count_end(struct buf *b)
{
    for (struct guard *g = current; g != NULL; g = g->outer) {
        struct watched *w = find_watched(g, b);
        if (w != NULL) {
            sql_account(g->context, w->counted, 0);
            *w = g->bufs[--g->buf_count];
        }
    }
}

/* Aborts the guard if the session is interrupted. If the guard is paused, only the error is set,
 * for loops that test sql_failed(). */
static void check_interruption(void)
{
    if (sql_interrupted(current->context)) {
        sql_guard_leave(current->context);
    }
}

/* A function of its own, so that no local variable changes between setjmp() and longjmp(). */
static bool enter(struct guard *g, void (*body)(void *argument), void *argument)
{
    if (setjmp(g->exit) != 0) {
        return false;
    }
    body(argument);
    return true;
}

bool sql_guard_run(struct sql_context *c, void (*body)(void *argument), void *argument)
{
    static const struct buf_watcher watcher = {count_growth, count_end};
    struct guard g = {.outer = current, .context = c};
    current = &g;
    buf_watch(&watcher);
    work_meter_watch(check_interruption);
    bool ended = enter(&g, body, argument);
    CHECK(g.undos == NULL);
    for (size_t i = 0; i < g.buf_count; i++) {
        sql_account(c, g.bufs[i].counted, 0);
    }
    mem_free(g.bufs);
    current = g.outer;
    buf_watch(current != NULL ? &watcher : NULL);
    work_meter_watch(current != NULL ? check_interruption : NULL);
    return ended;
}

void sql_guard_leave(struct sql_context *c)
{
    struct guard *g = current;
    CHECK(sql_failed(c));
    if (g == NULL || g->paused || g->context != c) {
        return;
    }
    /* The objects are released before the jump, while the stack frames that hold them exist. */
    g->paused = true;
    c->abandoned = true;
    for (size_t i = g->buf_count; i-- > 0;) {
        if (g->bufs[i].is_own) {
            buf_deinit(g->bufs[i].buf);
        }
    }
    for (; g->undos != NULL; g->undos = g->undos->next) {
        g->undos->release(g->undos->object);
    }
    longjmp(g->exit, 1);
}

bool sql_guard_pause(void)
{
    if (current == NULL) {
        return true;
    }
    bool was_paused = current->paused;
    current->paused = true;
    return was_paused;
}

void sql_guard_resume(bool was_paused)
{
    if (current != NULL) {
        current->paused = was_paused;
    }
}

void sql_undo_push(struct sql_undo *undo)
{
    if (current != NULL) {
        undo->next = current->undos;
        current->undos = undo;
    }
}

void sql_undo_pop(struct sql_undo *undo)
{
    if (current != NULL) {
        CHECK(current->undos == undo);
        current->undos = undo->next;
    }
}
