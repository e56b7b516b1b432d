/* SPDX-License-Identifier: Apache-2.0 */
/* grpc.health.v1.Health: Check and Watch, over states that the owner sets.
 *
 * "" is the node as a whole. A service never set is NOT_FOUND to Check and
 * SERVICE_UNKNOWN to Watch, which sends each change. On the loop's thread. */
#ifndef TIDEMARK_RPC_GRPC_HEALTH_H
#define TIDEMARK_RPC_GRPC_HEALTH_H

#include <stdbool.h>

struct grpc_health;
struct grpc_server;

/* Registers the methods with 's', which must be closed before the result. The service "" starts as
 * not serving. */
struct grpc_health *grpc_health_open(struct grpc_server *s);
/* Frees the service. Call it after grpc_server_close(), which ends the watches. Accepts NULL. */
void grpc_health_close(struct grpc_health *h);

/* grpc_health_set() accepts this many services, with names of at most LIMIT_NAME_SIZE_MAX bytes. */
enum { GRPC_HEALTH_SERVICES_MAX = 16 };
void grpc_health_set(struct grpc_health *h, const char *service, bool serving);
/* Marks all services as not serving, and ends the watches so that they do not delay the server's
 * shutdown. */
void grpc_health_shut_down(struct grpc_health *h);

#endif
