# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME tsdb DEPS base io proto LIBS m TEST_DEPS ingest)
tidemark_program(NAME settings_doc SOURCES settings/main_settings_doc.c DEPS tsdb)
# Every machine computes the same doubles: no product and sum in one rounding.
target_compile_options(tidemark_tsdb PRIVATE -ffp-contract=off)
# Their loops over columns gain most from vector instructions.
set_source_files_properties(query/aggregate.c codec/block.c codec/block_statistics.c codec/bundle.c
    codec/coded_numbers.c codec/column_loops.c codec/column_loops_avx2.c codec/encoding.c
    codec/packing.c codec/strand.c codec/flat_column.c query/row_scan.c
    query/run_reader.c codec/substring.c unordered/unordered_rows.c PROPERTIES
    COMPILE_OPTIONS "$<$<CONFIG:Release>:-O3>")
