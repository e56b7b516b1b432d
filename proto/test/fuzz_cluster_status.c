/* SPDX-License-Identifier: Apache-2.0 */
/* Reads any bytes as the status of a cluster. The texts must stay inside the message. */
#include "base/check.h"
#include "proto/cluster_status.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_inside(struct bytes text, const uint8_t *data, size_t size)
{
    return text.size == 0 || (text.data >= data && text.data + text.size <= data + size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    size_t count = 0;
    for (struct node_progress n; cluster_status_next(&in, &n); count++) {
        CHECK(is_inside(n.name, data, size));
        CHECK(is_inside(n.peer_address, data, size));
    }
    CHECK(count <= size / 2);
    return 0;
}
