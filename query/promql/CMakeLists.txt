# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME promql DEPS base io proto tsdb csv sql LIBS m)
# Every machine computes the same doubles: no product and sum in one rounding.
target_compile_options(tidemark_promql PRIVATE -ffp-contract=off)
