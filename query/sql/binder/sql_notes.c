/* SPDX-License-Identifier: Apache-2.0 */
/* Records the binder's results for each syntax node, in a hash table that is keyed by address. */
#include "sql/binder/sql_notes.h"

#include "base/hash.h"

enum { FIRST_CAPACITY = 64 };

struct sql_note_slot {
    const void *key; /* NULL: the slot is free */
    struct sql_note *note;
};

/* The slot of the key, or the free one where it belongs. */
static struct sql_note_slot *find_slot(const struct sql_notes *notes, const void *key)
{
    uintptr_t address = (uintptr_t)key;
    size_t i = hash64(bytes_of(&address, sizeof address)) % notes->capacity;
    while (notes->slots[i].key != NULL && notes->slots[i].key != key) {
        i = (i + 1) % notes->capacity;
    }
    return &notes->slots[i];
}

static void grow(struct sql_notes *notes)
{
    struct sql_notes old = *notes;
    size_t capacity = old.capacity > 0 ? 2 * old.capacity : FIRST_CAPACITY;
    notes->slots = sql_new(notes->arena, capacity, sizeof *notes->slots);
    notes->capacity = capacity;
    for (size_t i = 0; i < old.capacity; i++) {
        if (old.slots[i].key != NULL) {
            *find_slot(notes, old.slots[i].key) = old.slots[i];
        }
    }
}

static struct sql_note_slot *take_slot(struct sql_notes *notes, const void *key)
{
    if (2 * notes->count >= notes->capacity) {
        grow(notes);
    }
    struct sql_note_slot *slot = find_slot(notes, key);
    notes->count += slot->key == NULL ? 1 : 0;
    slot->key = key;
    return slot;
}

struct sql_note *sql_note_of(struct sql_notes *notes, const void *part)
{
    struct sql_note_slot *slot = take_slot(notes, part);
    if (slot->note == NULL) {
        slot->note = sql_new(notes->arena, 1, sizeof *slot->note);
    }
    return slot->note;
}

struct sql_expr *sql_note_value(struct sql_notes *notes, const struct sql_node *node,
                                const struct sql_expr *value)
{
    struct sql_expr *copy = memcpy(sql_take(notes->arena, sizeof *copy), value, sizeof *copy);
    struct sql_note *note = sql_note_of(notes, node);
    note->value = copy;
    take_slot(notes, copy)->note = note;
    return copy;
}

void sql_note_conversion(struct sql_notes *notes, const struct sql_expr *value,
                         const struct sql_expr *converted, enum sql_cast_level level)
{
    struct sql_note *note = sql_note_of(notes, value);
    note->has_several_types |= note->converted != NULL && note->converted->type != converted->type;
    note->converted = converted;
    note->is_implicit = level != SQL_CAST_EXPLICIT;
}

static void refer(struct sql_notes *notes, struct sql_name *name, struct sql_reference reference)
{
    reference.type = name->value->type;
    name->reference =
        memcpy(sql_take(notes->arena, sizeof reference), &reference, sizeof reference);
}

void sql_note_item(struct sql_binder *b, const struct sql_from *from, struct sql_list names)
{
    struct sql_note *note = sql_note_of(b->notes, from);
    note->names = names;
    for (uint32_t i = 0; i < names.count; i++) {
        struct sql_name *n = names.items[i];
        const char *column =
            note->relation.stored != NULL ? sql_info(b->program, n->value)->name : n->name;
        refer(b->notes, n, (struct sql_reference){.from = from, .column = column});
    }
}

void sql_note_merged(struct sql_notes *notes, const struct sql_from *join, struct sql_name *merged,
                     const struct sql_name *left, const struct sql_name *right)
{
    refer(notes, merged,
          (struct sql_reference){
              .from = join, .column = merged->name, .sides = {left->reference, right->reference}});
    sql_list_add(notes->arena, &sql_note_of(notes, join)->names, merged);
}
