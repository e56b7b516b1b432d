/* SPDX-License-Identifier: Apache-2.0 */
/* Compares line_take_usual() with line_step(), for a test and a fuzz target. */
#ifndef TIDEMARK_PROTO_TEST_USUAL_FIELDS_H
#define TIDEMARK_PROTO_TEST_USUAL_FIELDS_H

#include "base/check.h"
#include "proto/influx/line_protocol.h"

enum { USUAL_COUNT = 4 };

static inline struct line_usual usual_field(size_t i)
{
    static const char *const names[USUAL_COUNT] = {"a", "eight_ch", "usage", "more_than_16_bytes"};
    return (struct line_usual){bytes_str(names[i]), i % 2 == 0 ? LINE_FLOAT : LINE_INTEGER};
}

/* Returns whether the line's fields are the usual ones. */
static inline bool check_usual_fields(const struct line_reader *before)
{
    struct line_usual usual[USUAL_COUNT];
    uint64_t words[USUAL_COUNT];
    uint32_t places[USUAL_COUNT];
    for (size_t i = 0; i < USUAL_COUNT; i++) {
        usual[i] = usual_field(i);
    }
    struct line_reader quick = *before;
    struct line_reader slow = *before;
    size_t count = line_take_usual(&quick, usual, USUAL_COUNT, words, places);
    for (size_t i = 0; i < count; i++) {
        struct line_field f = {.type = LINE_BOOL};
        enum line_step step = line_step(&slow, &f);
        CHECK(step == LINE_FIELD);
        CHECK(bytes_equal(f.name, usual[places[i]].name));
        CHECK(f.type == usual[places[i]].type);
        CHECK(f.word == words[i]);
    }
    CHECK(quick.at == slow.at);
    CHECK(quick.in_time == slow.in_time);
    return count > 0;
}

#endif
