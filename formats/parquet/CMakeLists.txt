# SPDX-License-Identifier: Apache-2.0
tidemark_room(NAME parquet DEPS base LIBS zstd)
