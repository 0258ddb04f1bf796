/* SPDX-License-Identifier: Apache-2.0 */
/*
 * AddressSanitizer sees only malloc and free, so a pool or an arena hides overruns and uses of
 * freed memory from it. Code that reuses memory must not do so when ADDRESS_SANITIZER is 1.
 */
#ifndef SOUK_SHARD_BASE_SANITIZER_H
#define SOUK_SHARD_BASE_SANITIZER_H

#if defined(__SANITIZE_ADDRESS__)
#define ADDRESS_SANITIZER 1
#elif defined(__has_feature)
#define ADDRESS_SANITIZER __has_feature(address_sanitizer)
#else
#define ADDRESS_SANITIZER 0
#endif

#endif
