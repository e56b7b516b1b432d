/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the body of the ARCHIVE log command. */
#include "proto/archive_event.h"

#include <stdlib.h>

#include "base/utf8.h"
#include "proto/command.h"

void archive_event_put(struct buf *body, const struct archive_event *event)
{
    buf_put_u8(body, (uint8_t)event->kind);
    buf_put_varint(body, event->number);
    buf_put_blob(body, event->text);
    if (event->lost_place_id != 0) {
        buf_put_u64(body, event->lost_place_id);
    }
}

static bool is_text(struct bytes text)
{
    return text.size == 0 || (text.size < ARCHIVE_TEXT_SIZE && utf8_is_valid(text) &&
                              memchr(text.data, 0, text.size) == NULL);
}

enum err_code archive_event_read(struct bytes body, struct archive_event *out, struct err *e)
{
    struct cursor in = cursor_of(body);
    uint8_t kind = cursor_u8(&in);
    out->number = cursor_varint(&in);
    out->text = cursor_blob(&in);
    out->lost_place_id = kind == ARCHIVE_FAILED && in.size > 0 ? cursor_u64(&in) : 0;
    if (!cursor_done(&in) || kind == 0 || kind >= ARCHIVE_EVENT_END || !is_text(out->text)) {
        return err_set(e, ERR_INVALID, "the archive command is malformed");
    }
    out->kind = (enum archive_event_kind)kind;
    if (kind == ARCHIVE_POINT &&
        (out->text.size == 0 || out->text.size > ARCHIVE_POINT_NAME_SIZE_MAX)) {
        return err_set(e, ERR_INVALID, "the name of a restore point must have 1 to %d bytes",
                       ARCHIVE_POINT_NAME_SIZE_MAX);
    }
    return ERR_OK;
}

uint64_t archive_lost_place_of_version_3(const char *failure)
{
    const char *tag = strstr(failure, ARCHIVE_LOST_PLACE_TAG);
    return tag != NULL ? strtoull(tag + strlen(ARCHIVE_LOST_PLACE_TAG), NULL, 16) : 0;
}

struct bytes archive_point_of_entry(struct bytes entry)
{
    struct cursor in = cursor_of(entry);
    struct command command;
    struct archive_event event = {.kind = ARCHIVE_SWITCH};
    bool is_point =
        command_next(&in, &command, NULL) == ERR_OK && command.kind == COMMAND_ARCHIVE &&
        archive_event_read(command.body, &event, NULL) == ERR_OK && event.kind == ARCHIVE_POINT;
    return is_point ? event.text : (struct bytes){0};
}
