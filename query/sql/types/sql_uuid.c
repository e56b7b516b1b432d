/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints the text form of a uuid. */
#include "sql/types/sql_uuid.h"

#include "base/text/quote.h"

bool sql_uuid_parse(struct bytes text, uint8_t uuid[SQL_UUID_SIZE])
{
    if (text.size >= 2 && text.data[0] == '{' && text.data[text.size - 1] == '}') {
        text = bytes_of(text.data + 1, text.size - 2);
    }
    struct cursor in = cursor_of(text);
    for (size_t i = 0; i < SQL_UUID_SIZE; i++) {
        if (i > 0 && i % 2 == 0 && in.size > 0 && in.data[0] == '-') {
            (void)cursor_u8(&in);
        }
        int high = bytes_hex_digit(cursor_u8(&in));
        int low = bytes_hex_digit(cursor_u8(&in));
        if (high < 0 || low < 0) {
            return false;
        }
        uuid[i] = (uint8_t)((high * 16) + low);
    }
    return cursor_done(&in);
}

void sql_uuid_print(const uint8_t uuid[SQL_UUID_SIZE], struct buf *out)
{
    static const uint8_t starts[] = {0, 4, 6, 8, 10, SQL_UUID_SIZE};
    for (size_t i = 0; i + 1 < sizeof starts; i++) {
        quote_put_hex(out, i > 0 ? "-" : "",
                      bytes_of(uuid + starts[i], (size_t)(starts[i + 1] - starts[i])));
    }
}
