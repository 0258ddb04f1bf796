# SPDX-License-Identifier: Apache-2.0
souk_test(test_access SOURCES test_access.c LINKS souk_access)
