/* SPDX-License-Identifier: Apache-2.0 */
/* Divides rows among spills by the hash of their keys. */
#include "sql/executor/spill/sql_spill.h"

void sql_partitions_init(struct sql_partitions *p, struct sql_operator *op,
                         const enum sql_type *types, size_t width, size_t key_count, unsigned depth)
{
    enum sql_type *copy = sql_resize(op->run->context, NULL, width * sizeof *copy);
    for (size_t i = 0; i < width; i++) {
        copy[i] = types[i];
    }
    *p = (struct sql_partitions){
        .op = op, .types = copy, .width = width, .key_count = key_count, .depth = depth};
}

void sql_partitions_deinit(struct sql_partitions *p)
{
    if (p->op == NULL) {
        return;
    }
    for (size_t i = 0; i < SQL_SPILL_PARTITIONS; i++) {
        sql_spill_close(p->parts[i]);
    }
    sql_free(p->op->run->context, p->types);
    *p = (struct sql_partitions){0};
}

/* Mixes a hash. The multiplier differs from those of the hash tables, so that a row's slot does not
 * correlate with its partition. */
static uint64_t stir(uint64_t word)
{
    word = (word ^ word >> 31) * 0xd6e8feb86659fd93U;
    return word ^ word >> 32;
}

static void hash_rows(const struct sql_partitions *p, const struct sql_vector *vectors,
                      struct sql_selection s, uint64_t *hashes)
{
    for (size_t i = 0; i < s.count; i++) {
        hashes[i] = stir(p->depth + 1U);
    }
    for (size_t k = 0; k < p->key_count; k++) {
        struct sql_datum previous = {.null = true};
        uint64_t hash = 0;
        for (size_t i = 0; i < s.count; i++) {
            struct sql_datum key = sql_datum_at(vectors[k], s.rows[i]);
            if (key.null) {
                hash = 0;
            } else if (previous.null || key.value.integer != previous.value.integer) {
                hash = sql_hash(p->types[k], key.value);
            }
            previous = key;
            hashes[i] = stir(hashes[i] + hash);
        }
    }
}

static void choose_parts(const struct sql_partitions *p, const struct sql_vector *vectors,
                         struct sql_selection s, uint8_t *restrict parts)
{
    if (p->range_bits > 0) {
        for (size_t i = 0; i < s.count; i++) {
            struct sql_datum key = sql_datum_at(vectors[0], s.rows[i]);
            uint64_t range = key.null ? 0 : (uint64_t)key.value.integer >> p->range_bits;
            parts[i] = (uint8_t)(range % SQL_SPILL_PARTITIONS);
        }
        return;
    }
    uint64_t hashes[SQL_LIMIT_BATCH_ROWS];
    hash_rows(p, vectors, s, hashes);
    for (size_t i = 0; i < s.count; i++) {
        parts[i] = (uint8_t)(stir(hashes[i]) % SQL_SPILL_PARTITIONS);
    }
}

static struct sql_spill *open_part(struct sql_partitions *p, size_t part)
{
    if (p->parts[part] == NULL) {
        p->parts[part] = sql_spill_open(p->op, p->types, p->width);
    }
    return p->parts[part];
}

static void write_batch(struct sql_partitions *p, const struct sql_vector *vectors,
                        struct sql_selection s)
{
    uint8_t parts[SQL_LIMIT_BATCH_ROWS] = {0};
    choose_parts(p, vectors, s, parts);
    if (memcmp(parts, parts + 1, s.count - 1) == 0) {
        sql_spill_write(open_part(p, parts[0]), vectors, s.rows, s.count);
        return;
    }
    uint32_t rows[SQL_SPILL_PARTITIONS][SQL_LIMIT_BATCH_ROWS];
    size_t counts[SQL_SPILL_PARTITIONS] = {0};
    for (size_t i = 0; i < s.count; i++) {
        rows[parts[i]][counts[parts[i]]++] = s.rows[i];
    }
    for (size_t part = 0; part < SQL_SPILL_PARTITIONS; part++) {
        if (counts[part] > 0) {
            sql_spill_write(open_part(p, part), vectors, rows[part], counts[part]);
        }
    }
}

void sql_partitions_write(struct sql_partitions *p, const struct sql_vector *vectors,
                          const uint32_t *selection, size_t count)
{
    uint32_t sequence[SQL_LIMIT_BATCH_ROWS];
    for (size_t done = 0; done < count && !sql_failed(p->op->run->context);) {
        size_t step = sql_batch_size(count - done);
        for (size_t i = 0; selection == NULL && i < step; i++) {
            sequence[i] = (uint32_t)(done + i);
        }
        write_batch(p, vectors,
                    (struct sql_selection){selection != NULL ? selection + done : sequence, step});
        done += step;
    }
}

void sql_partitions_write_rows(struct sql_partitions *p, const struct sql_rows *rows)
{
    struct sql_vector *vectors = sql_resize(p->op->run->context, NULL, p->width * sizeof *vectors);
    for (size_t k = 0; k < p->width; k++) {
        vectors[k] = sql_rows_vector(rows, k, 0);
    }
    sql_partitions_write(p, vectors, NULL, rows->count);
    sql_free(p->op->run->context, vectors);
}

void sql_partitions_finish(struct sql_partitions *p)
{
    for (size_t i = 0; i < SQL_SPILL_PARTITIONS; i++) {
        if (p->parts[i] != NULL) {
            sql_spill_finish(p->parts[i]);
        }
    }
}

struct sql_spill *sql_partitions_take(struct sql_partitions *p, size_t index)
{
    struct sql_spill *part = p->parts[index];
    p->parts[index] = NULL;
    return part;
}
