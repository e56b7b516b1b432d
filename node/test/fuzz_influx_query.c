/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a statement: a name that is found lies inside them. */
#include "base/check.h"
#include "node/service/influx_query.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct influx_query q;
    struct err e;
    if (influx_query_read(bytes_of(data, size), &q, &e) != ERR_OK) {
        CHECK(e.code == ERR_INVALID);
    } else if (q.statement == INFLUX_CREATE_DATABASE) {
        CHECK(q.database.size > 0);
        CHECK(q.database.data >= data);
        CHECK(q.database.data + q.database.size <= data + size);
    }
    return 0;
}
