# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME sql DEPS base io proto tsdb csv parquet locks LIBS m pcre2-8 utf8proc)
# Every machine computes the same doubles: no product and sum in one rounding.
target_compile_options(tidemark_sql PRIVATE -ffp-contract=off)
# No SQL code reads the processor's flags of floating-point exceptions.
set_source_files_properties(types/sql_loops.c PROPERTIES
    COMPILE_OPTIONS "-ftree-vectorize;-fno-trapping-math")
set_source_files_properties(executor/spill/spill_words.c PROPERTIES
    COMPILE_OPTIONS "$<$<CONFIG:Release>:-O3>")
