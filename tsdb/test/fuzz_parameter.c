/* SPDX-License-Identifier: Apache-2.0 */
/* Translates any text as the value of every parameter. */
#include "base/check.h"
#include "tsdb/settings/parameter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf text = {0};
    buf_put(&text, data, size);
    buf_put_u8(&text, 0);
    struct parameter p;
    for (size_t i = 0; parameter_at(i, &p); i++) {
        char room[PARAMETER_NUMBER_SIZE];
        char canonical[SETTING_VALUE_SIZE];
        char again[SETTING_VALUE_SIZE];
        int64_t number = 0;
        const char *own = parameter_translate(&p, (const char *)text.data, false, room);
        if (own != NULL &&
            settings_parse(p.setting, bytes_str(own), canonical, &number, NULL) == ERR_OK) {
            enum err_code code =
                settings_parse(p.setting, bytes_str(canonical), again, &number, NULL);
            CHECK(code == ERR_OK);
            CHECK(strcmp(canonical, again) == 0);
        }
    }
    buf_deinit(&text);
    return 0;
}
