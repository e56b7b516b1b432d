# SPDX-License-Identifier: Apache-2.0
# The test of backtraces expects its program's name in them.
tidemark_component(NAME io DEPS base TESTS_APART fatal_signal)
