/* SPDX-License-Identifier: Apache-2.0 */
/* The wordings of released refusals. Checkpoints store them, so they cannot change. */
#include "tsdb/core/refusal_text.h"

#include <string.h>

enum err_cause refusal_text_cause(enum err_code code, const char *text)
{
    if (code == ERR_RANGE && strstr(text, "quota exceeded: database ") != NULL) {
        return ERR_CAUSE_QUOTA;
    }
    if (code != ERR_FULL) {
        return ERR_CAUSE_NONE;
    }
    const char *start = strstr(text, "cannot add series: ");
    if (start != NULL) {
        /* Names follow the semicolon, and may contain any words. */
        const char *own = strstr(start, " for each table");
        return own != NULL && own < start + strcspn(start, ";") ? ERR_CAUSE_TABLE_SERIES
                                                                : ERR_CAUSE_ALL_SERIES;
    }
    return strstr(text, "; SHOW QUOTAS tells an admin") != NULL ? ERR_CAUSE_CATALOG_SIZE
                                                                : ERR_CAUSE_NONE;
}
