/* SPDX-License-Identifier: Apache-2.0 */
/* Converts stored or parsed rows back into a write request, which lists each series once. */
#include "tsdb/transaction/request_builder.h"

#include "base/index_map.h"
#include "base/mem.h"
#include "proto/write_builder.h"
#include "tsdb/store/memtable.h"

struct keyed_series {
    struct bytes key;
    size_t place;
};

struct request_builder {
    const struct table *table;
    struct write_builder rows; /* has the same columns as the table */
    struct index_map by_key;   /* maps a series key to its struct keyed_series */
    struct arena arena;
};

struct request_builder *request_builder_open(const struct table *table)
{
    struct request_builder *b = mem_zalloc(sizeof *b);
    b->table = table;
    write_builder_init(&b->rows, table->column_count);
    write_builder_set_table(&b->rows, bytes_str(table->database), bytes_str(table->name),
                            table->id);
    for (size_t i = 0; i < table->tag_count; i++) {
        write_builder_add_tag(&b->rows, bytes_str(table->tags[i].name));
    }
    for (size_t i = 0; i < table->column_count; i++) {
        (void)write_builder_add_column(&b->rows, bytes_str(table->columns[i].name),
                                       table->columns[i].type);
    }
    return b;
}

void request_builder_close(struct request_builder *b)
{
    if (b == NULL) {
        return;
    }
    write_builder_deinit(&b->rows);
    index_map_deinit(&b->by_key);
    arena_deinit(&b->arena);
    mem_free(b);
}

/* --- series --- */

static size_t add_series(struct request_builder *b, struct bytes tags)
{
    struct buf text = {0};
    for (size_t i = 0; i < b->table->tag_count; i++) {
        const struct tag *tag = &b->table->tags[i];
        struct bytes stored;
        buf_reset(&text);
        if (tags_find(tags, tag->id, &stored) && value_print_tag(tag->type, stored, &text)) {
            write_builder_put_tag(&b->rows, buf_bytes(&text));
        } else {
            write_builder_put_null_tag(&b->rows);
        }
    }
    buf_deinit(&text);
    return write_builder_add_series(&b->rows);
}

static bool has_key(const void *item, const void *key)
{
    return bytes_equal(((const struct keyed_series *)item)->key, *(const struct bytes *)key);
}

/* Returns the position of the series in the request, adding it if it is new. The first mention sets
 * the non-key tags, as it does across separate writes. */
static size_t place_of(struct request_builder *b, const struct write_series *s)
{
    struct keyed_series *found = index_map_find(&b->by_key, s->hash, has_key, &s->key);
    if (found == NULL) {
        found = arena_take(&b->arena, sizeof *found);
        *found = (struct keyed_series){arena_copy(&b->arena, s->key), add_series(b, s->tags)};
        index_map_put(&b->by_key, s->hash, found);
    }
    return found->place;
}

void request_builder_add_row(struct request_builder *b, const struct write_series *series)
{
    write_builder_add_row(&b->rows, place_of(b, series));
}

/* --- columns --- */

static void put_value(struct request_builder *b, size_t place, bool null, uint64_t word,
                      struct bytes string)
{
    struct built_column *c = &b->rows.columns[place];
    if (null) {
        write_builder_put_null(&b->rows, c);
    } else if (value_is_long(c->type)) {
        write_builder_put_long(&b->rows, c, string);
    } else {
        write_builder_put_word(&b->rows, c, word);
    }
}

void request_builder_fill(struct request_builder *b, size_t place)
{
    while (b->rows.columns[place].count < b->rows.row_count &&
           b->rows.values_size <= LIMIT_MESSAGE_SIZE_MAX) {
        put_value(b, place, true, 0, (struct bytes){0});
    }
}

void request_builder_put_written(struct request_builder *b, const struct write_column *from,
                                 size_t row)
{
    bool null = write_column_is_null(from, row);
    struct bytes string = {0};
    uint64_t word = 0;
    if (!null && value_is_long(from->type)) {
        string = from->strings[row];
    } else if (!null) {
        word = from->type == VALUE_BOOL ? from->values.data[row]
                                        : bytes_get_u64(from->values.data + 8 * row);
    }
    put_value(b, from->place, null, word, string);
}

void request_builder_put_stored(struct request_builder *b, const struct rows *rows, size_t column,
                                size_t row)
{
    const struct rows_column *c = &rows->columns[column];
    bool null = c->nulls[row] != 0;
    put_value(b, c->place, null, null ? 0 : c->words[row],
              !null && value_is_long(c->type) ? rows_string(rows, c->words[row])
                                              : (struct bytes){0});
}

/* --- the request --- */

size_t request_builder_row_count(const struct request_builder *b)
{
    return b->rows.row_count;
}

size_t request_builder_size(const struct request_builder *b)
{
    return write_builder_size(&b->rows);
}

uint64_t request_builder_memory(const struct request_builder *b)
{
    return memtable_write_size(b->table->column_count, b->by_key.count, b->rows.row_count);
}

void request_builder_encode(struct request_builder *b, struct buf *out)
{
    for (size_t place = 0; place < b->table->column_count; place++) {
        if (b->rows.columns[place].count > 0) {
            request_builder_fill(b, place);
        }
    }
    write_builder_encode(&b->rows, out);
}
