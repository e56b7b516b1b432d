# SPDX-License-Identifier: Apache-2.0
tidemark_proto_component()
