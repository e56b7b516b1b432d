/* SPDX-License-Identifier: Apache-2.0 */
/* Detects the data that a line protocol batch loses, by comparing each line with the row that it
 * merges into and with the first line of its series. */
#include "ingest/lines/line_account.h"

#include "base/mem.h"
#include "tsdb/store/parsed_write.h"
/* Returns the series' value for the tag at position 'place', or NULL if it has none. */
static const struct bytes *find_tag(const struct draft_series *s, size_t place)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->values[i].place == place) {
            return &s->values[i].text;
        }
    }
    return NULL;
}

static bool differs_in_tag(const struct line_series *s)
{
    const struct draft_series *row = s->draft->row_given;
    for (size_t i = 0; row != NULL && s->given != NULL && i < s->given->count; i++) {
        const struct draft_value *v = &s->given->values[i];
        const struct bytes *other = find_tag(row, v->place);
        if (!s->table->draft.tags[v->place].primary && other != NULL &&
            !bytes_equal(*other, v->text)) {
            return true;
        }
    }
    return false;
}

static bool differs_in_field(const struct line_series *s, const struct line_fields *fields)
{
    for (size_t i = 0; i < fields->count; i++) {
        const struct line_cell *c = &fields->cells[i];
        uint64_t word = 0;
        struct bytes text;
        if (row_draft_get(&s->table->draft, c->column, s->draft->row_last, &word, &text) &&
            (value_is_long(c->column->type) ? !bytes_equal(text, c->text) : word != c->word)) {
            return true;
        }
    }
    return false;
}

enum write_reason line_account_judge_join(const struct line_account *a, const struct line_series *s,
                                          const struct line_fields *fields)
{
    struct line_table *t = s->table;
    if (!t->has_floor) {
        t->has_floor = true;
        t->floor = t->draft.table == NULL
                       ? INT64_MIN
                       : row_overlap_floor(a->catalog, t->draft.table, a->options->overlap.now_ms);
    }
    if (s->draft->time_last < t->floor) {
        /* Storage counts an expired row only once, so its further lines are counted here. */
        return WRITE_REASON_EXPIRED;
    }
    if (differs_in_tag(s)) {
        return WRITE_REASON_TAG_OUTSIDE_KEY;
    }
    return differs_in_field(s, fields) ? WRITE_REASON_REPLACED : WRITE_REASON_COUNT;
}

void line_account_count_tags(struct line_account *a, const struct line_series *s)
{
    const struct row_draft *d = &s->table->draft;
    for (size_t i = 0; s->given != s->draft && i < s->given->count; i++) {
        const struct draft_value *v = &s->given->values[i];
        const struct bytes *first = find_tag(s->draft, v->place);
        if (!d->tags[v->place].primary && (first == NULL || !bytes_equal(*first, v->text))) {
            write_tally_add(&a->tally, d->name, WRITE_REASON_TAG_VALUE_DROPPED, 1,
                            d->tags[v->place].name);
        }
    }
}

static void count_replaced(struct line_account *a, const struct table *t,
                           const struct line_command *writes, size_t count)
{
    struct overlap_writes own = {.table = t};
    for (size_t i = 0; i < count; i++) {
        row_overlap_offer(&own, buf_bytes(&writes[i].body));
    }
    write_tally_add(&a->tally, bytes_str(t->name), WRITE_REASON_REPLACED,
                    row_overlap_finish(&own, a->catalog, a->options->overlap), (struct bytes){0});
}

void line_account_compare_whole(struct line_account *a, const struct line_command *writes)
{
    size_t count = a->whole.count;
    if (count < 2) {
        return;
    }
    writes += a->whole.first;
    const struct write_batch **batches =
        (const struct write_batch **)mem_array(count, sizeof *batches);
    size_t parsed_count = 0;
    for (; parsed_count < count && writes[parsed_count].parsed != NULL; parsed_count++) {
        batches[parsed_count] = &writes[parsed_count].parsed->batch;
    }
    if (parsed_count < count || row_overlap_is_possible(batches, count)) {
        count_replaced(a, a->whole.table, writes, count);
    }
    mem_free((void *)batches);
}

void line_account_end_table(struct line_account *a, const struct line_table *t,
                            const struct line_command *writes, size_t count)
{
    const struct row_draft *d = &t->draft;
    write_tally_add_doubts(&a->tally, d->name, (struct write_doubts){.reasons = a->options->doubts},
                           t->line_count);
    uint64_t write_count = d->request - 1;
    if (t->has_falling_times && d->table != NULL && write_count > 1) {
        count_replaced(a, d->table, writes, count);
    }
}
