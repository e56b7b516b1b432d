/* SPDX-License-Identifier: Apache-2.0 */
/* Stores deep copies of the CSV records that format detection examines. */
#include "csv/csv_sample.h"

#include "base/mem.h"

void csv_sample_add(struct csv_sample *s, const struct csv_record *record)
{
    s->records = mem_grow(s->records, &s->capacity, s->count + 1, sizeof *s->records);
    s->records[s->count++] = csv_sample_copy(record);
}

void csv_sample_filter(struct csv_sample *s,
                       bool (*keeps)(const struct csv_record *record, void *context), void *context)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++) {
        if (keeps(&s->records[i], context)) {
            s->records[kept++] = s->records[i];
        } else {
            csv_sample_free(&s->records[i]);
        }
    }
    s->count = kept;
}

void csv_sample_deinit(struct csv_sample *s)
{
    for (size_t i = 0; i < s->count; i++) {
        csv_sample_free(&s->records[i]);
    }
    mem_free(s->records);
    *s = (struct csv_sample){0};
}

/* One allocation holds the fields, then their text. */
struct csv_record csv_sample_copy(const struct csv_record *record)
{
    size_t size = record->count * sizeof *record->fields;
    for (size_t i = 0; i < record->count; i++) {
        size += record->fields[i].text.size;
    }
    struct csv_field *fields = mem_alloc(size + 1);
    uint8_t *text = (uint8_t *)(fields + record->count);
    for (size_t i = 0; i < record->count; i++) {
        struct bytes from = record->fields[i].text;
        if (from.size > 0) {
            memcpy(text, from.data, from.size);
        }
        fields[i] = (struct csv_field){bytes_of(text, from.size), record->fields[i].quoted, false};
        text += from.size;
    }
    return (struct csv_record){record->line, fields, record->count};
}

void csv_sample_free(struct csv_record *copy)
{
    mem_free((void *)(uintptr_t)copy->fields);
    *copy = (struct csv_record){0};
}
