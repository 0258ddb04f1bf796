# SPDX-License-Identifier: Apache-2.0
# Layer 1: the formats of backups and of the archive.
souk_sources(sources)
souk_library(souk_backup SOURCES ${sources} PUBLIC souk_base PRIVATE PkgConfig::ZSTD)
