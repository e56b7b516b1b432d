# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME parquet DEPS base LIBS zstd)
