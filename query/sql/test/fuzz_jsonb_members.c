/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes give members inside of them. A normal form gives those that the JSON reader finds. */
#include "base/check.h"
#include "base/utf8.h"
#include "sql/types/jsonb_members.h"
#include "sql/types/sql_jsonb.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void compare_members(struct bytes value)
{
    struct json_members quick = {.text = value};
    for (struct json_members m = quick; json_reader_next(&m);) {
        bool has_next = sql_jsonb_next(&quick);
        CHECK(has_next);
        CHECK(bytes_equal(quick.key, m.key));
        CHECK(bytes_equal(quick.value, m.value));
        compare_members(m.value);
    }
    bool has_more = sql_jsonb_next(&quick);
    CHECK(!has_more);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes text = bytes_of(data, size);
    for (struct json_members m = {.text = text}; sql_jsonb_next(&m);) {
        CHECK(m.value.size > 0);
        CHECK(m.value.data + m.value.size <= data + size);
    }
    const struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    union sql_value value;
    if (utf8_is_valid(text) && sql_jsonb_input(&a, text, &value)) {
        compare_members(*value.text);
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    return 0;
}
