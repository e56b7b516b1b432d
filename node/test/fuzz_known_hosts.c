/* SPDX-License-Identifier: Apache-2.0 */
/* The input is a list of names, a line end and a Host header. */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/access/known_hosts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *names = mem_zalloc(size + 1);
    if (size > 0) {
        memcpy(names, data, size);
    }
    char *host = strchr(names, '\n');
    if (host != NULL) {
        *host++ = '\0';
    }
    bool always_known = known_hosts_check(NULL, host, NULL) == ERR_OK;
    bool known = known_hosts_check(names, host, NULL) == ERR_OK;
    CHECK(known || !always_known);
    mem_free(names);
    return 0;
}
