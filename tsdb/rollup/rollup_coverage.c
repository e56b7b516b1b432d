/* SPDX-License-Identifier: Apache-2.0 */
/* Adds, closes and encodes the gaps of a level of history or of a materialized view. */
#include "tsdb/rollup/rollup_coverage.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/rollup_change.h"
#include "tsdb/catalog/table.h"

const char *rollup_gap_name(const struct rollup_gap *gap, const struct table *t)
{
    if (gap->subject == GAP_OF_ROWS) {
        return "";
    }
    if (gap->subject == GAP_OF_COLUMN) {
        size_t place = table_place_of_id(t, gap->id);
        return place != SIZE_MAX ? t->columns[place].name : NULL;
    }
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].id == gap->id) {
            return t->tags[i].name;
        }
    }
    return NULL;
}

void rollup_coverage_deinit(struct rollup_coverage *c)
{
    mem_free(c->gaps);
    *c = (struct rollup_coverage){0};
}

struct rollup_coverage rollup_coverage_copy(const struct rollup_coverage *c)
{
    size_t size = c->count * sizeof *c->gaps;
    return (struct rollup_coverage){size > 0 ? memcpy(mem_alloc(size), c->gaps, size) : NULL,
                                    c->count};
}

/* --- adding --- */

static bool is_empty(const struct rollup_gap *gap)
{
    return gap->times.first > gap->times.last ||
           (gap->subject == GAP_OF_COLUMN && gap->functions == 0);
}

static bool has_same_subject(const struct rollup_gap *a, const struct rollup_gap *b)
{
    return a->subject == b->subject && a->id == b->id;
}

/* Whether 'wide' has the cause, the subject and the series of 'gap'. */
static bool applies_to(const struct rollup_gap *wide, const struct rollup_gap *gap)
{
    return (wide->cause == GAP_ANY_CAUSE || wide->cause == gap->cause) &&
           (wide->subject == GAP_OF_ROWS || has_same_subject(wide, gap)) &&
           (wide->series_hash == 0 || wide->series_hash == gap->series_hash);
}

static bool contains(const struct rollup_gap *wide, const struct rollup_gap *gap)
{
    return applies_to(wide, gap) && wide->times.first <= gap->times.first &&
           wide->times.last >= gap->times.last &&
           (wide->subject != GAP_OF_COLUMN || (gap->functions & ~wide->functions) == 0);
}

/* 0 if the ranges overlap, and 1 if one follows the other. */
static uint64_t distance(struct time_range a, struct time_range b)
{
    if (a.last < b.first) {
        return (uint64_t)b.first - (uint64_t)a.last;
    }
    return b.last < a.first ? (uint64_t)a.first - (uint64_t)b.last : 0;
}

static bool join_is_exact(const struct rollup_gap *a, const struct rollup_gap *b)
{
    bool has_same_times = a->times.first == b->times.first && a->times.last == b->times.last;
    return applies_to(a, b) && applies_to(b, a) &&
           (has_same_times || (a->functions == b->functions && distance(a->times, b->times) <= 1));
}

static struct rollup_gap of_rows(struct rollup_gap gap)
{
    return (struct rollup_gap){
        .cause = gap.cause, .series_hash = gap.series_hash, .times = gap.times};
}

static struct rollup_gap join(struct rollup_gap a, const struct rollup_gap *b)
{
    a.cause = a.cause == b->cause ? a.cause : GAP_SEVERAL;
    a.functions |= b->functions;
    a.series_hash = a.series_hash == b->series_hash ? a.series_hash : 0;
    a.times.first = b->times.first < a.times.first ? b->times.first : a.times.first;
    a.times.last = b->times.last > a.times.last ? b->times.last : a.times.last;
    return has_same_subject(&a, b) ? a : of_rows(a);
}

static void remove_at(struct rollup_coverage *c, size_t i)
{
    memmove(c->gaps + i, c->gaps + i + 1, (--c->count - i) * sizeof *c->gaps);
}

/* A join should first preserve the cause, then the subject, and then the times. */
static uint64_t cost_of_join(const struct rollup_gap *a, const struct rollup_gap *b)
{
    uint64_t rank = (a->cause != b->cause ? 2U : 0U) + (has_same_subject(a, b) ? 0U : 1U);
    return rank << 62 | distance(a->times, b->times) >> 2;
}

static void join_cheapest(struct rollup_coverage *c)
{
    size_t kept = 0;
    size_t joined = 1;
    uint64_t least = UINT64_MAX;
    for (size_t i = c->count; i-- > 0 && least >> 62 > 0;) {
        for (size_t k = 0; k < i; k++) {
            uint64_t cost = cost_of_join(&c->gaps[k], &c->gaps[i]);
            if (cost < least) {
                least = cost;
                kept = k;
                joined = i;
            }
        }
    }
    c->gaps[kept] = join(c->gaps[kept], &c->gaps[joined]);
    remove_at(c, joined);
}

bool rollup_coverage_has(const struct rollup_coverage *c, const struct rollup_gap *gap)
{
    bool has = is_empty(gap);
    for (size_t i = 0; i < c->count && !has; i++) {
        has = contains(&c->gaps[i], gap);
    }
    return has;
}

static void append(struct rollup_coverage *c, struct rollup_gap gap)
{
    c->gaps = mem_resize(c->gaps, (c->count + 1) * sizeof *c->gaps);
    c->gaps[c->count++] = gap;
}

void rollup_coverage_add(struct rollup_coverage *c, struct rollup_gap gap)
{
    CHECK(gap.cause != GAP_ANY_CAUSE);
    if (rollup_coverage_has(c, &gap)) {
        return;
    }
    for (size_t i = c->count; i-- > 0;) {
        if (join_is_exact(&gap, &c->gaps[i])) {
            gap = join(gap, &c->gaps[i]);
        }
        if (contains(&gap, &c->gaps[i])) {
            remove_at(c, i);
        }
    }
    append(c, gap);
    if (c->count > ROLLUP_GAPS_MAX) {
        join_cheapest(c);
    }
}

/* --- closing --- */

static void append_rest(struct rollup_coverage *rest, struct rollup_gap gap,
                        const struct rollup_gap *whole)
{
    struct rollup_gap piece = gap;
    if (gap.times.first < whole->times.first) {
        piece.times = (struct time_range){gap.times.first, whole->times.first - 1};
        append(rest, piece);
    }
    if (gap.times.last > whole->times.last) {
        piece.times = (struct time_range){whole->times.last + 1, gap.times.last};
        append(rest, piece);
    }
    if (whole->subject == GAP_OF_COLUMN) {
        gap.functions &= ~whole->functions;
        append(rest, gap);
    }
}

void rollup_coverage_close(struct rollup_coverage *c, struct rollup_gap whole)
{
    struct rollup_coverage rest = {0};
    for (size_t i = is_empty(&whole) ? 0 : c->count; i-- > 0;) {
        if (applies_to(&whole, &c->gaps[i]) && distance(whole.times, c->gaps[i].times) == 0) {
            append_rest(&rest, c->gaps[i], &whole);
            remove_at(c, i);
        }
    }
    for (size_t i = 0; i < rest.count; i++) {
        rollup_coverage_add(c, rest.gaps[i]);
    }
    rollup_coverage_deinit(&rest);
}

/* --- encoding --- */

static void put_gap(const struct rollup_gap *gap, uint32_t id, struct buf *out)
{
    buf_put_u8(out, (uint8_t)gap->cause);
    buf_put_u8(out, (uint8_t)gap->subject);
    buf_put_varint(out, id);
    buf_put_varint(out, gap->functions);
    buf_put_u64(out, gap->series_hash);
    buf_put_u64(out, (uint64_t)gap->times.first);
    buf_put_u64(out, (uint64_t)gap->times.last);
}

static struct rollup_gap take_gap(struct cursor *in, bool closes)
{
    uint8_t cause = cursor_u8(in);
    uint8_t subject = cursor_u8(in);
    uint64_t id = cursor_varint(in);
    uint64_t functions = cursor_varint(in);
    if (cause > GAP_ROUNDED || (cause == GAP_ANY_CAUSE && !closes) || subject > GAP_OF_TAG ||
        (id | functions) > UINT32_MAX) {
        in->bad = true;
        return (struct rollup_gap){0};
    }
    struct rollup_gap gap = {.cause = (enum gap_cause)cause,
                             .subject = (enum gap_subject)subject,
                             .id = (uint32_t)id,
                             .functions = (uint32_t)functions,
                             .series_hash = cursor_u64(in)};
    gap.times.first = (int64_t)cursor_u64(in);
    gap.times.last = (int64_t)cursor_u64(in);
    in->bad = in->bad || is_empty(&gap);
    return gap;
}

void rollup_coverage_encode(const struct rollup_coverage *c, struct buf *out)
{
    buf_put_varint(out, c->count);
    for (size_t i = 0; i < c->count; i++) {
        put_gap(&c->gaps[i], c->gaps[i].id, out);
    }
}

void rollup_coverage_decode(struct cursor *in, struct rollup_coverage *c)
{
    CHECK(c->count == 0);
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count > ROLLUP_GAPS_MAX;
    while (c->count < count && !in->bad) {
        append(c, take_gap(in, false));
    }
}

/* --- records --- */

struct gap_record {
    bool closes;
    struct bytes name;
    struct rollup_gap gap;
};

void rollup_gap_put_record(struct buf *record, const struct rollup_gap *gap, const struct table *t,
                           bool closes)
{
    const char *name = rollup_gap_name(gap, t);
    if (name != NULL && !is_empty(gap)) {
        buf_put_u8(record, ROLLUP_GAP_FORMAT);
        buf_put_u8(record, closes ? 1 : 0);
        buf_put_str(record, name);
        put_gap(gap, 0, record);
    }
}

static bool read_record(struct bytes record, struct gap_record *out)
{
    struct cursor in = cursor_of(record);
    uint8_t format = cursor_u8(&in);
    uint8_t closes = cursor_u8(&in);
    out->closes = closes == 1;
    out->name = cursor_blob(&in);
    out->gap = take_gap(&in, out->closes);
    return format == ROLLUP_GAP_FORMAT && closes <= 1 && out->gap.id == 0 && cursor_done(&in);
}

bool rollup_gap_record_is_valid(struct bytes record)
{
    struct gap_record r;
    return read_record(record, &r);
}

static bool resolve_name(struct gap_record *r, const struct table *t)
{
    if (r->gap.subject == GAP_OF_ROWS) {
        return true;
    }
    bool is_tag = r->gap.subject == GAP_OF_TAG;
    size_t place = is_tag ? table_find_tag(t, r->name, 0) : table_find_column(t, r->name, 0);
    if (place != SIZE_MAX) {
        r->gap.id = is_tag ? t->tags[place].id : t->columns[place].id;
    }
    return place != SIZE_MAX;
}

void rollup_coverage_apply(struct rollup_coverage *c, const struct table *t, struct bytes body)
{
    struct cursor in = cursor_of(body);
    struct gap_record r;
    for (struct bytes record; rollup_change_next_gap(&in, &record) && read_record(record, &r);) {
        bool is_known = resolve_name(&r, t);
        if (!r.closes) {
            rollup_coverage_add(c, is_known ? r.gap : of_rows(r.gap));
        } else if (is_known) {
            rollup_coverage_close(c, r.gap);
        }
    }
}
