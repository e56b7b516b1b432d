/* SPDX-License-Identifier: Apache-2.0 */
/* Maps the losses of commands to the reasons and tables of the write account. */
#include "tsdb/apply/loss_account.h"

#include "base/check.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/future_rows.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/effect/effect.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/state/db.h"
#include "tsdb/store/row_overlap.h"

static const struct {
    enum write_loss_kind kind;
    enum write_reason reason;
} kinds[] = {
    {WRITE_LOSS_EXPIRED_ROWS, WRITE_REASON_EXPIRED},
    {WRITE_LOSS_REPLACED_ROWS, WRITE_REASON_REPLACED},
    {WRITE_LOSS_ROWS_IN_1970, WRITE_REASON_TIME_IN_1970},
    {WRITE_LOSS_FUTURE_ROWS, WRITE_REASON_FUTURE_TIME},
    {WRITE_LOSS_TAG_VALUES, WRITE_REASON_TAG_VALUE_DROPPED},
    {WRITE_LOSS_FROZEN_ROWS, WRITE_REASON_FROZEN_BUCKET},
};

enum {
    KIND_COUNT = sizeof kinds / sizeof kinds[0],
    PARTS_MAX = KIND_COUNT * WRITE_LOSS_TABLES_MAX
};

uint64_t loss_account_end_of_1970(int64_t unit_ns)
{
    CHECK(unit_ns > 0);
    return UINT64_C(365) * 86400 * 1000000000 / (uint64_t)unit_ns;
}

static uint64_t count_rows_in_1970(const struct write_batch *w, int64_t floor)
{
    int64_t unit_ns = table_time_unit_ns(w->table);
    uint64_t first = floor > 0 ? (uint64_t)floor : 0;
    uint64_t end = unit_ns > 0 ? loss_account_end_of_1970(unit_ns) : 0;
    uint64_t count = 0;
    for (size_t row = 0; first < end && row < w->row_count; row++) {
        count += (uint64_t)write_batch_time(w, row) - first < end - first ? 1 : 0;
    }
    return count;
}

/* Rows before 'floor' have expired. */
static void count_suspect(const struct tsdb *db, const struct write_batch *w, int64_t floor,
                          struct write_losses *losses)
{
    if (!table_traits(w->table)->is_stored_by_time || w->table->is_store) {
        return;
    }
    uint64_t replaced = row_overlap_count(w, db_dedup_rule(db->versions.current->settings), floor);
    uint64_t early = count_rows_in_1970(w, floor);
    if (replaced > 0 || early > 0) {
        struct write_losses found = {0};
        found.of[WRITE_LOSS_REPLACED_ROWS] = (struct write_loss){replaced, w->table->id, 0};
        found.of[WRITE_LOSS_ROWS_IN_1970] = (struct write_loss){early, w->table->id, 0};
        write_losses_add(losses, &found);
    }
}

/* Materialized views still count a row past the retention until its whole bucket expires. */
static uint64_t expiry_time_us(const struct tsdb *db, const struct table *t)
{
    return rollup_is_source(db->versions.current, t->id) ? 0 : tsdb_commit_time_us(db);
}

void loss_account_observe(const struct effect_context *c, const struct effect *x)
{
    switch (x->kind) {
    case EFFECT_INSERT:
        if (!x->is_copy) {
            int64_t floor =
                write_losses_count(c->losses, x->new, expiry_time_us(c->db, x->table), x->cutoff);
            count_suspect(c->db, x->new, floor, c->losses);
            future_rows_count(c->db, x->new, c->losses);
        }
        break;
    case EFFECT_UPDATE:
        write_losses_count_expired(c->losses, x->new, expiry_time_us(c->db, x->table));
        break;
    case EFFECT_REMOVE:
    case EFFECT_DELETE_RANGE:
    case EFFECT_RETAG:
    case EFFECT_BUCKETS:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}

struct named_loss {
    const struct table *table; /* NULL: not known */
    struct bytes tag;
    enum write_reason reason;
    uint64_t count;
};

/* Resolves the table and tag of a loss. A materialized view's loss is attributed to its source
 * table, which the writer has named. */
static struct named_loss name_loss(const struct write_loss *loss, enum write_reason reason,
                                   const struct catalog *c)
{
    const struct table *t = write_loss_table(loss, c);
    if (t != NULL && table_is_rollup(t)) {
        t = catalog_table_of_id(c, t->declared.rollup.source_id);
    }
    struct named_loss named = {.table = t, .reason = reason, .count = loss->count};
    for (size_t i = 0; t != NULL && loss->tag_id != 0 && i < t->tag_count; i++) {
        if (t->tags[i].id == loss->tag_id) {
            named.tag = bytes_str(t->tags[i].name);
        }
    }
    return named;
}

static size_t name_losses(const struct write_losses *losses, const struct catalog *c,
                          struct named_loss out[PARTS_MAX])
{
    size_t total = 0;
    for (size_t k = 0; k < KIND_COUNT; k++) {
        struct write_loss parts[WRITE_LOSS_TABLES_MAX];
        size_t count = write_losses_by_table(losses, kinds[k].kind, parts);
        for (size_t i = 0; i < count; i++) {
            out[total++] = name_loss(&parts[i], kinds[k].reason, c);
        }
    }
    return total;
}

void loss_account_tally(const struct write_losses *losses, const struct catalog *c,
                        struct bytes table, struct write_tally *tally)
{
    struct named_loss parts[PARTS_MAX];
    size_t count = name_losses(losses, c, parts);
    for (const struct named_loss *p = parts; p < parts + count; p++) {
        write_tally_add(tally, p->table != NULL ? bytes_str(p->table->name) : table, p->reason,
                        p->count, p->tag);
    }
}

void loss_account_add(const struct write_losses *losses, const struct catalog *c,
                      const char *database, struct write_account *account, struct write_moment now)
{
    struct named_loss parts[PARTS_MAX];
    size_t count = name_losses(losses, c, parts);
    for (const struct named_loss *p = parts; p < parts + count; p++) {
        struct write_tally one = {0};
        write_tally_add(&one, bytes_str(p->table != NULL ? p->table->name : ""), p->reason,
                        p->count, p->tag);
        write_account_add(account, bytes_str(p->table != NULL ? p->table->database : database),
                          &one, now);
        write_tally_deinit(&one);
    }
}

void loss_account_hide_names(struct write_losses *losses, const struct catalog *c,
                             const struct access *a, struct actor actor)
{
    for (struct write_loss *l = losses->of; l < losses->of + WRITE_LOSS_KIND_COUNT; l++) {
        const struct table *t = l->count > 0 ? write_loss_table(l, c) : NULL;
        if (t != NULL && !access_may_see(a, actor, bytes_str(t->database), bytes_str(t->name))) {
            l->table_id = 0;
        }
    }
}

const struct table *loss_account_shown_table(const struct catalog *c, const struct access *a,
                                             struct actor actor)
{
    const struct table *t = series_largest_table(c);
    return t != NULL && access_may_see(a, actor, bytes_str(t->database), bytes_str(t->name)) ? t
                                                                                             : NULL;
}

bool loss_account_may_see(const struct access *a, struct actor actor,
                          const struct write_entry *entry)
{
    return access_is_admin(a, actor) ||
           (entry->database[0] != '\0' &&
            access_rights(a, actor, bytes_str(entry->database), bytes_str(entry->sum.table)) != 0);
}

enum write_reason loss_account_reason_of_refusal(enum err_cause cause, bool is_type_conflict)
{
    if (is_type_conflict) {
        return WRITE_REASON_TYPE_CONFLICT;
    }
    if (cause == ERR_CAUSE_QUOTA) {
        return WRITE_REASON_QUOTA;
    }
    return err_cause_is_series_limit(cause) ? WRITE_REASON_SERIES_LIMIT : WRITE_REASON_REFUSED;
}
