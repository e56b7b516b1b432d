/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between records, plain pages and packed pages. ended_page.h describes the formats. */
#include "tsdb/store/ended_page.h"
#include "base/check.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/compressed_text.h"
#include "tsdb/codec/encoding.h"
#include "tsdb/core/arena.h"
#include "tsdb/core/difference.h"

/* A link to a shorter tail would save next to nothing. */
enum { MODEL_TAIL_SIZE_MIN = 12 };

/* The last full record that had a certain tail. */
struct ended_model {
    struct bytes tail;
    uint32_t page;
    uint32_t slot;
    uint64_t numbers[ENDED_NUMBER_COUNT];
};

struct ended_packer {
    struct index_map models; /* by the hash of the tail */
    struct arena arena;      /* holds the models */
    uint32_t number;         /* of the page that is being packed */
    struct ended_page page;
    const struct ended_model *offers[ENDED_PAGE_RECORDS_MAX]; /* for each slot; NULL: none */
    struct buf scratch;
};

/* --- plain pages --- */

static struct ended_slot slot_of_record(const struct ended_record *r)
{
    return (struct ended_slot){
        .key = r->key,
        .tags = bytes_equal(r->key, r->tags) ? (struct bytes){0} : r->tags,
        .numbers = {r->id, r->index_created, (uint64_t)r->time_first, (uint64_t)r->time_last}};
}

void ended_record_put(struct buf *page, const struct ended_record *before,
                      const struct ended_record *r)
{
    buf_put_blob(page, r->key);
    buf_put_blob(page, bytes_equal(r->key, r->tags) ? (struct bytes){0} : r->tags);
    difference_put(page, before->id, r->id);
    difference_put(page, before->index_created, r->index_created);
    difference_put(page, (uint64_t)before->time_first, (uint64_t)r->time_first);
    difference_put(page, (uint64_t)before->time_last, (uint64_t)r->time_last);
}

bool ended_record_next(struct cursor *page, struct ended_record *r)
{
    if (page->bad || page->size == 0) {
        return false;
    }
    r->key = cursor_blob(page);
    r->tags = cursor_blob(page);
    r->tags = r->tags.size > 0 ? r->tags : r->key;
    r->id = difference_read(page, r->id);
    r->index_created = difference_read(page, r->index_created);
    r->time_first = (int64_t)difference_read(page, (uint64_t)r->time_first);
    r->time_last = (int64_t)difference_read(page, (uint64_t)r->time_last);
    page->bad = page->bad || r->id == 0 || r->tags.size < r->key.size;
    return !page->bad;
}

/* The tail of a key is what follows its first tag. */
static struct bytes tail_of_key(struct bytes key)
{
    struct cursor in = cursor_of(key);
    struct bytes value;
    uint32_t id = 0;
    return tags_next(&in, &id, &value) ? bytes_of(in.data, in.size) : (struct bytes){0};
}

/* --- choosing models --- */

/* Returns nothing if the full record can neither be a model nor have one. */
static struct bytes shareable_tail(const struct ended_slot *s)
{
    struct bytes tail = tail_of_key(s->key);
    return s->tags.size == 0 && tail.size >= MODEL_TAIL_SIZE_MIN ? tail : (struct bytes){0};
}

static bool model_has_tail(const void *model, const void *tail)
{
    return bytes_equal(((const struct ended_model *)model)->tail, *(const struct bytes *)tail);
}

static struct ended_model *find_model(const struct ended_packer *p, struct bytes tail)
{
    return tail.size > 0 ? index_map_find(&p->models, series_key_hash(tail), model_has_tail, &tail)
                         : NULL;
}

static void remember_model(struct ended_packer *p, uint32_t slot)
{
    const struct ended_slot *s = &p->page.slots[slot];
    struct bytes tail = s->link == 0 ? shareable_tail(s) : (struct bytes){0};
    if (tail.size == 0) {
        return;
    }
    struct ended_model *m = find_model(p, tail);
    if (m == NULL) {
        m = arena_array(&p->arena, 1, sizeof *m);
        index_map_put(&p->models, series_key_hash(tail), m);
    }
    *m = (struct ended_model){.tail = tail, .page = p->number, .slot = slot};
    memcpy(m->numbers, s->numbers, sizeof m->numbers);
}

/* Returns 'count' if the page is not in the list. */
static size_t position_of_page(const size_t *pages, size_t count, size_t page)
{
    size_t i = 0;
    while (i < count && pages[i] != page) {
        i++;
    }
    return i;
}

/* Takes the pages that offer the most models, and lists them in the order of their first use, so
 * that the links rise. If they serve under half of the records, the page gets no base. It is then
 * a better base for the next metric than the scattered models were. */
static void choose_bases(struct ended_packer *p)
{
    size_t pages[ENDED_PAGE_RECORDS_MAX] = {0};
    size_t votes[ENDED_PAGE_RECORDS_MAX] = {0};
    size_t count = 0;
    for (size_t i = 0; i < p->page.count; i++) {
        if (p->offers[i] != NULL) {
            size_t at = position_of_page(pages, count, p->offers[i]->page);
            count += at == count ? 1 : 0;
            pages[at] = p->offers[i]->page;
            votes[at]++;
        }
    }
    size_t served = 0;
    for (size_t round = 0; round < ENDED_PAGE_BASES_MAX; round++) {
        size_t best = 0;
        for (size_t i = 1; i < count; i++) {
            best = votes[i] > votes[best] ? i : best;
        }
        served += votes[best];
        votes[best] = 0; /* marks it as taken */
    }
    p->page.base_count = 0;
    for (size_t i = 0; i < count && 2 * served >= p->page.count; i++) {
        if (votes[i] == 0) {
            CHECK(p->page.base_count < ENDED_PAGE_BASES_MAX);
            p->page.bases[p->page.base_count++] = pages[i];
        }
    }
}

static void derive_slots(struct ended_packer *p)
{
    struct ended_page *page = &p->page;
    for (size_t i = 0; i < page->count; i++) {
        const struct ended_model *m = p->offers[i];
        struct ended_slot *s = &page->slots[i];
        size_t base = m != NULL ? position_of_page(page->bases, page->base_count, m->page) : 0;
        if (m == NULL || base == page->base_count) {
            continue;
        }
        CHECK(m->page < p->number);
        CHECK(m->tail.size < s->key.size);
        s->link = 1 + base * ENDED_PAGE_RECORDS_MAX + m->slot;
        s->key.size -= m->tail.size;
        for (size_t k = 0; k < ENDED_NUMBER_COUNT; k++) {
            s->numbers[k] -= m->numbers[k];
        }
    }
}

/* --- packing --- */

struct ended_packer *ended_packer_open(void)
{
    return mem_zalloc(sizeof(struct ended_packer));
}

void ended_packer_close(struct ended_packer *p)
{
    index_map_deinit(&p->models);
    arena_deinit(&p->arena);
    ended_page_deinit(&p->page);
    buf_deinit(&p->scratch);
    mem_free(p);
}

static void put_slot_texts(struct ended_packer *p, struct buf *out)
{
    struct buf *texts = &p->page.texts;
    struct bytes first_tag = {0};
    buf_reset(texts);
    for (const struct ended_slot *s = p->page.slots; s < p->page.slots + p->page.count; s++) {
        if (s->link == 0) {
            buf_put_blob(texts, s->key);
            buf_put_blob(texts, s->tags);
        } else {
            buf_put_blob(texts, bytes_equal(s->key, first_tag) ? (struct bytes){0} : s->key);
            first_tag = s->key;
        }
    }
    buf_reset(&p->scratch);
    compressed_text_put(&p->scratch, buf_bytes(texts));
    buf_put_blob(out, buf_bytes(&p->scratch));
}

static void put_slot_column(struct ended_packer *p, const uint64_t *words, size_t n,
                            struct buf *out)
{
    buf_reset(&p->scratch);
    buf_put_u8(out, (uint8_t)encoding_put_words(&p->scratch, words, n, ENCODING_OF_NUMBERS,
                                                ENCODINGS_ALL));
    buf_put_blob(out, buf_bytes(&p->scratch));
}

/* Lists the derived slots or the full ones, and returns their number. */
static size_t list_slots(struct ended_page *p, bool derived, struct ended_slot **out)
{
    size_t n = 0;
    for (size_t i = 0; i < p->count; i++) {
        if ((p->slots[i].link != 0) == derived) {
            out[n++] = &p->slots[i];
        }
    }
    return n;
}

static void put_slot_numbers(struct ended_packer *p, bool derived, struct buf *out)
{
    struct ended_slot *slots[ENDED_PAGE_RECORDS_MAX];
    uint64_t words[ENDED_PAGE_RECORDS_MAX];
    size_t n = list_slots(&p->page, derived, slots);
    for (size_t k = 0; k < ENDED_NUMBER_COUNT && n > 0; k++) {
        for (size_t i = 0; i < n; i++) {
            words[i] = slots[i]->numbers[k];
        }
        put_slot_column(p, words, n, out);
    }
}

static void put_packed_page(struct ended_packer *p, struct buf *out)
{
    uint64_t links[ENDED_PAGE_RECORDS_MAX] = {0};
    buf_put_u8(out, 0);
    put_slot_texts(p, out);
    buf_put_varint(out, p->page.count);
    buf_put_varint(out, p->page.base_count);
    for (size_t i = 0; i < p->page.base_count; i++) {
        buf_put_varint(out, p->page.bases[i]);
    }
    for (size_t i = 0; i < p->page.count; i++) {
        links[i] = p->page.slots[i].link;
    }
    put_slot_column(p, links, p->page.count, out);
    put_slot_numbers(p, false, out);
    put_slot_numbers(p, true, out);
}

void ended_packer_put(struct ended_packer *p, struct bytes plain, struct buf *out)
{
    struct cursor in = cursor_of(plain);
    size_t n = 0;
    for (struct ended_record r = {0}; ended_record_next(&in, &r); n++) {
        CHECK(n < ENDED_PAGE_RECORDS_MAX);
        p->page.slots[n] = slot_of_record(&r);
        p->offers[n] = find_model(p, shareable_tail(&p->page.slots[n]));
    }
    CHECK(cursor_done(&in));
    CHECK(n > 0);
    p->page.count = n;
    choose_bases(p);
    derive_slots(p);
    put_packed_page(p, out);
    for (uint32_t i = 0; i < n; i++) {
        remember_model(p, i);
    }
    p->number++;
}

/* --- unpacking --- */

bool ended_page_is_packed(struct bytes stored)
{
    return stored.size > 0 && stored.data[0] == 0;
}

static bool get_slot_column(struct cursor *in, uint64_t *words, size_t n)
{
    uint8_t encoding = cursor_u8(in);
    struct bytes data = cursor_blob(in);
    return !in->bad && encoding_get_words(encoding, data, words, n);
}

static bool get_slot_links(struct ended_page *p, struct cursor *in, size_t number)
{
    uint64_t links[ENDED_PAGE_RECORDS_MAX];
    p->count = cursor_varint(in);
    p->base_count = cursor_varint(in);
    bool ok =
        p->count > 0 && p->count <= ENDED_PAGE_RECORDS_MAX && p->base_count <= ENDED_PAGE_BASES_MAX;
    for (size_t i = 0; ok && i < p->base_count; i++) {
        p->bases[i] = cursor_varint(in);
        ok = p->bases[i] < number;
    }
    ok = ok && get_slot_column(in, links, p->count);
    for (size_t i = 0; ok && i < p->count; i++) {
        p->slots[i] = (struct ended_slot){.link = links[i]};
        ok = links[i] <= p->base_count * ENDED_PAGE_RECORDS_MAX;
    }
    return ok;
}

static bool get_slot_numbers(struct ended_page *p, bool derived, struct cursor *in)
{
    struct ended_slot *slots[ENDED_PAGE_RECORDS_MAX];
    uint64_t words[ENDED_PAGE_RECORDS_MAX];
    size_t n = list_slots(p, derived, slots);
    for (size_t k = 0; k < ENDED_NUMBER_COUNT && n > 0; k++) {
        if (!get_slot_column(in, words, n)) {
            return false;
        }
        for (size_t i = 0; i < n; i++) {
            slots[i]->numbers[k] = words[i];
        }
    }
    return true;
}

static bool get_slot_texts(struct ended_page *p)
{
    struct cursor in = cursor_of(buf_bytes(&p->texts));
    struct bytes first_tag = {0};
    for (struct ended_slot *s = p->slots; s < p->slots + p->count; s++) {
        s->key = cursor_blob(&in);
        if (s->link == 0) {
            s->tags = cursor_blob(&in);
        } else {
            first_tag = s->key.size > 0 ? s->key : first_tag;
            s->key = first_tag;
            in.bad = in.bad || first_tag.size == 0;
        }
    }
    return cursor_done(&in);
}

bool ended_page_init(struct ended_page *p, struct bytes packed, size_t number)
{
    struct cursor in = cursor_of(packed);
    p->texts = (struct buf){0};
    return cursor_u8(&in) == 0 &&
           compressed_text_get(cursor_blob(&in), LIMIT_BLOCK_SIZE_MAX, &p->texts) &&
           get_slot_links(p, &in, number) && get_slot_numbers(p, false, &in) &&
           get_slot_numbers(p, true, &in) && cursor_done(&in) && get_slot_texts(p);
}

void ended_page_deinit(struct ended_page *p)
{
    buf_deinit(&p->texts);
}

/* A full record has a model that adds nothing. NULL: the link names no full record. */
static const struct ended_slot *follow_link(const struct ended_page *const *bases, uint64_t link)
{
    static const struct ended_slot nothing = {0};
    if (link == 0) {
        return &nothing;
    }
    const struct ended_page *base = bases[(link - 1) / ENDED_PAGE_RECORDS_MAX];
    size_t slot = (link - 1) % ENDED_PAGE_RECORDS_MAX;
    return slot < base->count && base->slots[slot].link == 0 ? &base->slots[slot] : NULL;
}

bool ended_page_unpack(const struct ended_page *p, const struct ended_page *const *bases,
                       struct buf *out)
{
    uint64_t before[ENDED_NUMBER_COUNT] = {0};
    CHECK(out->size == 0);
    for (const struct ended_slot *s = p->slots; s < p->slots + p->count; s++) {
        const struct ended_slot *model = follow_link(bases, s->link);
        if (model == NULL || out->size >= ENDED_PAGE_SIZE_FULL) {
            return false;
        }
        struct bytes tail = tail_of_key(model->key);
        buf_put_varint(out, s->key.size + tail.size);
        buf_put_bytes(out, s->key);
        buf_put_bytes(out, tail);
        buf_put_blob(out, s->tags);
        for (size_t k = 0; k < ENDED_NUMBER_COUNT; k++) {
            uint64_t value = s->numbers[k] + model->numbers[k];
            difference_put(out, before[k], value);
            before[k] = value;
        }
    }
    return true;
}
