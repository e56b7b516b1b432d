# SPDX-License-Identifier: Apache-2.0
tidemark_room(NAME csv DEPS base io proto LIBS z)
