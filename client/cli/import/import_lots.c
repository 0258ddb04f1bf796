/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_lots.h"

#include <string.h>
#include <time.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_record.h"

enum {
    LOTS_ENTRY_BYTES = 320, /* at most, in a request */
    LOTS_NAME_BYTES_MAX = 128,
};

enum lots_key {
    LOTS_SKU = 1,
    LOTS_LEVEL,
    LOTS_LOT,
    LOTS_EXPIRY,
    LOTS_SERIAL
};

struct lots_slot {
    uint64_t key;
    struct lot_plan *plan;
    struct lot_entry *entry;
    int64_t expire_ms;
    bool blocked;
};

static uint64_t lots_key(enum lots_key kind, const struct souk_import_lot *lot)
{
    uint64_t key = import_key(hash_mix(kind), lot->sku_id);
    key =
        kind == LOTS_LEVEL || kind == LOTS_LOT ? import_key(key, lot->location_id) : key;
    key = kind == LOTS_EXPIRY || kind == LOTS_LOT ? import_key(key, lot->lot) : key;
    return kind == LOTS_SERIAL ? import_key(key, lot->serial) : key;
}

static struct lots_slot *lots_slot(struct import_lots *lots, enum lots_key kind,
                                   const struct souk_import_lot *lot)
{
    return hash_table_add(&lots->index, sizeof(struct lots_slot), lots_key(kind, lot));
}

static struct lots_slot lots_lookup(const struct import_lots *lots, enum lots_key kind,
                                    const struct souk_import_lot *lot)
{
    const struct lots_slot *slot =
        hash_table_find(&lots->index, sizeof *slot, lots_key(kind, lot));
    return slot != NULL ? *slot : (struct lots_slot){.key = 0};
}

void import_lots_close(struct import_lots *lots)
{
    arena_close(&lots->arena);
    hash_table_close(&lots->index);
}

bool import_lots_full(const struct import_lots *lots)
{
    return lots->arena.used_bytes + lots->index.capacity * sizeof(struct lots_slot) >
           IMPORT_LOTS_BYTES_MAX;
}

static struct lot_plan *lots_level(struct import_lots *lots,
                                   const struct souk_import_lot *lot)
{
    (void)lots_slot(lots, LOTS_SKU, lot);
    struct lots_slot *slot = lots_slot(lots, LOTS_LEVEL, lot);
    if (slot->plan == NULL) {
        slot->plan = arena_alloc(&lots->arena, sizeof *slot->plan);
        *slot->plan = (struct lot_plan){
            .stock = {.sku_id = arena_string(&lots->arena, lot->sku_id),
                      .location_id = arena_string(&lots->arena, lot->location_id)},
            .unnamed.lot = ""};
    }
    return slot->plan;
}

static struct lot_entry *lots_prepend(struct import_lots *lots, struct lot_entry **list,
                                      const char *name)
{
    struct lot_entry *entry = arena_alloc(&lots->arena, sizeof *entry);
    *entry = (struct lot_entry){
        .next = *list, .lot = arena_string(&lots->arena, name != NULL ? name : "")};
    *list = entry;
    return entry;
}

static struct lot_entry *lots_entry(struct import_lots *lots, struct lot_plan *plan,
                                    const struct souk_import_lot *lot)
{
    struct lots_slot *slot = lots_slot(lots, LOTS_LOT, lot);
    if (slot->entry == NULL) {
        slot->entry = lots_prepend(lots, &plan->unnamed.next, lot->lot);
    }
    return slot->entry;
}

void import_lots_note_level(struct import_lots *lots,
                            const struct souk_import_stock *stock)
{
    struct lot_plan *plan =
        lots_level(lots, &(struct souk_import_lot){.sku_id = stock->sku_id,
                                                   .location_id = stock->location_id});
    struct souk_import_stock copy = *stock;
    copy.sku_id = plan->stock.sku_id;
    copy.location_id = plan->stock.location_id;
    copy.reference =
        stock->reference != NULL ? arena_string(&lots->arena, stock->reference) : NULL;
    plan->stock = copy;
    if (plan->next == NULL && plan != lots->last) {
        *(lots->last != NULL ? &lots->last->next : &lots->first) = plan;
        lots->last = plan;
    }
    if (plan->by_lot && copy.reference != NULL &&
        strlen(copy.reference) > LOTS_NAME_BYTES_MAX) {
        lot_plan_refuse(plan, &lots->arena,
                        "the level's reference has more than %d bytes",
                        LOTS_NAME_BYTES_MAX);
    }
}

static void lots_note_serial(struct import_lots *lots, struct lot_plan *plan,
                             const struct souk_import_lot *lot)
{
    struct lots_slot *slot = lots_slot(lots, LOTS_SERIAL, lot);
    if (slot->plan != NULL || lot->on_hand != 1 - lot->incoming) {
        lot_plan_refuse(plan, &lots->arena,
                        "the serial number '%s' must have exactly one unit in the file",
                        lot->serial);
        return;
    }
    slot->plan = plan;
    slot->entry = lots_prepend(lots, &plan->serials, lot->lot);
    slot->entry->serial = arena_string(&lots->arena, lot->serial);
    slot->entry->expire_ms = lot->expire_time_ms;
    lot_units_add(slot->entry->wanted, lot);
}

static void lots_note_stated(struct import_lots *lots, struct lot_plan *plan,
                             struct souk_import_lot lot)
{
    const size_t count = plan->stated_count++;
    if ((count & (count - 1)) == 0) { /* the capacity is a power of two */
        struct souk_import_lot *more =
            arena_alloc(&lots->arena, (count > 0 ? 2 * count : 1) * sizeof lot);
        for (size_t i = 0; i < count; i++) {
            more[i] = plan->stated[i];
        }
        plan->stated = more;
    }
    lot.sku_id = lot.location_id = NULL;
    lot.lot = lot.lot != NULL ? arena_string(&lots->arena, lot.lot) : NULL;
    lot.serial = lot.serial != NULL && (lot.on_hand > 0 || lot.incoming > 0)
                     ? arena_string(&lots->arena, lot.serial)
                     : NULL;
    plan->stated[count] = lot;
    if (count == LOT_PLAN_ROWS_MAX) {
        lot_plan_refuse(plan, &lots->arena,
                        "a level takes %d lots and serial numbers; --ignore the serial "
                        "numbers, and add them with souk import lots",
                        LOT_PLAN_ROWS_MAX);
    }
}

void import_lots_note(struct import_lots *lots, const struct souk_import_lot *lot)
{
    struct lot_plan *plan = lots_level(lots, lot);
    const char *name = lot->lot != NULL ? lot->lot : "";
    plan->by_lot = true;
    lots_note_stated(lots, plan, *lot);
    if (lot->on_hand - lot->damaged < lot->quality_control) {
        lot_plan_refuse(plan, &lots->arena,
                        "on_hand of '%s' must include damaged and quality_control", name);
    }
    if (strlen(name) > LOTS_NAME_BYTES_MAX || lot->expire_time_ms < 0) {
        lot_plan_refuse(
            plan, &lots->arena,
            "each lot of the level needs at most %d bytes, and no expiry before 1970",
            LOTS_NAME_BYTES_MAX);
    }
    if (plan->stated[plan->stated_count - 1].serial != NULL) {
        lots_note_serial(lots, plan, lot);
    }
    if (name[0] != '\0' && plan->refusal == NULL) {
        struct lot_entry *entry = lots_entry(lots, plan, lot);

        lot_units_add(entry->wanted, lot);
        if (lot->expire_time_ms != 0) {
            entry->expire_ms = lots_slot(lots, LOTS_EXPIRY, lot)->expire_ms =
                lot->expire_time_ms;
        }
    }
}

static void lots_note_stored(struct import_lots *lots, const json_t *json)
{
    struct souk_import_lot lot = {.sku_id = field_text(json, "sku_id"),
                                  .location_id = field_text(json, "location_id"),
                                  .lot = field_text(json, "lot"),
                                  .serial = field_text(json, "serial"),
                                  .on_hand = field_number(json, "on_hand"),
                                  .damaged = field_number(json, "damaged"),
                                  .quality_control =
                                      field_number(json, "quality_control"),
                                  .incoming = field_number(json, "incoming")};
    if (lots_lookup(lots, LOTS_SKU, &lot).key == 0) {
        return;
    }
    if (field_text(json, "block_reason")[0] != '\0') {
        lots_slot(lots, LOTS_EXPIRY, &lot)->blocked = true;
    }
    if (lot.location_id[0] == '\0') {
        return;
    }
    struct lot_plan *plan = lots_lookup(lots, LOTS_LEVEL, &lot).plan;
    if (lot.serial[0] == '\0') {
        (void)text_time_ms(field_text(json, "expire_time"), &lot.expire_time_ms);
        lots_slot(lots, LOTS_EXPIRY, &lot)->expire_ms = lot.expire_time_ms;

        if (plan != NULL) {
            lot_units_add(lot.lot[0] != '\0' ? lots_entry(lots, plan, &lot)->stored
                                             : plan->unnamed.stored,
                          &lot);
        }
        return;
    }
    const struct lots_slot listed = lots_lookup(lots, LOTS_SERIAL, &lot);
    if (plan != NULL) {
        plan->stored_serials +=
            lot.on_hand > 0 || plan->stock.set_incoming || listed.plan == plan;
    }
    if (listed.entry != NULL && listed.plan == plan &&
        (listed.entry->lot[0] == '\0' || strcmp(listed.entry->lot, lot.lot) == 0)) {
        lot_units_add(listed.entry->stored, &lot);
    } else if (listed.plan != NULL && listed.plan != plan) {
        lot_plan_refuse(listed.plan, &lots->arena,
                        "the serial number '%s' is at another location; first run "
                        "souk stock move or souk stock adjust with --serials",
                        lot.serial);
    }
}

static bool lots_read_store(struct import_lots *lots, struct cli *cli, bool serials)
{
    struct cli_pager pager = {.cli = cli,
                              .method = "LotService/ListLots",
                              .request = json_pack("{s:i,s:b}", "page_size",
                                                   CLI_PAGE_ROWS, "serials", serials)};
    while (!import_lots_full(lots) && cli_pager_next(&pager)) {
        const json_t *page = json_object_get(pager.response, "lots");
        for (size_t i = 0; i < json_array_size(page); i++) {
            lots_note_stored(lots, json_array_get(page, i));
        }
    }
    bool read = pager.result == COMMAND_OK;
    cli_pager_close(&pager);
    return read;
}

/* A lot has one expiry at all locations. */
static void lots_settle_expiries(struct import_lots *lots, struct lot_plan *plan,
                                 struct lot_entry *list)
{
    for (struct lot_entry *entry = list; entry != NULL; entry = entry->next) {
        const struct souk_import_lot lot = {.sku_id = plan->stock.sku_id,
                                            .lot = entry->lot};
        int64_t known_ms = lots_lookup(lots, LOTS_EXPIRY, &lot).expire_ms;
        if (entry->expire_ms != 0 && entry->expire_ms != known_ms) {
            lot_plan_refuse(
                plan, &lots->arena,
                "'%s' has another expiry in the store or in another row; correct the "
                "file, or first take the lot out with souk stock adjust --lot",
                entry->lot);
        }
        entry->expire_ms = known_ms;
        entry->blocked = lots_lookup(lots, LOTS_EXPIRY, &lot).blocked;
    }
}

bool import_lots_plan(struct import_lots *lots, struct cli *cli)
{
    if (lots->first != NULL &&
        !(lots_read_store(lots, cli, false) && lots_read_store(lots, cli, true))) {
        return false;
    }
    int64_t now_ms = (int64_t)time(NULL) * 1000;
    for (struct lot_plan *plan = lots->first; plan != NULL; plan = plan->next) {
        lots_settle_expiries(lots, plan, plan->unnamed.next);
        lots_settle_expiries(lots, plan, plan->serials);
        lot_plan_stock(plan, &lots->arena, now_ms);
    }
    return true;
}

const struct lot_plan *import_lots_find(const struct import_lots *lots,
                                        const struct souk_import_row *record)
{
    if (lots->first == NULL) {
        return NULL;
    }
    const struct souk_import_lot level = {.sku_id = record->record.stock.sku_id,
                                          .location_id =
                                              record->record.stock.location_id};
    return lots_lookup(lots, LOTS_LEVEL, &level).plan;
}

size_t import_lots_attach(const struct import_lots *lots, struct souk_import_row *record)
{
    const struct lot_plan *plan = import_lots_find(lots, record);
    if (plan == NULL || !plan->by_lot) {
        return 0;
    }
    record->kind = SOUK_IMPORT_STOCK_BY_LOT;
    record->record.stock_by_lot.lots = plan->stated;
    record->record.stock_by_lot.lot_count = plan->stated_count;
    return plan->stated_count * LOTS_ENTRY_BYTES;
}

bool import_lot_block(struct row *row, bool whole, struct souk_import_row *out)
{
    const char *reason = row_value(row, "block_reason"),
               *status = row_value(row, "status");
    if (reason != NULL && schema_means_none(reason)) {
        reason = NULL;
    }
    if (reason == NULL && status != NULL && row_value(row, "serial") == NULL &&
        (schema_listed("recall|recalled", status) ||
         (whole && schema_listed("blocked|locked|gesperrt|bloqué|bloqueado", status)))) {
        reason = status;
    }
    const char *lot = NULL;
    if (reason == NULL || !row_text(row, "lot", &lot) || lot == NULL ||
        /* Only a row that can be nothing but a block may name a lot of spaces. */
        (row_value(row, "lot") == NULL && (!row_has_column(row, "location_id") ||
                                           row_value(row, "location_id") != NULL))) {
        return false;
    }
    struct souk_import_lot_block *block = &out->record.lot_block;
    out->kind = SOUK_IMPORT_LOT_BLOCK;
    block->lot = lot;
    block->reason = arena_string(row->arena, reason);
    row_warn(row,
             "the lot is blocked at every location, until you run souk stock unblock");
    return row_id(row, "sku_id", true, &block->sku_id);
}
