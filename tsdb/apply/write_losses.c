/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the discarded and suspect data of a write, formats the warnings about it, and encodes the
 * counts for other nodes. */
#include "tsdb/apply/write_losses.h"

#include <inttypes.h>

#include "proto/cluster_version.h"
#include "tsdb/store/write_batch.h"

static uint32_t add_capped(uint32_t sum, uint64_t more)
{
    return more < UINT32_MAX - sum ? sum + (uint32_t)more : UINT32_MAX;
}

/* Attributes 'count' losses, already included in l->of[kind], to a table. Table id 0 means that the
 * table is unknown. */
static void place_loss(struct write_losses *l, uint32_t kind, uint64_t table_id, uint64_t count)
{
    if (count == 0 || table_id == l->of[kind].table_id) {
        return;
    }
    for (size_t i = 0; table_id != 0 && i < WRITE_LOSS_SHARES_MAX; i++) {
        struct write_loss_share *s = &l->shares[i];
        if (s->count == 0 || (s->kind == kind && s->table_id == table_id)) {
            *s = (struct write_loss_share){table_id, add_capped(s->count, count), kind};
            return;
        }
    }
    l->unplaced[kind] = add_capped(l->unplaced[kind], count);
}

static void add_loss(struct write_losses *l, uint32_t kind, struct write_loss more)
{
    if (l->of[kind].count == 0 && more.count > 0) {
        l->of[kind] = more;
    } else {
        l->of[kind].count += more.count;
        place_loss(l, kind, more.table_id, more.count);
    }
}

size_t write_losses_by_table(const struct write_losses *l, enum write_loss_kind kind,
                             struct write_loss out[WRITE_LOSS_TABLES_MAX])
{
    size_t count = 0;
    if (l->of[kind].count == 0) {
        return 0;
    }
    out[count++] = l->of[kind];
    for (const struct write_loss_share *s = l->shares; s < l->shares + WRITE_LOSS_SHARES_MAX; s++) {
        if (s->count > 0 && s->kind == (uint32_t)kind) {
            out[count++] = (struct write_loss){.count = s->count, .table_id = s->table_id};
        }
    }
    if (l->unplaced[kind] > 0) {
        out[count++] = (struct write_loss){.count = l->unplaced[kind]};
    }
    for (size_t i = 1; i < count; i++) {
        /* The owner of 'l' has reduced the total since the shares were counted. */
        if (out[i].count > out[0].count) {
            out[i].count = out[0].count;
        }
        out[0].count -= out[i].count;
    }
    return count;
}

static int64_t count_expired(struct write_losses *l, const struct write_batch *w,
                             uint64_t commit_time_us, int64_t cutoff)
{
    uint64_t now_ms = commit_time_us / 1000;
    int64_t floor = now_ms > 0 ? table_floor_at(w->table, now_ms) : w->table->time_floor;
    floor = cutoff > floor ? cutoff : floor;
    uint64_t count = 0;
    for (size_t row = 0; floor > INT64_MIN && row < w->row_count; row++) {
        count += write_batch_time(w, row) < floor ? 1 : 0;
    }
    add_loss(l, WRITE_LOSS_EXPIRED_ROWS,
             (struct write_loss){.count = count, .table_id = w->table->id});
    return floor;
}

void write_losses_count_expired(struct write_losses *l, const struct write_batch *w,
                                uint64_t commit_time_us)
{
    (void)count_expired(l, w, commit_time_us, INT64_MIN);
}

/* A write that leaves a tag out, or gives a null, has no value to lose. */
static void count_tag_values(struct write_losses *l, const struct table *t,
                             const struct write_series *s)
{
    struct bytes kept = series_tags(s->series, UINT64_MAX);
    if (bytes_equal(kept, s->tags)) {
        return;
    }
    struct cursor given = cursor_of(s->tags);
    uint32_t id = 0;
    for (struct bytes value; tags_next(&given, &id, &value);) {
        struct bytes stored;
        if (!tags_find(kept, id, &stored) || !bytes_equal(stored, value)) {
            add_loss(l, WRITE_LOSS_TAG_VALUES, (struct write_loss){1, t->id, id});
        }
    }
}

int64_t write_losses_count(struct write_losses *l, const struct write_batch *w,
                           uint64_t commit_time_us, int64_t cutoff)
{
    const struct table *t = w->table;
    int64_t floor = count_expired(l, w, commit_time_us, cutoff);
    for (size_t i = 0; t->tag_count > t->primary_count && i < w->series_count; i++) {
        if (w->series[i].used) {
            count_tag_values(l, t, &w->series[i]);
        }
    }
    return floor;
}

void write_losses_add(struct write_losses *sum, const struct write_losses *more)
{
    for (size_t kind = 0; kind < WRITE_LOSS_KIND_COUNT; kind++) {
        struct write_loss parts[WRITE_LOSS_TABLES_MAX];
        size_t count = write_losses_by_table(more, (enum write_loss_kind)kind, parts);
        for (size_t i = 0; i < count; i++) {
            add_loss(sum, (uint32_t)kind, parts[i]);
        }
    }
}

bool write_losses_any(const struct write_losses *l)
{
    for (size_t kind = 0; kind < WRITE_LOSS_KIND_COUNT; kind++) {
        if (l->of[kind].count > 0) {
            return true;
        }
    }
    return false;
}

/* --- messages --- */

const struct table *write_loss_table(const struct write_loss *loss, const struct catalog *catalog)
{
    return catalog_table_of_id(catalog, loss->table_id);
}

static void put_example(const struct write_loss *loss, bool of_tag, const struct catalog *catalog,
                        struct buf *out)
{
    const struct table *t = write_loss_table(loss, catalog);
    if (t == NULL) {
        return;
    }
    buf_printf(out, " (%s", loss->count > 1 ? "the first: " : "");
    for (size_t i = 0; of_tag && i < t->tag_count; i++) {
        if (t->tags[i].id == loss->tag_id) {
            buf_printf(out, "tag \"%s\" of ", t->tags[i].name);
        }
    }
    buf_printf(out, "%s \"%s\")", table_is_rollup(t) ? "view" : "table", t->name);
}

static void put_history(enum write_loss_kind kind, const struct write_loss *loss,
                        const struct catalog *catalog, struct buf *out)
{
    const struct table *level = write_loss_table(loss, catalog);
    if (kind == WRITE_LOSS_FROZEN_ROWS && catalog_cluster_version(catalog) >= CLUSTER_VERSION_6) {
        buf_printf(
            out,
            "%" PRIu64
            " %s the frozen buckets of the history \"%s\"; a row between the first and last time "
            "of such a bucket may count twice or not at all, so do not send expired rows again",
            loss->count, loss->count == 1 ? "row joins" : "rows join", level->name);
    } else if (kind == WRITE_LOSS_FROZEN_ROWS) {
        buf_printf(out,
                   "%" PRIu64
                   " %s stored but not counted in the history \"%s\", because its buckets of that "
                   "time are frozen; aggregates include such rows with SET read_history = off",
                   loss->count, loss->count == 1 ? "row is" : "rows are", level->name);
    } else {
        buf_printf(out,
                   "the history \"%s\" may still count rows that the delete selects; only a delete "
                   "by tags removes history, in whole buckets, for all times or from some time on",
                   level->name);
    }
}

void write_losses_describe(const struct write_losses *l, enum write_loss_kind kind,
                           const struct catalog *catalog, struct buf *out)
{
    const struct write_loss *loss = &l->of[kind];
    bool one = loss->count == 1;
    if (kind == WRITE_LOSS_EXPIRED_ROWS) {
        buf_printf(out, "%" PRIu64 " %s older than the retention and will not be kept", loss->count,
                   one ? "row is" : "rows are");
        put_example(loss, false, catalog, out);
        buf_printf(out, "; check the times, or extend the retention and write the rows again");
    } else if (kind == WRITE_LOSS_FUTURE_ROWS) {
        buf_printf(out, "%" PRIu64 " %s stored with a time far in the future", loss->count,
                   one ? "row is" : "rows are");
        put_example(loss, false, catalog, out);
        buf_printf(out, "; check the writer's clock and the precision, or raise the cluster "
                        "setting ts.future_rows.after");
    } else if ((kind == WRITE_LOSS_FROZEN_ROWS || kind == WRITE_LOSS_FROZEN_DELETES) &&
               write_loss_table(loss, catalog) != NULL &&
               table_is_history(write_loss_table(loss, catalog))) {
        put_history(kind, loss, catalog, out);
    } else if (kind == WRITE_LOSS_FROZEN_ROWS) {
        buf_printf(out, "%" PRIu64 " %s stored but not counted in a materialized view", loss->count,
                   one ? "row is" : "rows are");
        put_example(loss, false, catalog, out);
        buf_printf(out,
                   ", because the buckets of that time are frozen; REFRESH MATERIALIZED VIEW with "
                   "RECOMPUTE FROZEN replaces them by what the table has now, so write all "
                   "rows of that time first");
    } else if (kind == WRITE_LOSS_FROZEN_DELETES) {
        buf_printf(out, "a materialized view still counts the deleted rows");
        put_example(loss, false, catalog, out);
        buf_printf(out, ", because buckets of that time are frozen; DELETE on the view removes "
                        "those buckets");
    } else if (kind == WRITE_LOSS_FOLLOWED) {
        buf_printf(out, "a materialized view follows this change in buckets that are older than "
                        "its start_offset");
        put_example(loss, false, catalog, out);
        buf_printf(
            out, "; such buckets are kept only by drop_chunks(), and by a DELETE in SQL that tests "
                 "only the time, has an upper bound, and leaves no older row");
    } else if (kind == WRITE_LOSS_STALE_BUCKETS) {
        buf_printf(out, "the DELETE has frozen buckets without the last changes of their rows");
        put_example(loss, false, catalog, out);
        buf_printf(out, ", because those were not stored yet; commit changes of old rows before "
                        "such a DELETE begins");
    } else {
        buf_printf(out, "%" PRIu64 " tag %s not stored", loss->count,
                   one ? "value was" : "values were");
        put_example(loss, true, catalog, out);
        buf_printf(out, ", because a write sets a non-primary tag only when it creates the series; "
                        "use UPDATE to change the tag");
    }
}

/* --- encoding for other nodes --- */

/* The encoding is a list of triples. Release 0.4 knows only the first seven, which are count, table
 * and tag of the first seven kinds. Each further one is count, table and kind. For those seven
 * kinds it names a share, and for the others it adds a loss. */
enum { FIXED_KIND_COUNT = 7 };

static void put_triple(struct buf *out, struct write_loss loss, uint64_t third)
{
    buf_put_varint(out, loss.count);
    buf_put_varint(out, loss.table_id);
    buf_put_varint(out, third);
}

void write_losses_encode(const struct write_losses *l, struct buf *out)
{
    for (size_t kind = 0; write_losses_any(l) && kind < FIXED_KIND_COUNT; kind++) {
        put_triple(out, l->of[kind], l->of[kind].tag_id);
    }
    for (size_t kind = 0; kind < WRITE_LOSS_KIND_COUNT; kind++) {
        struct write_loss parts[WRITE_LOSS_TABLES_MAX];
        size_t count = write_losses_by_table(l, (enum write_loss_kind)kind, parts);
        for (size_t i = kind < FIXED_KIND_COUNT ? 1 : 0; i < count; i++) {
            put_triple(out, parts[i], kind);
        }
    }
}

struct write_losses write_losses_decode(struct bytes encoded)
{
    struct write_losses l = {0};
    struct cursor c = cursor_of(encoded);
    for (size_t i = 0; c.size > 0 && !c.bad; i++) {
        uint64_t count = cursor_varint(&c);
        uint64_t table_id = cursor_varint(&c);
        uint32_t third = (uint32_t)cursor_varint(&c);
        if (i < FIXED_KIND_COUNT) {
            l.of[i] = (struct write_loss){count, table_id, third};
        } else if (third < FIXED_KIND_COUNT) {
            place_loss(&l, third, table_id, count);
        } else if (third < WRITE_LOSS_KIND_COUNT) {
            add_loss(&l, third, (struct write_loss){count, table_id, 0});
        }
    }
    return c.bad ? (struct write_losses){0} : l;
}
