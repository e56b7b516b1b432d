/* SPDX-License-Identifier: Apache-2.0 */
/* Server reflection, v1 and v1alpha, over a serialized FileDescriptorSet.
 *
 * Answers list_services, file_by_filename and file_containing_symbol (a file comes with all that it
 * imports); there are no extensions. An unknown name gets an error response inside the stream, as
 * tools expect. On the loop's thread. */
#ifndef TIDEMARK_RPC_GRPC_REFLECTION_H
#define TIDEMARK_RPC_GRPC_REFLECTION_H

#include "base/bytes.h"
#include "base/err.h"

struct grpc_reflection;
struct grpc_server;

/* Registers the methods with 's', which must be closed before *out. *out borrows 'descriptor_set'
 * (proto/descriptors.h). Returns ERR_CORRUPT if that is not a FileDescriptorSet. */
MUST_CHECK enum err_code grpc_reflection_open(struct grpc_server *s, struct bytes descriptor_set,
                                              struct grpc_reflection **out, struct err *e);
/* Ends the open reflection streams, so that they do not delay the server's shutdown. */
void grpc_reflection_shut_down(struct grpc_reflection *r);
/* Call it after grpc_server_close(). Accepts NULL. */
void grpc_reflection_close(struct grpc_reflection *r);

#endif
