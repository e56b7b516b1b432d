/* SPDX-License-Identifier: Apache-2.0 */
/* The encodings (encoding.h) that an encoder may use. Each set includes those before it. */
#ifndef TIDEMARK_TSDB_CODEC_ENCODING_SET_H
#define TIDEMARK_TSDB_CODEC_ENCODING_SET_H

enum encoding_set {
    ENCODINGS_BASIC,
    ENCODINGS_SMALL_STEPS, /* needs part version 5 */
    ENCODINGS_LONG_TEXT,   /* compresses only very long strings; needs part version 7 */
    ENCODINGS_ALL,         /* also compresses shorter strings, and has ENCODING_REPEATS */
};

#endif
