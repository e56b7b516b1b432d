/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the losses and failures of a session's statements to the write account. */
#include "sql/session/sql_account.h"

#include "sql/session/session_state.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/temporary_catalog.h"

static struct write_moment now_of(const struct sql_backend *b)
{
    return (struct write_moment){b->now_ns(b->self) / 1000, b->monotonic_ms(b->self) * 1000};
}

static void add_count(const struct sql_session *s, const char *database, const char *table,
                      enum write_reason reason, uint64_t count)
{
    struct write_tally tally = {0};
    write_tally_add(&tally, bytes_str(table), reason, count, (struct bytes){0});
    write_account_add(s->backend.account, bytes_str(database), &tally, now_of(&s->backend));
    write_tally_deinit(&tally);
}

void sql_account_losses(struct sql_session *s, struct write_losses *losses)
{
    const struct sql_backend *b = &s->backend;
    struct catalog *c = b->catalog(b->self);
    if (c != NULL && b->account != NULL) {
        loss_account_add(losses, c, s->settings.database, b->account, now_of(b));
    }
    if (c != NULL && s->access != NULL) {
        loss_account_hide_names(losses, c, s->access, b->actor);
    }
    catalog_unref(c);
}

void sql_account_skipped_rows(struct sql_session *s, const struct table *t, uint64_t count)
{
    if (s->backend.account != NULL && !table_is_temporary(t)) {
        add_count(s, t->database, t->name, WRITE_REASON_TYPE_CONFLICT, count);
    }
}

static bool is_final(const struct sql_error *error)
{
    return sqlstate_is(error->state, SQLSTATE_CLASS_DATA_EXCEPTION) ||
           sqlstate_is(error->state, SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION) ||
           sqlstate_is(error->state, SQLSTATE_CLASS_SYNTAX_OR_ACCESS_RULE) ||
           sqlstate_is(error->state, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) ||
           err_cause_is_series_limit(error->inner_cause);
}

static const char *database_of(const struct sql_session *s, const struct catalog *c,
                               const struct sql_table_name *name)
{
    const char *named = name->database != NULL ? name->database : name->schema;
    return named != NULL && catalog_has_database(c, bytes_str(named)) ? named
                                                                      : s->settings.database;
}

void sql_account_failure(struct sql_session *s, const struct sql_parsed *parsed,
                         const struct sql_error *error)
{
    if (s->backend.account == NULL || parsed == NULL || !is_final(error)) {
        return;
    }
    const struct sql_table_name *name = sql_insert_target(parsed);
    if (name == NULL) {
        name = sql_copy_target(parsed);
    }
    struct catalog *c = name != NULL ? s->backend.catalog(s->backend.self) : NULL;
    if (c == NULL) {
        return;
    }
    const char *database = database_of(s, c, name);
    struct table *t = NULL;
    bool exists = catalog_find(c, bytes_str(database), bytes_str(name->name), &t, NULL) == ERR_OK;
    bool is_denied = sqlstate_is(error->state, SQLSTATE_INSUFFICIENT_PRIVILEGE);
    /* Otherwise the table is temporary or was rolled back with its transaction, and nothing is
     * counted. */
    if (exists || is_denied || sqlstate_is(error->state, SQLSTATE_UNDEFINED_TABLE)) {
        add_count(s, database, exists ? name->name : "",
                  is_denied ? WRITE_REASON_REQUEST_DENIED : WRITE_REASON_REQUEST_REFUSED, 1);
    }
    catalog_unref(c);
}

bool sql_account_may_see(const struct sql_session *s, const struct write_entry *entry)
{
    return s->access == NULL || loss_account_may_see(s->settings.access, s->settings.actor, entry);
}
