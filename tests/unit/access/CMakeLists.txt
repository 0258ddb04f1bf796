# SPDX-License-Identifier: Apache-2.0
souk_test(test_access SOURCES test_access.c LINKS souk_access)
souk_test(test_keys SOURCES test_keys.c LINKS souk_access souk_client souk_json)
