# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME base LIBS xxhash isal crypto utf8proc idn m)
