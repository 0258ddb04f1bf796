# SPDX-License-Identifier: Apache-2.0
souk_library(souk_pack SOURCES pack.c PUBLIC souk_base PkgConfig::PROTOBUF_C)
