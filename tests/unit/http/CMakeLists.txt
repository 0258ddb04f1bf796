# SPDX-License-Identifier: Apache-2.0
souk_test(test_connect SOURCES test_connect.c test_proxy.c LINKS souk_http souk_json souk_json_sample)
