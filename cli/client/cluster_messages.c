/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the requests and decodes the responses of the calls in cluster_client.h. */
#include "cli/client/cluster_client.h"

#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"

void cluster_pack(const ProtobufCMessage *message, struct buf *out)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    if (size > 0) {
        (void)protobuf_c_message_pack(message, buf_extend(out, size));
    }
}

enum err_code cluster_unpack(const ProtobufCMessageDescriptor *type, struct bytes packed,
                             ProtobufCMessage **out, struct err *e)
{
    static const uint8_t nothing[1] = {0};
    *out = protobuf_c_message_unpack(type, NULL, packed.size,
                                     packed.size == 0 ? nothing : packed.data);
    if (*out == NULL) {
        return err_set(e, ERR_CORRUPT, "the node's response is not a valid %s", type->name);
    }
    return ERR_OK;
}

enum err_code cluster_ask(struct cluster *c, const char *path, const ProtobufCMessage *request,
                          const ProtobufCMessageDescriptor *answer_type, ProtobufCMessage **answer,
                          struct err *e)
{
    struct buf packed = {0};
    struct buf reply = {0};
    cluster_pack(request, &packed);
    struct cluster_request call = {.path = path, .message = buf_bytes(&packed)};
    enum err_code code = cluster_call(c, &call, &reply, NULL, e);
    if (code == ERR_OK) {
        code = cluster_unpack(answer_type, buf_bytes(&reply), answer, e);
    }
    buf_deinit(&packed);
    buf_deinit(&reply);
    return code;
}

enum err_code cluster_open_session(struct cluster *c, uint64_t *session, struct err *e)
{
    struct buf message = {0};
    struct buf reply = {0};
    wire_put_uint(&message, PB_OPEN_SESSION_REQUEST_CLOSE_SESSION, *session);
    struct cluster_request call = {.path = "/tidemark.v1.Data/OpenSession",
                                   .message = buf_bytes(&message)};
    enum err_code code = cluster_call(c, &call, &reply, NULL, e);
    buf_deinit(&message);
    *session = 0;
    if (code == ERR_OK) {
        (void)wire_read_one(buf_bytes(&reply),
                            wire_to_uint(PB_OPEN_SESSION_RESPONSE_SESSION, session));
    }
    buf_deinit(&reply);
    if (code == ERR_OK && *session == 0) {
        code = err_set(e, ERR_CORRUPT, "the node's response has no session id");
    }
    return code;
}

enum err_code cluster_ask_at(struct cluster *c, size_t endpoint, const char *path,
                             const ProtobufCMessageDescriptor *answer_type,
                             ProtobufCMessage **answer, struct err *e)
{
    struct cluster_request request = {.path = path};
    return cluster_ask_one(c, endpoint, &request, answer_type, answer, e);
}
