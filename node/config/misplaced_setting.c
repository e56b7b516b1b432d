/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the names of flags, keys and variables with those of the cluster settings. */
#include "node/config/misplaced_setting.h"

#include <ctype.h>
#include <string.h>

#include "node/config/config_option.h"
#include "tsdb/settings/parameter.h"

static int fold(uint8_t letter)
{
    return letter == '.' || letter == '-' ? '_' : tolower(letter);
}

static bool spells(struct bytes given, const char *name)
{
    bool is_same = given.size == strlen(name);
    for (size_t i = 0; is_same && i < given.size; i++) {
        is_same = fold(given.data[i]) == fold((uint8_t)name[i]);
    }
    return is_same;
}

enum err_code misplaced_setting_refuse(struct bytes name, struct err *e)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    for (size_t i = 0; i < count; i++) {
        if (spells(name, options[i].name)) {
            return ERR_OK;
        }
    }
    struct parameter p;
    for (size_t i = 0; parameter_at(i, &p); i++) {
        if (spells(name, p.name)) {
            return err_set(e, ERR_INVALID,
                           "this is a cluster setting and not a node option; run SET CLUSTER "
                           "SETTING %s = ... in SQL",
                           p.setting->name);
        }
    }
    return ERR_OK;
}
