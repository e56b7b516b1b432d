# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME testkit DEPS base io LIBS cunit)
