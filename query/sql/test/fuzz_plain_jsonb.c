/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as JSON. What the one-pass reader accepts, the general one must accept with the same
 * result. */
#include "base/check.h"
#include "base/utf8.h"
#include "sql/types/plain_jsonb.h"
#include "sql/types/sql_jsonb.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t normal[PLAIN_JSONB_SIZE_MAX];
    const struct bytes text = bytes_of(data, size);
    size_t normal_size = plain_jsonb_normalize(text, normal);
    if (normal_size == 0 || !utf8_is_valid(text)) {
        return 0;
    }
    const struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena arena = {.context = &c};
    union sql_value value;
    bool is_valid = sql_jsonb_input(&arena, text, &value);
    CHECK(is_valid);
    CHECK(bytes_equal(*value.text, bytes_of(normal, normal_size)));
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    return 0;
}
