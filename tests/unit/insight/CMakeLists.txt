# SPDX-License-Identifier: Apache-2.0
souk_test(test_insight
  SOURCES test_activity.c test_favourite.c test_lifetime.c
  LINKS souk_insight m)
