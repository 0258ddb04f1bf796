/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A probe decodes one kind of record and appends what it saw to `out`: the decoded fields, and
 * the bytes that they encode to. Naming the fields catches two that have changed places, which
 * a round trip through one function cannot.
 */
#ifndef SOUK_TESTS_UNIT_RECORDS_PROBE_H
#define SOUK_TESTS_UNIT_RECORDS_PROBE_H

#include "shard/base/arena.h"
#include "shard/base/encode.h"

/* X(kind, digest of the intact samples, digest of the damaged ones) */
#define RECORD_KINDS(X)                                                                  \
    X(sku, 0x2eed06f69baf39a8, 0xc362f124ea446314)                                       \
    X(product, 0x2387e36b5882cc79, 0x276b8b2fd4f5ede0)                                   \
    X(location, 0x4aecba6a3dc08ee8, 0x05b881803333b15a)                                  \
    X(alias, 0xffd871fd51b10a57, 0xb39856ade7e8373a)                                     \
    X(level, 0x9e772bc85f239978, 0xbc52bbd2bc2b1545)                                     \
    X(level_history, 0xb6fed5e3ffd5ae3e, 0x39555ecd8d663c03)                             \
    X(hold, 0x4b66e223a3d53670, 0x0d6f112013e2a20e)                                      \
    X(part, 0xda8f61b0cfceed00, 0x9dcda195972f9dbb)                                      \
    X(order_step, 0xf0fb2f35942e5e99, 0x66e2a6117611b763)                                \
    X(count, 0x6f728975263f3cc1, 0xa23329efd88e7199)                                     \
    X(count_line, 0xe0518a90521096e4, 0x1eff84ec5dc2a734)                                \
    X(sku_shard, 0x0c28b356cd83174c, 0x2c32ba40280a28e3)                                 \
    X(heritage, 0xcc43eee40e4ceb79, 0x65b539e151608126)                                  \
    X(ledger_floor, 0x94fd2c01c898ed6b, 0xf07e8b67f6aa6fe5)                              \
    X(ledger, 0xa2742990e84b1f6f, 0x65e8d2ba29ac3249)                                    \
    X(hold_events, 0x01d8e667b2e5615f, 0x7cfac6ef1366a112)                               \
    X(result, 0x3e257fb2db722025, 0xe75fd29aaa6ef71f)                                    \
    X(request, 0x337c2762e8ac5ad0, 0x7cb7104075d48fe8)                                   \
    X(source, 0x3bc8a5be3e5af834, 0x40943732b5353242)                                    \
    X(sale, 0xea1c39ab2b1619f7, 0xbaf9dd73fae3e9e9)                                      \
    X(sale_buyer, 0xa3b6e6f645dcc246, 0xad78901f32ff90a6)                                \
    X(sale_lines, 0x7944cef753106a0a, 0x3520d6522b7c1ab5)                                \
    X(kit, 0x901d990695316c2e, 0x669cda09991ce306)                                       \
    X(price_entries, 0x7f6dc9865e252084, 0x1d3528b4328d9ccc)                             \
    X(price_scope, 0x9ded63bf733d975d, 0xbd2d2a0f3fd14215)                               \
    X(prices, 0x93e102ce75dd3bb5, 0xcdb38918c3b8c529)                                    \
    X(page_token, 0x8a337e4979a12088, 0x0b9d349f513c5e1a)                                \
    X(store, 0x5e95d4355ab325aa, 0xc3f45f0794a5d60e)                                     \
    X(profile, 0x019b15fabf799620, 0x4c2e9f2b85e2cbf0)                                   \
    X(events, 0x836df0a60508012c, 0xd3ab4a5170304424)                                    \
    X(mark, 0x31379c18683eb479, 0xd7554ca560cf0387)                                      \
    X(customer_shard, 0x24b345ced3818e7d, 0x1a6ad87b460cad11)                            \
    X(customer_request, 0xe505c1791c4036f0, 0x6d5ea68780a63037)                          \
    X(persona, 0x502b0a2c711850c2, 0x6e2f89f1b8e8a950)                                   \
    X(triggers, 0x77e25a06f3d1203c, 0x6a2e4dd77a288a47)                                  \
    X(erased, 0xea1c7cb2fa00a127, 0x100a09515e585d8c)                                    \
    X(customer_order, 0x5645b46584b8d60b, 0x7b4ec1c52fb382f5)                            \
    X(order_notes, 0xa6695dcb116cd5d1, 0xdcf69c18d0a0b592)                               \
    X(replay, 0x099b3bc7d50c6376, 0x907f6346b49bc4ee)                                    \
    X(directory, 0xe24283a89d990823, 0x652ed4ab529f6e02)                                 \
    X(spec, 0xd0a6e5b0231dcc32, 0x3e76844bfc61e4fe)                                      \
    X(layout, 0x45b85133db5896ec, 0xaeae2b6aede7b068)

#define PROBE(kind)                                                                      \
    enum status probe_##kind(struct slice bytes,                                         \
                             __attribute__((unused)) struct arena *arena,                \
                             struct buffer *out)
#define DECLARE_PROBE(kind, intact, damaged) PROBE(kind);
RECORD_KINDS(DECLARE_PROBE)

/* Whether the row with this key can be decoded only by loading its whole shard. */
bool probe_needs_store(struct slice key);

#define SAW_NUMBERS(...)                                                                 \
    do {                                                                                 \
        __extension__ const __int128 numbers[] = {__VA_ARGS__};                          \
        for (size_t n = 0; n < sizeof numbers / sizeof numbers[0]; n++) {                \
            encode_le64(out, (uint64_t)numbers[n]);                                      \
        }                                                                                \
    } while (0)

#define SAW_SLICES(...)                                                                  \
    do {                                                                                 \
        const struct slice slices[] = {__VA_ARGS__};                                     \
        for (size_t n = 0; n < sizeof slices / sizeof slices[0]; n++) {                  \
            encode_bytes(out, slices[n]);                                                \
        }                                                                                \
    } while (0)

#define MONEY(money) (uint8_t)(money).currency[0], (money).units, (money).nanos

#endif
