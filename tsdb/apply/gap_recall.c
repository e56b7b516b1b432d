/* SPDX-License-Identifier: Apache-2.0 */
/* During a replay with lost entries, fetches the cold rows that a write needs from the object
 * store, and applies the write again. */
#include "tsdb/apply/gap_recall.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/transaction.h"
#include "tsdb/apply/command_handlers.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/state/db.h"
#include "tsdb/transaction/recall.h"
#include "tsdb/view.h"

struct gap_recall {
    bool has_skipped;
    struct err outage; /* the object store's failure; ERR_OK: none so far */
    /* Hashes of the transactions that took effect at their first attempt, and may appear again. */
    struct hash128 *early;
    size_t early_count;
    size_t early_capacity;
};

void gap_recall_begin(struct tsdb *db, bool has_skipped)
{
    CHECK(db->gap_recall == NULL);
    if (db->gaps_until != 0) {
        db->gap_recall = mem_zalloc(sizeof *db->gap_recall);
        db->gap_recall->has_skipped = has_skipped;
    }
}

void gap_recall_end(struct tsdb *db)
{
    if (db->gap_recall != NULL) {
        mem_free(db->gap_recall->early);
        mem_free(db->gap_recall);
        db->gap_recall = NULL;
    }
}

void gap_recall_note_entry(struct tsdb *db, uint64_t index)
{
    if (db->gap_recall != NULL && index > tsdb_applied_index(db) + 1) {
        db->gap_recall->has_skipped = true;
    }
}

/* --- transactions that appear twice in the log --- */

static bool may_repeat_effect(const struct command *command)
{
    return command->kind == COMMAND_TRANSACTION && command->session == 0;
}

static void note_early(struct gap_recall *g, const struct command *command)
{
    g->early = mem_grow(g->early, &g->early_capacity, g->early_count + 1, sizeof *g->early);
    g->early[g->early_count++] = hash128(recall_strip(command->body));
}

static bool take_early(struct gap_recall *g, const struct command *command)
{
    if (g->early_count == 0 || !may_repeat_effect(command)) {
        return false;
    }
    struct hash128 hash = hash128(recall_strip(command->body));
    for (size_t i = 0; i < g->early_count; i++) {
        if (hash128_equal(g->early[i], hash)) {
            g->early[i] = g->early[--g->early_count];
            return true;
        }
    }
    return false;
}

/* --- recalling cold rows --- */

/* Builds the steps that recall the cold rows which the command needs. Returns false if there are
 * none. The view includes the earlier commands of the same entry. */
static bool make_steps(const struct command_run *r, size_t size_max, struct buf *steps)
{
    struct tsdb_view *view = tsdb_view_pin(r->db);
    view->index = r->result->index;
    struct cold_wait before = cold_wait_set((struct cold_wait){0});
    struct err e;
    buf_reset(steps);
    enum err_code code = recall_make(view, r->command, size_max, steps, &e);
    (void)cold_wait_set(before);
    tsdb_view_unpin(view);
    if (code == ERR_UNAVAILABLE) {
        (void)err_set(&r->db->gap_recall->outage, code, "%s", e.text);
    } else if (code != ERR_OK) {
        log_error(r->db->log, "tsdb", "write-dropped", "index=%" PRIu64 " reason=\"%s\"",
                  r->result->index, e.text);
    }
    return code == ERR_OK && steps->size > 0;
}

static void run_again(const struct command_run *r, const struct command *command,
                      void (*run)(struct command_run *r))
{
    r->result->cold = false;
    r->result->text[0] = '\0';
    run(&(struct command_run){r->db, command, r->result, NULL});
}

/* Prepends the recall steps to the transaction itself. A transaction with a snapshot would conflict
 * with a separate recall. */
static void recall_in_front(const struct command_run *r, void (*run)(struct command_run *r))
{
    struct buf steps = {0};
    struct command command = *r->command;
    command.body = recall_strip(command.body);
    if (make_steps(&(struct command_run){r->db, &command, r->result, NULL}, SIZE_MAX, &steps)) {
        buf_put_bytes(&steps, command.body);
        command.body = buf_bytes(&steps);
        run_again(r, &command, run);
    }
    buf_deinit(&steps);
}

/* Applies the recalls as separate transactions, and then the command. Each recall hides at least
 * one more of the needed cold rows, so the loop ends. */
static void recall_before(const struct command_run *r, void (*run)(struct command_run *r))
{
    struct buf steps = {0};
    struct tsdb_result recalled = {.index = r->result->index};
    while (recalled.code == ERR_OK && make_steps(r, LIMIT_ENTRY_SIZE_MAX, &steps)) {
        const struct command recall = {.kind = COMMAND_TRANSACTION, .body = buf_bytes(&steps)};
        run(&(struct command_run){r->db, &recall, &recalled, NULL});
    }
    buf_deinit(&steps);
    run_again(r, r->command, run);
}

void gap_recall_run(struct command_run *r, void (*run)(struct command_run *r))
{
    struct gap_recall *g = r->db->gap_recall;
    const struct command *command = r->command;
    if (g != NULL && take_early(g, command)) {
        r->result->repeated = true;
        return;
    }
    run(r);
    if (g == NULL || !r->result->cold || !g->has_skipped || g->outage.code != ERR_OK ||
        r->result->index > r->db->gaps_until) {
        return;
    }
    struct stamp stamp;
    if (command->kind == COMMAND_TRANSACTION && transaction_find_stamp(command->body, &stamp) &&
        stamp.snapshot != 0) {
        recall_in_front(r, run);
    } else {
        recall_before(r, run);
    }
    if (r->result->code == ERR_OK && may_repeat_effect(command)) {
        note_early(g, command);
    }
}

enum err_code gap_recall_check(const struct tsdb *db, struct err *e)
{
    if (db->gap_recall == NULL || db->gap_recall->outage.code == ERR_OK) {
        return ERR_OK;
    }
    return err_set(e, ERR_UNAVAILABLE,
                   "a write after a skipped record cannot be replayed without the object store; "
                   "start the node again when the store answers: %s",
                   db->gap_recall->outage.text);
}
