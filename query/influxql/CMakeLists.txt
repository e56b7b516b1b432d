# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME influxql DEPS base io proto tsdb sql LIBS m)
# Every machine computes the same doubles: no product and sum in one rounding.
target_compile_options(tidemark_influxql PRIVATE -ffp-contract=off)
