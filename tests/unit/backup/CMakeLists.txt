# SPDX-License-Identifier: Apache-2.0
souk_test(test_backup SOURCES test_archive.c test_backup_format.c LINKS souk_backup)
