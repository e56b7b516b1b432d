/* SPDX-License-Identifier: Apache-2.0 */
/* The input is the body of a KEEP_HISTORY, and the definition of a level followed by a run of its
 * buckets. */
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/rollup_words.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct catalog *empty = catalog_new();
    struct catalog *c = NULL;
    struct catalog *changed = NULL;
    enum err_code code = catalog_create_database(empty, bytes_str("\n\001d"), &c, NULL);
    CHECK(code == ERR_OK);
    code = history_change_database(c, bytes_of(data, size), &changed, NULL);
    CHECK((code == ERR_OK) == (changed != NULL));
    catalog_unref(changed);
    catalog_unref(c);
    catalog_unref(empty);

    struct rollup_definition d = {0};
    struct cursor in = cursor_of(bytes_of(data, size));
    rollup_definition_decode(&in, &d);
    if (!in.bad) {
        CHECK(rollup_word_count(&d) <= ROLLUP_WORDS_MAX);
        (void)rollup_run_is_valid(&d, cursor_take(&in, in.size));
    }
    mem_free(d.measures);
    return 0;
}
