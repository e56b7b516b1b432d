# SPDX-License-Identifier: Apache-2.0
# s3_http.c loads libcurl when it is needed.
tidemark_room(NAME s3 DEPS base io proto LIBS expat)
