# SPDX-License-Identifier: Apache-2.0
# http_client.c loads libcurl when it is needed.
tidemark_component(NAME s3 DEPS base io proto LIBS expat)
