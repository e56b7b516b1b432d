/* SPDX-License-Identifier: Apache-2.0 */
/* Splits lists of field names, looks names up, and formats them for error messages. */
#include "csv/csv_name.h"

#include "base/suggestion.h"
#include "base/text/ascii.h"
#include "base/utf8.h"

enum { LISTED_MAX = 6 };

bool csv_name_next(const char **list, struct bytes *item)
{
    if (*list == NULL || **list == '\0') {
        return false;
    }
    const char *start = *list + strspn(*list, " ");
    size_t size = strcspn(start, ",");
    *list = start + size + (start[size] == ',' ? 1 : 0);
    while (size > 0 && start[size - 1] == ' ') {
        size--;
    }
    *item = bytes_of(start, size);
    return true;
}

bool csv_name_is_in(const char *list, struct bytes name)
{
    struct bytes item;
    while (csv_name_next(&list, &item)) {
        if (item.size > 0 && ascii_equal(item, name)) {
            return true;
        }
    }
    return false;
}

size_t csv_name_find(char *const *names, size_t count, struct bytes name, bool exact)
{
    size_t found = CSV_NO_FIELD;
    size_t similar = 0;
    for (size_t i = 0; i < count && name.size > 0; i++) {
        struct bytes other = bytes_str(names[i]);
        if (ascii_equal(other, name)) {
            if (bytes_equal(other, name)) {
                return i;
            }
            found = i;
            similar++;
        }
    }
    return similar == 1 && !exact ? found : CSV_NO_FIELD;
}

enum err_code csv_name_unknown(char *const *names, size_t count, const char *flag,
                               struct bytes name, struct err *e)
{
    struct csv_shown word = csv_name_shown(name);
    const char *near = suggestion_find(word.text, (const char *const *)names, count);
    struct buf text = {0};
    if (near != NULL && near[0] != '\0') {
        buf_printf(&text, "did you mean '%s'?", csv_name_shown(bytes_str(near)).text);
    } else {
        buf_printf(&text, "its fields are");
        for (size_t i = 0; i < count && i < LISTED_MAX; i++) {
            buf_printf(&text, "%s '%s'", i > 0 ? "," : "",
                       csv_name_shown(bytes_str(names[i])).text);
        }
        buf_printf(&text, "%s (if that is wrong, use --separator or --header-line)",
                   count > LISTED_MAX ? ", ..." : "");
    }
    (void)err_set(e, ERR_INVALID, "%s: the file has no field '%s'; %.*s", flag, word.text,
                  (int)text.size, (const char *)text.data);
    buf_deinit(&text);
    return ERR_INVALID;
}

struct csv_shown csv_name_shown(struct bytes text)
{
    struct csv_shown shown = {""};
    for (size_t at = 0; at < text.size;) {
        size_t size = utf8_size(bytes_of(text.data + at, text.size - at));
        if (at + (size == 0 ? 1 : size) > CSV_SHOWN_SIZE_MAX) {
            memcpy(shown.text + at, "...", sizeof "...");
            break;
        }
        if (size == 0 || text.data[at] < ' ' || text.data[at] == 0x7f) {
            shown.text[at++] = '?';
        } else {
            memcpy(shown.text + at, text.data + at, size);
            at += size;
        }
    }
    return shown;
}
