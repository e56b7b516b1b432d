# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME locks DEPS base)
