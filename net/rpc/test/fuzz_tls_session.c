/* SPDX-License-Identifier: Apache-2.0 */
/* The first bytes of a connection. No recorded input can complete a handshake. Input that does not
 * begin like TLS is read as the list of hosts of a certificate. */
#include "rpc/test/tls_fixture.h"
#include "rpc/tls_session.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_hosts(struct bytes input)
{
    struct buf text = {0};
    struct tls_pair none = {0};
    buf_put_bytes(&text, input);
    buf_put_u8(&text, 0);
    CHECK(tls_issue_node(&none, (const char *)text.data, 1, &none, NULL) != ERR_OK);
    buf_deinit(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes input = bytes_of(data, size);
    if (tls_session_detect(input) != TLS_DONE) {
        fuzz_hosts(input);
        return 0;
    }
    static struct tls_context *context;
    if (context == NULL) {
        struct certs certs;
        certs_open(&certs);
        context = certs_node(&certs, true);
        certs_close(&certs);
    }
    struct tls_session *s = tls_session_accept(context, size % 2 == 0 ? TLS_PEER : TLS_GRPC);
    tls_session_feed(s, input);
    enum tls_result result = tls_session_handshake(s);
    CHECK(result == TLS_MORE || result == TLS_FAILED);
    struct buf out = {0};
    CHECK(tls_session_write(s, (struct bytes){0}, &out) == (result == TLS_MORE));
    buf_deinit(&out);
    tls_session_close(s);
    return 0;
}
