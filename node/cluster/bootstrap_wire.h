/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the messages of bootstrap.h as FoundQuestion, FoundAnswer and
 * Founding of proto/tidemark/peer/v1/peer.proto.
 *
 * The decoders accept any bytes from a peer or the disk. They return
 * ERR_CORRUPT for a text that is too long, too many nodes, or a missing id or
 * number. Their results borrow from 'b'. */
#ifndef TIDEMARK_NODE_CLUSTER_BOOTSTRAP_WIRE_H
#define TIDEMARK_NODE_CLUSTER_BOOTSTRAP_WIRE_H

#include "node/cluster/bootstrap.h"

/* The encoders append to 'out'. A CHECK fails if a record exceeds BOOTSTRAP_RECORD_SIZE_MAX
 * bytes. */
void bootstrap_record_encode(const struct bootstrap_record *r, struct buf *out);
void bootstrap_question_encode(const struct bootstrap_question *q, struct buf *out);
void bootstrap_answer_encode(const struct bootstrap_answer *a, struct buf *out);

MUST_CHECK enum err_code bootstrap_record_decode(struct bytes b, struct bootstrap_record *out,
                                                 struct err *e);
MUST_CHECK enum err_code bootstrap_question_decode(struct bytes b, struct bootstrap_question *out,
                                                   struct err *e);
MUST_CHECK enum err_code bootstrap_answer_decode(struct bytes b, struct bootstrap_answer *out,
                                                 struct err *e);

#endif
