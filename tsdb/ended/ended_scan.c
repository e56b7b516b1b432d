/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the files and pages that may hold the wanted ended series, and decodes their records. */
#include "tsdb/ended/ended_scan.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/ended/ended_retag.h"
#include "tsdb/store/part_cache.h"

const struct series_set *view_series_set(const struct tsdb_view *v, const struct table *t)
{
    const struct table *own = v->loaded != NULL || series_set_ended(t->series) != NULL
                                  ? catalog_version(v->version->catalog, t)
                                  : NULL;
    return own != NULL ? own->series : t->series;
}

struct part *ended_part(const struct part_set *parts, uint64_t number)
{
    size_t before = part_set_position(parts, PART_GROUP_ENDED, number - 1);
    struct part *p = before > 0 ? parts->items[PART_GROUP_ENDED][before - 1] : NULL;
    return p != NULL && part_info(p)->index_from == number ? p : NULL;
}

void ended_scan_init(struct ended_scan *s, const struct tsdb_view *v, const struct table *t,
                     struct series_choice choice)
{
    const struct series_set *set = view_series_set(v, t);
    *s = (struct ended_scan){.choice = choice,
                             .version = v->version,
                             .set = set,
                             .ended = series_set_ended(set),
                             .index = v->index,
                             .woken_count = series_set_woken_count(set, v->index)};
    /* The view may have other files under the numbers of a table that it lacks. */
    if (s->ended != NULL && catalog_version(v->version->catalog, t) == NULL) {
        s->version = NULL;
    }
    s->file_end = s->ended != NULL ? s->ended->count : 0;
    for (size_t i = 0; s->ended != NULL && i < choice.value_count; i++) {
        buf_reset(&s->tags);
        tags_put(&s->tags, choice.tag_id, choice.values[i]);
        buf_put_blob(&s->prefixes, buf_bytes(&s->tags));
    }
}

void ended_scan_keep_to(struct ended_scan *s, size_t position)
{
    CHECK(position < s->file_end);
    s->woken_at = s->woken_count;
    s->file = position;
    s->file_end = position + 1;
}

void ended_scan_keep_to_woken(struct ended_scan *s)
{
    s->file_end = 0;
}

/* --- choosing --- */

static bool overlaps(const struct series_choice *c, const struct ended_bounds *b)
{
    return b->id_last >= c->bounds.id_first && b->id_first <= c->bounds.id_last &&
           b->time_last >= c->bounds.time_first && b->time_first <= c->bounds.time_last &&
           (c->overlaps == NULL || c->overlaps(c->context, b));
}

bool ended_scan_reads_files(const struct ended_scan *s)
{
    bool reads = false;
    for (size_t i = s->file; i < s->file_end && !reads; i++) {
        reads = overlaps(&s->choice, &s->ended->files[i].head->bounds);
    }
    return reads;
}

/* Returns the key's first tag in its encoded form, or nothing unless that is a value of 'tag_id'. */
static struct bytes leading_tag(struct bytes key, uint32_t tag_id)
{
    struct cursor in = cursor_of(key);
    struct bytes value;
    uint32_t id = 0;
    return tags_next(&in, &id, &value) && id == tag_id && value.size > 0
               ? bytes_of(key.data, key.size - in.size)
               : (struct bytes){0};
}

/* Whether a key from 'low' to 'high' may have one of the chosen values. If both begin with the
 * chosen tag, so does every key between them. */
static bool may_have_value(const struct ended_scan *s, struct bytes low, struct bytes high)
{
    if (s->prefixes.size == 0) {
        return true;
    }
    low = leading_tag(low, s->choice.tag_id);
    high = leading_tag(high, s->choice.tag_id);
    bool may = low.size == 0 || high.size == 0;
    for (struct cursor in = cursor_of(buf_bytes(&s->prefixes)); in.size > 0 && !may;) {
        struct bytes prefix = cursor_blob(&in);
        may = bytes_compare(low, prefix) <= 0 && bytes_compare(prefix, high) <= 0;
    }
    return may;
}

/* --- reading --- */

static void open_page(struct ended_scan *s, size_t page)
{
    if (s->version == NULL) {
        (void)err_set(&s->failure, ERR_UNAVAILABLE, "the snapshot lacks the table; retry");
        return;
    }
    struct ended_head *head = s->ended->files[s->file].head;
    const struct ended_image *image = s->version->frozen != NULL ? s->version->frozen->ended : NULL;
    while (image != NULL && image->head != head) {
        image = image->next;
    }
    struct part *file = ended_part(s->version->parts, head->number);
    s->record = (struct ended_record){0};
    s->in = (struct cursor){0};
    s->slot = 0;
    CHECK(image != NULL || file != NULL);
    if (image != NULL) {
        s->in = cursor_of(ended_image_page(image, page));
    } else if (ended_file_read_page(file, page, &s->records, &s->failure) == ERR_OK) {
        s->in = cursor_of(buf_bytes(&s->records));
    } else if (ended_is_weakened(s->ended->weaken, ENDED_WEAKEN_UNREADABLE)) {
        s->failure.code = ERR_OK;
    } else {
        CHECK(s->failure.code != ERR_OK);
        atomic_store(&head->has_failed, true);
    }
}

static bool open_next_page(struct ended_scan *s)
{
    for (; s->file < s->file_end && s->failure.code == ERR_OK; s->file++, s->page = 0) {
        const struct ended_head *h = s->ended->files[s->file].head;
        size_t end = overlaps(&s->choice, &h->bounds) ? h->page_count : 0;
        for (; s->page < end; s->page++) {
            if (may_have_value(s, h->keys[s->page], h->keys[s->page + 1])) {
                open_page(s, s->page++);
                return true;
            }
        }
    }
    return false;
}

static bool next_record(struct ended_scan *s)
{
    bool found = ended_record_next(&s->in, &s->record);
    s->slot++;
    if (s->in.bad) {
        (void)err_set(&s->failure, ERR_CORRUPT, "a page is malformed");
    }
    return found;
}

/* Makes s->series of the current record. Returns false if the record is dead or woken. */
static bool take_record(struct ended_scan *s)
{
    const struct ended_file *f = &s->ended->files[s->file];
    struct ended_record *r = &s->record;
    uint64_t hash = series_key_hash(r->key);
    if ((id_list_has_between(&f->dead, r->id, r->id) &&
         !ended_is_weakened(s->ended->weaken, ENDED_WEAKEN_DEAD)) ||
        (s->woken_count > 0 && series_set_find_at(s->set, hash, r->key, s->index) != NULL)) {
        return false;
    }
    s->retagged_index = 0;
    if (f->retags.size > 0) {
        buf_reset(&s->tags);
        buf_put_bytes(&s->tags, r->tags);
        s->retagged_index = ended_retag_apply(buf_bytes(&f->retags), r->id, &s->tags);
        r->tags = buf_bytes(&s->tags);
    }
    s->changed.tags = r->tags;
    s->series = (struct series){.id = r->id,
                                .index_created = r->index_created,
                                .hash = hash,
                                .vgroup = series_vgroup(hash) & 7,
                                .key = r->key,
                                .changed = &s->changed};
    return true;
}

static bool matches(const struct series_choice *c, const struct series *s)
{
    return c->matches == NULL || c->matches(c->context, s);
}

static bool take_if_chosen(struct ended_scan *s)
{
    const struct ended_record *r = &s->record;
    const struct ended_bounds b = {r->id, r->id, r->time_first, r->time_last};
    return overlaps(&s->choice, &b) && take_record(s) && matches(&s->choice, &s->series);
}

const struct series *ended_scan_next(struct ended_scan *s)
{
    const struct series_choice *c = &s->choice;
    while (s->woken_at < s->woken_count) {
        s->woken = series_set_woken(s->set, s->woken_at++)->series;
        if (s->woken->id >= c->bounds.id_first && s->woken->id <= c->bounds.id_last &&
            matches(c, s->woken)) {
            return s->woken;
        }
    }
    s->woken = NULL;
    do {
        while (next_record(s)) {
            if (take_if_chosen(s)) {
                return &s->series;
            }
        }
    } while (open_next_page(s));
    return NULL;
}

static size_t page_of(const struct ended_head *h, struct bytes key)
{
    size_t low = 0;
    size_t high = h->page_count;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (bytes_compare(h->keys[middle], key) <= 0) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct series *ended_scan_find(struct ended_scan *s, uint64_t hash, struct bytes key)
{
    for (size_t i = ended_set_candidates_end(s->ended, hash);
         i-- > 0 && s->failure.code == ERR_OK;) {
        const struct ended_head *h = s->ended->files[i].head;
        if (!ended_head_may_have(h, hash)) {
            continue;
        }
        s->file = i;
        open_page(s, page_of(h, key));
        while (next_record(s)) {
            if (bytes_equal(s->record.key, key) && take_record(s)) {
                return &s->series;
            }
        }
    }
    return NULL;
}

struct series *ended_scan_take(const struct ended_scan *s)
{
    if (s->woken != NULL) {
        (void)atomic_fetch_add(&s->woken->references, 1);
        return s->woken;
    }
    return series_new(s->record.id, s->record.index_created, s->record.key, s->record.tags);
}

enum err_code ended_scan_end(struct ended_scan *s, struct err *e)
{
    buf_deinit(&s->records);
    buf_deinit(&s->tags);
    buf_deinit(&s->prefixes);
    return s->failure.code == ERR_OK
               ? ERR_OK
               : err_set(e, s->failure.code, "reading ended series: %s", s->failure.text);
}

enum err_code ended_scan_verify(struct ended_scan *s, struct err *e)
{
    while (open_next_page(s)) {
    }
    return ended_scan_end(s, e);
}

/* --- for an index of one file --- */

struct part *ended_scan_part(const struct ended_scan *s)
{
    CHECK(s->file < s->file_end);
    return s->version != NULL ? ended_part(s->version->parts, s->ended->files[s->file].head->number)
                              : NULL;
}

bool ended_scan_next_record(struct ended_scan *s, struct ended_place *out)
{
    while (!next_record(s)) {
        if (!open_next_page(s)) {
            return false;
        }
    }
    *out = (struct ended_place){s->page - 1, s->slot - 1};
    return true;
}

static bool read_record(struct ended_scan *s, struct ended_place place)
{
    if (s->page != place.page + 1 || s->slot == 0) {
        open_page(s, place.page);
        s->page = place.page + 1;
    }
    CHECK(s->slot <= place.slot);
    while (s->slot <= place.slot) {
        if (!next_record(s)) {
            return false;
        }
    }
    return true;
}

struct cached_record {
    struct cached cached;
    struct ended_record record;
    uint8_t text[]; /* the key, and then the tags */
};

static void free_record(struct cached *record)
{
    mem_free(record);
}

static void cache_record(struct part_file file, const struct ended_record *r)
{
    size_t size = sizeof(struct cached_record) + r->key.size + r->tags.size;
    struct cached_record *c = mem_alloc(size);
    c->cached = (struct cached){.key = file.key, .size = size, .release = free_record};
    c->record = *r;
    c->record.key.data = memcpy(c->text, r->key.data, r->key.size);
    c->record.tags.data = memcpy(c->text + r->key.size, r->tags.data, r->tags.size);
    part_cache_put(file.cache, &c->cached);
    cached_unref(&c->cached);
}

/* Puts a cached record in the place of the open page. Slot 0 then says that no page is open. */
static bool recall_record(struct ended_scan *s, struct part_file file)
{
    struct cached_record *c = (struct cached_record *)part_cache_find(file.cache, &file.key);
    if (c == NULL) {
        return false;
    }
    s->slot = 0;
    s->record = c->record;
    buf_reset(&s->records);
    buf_put(&s->records, c->text, c->record.key.size + c->record.tags.size);
    struct cursor text = cursor_of(buf_bytes(&s->records));
    s->record.key = cursor_take(&text, c->record.key.size);
    s->record.tags = cursor_take(&text, c->record.tags.size);
    cached_unref(&c->cached);
    return true;
}

/* The series of one target lie on as many pages as it has metrics. Only the first record that
 * a scan wants from a page is cached, so a scan of whole pages adds little to the cache. */
static bool find_record(struct ended_scan *s, struct ended_place place)
{
    const struct part *part = s->page != place.page + 1 ? ended_scan_part(s) : NULL;
    const struct part_indexes *blocks = part != NULL ? part_indexes(part) : NULL;
    if (blocks == NULL) {
        return read_record(s, place);
    }
    struct part_file file = *blocks->own.file;
    file.key.offset = UINT64_MAX - place.page; /* no block has such an offset */
    file.key.variant = place.slot;
    if (recall_record(s, file)) {
        s->page = place.page + 1;
        return true;
    }
    bool found = read_record(s, place);
    if (found) {
        cache_record(file, &s->record);
    }
    return found;
}

const struct series *ended_scan_fetch(struct ended_scan *s, struct ended_place place)
{
    return s->failure.code == ERR_OK && find_record(s, place) && take_if_chosen(s) ? &s->series
                                                                                   : NULL;
}
