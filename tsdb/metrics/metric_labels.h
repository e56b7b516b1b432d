/* SPDX-License-Identifier: Apache-2.0 */
/* The labels of a Prometheus series, and the four tags that store them.
 *
 *   up{job="node", instance="a:9100", zone="b", env="prod"}
 *
 *   __name__ = up    job = node    instance = a:9100    labels = {"env":"prod","zone":"b"}
 *
 * The tag 'labels' is compact JSON, sorted by the bytes of the names, and {} without other labels.
 * A label with an empty value does not exist. Its tag is null, and an empty tag means the same. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_LABELS_H
#define TIDEMARK_TSDB_METRICS_METRIC_LABELS_H

#include "base/bytes.h"
#include "base/mem.h"

enum metric_tag {
    METRIC_TAG_NAME,
    METRIC_TAG_JOB,
    METRIC_TAG_INSTANCE,
    METRIC_TAG_LABELS,
    METRIC_TAG_COUNT
};

const char *metric_tag_name(enum metric_tag tag);
/* The tag that holds the label of this name. */
static inline enum metric_tag metric_tag_of(struct bytes name)
{
    if (name.size == 3) {
        return memcmp(name.data, "job", 3) == 0 ? METRIC_TAG_JOB : METRIC_TAG_LABELS;
    }
    if (name.size != 8) {
        return METRIC_TAG_LABELS;
    }
    if (memcmp(name.data, "__name__", 8) == 0) {
        return METRIC_TAG_NAME;
    }
    return memcmp(name.data, "instance", 8) == 0 ? METRIC_TAG_INSTANCE : METRIC_TAG_LABELS;
}

/* Returns whether the text is ASCII that needs no JSON escapes, as nearly all labels are. */
static inline bool metric_text_is_plain(struct bytes text)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    uint64_t marks = 0; /* the top bit of some byte is set if a byte is not plain */
    for (size_t i = 0; i < text.size; i += 8) {
        uint64_t word = 'a' * each;
        if (text.size >= 8) {
            memcpy(&word, text.data + (text.size - i >= 8 ? i : text.size - 8), sizeof word);
        } else if (text.size >= 4) {
            word =
                (uint64_t)bytes_get_u32(text.data) << 32 | bytes_get_u32(text.data + text.size - 4);
        } else {
            word = ((word << 8 | text.data[0]) << 8 | text.data[text.size / 2]) << 8 |
                   text.data[text.size - 1];
        }
        marks |= word | (word + each) | (word - (' ' * each)) | ((word ^ ('"' * each)) - each) |
                 ((word ^ ('\\' * each)) - each);
    }
    return (marks & 0x80 * each) == 0;
}

/* Appends 'text' as a JSON string, followed by the byte 'after'. */
void metric_text_put_json(struct buf *out, struct bytes text, uint8_t after);

/* Compares label names bytewise. The first bytes usually decide. */
static inline bool metric_name_is_before(struct bytes a, struct bytes b)
{
    for (size_t i = 0; i < a.size && i < b.size; i++) {
        if (a.data[i] != b.data[i]) {
            return a.data[i] < b.data[i];
        }
    }
    return a.size < b.size;
}

struct metric_label {
    struct bytes name;
    struct bytes value;
};

/* Starts as {0}, and can be used for one series after another. */
struct metric_labels {
    struct metric_label *items;
    size_t count;
    size_t capacity;
    /* Holds the strings that metric_labels_to_tags() and metric_labels_from_tags() produce. */
    struct buf text;
};

void metric_labels_deinit(struct metric_labels *l);
/* Borrows both texts. Ignores a label with an empty value. */
static inline void metric_labels_add(struct metric_labels *l, struct bytes name, struct bytes value)
{
    if (value.size == 0) {
        return;
    }
    if (l->count == l->capacity) {
        l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    }
    l->items[l->count++] = (struct metric_label){name, value};
}

/* Sorts by name. ERR_INVALID: a name occurs twice. */
MUST_CHECK enum err_code metric_labels_sort(struct metric_labels *l, struct err *e);
/* Returns the value of a label, or empty bytes if it does not exist. */
struct bytes metric_labels_get(const struct metric_labels *l, struct bytes name);

/* Converts sorted labels to the four tags, which borrow from 'l'. An empty tag is to be stored as
 * null. 'l' must not come from metric_labels_from_tags(). */
void metric_labels_to_tags(struct metric_labels *l, struct bytes tags[METRIC_TAG_COUNT]);
/* Replaces the labels, which are then sorted and borrow from the tags. ERR_INVALID: the tag
 * 'labels' is not a JSON object of strings, or a name occurs twice. Only SQL can write such a
 * row. */
MUST_CHECK enum err_code metric_labels_from_tags(struct metric_labels *l,
                                                 const struct bytes tags[METRIC_TAG_COUNT],
                                                 struct err *e);

#endif
