/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a user's INSERT rights for the measurements of a line protocol request. */
#include "node/access/line_rights.h"

#include "proto/influx/line_protocol.h"

enum err_code line_rights_check(const struct access *a, struct actor actor, struct bytes database,
                                struct bytes text, struct err *e)
{
    struct bytes none = bytes_str("");
    if ((access_rights(a, actor, database, none) & ACCESS_INSERT) != 0) {
        return ERR_OK;
    }
    if (!access_may_see(a, actor, database, none)) {
        return access_need(a, actor, ACCESS_INSERT, database, none, e);
    }
    struct line_reader reader;
    struct buf scratch = {0};
    /* The last measurement that passed the check, as spelled in the input. */
    struct bytes allowed = none;
    enum err_code code = ERR_OK;
    line_reader_init(&reader, text);
    while (code == ERR_OK && line_next(&reader)) {
        struct bytes series = reader.series;
        struct bytes written = line_take_measurement(&series);
        if (written.size > 0 && !bytes_equal(written, allowed)) {
            struct bytes table = line_unescape(LINE_MEASUREMENT, written, &scratch);
            code = access_need(a, actor, ACCESS_INSERT, database, table, e);
            allowed = written;
        }
    }
    buf_deinit(&scratch);
    return code;
}
