/* SPDX-License-Identifier: Apache-2.0 */
/* Stores a batch of records, isolating and rejecting the bad rows.
 *
 * The first statement tries all rows, and usually commits. It refuses bad names and values as it
 * goes. A constraint, however, fails the whole statement. A dry run, the sieve (record_sieve.c),
 * then refuses the rows that violate one, and the others are tried again. If that fails too, for
 * example because of a concurrent writer, each half of the rows is tried by itself, down to single
 * rows.
 *
 * The sieve also refuses the rows whose series would exceed a limit. Near such a limit it comes
 * first, because a write that storage refuses as full is repeated for a while.
 *
 * A row of several records loses only the record that is to blame, and is tried again. */
#include "ingest/records/sql_records.h"

#include "base/check.h"
#include "base/mem.h"
#include "ingest/records/record_parts.h"
#include "sql/session/sql_single_statement.h"
#include "tsdb/catalog/catalog.h"

/* Records rejected one by one per row. Each costs a statement, so the rest are then rejected
 * together. */
enum { BLAMED_RECORDS_MAX = 8 };
enum { KEPT_WRITES_SIZE_MAX = 16 * LIMIT_MIB };

#ifdef TIDEMARK_VERIFY
enum { TRACKS_RECORDS = 1 }; /* to check that each record is either stored once or refused */
#else
enum { TRACKS_RECORDS = 0 };
#endif

static void mark_stored(const struct record_rows *rows)
{
    for (struct record_entry *row = rows->items; row < rows->items + rows->count; row++) {
        for (struct record_entry *k = row; !row->is_joined && k != NULL; k = k->next) {
            CHECK(!k->is_stored);
            k->is_stored = !k->is_refused;
        }
    }
}

static bool run(struct sql_session *s, const struct record_rows *rows, struct sql_error *error)
{
    const struct sql_parsed parsed = {
        .kind = &sql_records_kind, .tree = rows, .text = bytes_str("INSERT of ingested rows")};
    bool ok = sql_session_run_parsed(s, &parsed, &rows->records->losses, error);
    if (!rows->sifts && (ok || sqlstate_is(error->state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN))) {
        rows->records->may_have_stored = true;
    }
    if (ok && !rows->sifts && rows->records->tally != NULL) {
        rows->records->committed_size = rows->records->writes.size;
        write_tally_merge(rows->records->tally, rows->attempt);
    }
    if (TRACKS_RECORDS && ok && !rows->sifts) {
        mark_stored(rows);
    }
    write_tally_deinit(rows->attempt);
    return ok;
}

/* Retries a failed row, rejecting one record at a time. This function, store_by_halves() and
 * store() return false for an error that the data did not cause. */
static bool store_rest_of_row(struct sql_session *s, struct record_rows row,
                              struct sql_error *error)
{
    const struct sql_settings *settings = sql_session_settings(s);
    for (size_t i = 0; i < BLAMED_RECORDS_MAX; i++) {
        struct catalog *catalog = settings->backend->catalog(settings->backend->self);
        sql_record_blame(row.records, catalog, settings->database, row.items, error);
        catalog_unref(catalog);
        if (sql_record_row_is_refused(row.items) || run(s, &row, error)) {
            return true;
        }
        if (!sql_record_is_at_fault(error)) {
            return false;
        }
    }
    sql_record_refuse_row(row.records, row.items, error);
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): each level halves the rows */
static bool store_by_halves(struct sql_session *s, struct record_rows rows, struct sql_error *error)
{
    if (run(s, &rows, error)) {
        return true;
    }
    if (!sql_record_is_at_fault(error)) {
        return false;
    }
    if (rows.count == 1) {
        return store_rest_of_row(s, rows, error);
    }
    struct record_rows rest = rows;
    rows.count /= 2;
    rest.items += rows.count;
    rest.count -= rows.count;
    return store_by_halves(s, rows, error) && store_by_halves(s, rest, error);
}

static bool may_reach_series_limit(struct sql_session *s, const struct sql_records *records)
{
    const struct sql_backend *backend = sql_session_settings(s)->backend;
    struct catalog *catalog = backend->catalog(backend->self);
    bool may = catalog != NULL && sql_record_series_may_reach_limit(records, catalog);
    catalog_unref(catalog);
    return may;
}

static bool store(struct sql_session *s, struct record_rows rows, struct sql_error *error)
{
    if (!may_reach_series_limit(s, rows.records)) {
        if (run(s, &rows, error)) {
            return true;
        }
        /* An exceeded series limit is also reported as SQLSTATE_OUT_OF_MEMORY. */
        if (!sql_record_is_at_fault(error) && !sqlstate_is(error->state, SQLSTATE_OUT_OF_MEMORY)) {
            return false;
        }
        rows.joins = false;
    }
    struct record_rows sifted = rows;
    sifted.sifts = true;
    rows.joins = false;
    return (run(s, &sifted, error) || sql_record_is_at_fault(error)) &&
           (rows.records->is_abandoned || store_by_halves(s, rows, error));
}

enum err_code sql_records_code_of(const char *state)
{
    static const struct {
        const char *state;
        enum err_code code;
    } codes[] = {
        {SQLSTATE_INSUFFICIENT_PRIVILEGE, ERR_PERMISSION},
        {SQLSTATE_CLASS_INVALID_AUTHORIZATION, ERR_PERMISSION},
        {SQLSTATE_INVALID_CATALOG_NAME, ERR_NOT_FOUND},
        {SQLSTATE_STATEMENT_COMPLETION_UNKNOWN, ERR_UNKNOWN_OUTCOME},
        {SQLSTATE_DISK_FULL, ERR_NO_SPACE},
        {SQLSTATE_CLASS_INSUFFICIENT_RESOURCES, ERR_FULL},
        {SQLSTATE_DATA_CORRUPTED, ERR_CORRUPT},
        {SQLSTATE_CLASS_INTERNAL_ERROR, ERR_IO},
        {SQLSTATE_IO_ERROR, ERR_IO},
    };
    for (size_t i = 0; i < SQL_COUNT(codes); i++) {
        if (sqlstate_is(state, codes[i].state)) {
            return codes[i].code;
        }
    }
    return ERR_UNAVAILABLE;
}

/* Corrects the count of lost tag values. The storage engine also counts tag defaults, which the
 * client never sent. */
static void correct_tag_losses(const struct record_rows *rows, uint64_t count_before)
{
    struct write_loss *loss = &rows->records->losses.of[WRITE_LOSS_TAG_VALUES];
    uint64_t count_max = count_before;
    for (const struct record_entry *k = rows->items; k < rows->items + rows->count; k++) {
        count_max += k->is_refused ? 0 : k->tag_count;
        if (!k->is_refused && k->dropped_tag_count > 0) {
            write_losses_add(&rows->records->losses,
                             &(struct write_losses){.of[WRITE_LOSS_TAG_VALUES] = {
                                                        k->dropped_tag_count, k->table_id, 0}});
        }
    }
    loss->count = loss->count < count_max ? loss->count : count_max;
}

enum err_code sql_records_store(struct sql_session *s, struct sql_records *records, struct err *e)
{
    if (records->count == 0) {
        return ERR_OK;
    }
    const struct record_rows rows = {.records = records,
                                     .items = mem_array(records->count, sizeof *rows.items),
                                     .count = records->count,
                                     .attempt = &(struct write_tally){0},
                                     .joins = records->unit_ns != 0};
    for (size_t i = 0; i < rows.count; i++) {
        rows.items[i] = (struct record_entry){.record = &records->items[i]};
    }
    uint64_t lost_tag_count = records->losses.of[WRITE_LOSS_TAG_VALUES].count;
    struct sql_error error;
    bool ok = store(s, rows, &error);
    for (size_t i = 0; TRACKS_RECORDS && ok && !records->is_abandoned && i < rows.count; i++) {
        CHECK(rows.items[i].is_stored != rows.items[i].is_refused);
    }
    correct_tag_losses(&rows, lost_tag_count);
    mem_free(rows.items);
    if (records->committed_size > KEPT_WRITES_SIZE_MAX) {
        sql_records_finish(s, records);
    }
    if (!ok && sqlstate_is(error.state, SQLSTATE_LOCK_NOT_AVAILABLE)) {
        return err_set(e, ERR_UNAVAILABLE, "the write has waited too long for a lock; retry. %s",
                       error.hint);
    }
    return ok ? ERR_OK
              : err_set_caused(e, sql_records_code_of(error.state), error.inner_cause, "%s",
                               error.message);
}
