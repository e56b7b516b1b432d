/* SPDX-License-Identifier: Apache-2.0 */
/* After data loss, advances sequences past the surviving rows, marks constraints as not valid, and
 * has materialized views recomputed. */
#include "tsdb/state/loss_recovery.h"

#include <inttypes.h>

#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/table_steps.h"
#include "tsdb/apply/definitions.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/state/db.h"

/* --- counters --- */

/* Advances the counter to 'value' if that is ahead of it. A value at or beyond the end of the
 * sequence's range is ignored, as one that a user has chosen. */
static void pass_value(struct counter *c, const struct sequence_options *s, int64_t value)
{
    bool is_ahead = s->increment > 0 ? value >= c->value && value < s->maximum
                                     : value <= c->value && value > s->minimum;
    if (is_ahead) {
        *c = (struct counter){value, true};
    }
}

/* Returns the sequence that generates the field's values, or NULL if the values imply nothing about
 * a sequence. */
static const struct table *sequence_of(const struct tsdb *db, const struct declared_field *f,
                                       enum value_type type)
{
    const struct table *sequence =
        f->sequence_id != 0 ? catalog_relation(db->versions.current->catalog, f->sequence_id)
                            : NULL;
    bool counts = sequence != NULL && !sequence->declared.sequence.cycles && f->type_oid == 0 &&
                  value_is_integer(type);
    return counts ? sequence : NULL;
}

static void pass_column(struct tsdb *db, const struct write_batch *w, const struct write_column *c)
{
    const struct table *sequence = sequence_of(db, &w->table->columns[c->place].declared, c->type);
    if (sequence == NULL) {
        return;
    }
    struct counter counter = counters_get(db->versions.current->counters, sequence);
    for (size_t row = 0; row < w->row_count; row++) {
        if (!write_column_is_null(c, row)) {
            pass_value(&counter, &sequence->declared.sequence,
                       (int64_t)bytes_get_u64(c->values.data + (row * sizeof(int64_t))));
        }
    }
    db_put_counter(db, sequence->id, counter);
}

static void pass_tag(struct tsdb *db, const struct write_batch *w, const struct tag *tag)
{
    const struct table *sequence = sequence_of(db, &tag->declared, tag->type);
    if (sequence == NULL) {
        return;
    }
    struct counter counter = counters_get(db->versions.current->counters, sequence);
    for (size_t i = 0; i < w->series_count; i++) {
        struct bytes stored;
        if (tags_find(w->series[i].tags, tag->id, &stored)) {
            pass_value(&counter, &sequence->declared.sequence,
                       (int64_t)value_word_of_tag(tag->type, stored));
        }
    }
    db_put_counter(db, sequence->id, counter);
}

void loss_recovery_raise_sequences(struct tsdb *db, const struct write_batch *w)
{
    for (size_t i = 1; i < w->column_count; i++) {
        pass_column(db, w, &w->columns[i]);
    }
    /* Tags advance sequences only from cluster version 4 on. Release 0.3.0 ignores them, and all
     * nodes must reach the same state. */
    bool passes_tags = catalog_cluster_version(db->versions.current->catalog) >= CLUSTER_VERSION_4;
    for (size_t i = 0; passes_tags && i < w->table->tag_count; i++) {
        pass_tag(db, w, &w->table->tags[i]);
    }
}

uint64_t loss_recovery_leap_count(const struct table *sequence, struct counter counter)
{
    enum { SHARE = 10 };
    int64_t first = 0;
    return counter_draw(&counter, sequence, (uint64_t)SHARE * LOSS_RECOVERY_LEAP_MAX, &first) /
           SHARE;
}

static void leap_sequence(struct tsdb *db, const struct table *t)
{
    struct counter counter = counters_get(db->versions.current->counters, t);
    uint64_t count = loss_recovery_leap_count(t, counter);
    int64_t first = 0;
    if (count > 0) {
        (void)counter_draw(&counter, t, count, &first);
        db_put_counter(db, t->id, counter);
    }
    if (count < LOSS_RECOVERY_LEAP_MAX) {
        log_warn(db->log, "tsdb", "sequence-short",
                 "database=\"%s\" sequence=\"%s\" skipped=%" PRIu64 " last_value=%" PRId64
                 " reason=\"ids repeat if the lost nodes went beyond this value\"",
                 t->database, t->name, count, counter.value);
    }
}

void loss_recovery_leap_sequences(struct tsdb *db, uint32_t leap_count)
{
    struct catalog *c = tsdb_catalog(db);
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        for (uint32_t k = 0; k < leap_count && table_is_sequence(catalog_table(c, i)); k++) {
            leap_sequence(db, catalog_table(c, i));
        }
    }
    catalog_unref(c);
}

/* --- constraints --- */

static bool is_trusted(const struct constraint *k)
{
    return k->kind < CONSTRAINT_INDEX && !k->is_unvalidated;
}

static size_t count_trusted(const struct table *t)
{
    size_t count = 0;
    for (size_t i = 0; table_is_base_table(t) && i < t->declared.constraint_count; i++) {
        count += is_trusted(&t->declared.constraints[i]) ? 1 : 0;
    }
    return count;
}

static size_t count_sequences(const struct catalog *c)
{
    size_t count = 0;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        count += table_is_sequence(catalog_table(c, i)) ? 1 : 0;
    }
    return count;
}

bool loss_recovery_has_doubts(struct tsdb *db)
{
    struct catalog *c = tsdb_catalog(db);
    size_t count = count_sequences(c);
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        count += count_trusted(catalog_table(c, i));
    }
    catalog_unref(c);
    return count > 0;
}

bool loss_recovery_has_views(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    bool has_views = v->rollups != NULL;
    version_unpin(v);
    return has_views;
}

bool loss_recovery_body(struct tsdb *db, struct buf *body)
{
    bool is_needed = loss_recovery_has_doubts(db) || loss_recovery_has_views(db);
    if (is_needed) {
        table_control_put(body, &(struct table_control){.action = CONTROL_DOUBT_CONSTRAINTS});
    }
    return is_needed;
}

/* Returns a copy of the table with its constraints marked as not valid. The table version is
 * unchanged, so later schema changes still apply if this entry is lost too. */
static struct table *with_doubts(const struct tsdb *db, const struct table *t)
{
    struct table *n = table_copy(t);
    for (size_t i = 0; i < n->declared.constraint_count; i++) {
        struct constraint *k = &n->declared.constraints[i];
        if (is_trusted(k)) {
            k->is_unvalidated = true;
            log_warn(db->log, "tsdb", "constraint-not-valid",
                     "database=\"%s\" table=\"%s\" constraint=\"%s\" reason=\"data was lost: run "
                     "ALTER TABLE with VALIDATE CONSTRAINT\"",
                     t->database, t->name, k->name);
        }
    }
    enum err_code code = table_finish(n, NULL);
    CHECK(code == ERR_OK);
    return n;
}

uint64_t loss_recovery_apply(struct tsdb *db, uint64_t index)
{
    struct catalog *c = catalog_ref(db->versions.current->catalog);
    uint64_t count = 0;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        if (count_trusted(t) > 0) {
            struct catalog *before = c;
            count += count_trusted(t);
            c = catalog_with_table(before, with_doubts(db, t));
            catalog_unref(before);
        }
    }
    if (count_sequences(c) > 0) {
        log_warn(
            db->log, "tsdb", "sequences-may-repeat",
            "reason=\"data was lost: use setval() on each sequence that no default or identity "
            "column draws from\"");
    }
    enum err_code code = definitions_install(db, c, index, NULL);
    CHECK(code == ERR_OK); /* cannot fail, because no retention has changed */
    rollup_note_loss(db, index);
    return count;
}
