/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/write_losses.h"

#include <inttypes.h>

#include "tsdb/store/write_batch.h"

static void add_loss(struct write_loss *sum, struct write_loss more)
{
    if (sum->count == 0 && more.count > 0) {
        *sum = more;
    } else {
        sum->count += more.count;
    }
}

static void count_expired(struct write_losses *l, const struct write_batch *w,
                          uint64_t commit_time_us, int64_t cutoff)
{
    uint64_t now_ms = commit_time_us / 1000;
    int64_t floor = now_ms > 0 ? table_floor_at(w->table, now_ms) : w->table->time_floor;
    floor = cutoff > floor ? cutoff : floor;
    uint64_t count = 0;
    for (size_t row = 0; floor > INT64_MIN && row < w->row_count; row++) {
        count += write_batch_time(w, row) < floor ? 1 : 0;
    }
    add_loss(&l->of[WRITE_LOSS_EXPIRED_ROWS],
             (struct write_loss){.count = count, .table_id = w->table->id});
}

void write_losses_count_expired(struct write_losses *l, const struct write_batch *w,
                                uint64_t commit_time_us)
{
    count_expired(l, w, commit_time_us, INT64_MIN);
}

/* A write that leaves a tag out, or gives a null, has no value to lose. */
static void count_tag_values(struct write_loss *loss, const struct table *t,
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
            add_loss(loss, (struct write_loss){1, t->id, id});
        }
    }
}

void write_losses_count(struct write_losses *l, const struct write_batch *w,
                        uint64_t commit_time_us, int64_t cutoff)
{
    const struct table *t = w->table;
    count_expired(l, w, commit_time_us, cutoff);
    for (size_t i = 0; t->tag_count > t->primary_count && i < w->series_count; i++) {
        if (w->series[i].used) {
            count_tag_values(&l->of[WRITE_LOSS_TAG_VALUES], t, &w->series[i]);
        }
    }
}

void write_losses_add(struct write_losses *sum, const struct write_losses *more)
{
    for (size_t kind = 0; kind < WRITE_LOSS_KIND_COUNT; kind++) {
        add_loss(&sum->of[kind], more->of[kind]);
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
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        if (catalog_table(catalog, i)->id == loss->table_id) {
            return catalog_table(catalog, i);
        }
    }
    return NULL;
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

/* --- between nodes --- */

void write_losses_encode(const struct write_losses *l, struct buf *out)
{
    for (size_t kind = 0; write_losses_any(l) && kind < WRITE_LOSS_KIND_COUNT; kind++) {
        buf_put_varint(out, l->of[kind].count);
        buf_put_varint(out, l->of[kind].table_id);
        buf_put_varint(out, l->of[kind].tag_id);
    }
}

struct write_losses write_losses_decode(struct bytes encoded)
{
    struct write_losses l = {0};
    struct cursor c = cursor_of(encoded);
    for (size_t kind = 0; c.size > 0 && kind < WRITE_LOSS_KIND_COUNT; kind++) {
        l.of[kind].count = cursor_varint(&c);
        l.of[kind].table_id = cursor_varint(&c);
        l.of[kind].tag_id = (uint32_t)cursor_varint(&c);
    }
    return c.bad ? (struct write_losses){0} : l;
}
