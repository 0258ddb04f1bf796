# SPDX-License-Identifier: Apache-2.0
souk_test(test_decode SOURCES test_decode.c LINKS souk_decode souk_json souk_json_sample)
