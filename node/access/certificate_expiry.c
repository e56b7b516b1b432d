/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies the node's TLS certificates as valid, expiring or expired, and formats the warning. */
#include "node/access/certificate_expiry.h"

#include <stdio.h>

#include "base/text/calendar.h"
#include "base/text/utc_text.h"

enum { NOTICE_S_MIN = 14 * CALENDAR_DAY_S, NOTICE_S_MAX = 30 * CALENDAR_DAY_S };

const char *certificate_name(enum tls_certificate which)
{
    static const char *const names[TLS_CERTIFICATE_COUNT] = {
        [TLS_NODE] = "node", [TLS_CA] = "ca", [TLS_SERVER] = "server"};
    return names[which];
}

enum certificate_state certificate_state_of(struct tls_validity v, int64_t now_s)
{
    int64_t notice_s = (v.expiry_s - v.start_s) / 4;
    notice_s = notice_s < NOTICE_S_MIN ? NOTICE_S_MIN : notice_s;
    notice_s = notice_s > NOTICE_S_MAX ? NOTICE_S_MAX : notice_s;
    if (v.expiry_s == 0 || v.expiry_s - now_s >= notice_s) {
        return CERTIFICATE_VALID;
    }
    return now_s < v.expiry_s ? CERTIFICATE_EXPIRING : CERTIFICATE_EXPIRED;
}

struct certificate_expiry certificate_expiry_of(const struct tls_node_facts *facts, int64_t now_s)
{
    struct certificate_expiry out = {.state = CERTIFICATE_VALID};
    int64_t first_s = INT64_MAX;
    for (enum tls_certificate i = 0; i < TLS_CERTIFICATE_COUNT; i++) {
        struct tls_validity v = facts->validities[i];
        enum certificate_state state = certificate_state_of(v, now_s);
        if (state == CERTIFICATE_VALID || v.expiry_s >= first_s) {
            continue;
        }
        char time[UTC_TEXT_SIZE];
        (void)utc_text_print(v.expiry_s, 0, time);
        bool expired = state == CERTIFICATE_EXPIRED;
        first_s = v.expiry_s;
        out.state = state;
        (void)snprintf(out.text, sizeof out.text,
                       "the %s certificate %s at %.10s %.5s UTC, %s new TLS "
                       "connections fail; renew it in %s",
                       i == TLS_CA ? "CA" : certificate_name(i), expired ? "expired" : "expires",
                       time, time + 11, expired ? "so" : "and then",
                       i == TLS_SERVER ? "--server-certs-dir" : "--certs-dir");
    }
    return out;
}
