# SPDX-License-Identifier: Apache-2.0
# Layer 1: the format of a backup.
souk_library(souk_backup SOURCES backup_format.c PUBLIC souk_base PRIVATE PkgConfig::ZSTD)
