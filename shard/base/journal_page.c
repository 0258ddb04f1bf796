/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/journal_page.h"

#include "shard/base/wire.h"

enum {
    JOURNAL_PAGE_VERSION = 1,
};

static void journal_change_wire(struct wire *wire, struct journal_change *change)
{
    WIRE_BYTE(wire, change->kind);
    wire_require_known(wire,
                       change->kind >= JOURNAL_ORDER && change->kind <= JOURNAL_REVERSAL);
    wire_u64(wire, &change->index);
    wire_u32(wire, &change->sub);
    wire_hash(wire, &change->id);
    if (change->kind >= JOURNAL_PROFILE_DELETION) {
        wire_hash(wire, &change->other);
    }
    wire_u64(wire, &change->number);
    wire_slice(wire, &change->body);
}

static void journal_tally_wire(struct wire *wire, struct journal_tally *tally)
{
    wire_fixed(wire, &tally->sku_hash);
    wire_i64(wire, &tally->shipped);
    wire_i64(wire, &tally->returned);
}

static void journal_page_wire(struct wire *wire, struct journal_page *page)
{
    wire_version(wire, JOURNAL_PAGE_VERSION, JOURNAL_PAGE_VERSION, JOURNAL_PAGE_VERSION);
    WIRE_BYTE(wire, page->feed);
    wire_require_known(wire,
                       page->feed >= JOURNAL_PRIVACY && page->feed <= JOURNAL_STOCK);
    wire_u64(wire, &page->next_index);
    wire_u32(wire, &page->next_sub);
    wire_u64(wire, &page->last_hash);
    wire_i64(wire, &page->waiting_ms);
    wire_bool(wire, &page->needs_renewal);
    WIRE_LIST(wire, page->changes, page->change_count, journal_change_wire);
    WIRE_LIST(wire, page->sku_ids, page->sku_count, wire_slice);
    for (uint32_t i = 0; page->feed != JOURNAL_PRIVACY && i < page->change_count &&
                         wire_has_tail(wire, true);
         i++) {
        struct journal_change *change = &page->changes[i];
        WIRE_LIST(wire, change->tallies, change->tally_count, journal_tally_wire);
        if (change->kind == JOURNAL_MOVEMENT && change->tally_count > 0) {
            wire_hash(wire, &change->other);
        }
    }
}

struct slice journal_page_pack(const struct journal_page *page, struct arena *arena)
{
    struct buffer bytes = {0};
    journal_page_wire(WIRE_WRITER(&bytes), WIRE_MUTABLE(page));
    const struct slice packed = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return packed;
}

enum status journal_page_decode(struct slice bytes, struct arena *arena,
                                struct journal_page *out)
    WIRE_DECODER_BODY(struct journal_page, journal_page_wire, arena)
