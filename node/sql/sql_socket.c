/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers for a bare SQL socket that has no struct sql_protocol: sending a refusal, and reading its
 * addresses. */
#include <netdb.h>
#include <stdlib.h>

#include "node/sql/sql_protocol.h"
#include "rpc/pg_message.h"

/* Sends a FATAL error without blocking. The socket buffer has space unless the client has stopped
 * reading. */
void sql_socket_refuse(int fd, const struct sql_ending *why)
{
    struct buf out = {0};
    pg_put_report(
        &out, PG_ERROR,
        &(struct pg_report){
            .severity = "FATAL", .state = why->state, .message = why->message, .hint = why->hint});
    (void)send(fd, out.data, out.size, MSG_NOSIGNAL | MSG_DONTWAIT);
    buf_deinit(&out);
}

struct sql_endpoint sql_socket_endpoint(int fd, bool of_peer)
{
    struct sql_endpoint end = {0};
    struct sockaddr_storage address = {0};
    struct sockaddr *generic = (struct sockaddr *)&address;
    socklen_t size = sizeof address;
    char port[sizeof "65535"];
    if ((of_peer ? getpeername(fd, generic, &size) : getsockname(fd, generic, &size)) != 0 ||
        address.ss_family == AF_UNIX ||
        getnameinfo(generic, size, end.address, sizeof end.address, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
        return (struct sql_endpoint){0};
    }
    end.port = (uint16_t)strtoul(port, NULL, 10);
    return end;
}
