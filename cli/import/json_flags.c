/* SPDX-License-Identifier: Apache-2.0 */
/* Turns flags into the options of WriteJson. */
#include "cli/import/json_flags.h"

#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

struct json_flags json_flags_read(const struct flag_set *flags)
{
    static const struct {
        const char *name;
        bool is_switch;
    } all[JSON_OPTION_COUNT] = {
        [JSON_OPTION_MISSING] = {"missing", false},
        [JSON_OPTION_SKIP] = {"skip", false},
        [JSON_OPTION_CLOCK_CHANGE] = {"clock-change", false},
        [JSON_OPTION_ROUND_TIME] = {"round-time", true},
        [JSON_OPTION_KEEP_GOOD_FIELDS] = {"keep-good-fields", true},
    };
    struct json_flags f = {0};
    for (size_t i = 0; i < JSON_OPTION_COUNT; i++) {
        if (!all[i].is_switch) {
            f.values[i] = flag_text(flags, all[i].name);
        } else if (flag_switch(flags, all[i].name)) {
            f.values[i] = "true";
        }
        if (f.values[i] != NULL && flag_is_set(flags, all[i].name)) {
            f.given = all[i].name;
        }
    }
    /* Do not send the default "refuse", because the node applies an explicit "refuse" to more
     * columns. */
    const char **rule = &f.values[JSON_OPTION_CLOCK_CHANGE];
    if (*rule != NULL && strcmp(*rule, "refuse") == 0 && !flag_is_set(flags, "clock-change")) {
        *rule = NULL;
    }
    return f;
}

void json_flags_put(const struct json_flags *f, struct buf *request)
{
    for (enum json_option i = 0; i < JSON_OPTION_COUNT; i++) {
        if (f->values[i] != NULL) {
            size_t mark = wire_begin(request, PB_WRITE_JSON_REQUEST_OPTIONS);
            wire_put_str(request, PB_JSON_OPTION_NAME, json_option_name(i));
            wire_put_str(request, PB_JSON_OPTION_VALUE, f->values[i]);
            wire_end(request, mark);
        }
    }
}
