# SPDX-License-Identifier: Apache-2.0
souk_library(souk_decode SOURCES decode.c merge.c PUBLIC souk_base PkgConfig::PROTOBUF_C)
