/* SPDX-License-Identifier: Apache-2.0 */
/* What the codecs of both tables share; stays in this folder. */
#ifndef SOUK_SHARD_REPLICA_COMMAND_PRIVATE_H
#define SOUK_SHARD_REPLICA_COMMAND_PRIVATE_H

#include <protobuf-c/protobuf-c.h>

#include "proto/souk/internal/v1/command.pb-c.h"
#include "shard/replica/command.h"

/* The generated names are long; these keep a mirror line on one line. */
#define PB(name) Souk__Internal__V1__##name

enum {
    COMMAND_KIND_FIELD_BASE = 10, /* field number of a kind in the command's oneof */
};

/* Bytes without a copy; protobuf-c asks for a pointer to non-const and only reads. */
ProtobufCBinaryData command_bytes(struct slice slice);
struct slice command_slice(ProtobufCBinaryData bytes);
ProtobufCBinaryData *command_bytes_array(const struct slice *slices, uint32_t count,
                                         struct arena *arena);
const struct slice *command_slice_array(const ProtobufCBinaryData *items, size_t count,
                                        struct arena *arena);
/* NULL only past the arena's limit, and for 0 items something that is not NULL. */
void *command_array(struct arena *arena, size_t count, size_t item_size);

/* Every message that one command may need, so that nothing but arrays is allocated. */
struct sku_draft {
    PB(SkuCommand) command;
    PB(CommandIdentity) identity;
    PB(Hash128) id;
    PB(CommandMoney) price;
    PB(CommandMoney) cost;
    PB(CommandHoldId) hold_id;
    union {
        PB(SkuUpsert) sku_upsert;
        PB(SkuDelete) sku_delete;
        PB(LocationUpsert) location_upsert;
        PB(StockAdjust) stock_adjust;
        PB(StockSet) stock_set;
        PB(StockMove) stock_move;
        PB(StockAllot) stock_allot;
        PB(CountStart) count_start;
        PB(CountSubmit) count_submit;
        PB(CountClose) count_close;
        PB(HoldCreate) hold_create;
        PB(HoldChange) hold_change;
        PB(Order) order;
        PB(Tick) tick;
        PB(RequestSeal) request_seal;
        PB(HoldMessage) hold_message;
        PB(AliasReserve) alias_reserve;
        PB(AliasSettle) alias_settle;
        PB(ProductUpsert) product_upsert;
        PB(ProductDelete) product_delete;
        PB(ProductGenerate) product_generate;
        PB(SourceDelete) source_delete;
        PB(OrphanRelease) orphan_release;
    };
    int64_t buckets[STOCK_BUCKET_COUNT];
};

/* command_order.c */
enum status encode_order_items(const struct inventory_order_item *in, uint32_t count,
                               struct arena *arena, PB(OrderItem) * **out_items);
enum status decode_order_items(PB(OrderItem) *const *in, size_t count,
                               struct arena *arena,
                               const struct inventory_order_item **out_items);
enum status encode_order(struct sku_draft *draft, const struct inventory_order *in,
                         struct arena *arena);
enum status decode_order(const PB(Order) * in, struct arena *arena,
                         struct inventory_order *out);

/* command_source.c: the commands of streams. */
enum status encode_source_open(struct sku_draft *draft,
                               const struct inventory_source_open *in,
                               struct arena *arena);
enum status decode_source_open(const PB(SourceOpen) * in, struct arena *arena,
                               struct inventory_source_open *out);
enum status encode_source_update(struct sku_draft *draft,
                                 const struct inventory_source_update *in,
                                 struct arena *arena);
enum status decode_source_update(const PB(SourceUpdate) * in, struct arena *arena,
                                 struct inventory_source_update *out);
enum status encode_source_through(struct sku_draft *draft,
                                  const struct inventory_source_through *in,
                                  struct arena *arena);
enum status decode_source_through(const PB(SourceThrough) * in, struct arena *arena,
                                  struct inventory_source_through *out);
enum status encode_source_delete(struct sku_draft *draft,
                                 const struct inventory_source_delete *in,
                                 struct arena *arena);
enum status decode_source_delete(const PB(SourceDelete) * in, struct arena *arena,
                                 struct inventory_source_delete *out);

/* claim_message.c */
enum status encode_orphan_release(struct sku_draft *draft,
                                  const struct inventory_orphan_release *in,
                                  struct arena *arena);
enum status decode_orphan_release(const PB(OrphanRelease) * in, struct arena *arena,
                                  struct inventory_orphan_release *out);

/* persona_message.c */
void encode_persona(const struct persona_command *in, PB(PersonaCommand) * out);
enum status decode_persona(const PB(PersonaCommand) * in, struct persona_command *out);

/* Version byte and message; TOO_LARGE past the arena's limit. */
enum status command_pack(const ProtobufCMessage *message, struct arena *arena,
                         struct slice *out_bytes);
/* The message in the arena; the memory that it took is capped. */
enum status command_unpack(const ProtobufCMessageDescriptor *descriptor,
                           struct slice bytes, struct arena *arena,
                           ProtobufCMessage **out_message);

#endif
