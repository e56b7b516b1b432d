# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME base LIBS xxhash crypto utf8proc idn m)
