/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the entries of the log. command_handlers.c has the effect of each kind of command.
 * Applying is deterministic: it uses no clock or random number, and does not depend on the
 * available memory. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/packed.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/apply/command_handlers.h"
#include "tsdb/apply/gap_recall.h"
#include "tsdb/apply/waking.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/checkpoint/checkpoint.h"
#include "tsdb/kept/kept_search.h"
#include "tsdb/series/retirement.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/clock_state.h"
#include "tsdb/state/db.h"
#include "tsdb/state/leases.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_parsed.h"
#include "tsdb/tsdb_repair.h"

void tsdb_results_deinit(struct tsdb_results *r)
{
    mem_free(r->items);
    *r = (struct tsdb_results){0};
}

static struct tsdb_result *add_result(struct tsdb_results *r, enum command_kind kind,
                                      uint64_t index)
{
    r->items = mem_grow(r->items, &r->capacity, r->count + 1, sizeof *r->items);
    struct tsdb_result *result = &r->items[r->count++];
    result->kind = kind;
    result->code = ERR_OK;
    result->cause = ERR_CAUSE_NONE;
    result->repeated = false;
    result->session_unknown = false;
    result->cold = false;
    result->index = index;
    result->session = 0;
    result->rows = 0;
    result->transaction_id = 0;
    result->losses = (struct write_losses){0};
    result->text[0] = '\0';
    return result;
}

/* --- commands --- */

/* Whether a client session records the command's result for retries. Opening a session is not
 * itself a request within one. */
static bool has_answer(const struct command *c)
{
    return c->kind != COMMAND_OPEN_SESSION && c->kind != COMMAND_CHECKPOINT;
}

/* Sets the result if the command names a lease that has ended (safety-rules.md L2). */
static bool is_fenced(struct tsdb *db, const struct command *command, struct tsdb_result *result)
{
    if (command->lease == 0 || leases_admit(db, command->lease, result->index) ||
        db_is_weakened(db, TSDB_WEAKEN_FENCING)) {
        return false;
    }
    result->code = ERR_FENCED;
    (void)snprintf(result->text, sizeof result->text,
                   "the change was refused, because its locks were lost with lease %" PRIu64,
                   command->lease);
    return true;
}

static void run_command(struct command_run *r)
{
    const struct command *command = r->command;
    struct tsdb_result *result = r->result;
    struct err e;
    struct version *before = kept_search_begin(r->db, command);
    change_log_begin(r->db, command, result->index);
    result->code = command_handlers_apply(r, &e);
    change_log_end(r->db);
    kept_search_end(r->db, before, command, result->index, result->code == ERR_OK);
    if (result->code != ERR_OK) {
        result->cause = e.cause;
        (void)snprintf(result->text, sizeof result->text, "%s", e.text);
    } else {
        result->transaction_id = command->kind == COMMAND_TRANSACTION
                                     ? transaction_id_completed(command->body, result->index)
                                     : result->index;
    }
}

static void apply_command(struct tsdb *db, const struct command *command,
                          struct parsed_write *parsed, struct tsdb_result *result)
{
    if (result->index <= db->gaps_until) {
        sessions_restore(db->sessions, command->session);
    }
    if (db_is_weakened(db, TSDB_WEAKEN_FENCED_REPEATS) && is_fenced(db, command, result)) {
        return;
    }
    enum session_verdict verdict =
        has_answer(command) ? sessions_judge(db->sessions, command, result) : SESSION_NONE;
    if (verdict == SESSION_ANSWERED) {
        return;
    }
    /* Check the lease only after the session, so that a retry gets its original result even if its
     * lease has ended since (L3). */
    if (!is_fenced(db, command, result)) {
        gap_recall_run(&(struct command_run){db, command, result, parsed}, run_command);
    }
    if (verdict == SESSION_NEW && !result->cold) {
        sessions_record(db->sessions, command, result);
    }
}

static enum err_code refuse_company(enum command_kind kind, struct err *e)
{
    return err_set(e, ERR_CORRUPT, "a %s shares its log entry with others",
                   kind == COMMAND_PART     ? "part"
                   : kind == COMMAND_PACKED ? "packed command"
                                            : "checkpoint");
}

/* The entry's first command. */
static enum err_code read_first(struct bytes entry, struct command *out, struct err *e)
{
    struct cursor c = cursor_of(entry);
    enum err_code code = command_next(&c, out, e);
    if (code == ERR_OK && command_has(out->kind, COMMAND_STANDS_ALONE) && c.size > 0) {
        return refuse_company(out->kind, e);
    }
    return code;
}

static void note_applied(struct tsdb *db, uint64_t index, uint64_t term)
{
    CHECK(index > tsdb_applied_index(db));
    CHECK(term >= tsdb_applied_term(db));
    if (db->large.next != 0 && index != db->large.index) {
        /* Another entry has interrupted the fragments of a large change. */
        large_change_drop(&db->large);
    }
    atomic_store_explicit(&db->applied_term, term, memory_order_relaxed);
    atomic_store_explicit(&db->applied_index, index, memory_order_release);
}

static enum err_code apply_large(struct tsdb *db, uint64_t index, struct tsdb_results *results,
                                 struct err *e)
{
    struct cursor c = cursor_of(buf_bytes(&db->large.bytes));
    struct command command;
    enum err_code code = command_next(&c, &command, e);
    if (code == ERR_OK && (c.size > 0 || !command_adds_rows(command.kind))) {
        code = err_set(e, ERR_CORRUPT, "the parts of a large command are no write");
    }
    if (code == ERR_OK) {
        apply_command(db, &command, NULL, add_result(results, command.kind, index));
    }
    large_change_drop(&db->large);
    return code;
}

static enum err_code apply_part(struct tsdb *db, uint64_t index, uint64_t term, struct bytes body,
                                struct tsdb_results *results, struct err *e)
{
    struct command_part part;
    enum err_code code = command_read_part(body, &part, e);
    if (code != ERR_OK) {
        return code;
    }
    switch (large_change_add(&db->large, &part, index, term)) {
    case LARGE_MORE:
        break;
    case LARGE_WHOLE:
        return apply_large(db, index, results, e);
    case LARGE_VOID:
        if (part.place + 1 == part.count) {
            struct tsdb_result *result = add_result(results, COMMAND_WRITE, index);
            result->code = ERR_UNAVAILABLE;
            (void)snprintf(result->text, sizeof result->text,
                           "a part of this change was lost: retry");
        }
        break;
    }
    return ERR_OK;
}

/* Fails if the command raises the cluster version beyond what this program supports. The node then
 * stops, instead of refusing the command. */
static enum err_code check_supported(const struct command *command, struct err *e)
{
    uint32_t version = 0;
    if (command->kind == COMMAND_CLUSTER_VERSION &&
        cluster_version_read(command->body, &version, NULL) == ERR_OK &&
        version > CLUSTER_VERSION_MAX) {
        return err_set(e, ERR_UNSUPPORTED,
                       "the cluster version is %" PRIu32 ", this program supports up to %d: "
                       "run a newer tidemarkd",
                       version, CLUSTER_VERSION_MAX);
    }
    return ERR_OK;
}

/* Applies the commands of an entry. If it was compressed ('packed'), it must hold no metadata,
 * because other code recognizes metadata by an entry's first byte. */
static enum err_code apply_commands(struct tsdb *db, const struct tsdb_entry *entry, bool packed,
                                    struct tsdb_results *results, struct err *e)
{
    struct cursor c = cursor_of(packed ? buf_bytes(&db->unpacked) : entry->payload);
    bool is_redefined = false;
    for (size_t i = 0; c.size > 0; i++) {
        struct command command;
        enum err_code code = command_next(&c, &command, e);
        if (code == ERR_OK && command_has(command.kind, COMMAND_STANDS_ALONE)) {
            code = refuse_company(command.kind, e);
        }
        if (code == ERR_OK && packed && command_is_metadata(command.kind)) {
            code = err_set(e, ERR_CORRUPT, "metadata is packed");
        }
        if (code == ERR_OK) {
            code = check_supported(&command, e);
        }
        if (code != ERR_OK) {
            return code;
        }
        struct parsed_write *parsed = i < entry->parsed.count ? entry->parsed.items[i] : NULL;
        /* After a schema change in this entry, a command may name other series than it did before. */
        if (is_redefined && db->has_ended) {
            code = waking_prepare(db, &command, parsed, entry->index, e);
        }
        if (code != ERR_OK) {
            return code;
        }
        struct catalog *before = catalog_ref(db->versions.current->catalog);
        apply_command(db, &command, parsed, add_result(results, command.kind, entry->index));
        is_redefined = is_redefined || db->versions.current->catalog != before;
        catalog_unref(before);
    }
    return ERR_OK;
}

static void read_lost(struct cursor *c, const struct wire_field *f, struct lost_parts *lost)
{
    char name[TSDB_NAME_SIZE];
    wire_str(c, f, name, sizeof name);
    if (lost->count < TSDB_DAMAGE_MAX && part_hash(name, &lost->hashes[lost->count])) {
        lost->count++;
    }
}

/* Decodes a log.v1.Checkpoint. A malformed one counts as empty. */
static struct checkpoint_order read_order(struct bytes checkpoint)
{
    struct checkpoint_order order = {0};
    struct cursor c = cursor_of(checkpoint);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_CHECKPOINT_MERGE_GOES_ON) {
            order.merge_goes_on = wire_bool(&c, &f);
        } else if (f.number == PB_CHECKPOINT_LOST_PARTS) {
            read_lost(&c, &f, &order.lost);
        } else if (f.number == PB_CHECKPOINT_MERGE_INDEX) {
            order.merge_index = wire_uint(&c, &f);
        } else if (f.number == PB_CHECKPOINT_EMPTY_SERIES) {
            order.empty_series = wire_bytes(&c, &f);
        } else if (f.number == PB_CHECKPOINT_TIER) {
            order.tier_steps = wire_bytes(&c, &f);
        } else if (f.number == PB_CHECKPOINT_RETIRED_SERIES) {
            order.retired_series = wire_bytes(&c, &f);
        }
    }
    return c.bad ? (struct checkpoint_order){0} : order;
}

/* --- ended series (waking.h) --- */

static enum err_code prepare_commands(struct tsdb *db, struct bytes commands,
                                      struct parsed_writes parsed, uint64_t index, struct err *e)
{
    struct cursor c = cursor_of(commands);
    struct command command;
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && c.size > 0 && command_next(&c, &command, NULL) == ERR_OK;
         i++) {
        code = waking_prepare(db, &command, i < parsed.count ? parsed.items[i] : NULL, index, e);
    }
    return code;
}

/* Prepares a large command at its last fragment, and leaves the earlier fragments as they are. */
static enum err_code prepare_part(struct tsdb *db, struct bytes body, uint64_t index, struct err *e)
{
    struct command_part part;
    if (command_read_part(body, &part, NULL) != ERR_OK || part.place + 1 != part.count ||
        part.place != db->large.next) {
        return ERR_OK;
    }
    buf_put_bytes(&db->large.bytes, part.piece);
    enum err_code code =
        prepare_commands(db, buf_bytes(&db->large.bytes), (struct parsed_writes){0}, index, e);
    db->large.bytes.size -= part.piece.size;
    return code;
}

/* Unpacks the entry, and reads what it needs of the ended files. A failure has no effect. */
static enum err_code prepare_entry(struct tsdb *db, const struct tsdb_entry *entry,
                                   const struct command *first, struct err *e)
{
    bool packed = first->kind == COMMAND_PACKED;
    enum err_code code = packed ? packed_read(first->body, &db->unpacked, e) : ERR_OK;
    if (code != ERR_OK || !db->has_ended) {
        return code;
    }
    if (first->kind == COMMAND_CHECKPOINT) {
        code = retirement_prepare(db, read_order(first->body).retired_series, e);
    } else if (first->kind == COMMAND_PART) {
        code = prepare_part(db, first->body, entry->index, e);
    } else {
        code = prepare_commands(db, packed ? buf_bytes(&db->unpacked) : entry->payload,
                                entry->parsed, entry->index, e);
    }
    db->awaits_repair = code != ERR_OK;
    return code;
}

/* A page that was verified for this entry has failed since, so the state is incomplete (D4). */
static enum err_code check_ended_reads(const struct tsdb *db, struct err *e)
{
    const struct err *failure = &db->ended_failure;
    return failure->code == ERR_OK ? ERR_OK : err_set(e, failure->code, "%s", failure->text);
}

/* --- entries --- */

enum err_code tsdb_apply(struct tsdb *db, uint64_t index, uint64_t term, struct bytes entry,
                         struct tsdb_results *results, struct err *e)
{
    return tsdb_apply_parsed(
        db, &(struct tsdb_entry){.index = index, .term = term, .payload = entry}, results, e);
}

enum err_code tsdb_apply_parsed(struct tsdb *db, const struct tsdb_entry *entry,
                                struct tsdb_results *results, struct err *e)
{
    uint64_t index = entry->index;
    uint64_t term = entry->term;
    results->count = 0;
    db->awaits_repair = false;
    if (index <= tsdb_applied_index(db)) {
        return ERR_OK;
    }
    struct command first;
    enum err_code code = read_first(entry->payload, &first, e);
    bool checkpoint = code == ERR_OK && first.kind == COMMAND_CHECKPOINT;
    if (checkpoint && db->freeze != NULL) {
        return err_set(e, ERR_STATE, "the checkpoint before is still being written");
    }
    code = code == ERR_OK ? prepare_entry(db, entry, &first, e) : code;
    if (db->awaits_repair) {
        return code;
    }
    clock_state_note_entry(db, index, entry->payload);
    gap_recall_note_entry(db, index);
    if (code == ERR_OK && first.kind == COMMAND_PART) {
        code = apply_part(db, index, term, first.body, results, e);
    } else if (code == ERR_OK && first.kind == COMMAND_PACKED) {
        code = apply_commands(db, entry, true, results, e);
    } else if (code == ERR_OK && !checkpoint) {
        code = apply_commands(db, entry, false, results, e);
    }
    if (code == ERR_OK) {
        code = gap_recall_check(db, e);
    }
    code = code == ERR_OK ? check_ended_reads(db, e) : code;
    if (code != ERR_OK) {
        (void)err_wrap(e, "log entry %" PRIu64, index);
        return code;
    }
    note_applied(db, index, term);
    if (checkpoint) {
        (void)add_result(results, COMMAND_CHECKPOINT, index);
    }
    const struct archive_record record = {.index = index, .term = term, .payload = entry->payload};
    archive_state_add_entry(db, &record, results);
    if (checkpoint) {
        struct checkpoint_order order = read_order(first.body);
        change_log_trim(db);
        checkpoint_freeze(db, &order);
    }
    versions_reap(&db->versions);
    db_update_memory_size(db);
    return check_ended_reads(db, e);
}

void tsdb_expect_gaps(struct tsdb *db, uint64_t index)
{
    gap_recall_end(db);
    db->gaps_until = index;
    sessions_expect_gaps(db->sessions, index != 0);
}

void tsdb_apply_barrier(struct tsdb *db, uint64_t index, uint64_t term)
{
    if (index > tsdb_applied_index(db)) {
        gap_recall_note_entry(db, index);
        note_applied(db, index, term);
    }
}

void tsdb_apply_configuration(struct tsdb *db, uint64_t index, uint64_t term,
                              struct bytes configuration)
{
    if (index > tsdb_applied_index(db)) {
        buf_reset(&db->configuration);
        buf_put_bytes(&db->configuration, configuration);
        db->configuration_index = index;
        note_applied(db, index, term);
    }
}

/* --- before proposing --- */

enum err_code tsdb_validate(struct tsdb *db, const struct command *command, struct tsdb_load *load,
                            struct err *e)
{
    struct precheck precheck = {0};
    enum err_code code = tsdb_validate_parsed(db, command, &precheck, load, e);
    precheck_deinit(&precheck);
    return code;
}

enum err_code tsdb_validate_parsed(struct tsdb *db, const struct command *command,
                                   struct precheck *precheck, struct tsdb_load *load, struct err *e)
{
    *load = (struct tsdb_load){0};
    CHECK(command->kind > 0);
    CHECK(command->kind < COMMAND_KIND_COUNT);
    size_t limit = command_adds_rows(command->kind)
                       ? command_size_max(command->kind)
                       : (size_t)LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX;
    if (command->body.size > limit) {
        return err_set(e, ERR_RANGE,
                       "a request of %zu bytes does not fit in the log (at most %zu): send "
                       "it in smaller pieces",
                       command->body.size, limit);
    }
    struct version *v = versions_pin(&db->versions);
    enum err_code code =
        command_handlers_validate(&(struct command_check){v, command, precheck, load}, e);
    if (code == ERR_STATE && command->kind == COMMAND_TRANSACTION &&
        db_is_weakened(db, TSDB_WEAKEN_TABLE_VERSIONS)) {
        code = ERR_OK;
    }
    if (code == ERR_OK) {
        code = db_check_series_budget(db, v, command, e);
    }
    if (code == ERR_OK) {
        code = waking_check(v, command, e);
    }
    version_unpin(v);
    return code;
}
