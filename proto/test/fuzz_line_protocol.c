/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as lines: what is handed out lies inside them, one behind the other, and
 * numbers of lines only rise. The usual fields are read as all others. */
#include "base/check.h"
#include "proto/influx/line_protocol.h"
#include "proto/test/usual_fields.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t *check_behind(const uint8_t *before, const uint8_t *end, struct bytes part)
{
    CHECK(part.data >= before);
    CHECK(part.data + part.size <= end);
    return part.data + part.size;
}

static void check_series(struct bytes series, struct buf *scratch)
{
    const uint8_t *end = series.data + series.size;
    struct bytes left = series;
    struct bytes measurement = line_take_measurement(&left);
    const uint8_t *at = check_behind(series.data, end, measurement);
    CHECK(line_unescape(LINE_MEASUREMENT, measurement, scratch).size <= measurement.size);
    while (left.size > 0) {
        struct bytes name;
        struct bytes value;
        if (line_take_tag(&left, &name, &value, NULL) != ERR_OK) {
            return;
        }
        at = check_behind(at, end, name);
        at = check_behind(at, end, value);
        CHECK(name.size > 0);
        CHECK(value.size > 0);
        CHECK(line_unescape(LINE_TAG, value, scratch).size <= value.size);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf scratch = {0};
    struct line_reader r;
    line_reader_init(&r, bytes_of(data, size));
    const uint8_t *at = data;
    uint64_t number = 0;
    while (line_next(&r)) {
        CHECK(r.number > number);
        number = r.number;
        at = check_behind(at, data + size, r.series);
        CHECK(r.series.size > 0);
        check_series(r.series, &scratch);
        (void)check_usual_fields(&r);
        struct line_field f = {.type = LINE_FLOAT};
        enum line_step step = line_step(&r, &f);
        for (; step == LINE_FIELD; step = line_step(&r, &f)) {
            at = check_behind(at, data + size, f.name);
            if (f.type == LINE_STRING) {
                at = check_behind(at, data + size, f.text);
                CHECK(line_unescape(LINE_TEXT, f.text, &scratch).size <= f.text.size);
            }
        }
        CHECK(step == LINE_DONE || r.why != NULL);
    }
    buf_deinit(&scratch);
    return 0;
}
