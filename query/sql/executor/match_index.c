/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the tokens of rows, chains the stored ones in a hash table, and merges chains. */
#include "sql/executor/match_index.h"

#include "sql/core/sql_guard.h"
#include "sql/executor/trial.h"

/* The entries may take this part of the memory that is left. */
enum { MEMORY_PART = 4 };

struct entry {
    uint64_t token; /* a hash in the upper half, and the key number in the lower */
    uint32_t row;
    uint32_t next; /* the next entry of the bucket, or SQL_NO_ROW */
};

struct sql_match_index {
    struct sql_list branches;
    struct entry *entries; /* in the order of their rows */
    size_t count;
    size_t capacity;
    uint32_t *buckets; /* as many as entries; each has its first entry, or SQL_NO_ROW */
};

/* What the rows of a batch have in one branch. */
struct hashed_branch {
    uint64_t *hashes; /* of all terms but the one with an array */
    bool *fails;      /* the row cannot satisfy the branch */
    /* The term with an array on either side, or NULL, and the values of this side. */
    const struct sql_match_term *listed;
    struct sql_vector items;
};

struct hashed_batch {
    struct sql_arena *arena;
    enum sql_match_side side;
    struct hashed_branch *branches;
    size_t branch_count;
    uint64_t *tokens; /* of one row */
    size_t token_count;
    size_t token_capacity;
};

struct sql_match_search {
    const struct sql_match_index *index;
    struct hashed_batch batch;
    /* A min-heap with the next entry of each token. It reuses the array of the tokens. */
    uint64_t *heap;
    size_t heap_count;
};

/* --- tokens --- */

static uint64_t mix(uint64_t hash, uint64_t more)
{
    hash = (hash ^ more) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ (hash >> 29);
}

static void hash_term(struct hashed_branch *b, const struct sql_match_term *term,
                      struct sql_vector v, size_t count)
{
    const struct sql_expr *stored = term->values[SQL_SIDE_STORED];
    if (term->is_array[SQL_SIDE_STORED] || term->is_array[SQL_SIDE_PROBE]) {
        b->listed = term;
        b->items = v;
    }
    for (size_t i = 0; i < count; i++) {
        if (sql_is_null(v, i)) {
            b->fails[i] |= !term->nulls_match;
        } else if (stored == NULL || term->values[SQL_SIDE_PROBE] == NULL) {
            b->fails[i] |= v.values[i].integer == 0;
        } else if (b->listed != term) {
            b->hashes[i] = mix(b->hashes[i], sql_hash(stored->type, v.values[i]));
        }
    }
}

static bool hash_batch(struct hashed_batch *h, struct sql_list branches, enum sql_match_side side,
                       struct sql_operator *op, size_t count)
{
    *h = (struct hashed_batch){.arena = &op->scratch, .side = side, .branch_count = branches.count};
    h->branches = sql_new(h->arena, branches.count, sizeof *h->branches);
    for (uint32_t i = 0; i < branches.count; i++) {
        struct hashed_branch *b = &h->branches[i];
        b->hashes = sql_new(h->arena, count, sizeof *b->hashes);
        b->fails = sql_new(h->arena, count, sizeof *b->fails);
        for (const struct sql_match_term *t = branches.items[i]; t != NULL; t = t->next) {
            struct sql_vector v = {0};
            if (t->values[side] == NULL) {
                continue;
            }
            if (!sql_try_eval(op, t->values[side], count, &v)) {
                return false;
            }
            hash_term(b, t, v, count);
        }
    }
    return true;
}

static void *grown(struct sql_arena *a, const void *items, size_t size, size_t new_size)
{
    void *larger = sql_take(a, new_size);
    return size > 0 ? memcpy(larger, items, size) : larger;
}

static void add_token(struct hashed_batch *h, uint64_t hash, uint32_t key)
{
    if (h->token_count == h->token_capacity) {
        h->token_capacity = 2 * (h->token_count + 1);
        h->tokens = grown(h->arena, h->tokens, h->token_count * sizeof *h->tokens,
                          h->token_capacity * sizeof *h->tokens);
    }
    h->tokens[h->token_count++] = mix(hash, key) >> 32 << 32 | key;
}

static void add_item_tokens(struct hashed_batch *h, const struct sql_match_term *term,
                            union sql_value value, uint64_t hash, uint32_t key)
{
    enum sql_type type = term->values[h->side]->type;
    if (!term->is_array[h->side]) {
        add_token(h, mix(hash, sql_hash(type, value)), key);
        return;
    }
    for (size_t i = 0; i < value.array->count; i++) {
        if (value.array->nulls[i] == 0) {
            add_token(h, mix(hash, sql_hash(sql_type_element(type), value.array->values[i])), key);
        }
    }
}

static void list_tokens(struct hashed_batch *h, size_t row, uint32_t key)
{
    h->token_count = 0;
    for (size_t i = 0; i < h->branch_count; i++) {
        const struct hashed_branch *b = &h->branches[i];
        uint64_t hash = mix(b->hashes[row], i);
        if (!b->fails[row] && b->listed != NULL) {
            add_item_tokens(h, b->listed, b->items.values[row], hash, key);
        } else if (!b->fails[row]) {
            add_token(h, hash, key);
        }
    }
}

/* --- building --- */

static uint32_t *bucket_of(const struct sql_match_index *x, uint64_t token)
{
    return &x->buckets[(token >> 32) * x->count >> 32];
}

static bool reserve(struct sql_match_index *x, struct sql_arena *a, size_t capacity)
{
    size_t size = capacity * sizeof *x->entries;
    if (capacity >= SQL_NO_ROW || size > sql_memory_left(a->context) / MEMORY_PART) {
        return false;
    }
    x->entries = grown(a, x->entries, x->count * sizeof *x->entries, size);
    x->capacity = capacity;
    return true;
}

static bool add_batch(struct sql_match_index *x, struct sql_arena *a, struct sql_operator *op,
                      struct sql_match_source source, size_t first)
{
    size_t count = sql_batch_size(source.rows->count - first);
    size_t skipped = source.rows->width - source.columns.count;
    struct hashed_batch h;
    sql_arena_reset(&op->scratch);
    for (uint32_t i = 0; i < source.columns.count; i++) {
        sql_emit_stored(op, source.columns.items[i], source.rows, skipped + i, first);
    }
    if (!hash_batch(&h, x->branches, SQL_SIDE_STORED, op, count)) {
        return false;
    }
    for (size_t row = first; row < first + count; row++) {
        list_tokens(&h, row - first, source.keys != NULL ? source.keys[row] : 0);
        if (x->count + h.token_count > x->capacity &&
            !reserve(x, a, (2 * x->count) + h.token_count)) {
            return false;
        }
        for (size_t i = 0; i < h.token_count; i++) {
            x->entries[x->count++] = (struct entry){.token = h.tokens[i], .row = (uint32_t)row};
        }
    }
    return true;
}

const struct sql_match_index *sql_match_index_build(struct sql_arena *a, struct sql_operator *op,
                                                    struct sql_match_source source)
{
    struct sql_arena own = {.context = a->context};
    struct sql_match_index x = {.branches = source.branches};
    size_t expected = source.rows->count * source.branches.count;
    bool is_whole = expected > 0 && reserve(&x, &own, expected);
    for (size_t first = 0; is_whole && first < source.rows->count; first += SQL_LIMIT_BATCH_ROWS) {
        is_whole = add_batch(&x, &own, op, source, first);
    }
    if (!is_whole || x.count + source.rows->count < source.count_min) {
        sql_arena_deinit(&own);
        return NULL;
    }
    sql_arena_adopt(a, &own);
    size_t size = (x.count + 1) * sizeof *x.buckets;
    x.buckets = memset(sql_take(a, size), 0xff, size);
    for (size_t i = x.count; i-- > 0;) {
        uint32_t *bucket = bucket_of(&x, x.entries[i].token);
        sql_charge(1);
        x.entries[i].next = *bucket;
        *bucket = (uint32_t)i;
    }
    return memcpy(sql_take(a, sizeof x), &x, sizeof x);
}

/* --- searching --- */

struct sql_match_search *sql_match_search_batch(const struct sql_match_index *x,
                                                struct sql_operator *op, size_t count)
{
    struct sql_match_search *s = sql_new(&op->scratch, 1, sizeof *s);
    s->index = x;
    return hash_batch(&s->batch, x->branches, SQL_SIDE_PROBE, op, count) ? s : NULL;
}

/* Returns the first entry with the token in the chain from 'at' on, or SQL_NO_ROW. */
static uint32_t find_entry(const struct sql_match_index *x, uint32_t at, uint64_t token)
{
    size_t steps = 1;
    for (; at != SQL_NO_ROW && x->entries[at].token != token; steps++) {
        at = x->entries[at].next;
    }
    sql_charge(steps);
    return at;
}

static void sift_down(struct sql_match_search *s, size_t at)
{
    uint64_t moved = s->heap[at];
    for (size_t child = (2 * at) + 1; child < s->heap_count; child = (2 * at) + 1) {
        child += child + 1 < s->heap_count && s->heap[child + 1] < s->heap[child] ? 1 : 0;
        if (moved <= s->heap[child]) {
            break;
        }
        s->heap[at] = s->heap[child];
        at = child;
    }
    s->heap[at] = moved;
}

uint32_t sql_match_first(struct sql_match_search *s, size_t row, uint32_t key)
{
    list_tokens(&s->batch, row, key);
    s->heap = s->batch.tokens;
    s->heap_count = 0;
    for (size_t i = 0; i < s->batch.token_count; i++) {
        uint64_t token = s->batch.tokens[i];
        uint32_t at = find_entry(s->index, *bucket_of(s->index, token), token);
        if (at != SQL_NO_ROW) {
            s->heap[s->heap_count++] = at;
        }
    }
    for (size_t i = s->heap_count / 2; i-- > 0;) {
        sift_down(s, i);
    }
    return sql_match_next(s);
}

uint32_t sql_match_next(struct sql_match_search *s)
{
    const struct entry *entries = s->index->entries;
    uint32_t row = s->heap_count > 0 ? entries[s->heap[0]].row : SQL_NO_ROW;
    while (s->heap_count > 0 && entries[s->heap[0]].row == row) {
        const struct entry *e = &entries[s->heap[0]];
        uint32_t next = find_entry(s->index, e->next, e->token);
        s->heap[0] = next != SQL_NO_ROW ? next : s->heap[--s->heap_count];
        sift_down(s, 0);
    }
    return row;
}
