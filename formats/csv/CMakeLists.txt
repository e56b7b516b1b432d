# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME csv DEPS base io proto TEST_SOURCES test/reading.c test/random_file.c)
target_sources(fuzz_csv_source PRIVATE test/reading.c)
