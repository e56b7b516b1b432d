/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the request handlers to the write account (tsdb/account/write_account.h). */
#include "node/service/service_internal.h"
#include "tsdb/account/write_account.h"

void service_account(const struct service *s, struct bytes database,
                     const struct write_tally *tally)
{
    if (tally->count > 0) {
        write_account_add(s->account, database, tally,
                          (struct write_moment){io_wall_us(s->io), io_monotonic_us(s->io)});
    }
}
