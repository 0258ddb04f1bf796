# SPDX-License-Identifier: Apache-2.0
souk_test(test_merchandising
  SOURCES document_json.c test_cover.c test_document.c test_rules.c test_segment.c test_triggers.c test_zone.c
  LINKS souk_merchandising souk_replica souk_json souk_proto)
