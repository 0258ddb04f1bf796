/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/codes.h"

#include <pthread.h>
#include <stdlib.h>

#include "server/service/merchandising/holder.h"
#include "server/service/service_state.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/price/code_guard.h"
#include "shard/query/sku_types.h"

#define STATUS(NAME) SOUK__V1__CODE_STATUS__CODE_STATUS_##NAME
#define REASON(NAME) SOUK__V1__CODE_REASON__CODE_REASON_##NAME

enum {
    CODE_WAIT_MS_MAX = 2000,
    IMPORTED_DOMAIN = 'i',
    CODE_DOMAIN =
        'p', /* apart from pseudonyms, seals and quotes, which have the same key */
};

struct code_limiter {
    pthread_mutex_t lock;
    struct code_guard guard;
};

struct code_limiter *code_limiter_new(void)
{
    struct code_limiter *limiter = memory_zalloc(sizeof *limiter);
    pthread_mutex_init(&limiter->lock, NULL);
    return limiter;
}

void code_limiter_free(struct code_limiter *limiter)
{
    pthread_mutex_destroy(&limiter->lock);
    free(limiter);
}

/* --- Issuing ------------------------------------------------------------------------------- */

/* The pseudonym key is never rotated and outlasts a restore, and so do codes. */
static uint64_t code_signature(const struct service *service, const char *promotion,
                               const struct single_use_code *code, uint32_t customer)
{
    struct buffer text = {0};
    uint8_t mac[MAC_BYTES];
    encode_bytes(&text, slice_from_string(promotion));
    encode_bytes(&text, slice_from_string(code->prefix));
    encode_u8(&text, code->tied);
    encode_le32(&text, code->day);
    encode_le64(&text, code->serial);
    encode_le32(&text, customer);
    mac_compute(&service->pseudonym_key, CODE_DOMAIN, buffer_slice(&text), mac);
    buffer_close(&text);
    return load_be64(mac) >> (64 - CODE_SIGNATURE_BITS);
}

static const char *promotion_name(const struct merchandising *document,
                                  uint32_t promotion)
{
    return document->promotions->all[promotion].name;
}

void code_issue(const struct service *service, const struct code_order *order,
                char out[static CODE_TEXT_BYTES])
{
    struct single_use_code code = {.tied = order->customer != NULL,
                                   .day = order->day,
                                   .serial = order->serial &
                                             ((UINT64_C(1) << CODE_SERIAL_BITS) - 1)};
    memcpy(code.prefix, order->prefix->text, sizeof code.prefix - 1);
    code.signature =
        code_signature(service, promotion_name(order->document, order->prefix->promotion),
                       &code, code.tied ? buyer_kept_bits(*order->customer) : 0);
    code_format(&code, out);
}

static void code_attach(const struct service *service,
                        const struct merchandising *document,
                        const struct trigger *trigger, struct reply *reply,
                        Souk__V1__Trigger *message)
{
    const struct trigger_code *terms =
        document != NULL ? &document->codes->triggers[trigger->kind] : NULL;
    char text[CODE_TEXT_BYTES];
    if (terms == NULL || terms->prefix == NULL || trigger->holdout || message == NULL) {
        return;
    }
    const struct hash128 customer = service_pseudonym(
        service, SERVICE_ACTOR_CUSTOMER, slice_from_string(message->customer_id));
    int64_t day =
        terms->valid_ms != 0 ? code_day(trigger->created_ms + terms->valid_ms) : 0;
    const struct code_order order = {document, terms->prefix, trigger->id.low,
                                     (uint32_t)(day < CODE_DAY_MAX ? day : CODE_DAY_MAX),
                                     &customer};
    code_issue(service, &order, text);
    message->code = reply_string(reply, text);
    message->code_expire_time = reply_time(reply, code_expire_ms(order.day));
}

void codes_attach(const struct service *service, const struct trigger_feed_page *page,
                  struct reply *reply, Souk__V1__Trigger **messages)
{
    const struct merchandising *document = merchandising_pin(service->merchandising);
    for (uint32_t i = 0; i < page->count && !reply->failed; i++) {
        code_attach(service, document, &page->triggers[i], reply, messages[i]);
    }
    merchandising_unpin(document);
}

/* --- Checking ------------------------------------------------------------------------------ */

/* Those whom a code may be tied to: the account that was named, its owner, and those merged into that. */
static uint32_t code_holders(const struct price_run *run, const struct hash128 *named,
                             uint32_t out[static PERSONA_ACCOUNTS_MAX + 2])
{
    uint32_t count = 0;
    if (run->is_customer) {
        out[count++] = buyer_kept_bits(*named);
        out[count++] = buyer_kept_bits(run->actor);
    }
    for (uint32_t i = 0; i < run->buyer.merged_count; i++) {
        out[count++] = buyer_kept_bits(run->buyer.merged[i]);
    }
    return count;
}

/* False: it is not written like a single-use code of a promotion. */
static bool enter_single_use(const struct price_run *run, const struct hash128 *named,
                             struct slice text, struct entered_code *out)
{
    const struct promotion_codes *codes = run->document->codes;
    struct single_use_code code;
    uint32_t holders[PERSONA_ACCOUNTS_MAX + 2] = {0};
    const struct promotion_code *prefix =
        code_parse(text, &code) ? promotion_codes_find_prefix(codes, code.prefix) : NULL;
    if (prefix == NULL) {
        return false;
    }
    for (uint32_t i = 0, count = code.tied ? code_holders(run, named, holders) : 1;
         i < count && !promotion_codes_revoked(codes, code.serial); i++) {
        if (code.signature ==
            code_signature(run->scatter.edge->service,
                           promotion_name(run->document, prefix->promotion), &code,
                           holders[i])) {
            bool expired =
                code.day != 0 && code_expire_ms(code.day) <= run->visit->now_ms;
            promotion_set_put(&out->promotions, prefix->promotion, true);
            out->status = expired ? STATUS(EXPIRED) : STATUS(NOT_APPLICABLE);
            out->id = code_id(&code, holders[i]);
            out->tied = code.tied;
            code_format(&code, out->text);
        }
    }
    return true;
}

struct hash128 code_imported_id(const struct service *service, const char *text)
{
    uint8_t mac[MAC_BYTES];
    mac_compute(&service->pseudonym_key, IMPORTED_DOMAIN, slice_from_string(text), mac);
    return (struct hash128){.high = load_be64(mac), .low = load_be64(mac + 8)};
}

const struct shard_request *code_ask(struct price_run *run, const char *text)
{
    const struct promotions *promotions = price_run_promotions(run);
    char plain[CODE_TEXT_BYTES];
    if (promotions == NULL || promotion_set_empty(&promotions->importing) ||
        !code_normalize(slice_from_string(text), plain)) {
        return NULL;
    }
    const struct imported_code asked = {
        .id = code_imported_id(run->scatter.edge->service, plain)};
    struct shard_request *part =
        scatter_add(&run->scatter, to_key(SHARD_MAP_SKU, asked.id.high));
    SHARD_QUERY(part, IMPORTED_CODE, &asked);
    return part;
}

static void enter_imported(const struct price_run *run, const struct hash128 *named,
                           const struct imported_code *code, struct entered_code *out)
{
    const struct promotion_set *importing = &run->document->promotions->importing;
    uint32_t holders[PERSONA_ACCOUNTS_MAX + 2];
    bool allowed = code->promotion != 0 && !code->tied;
    for (uint32_t i = 0, count = code->tied ? code_holders(run, named, holders) : 0;
         i < count; i++) {
        allowed = allowed || holders[i] == code->customer;
    }
    for (uint32_t i = 0;
         allowed && (i = promotion_set_next(importing, i)) < PROMOTIONS_MAX; i++) {
        if (code->promotion ==
            promotion_key(slice_from_string(promotion_name(run->document, i)),
                          run->scatter.edge->service->map->hash_seed)) {
            promotion_set_put(&out->promotions, i, true);
            out->status = code->used ? STATUS(USED_UP)
                          : code->expire_ms != 0 && code->expire_ms <= run->visit->now_ms
                              ? STATUS(EXPIRED)
                              : STATUS(NOT_APPLICABLE);
            out->id = code->id.low | UINT64_C(1) << 63;
            out->tied = code->tied;
        }
    }
}

static void code_limit(const struct price_run *run, const struct code_shopper *shopper,
                       struct code_guess guess, struct entered_code *out)
{
    const struct edge *edge = run->scatter.edge;
    struct code_limiter *limiter = edge->service->code_limiter;
    guess.shopper = shopper->named != NULL ? shopper->named->high | UINT64_C(1) << 63 : 0;
    guess.address = shopper->address.size > 0
                        ? hash64(shopper->address, edge->service->map->hash_seed)
                        : 0;
    guess.kind = !run->is_customer             ? GUARD_VISITORS
                 : buyer_known(run->buyer.own) ? GUARD_KNOWN_CUSTOMERS
                                               : GUARD_NEW_CUSTOMERS;
    guess.now_ms = (int64_t)(service_now().monotonic_us / 1000);
    const int64_t half_ms = edge->deadline_us != 0
                                ? ((int64_t)(edge->deadline_us / 1000) - guess.now_ms) / 2
                                : CODE_WAIT_MS_MAX;
    guess.wait_ms_max = half_ms < 0                  ? 0
                        : half_ms < CODE_WAIT_MS_MAX ? half_ms
                                                     : CODE_WAIT_MS_MAX;
    pthread_mutex_lock(&limiter->lock);
    out->wait_ms =
        code_guard_admit(&limiter->guard, &guess, out->status != STATUS(UNKNOWN));
    pthread_mutex_unlock(&limiter->lock);
    if (out->wait_ms == GUARD_REFUSED) {
        *out = (struct entered_code){.status = STATUS(RATE_LIMITED)};
    }
    metric_add(METRIC_CODES_UNKNOWN, out->status == STATUS(UNKNOWN));
    metric_add(METRIC_CODES_RATE_LIMITED, out->status == STATUS(RATE_LIMITED));
}

void code_enter(const struct price_run *run, const struct code_shopper *shopper,
                const char *text, const struct shard_request *read,
                struct entered_code *out)
{
    struct code_guess guess = {0};
    *out = (struct entered_code){.status = STATUS(UNKNOWN)};
    if (run->document != NULL && code_shared_parse(slice_from_string(text), out->text)) {
        promotion_codes_find_shared(run->document->codes, out->text, &out->promotions);
    }
    if (!promotion_set_empty(&out->promotions)) {
        out->status = STATUS(NOT_APPLICABLE);
    } else if (run->document != NULL) {
        guess.is_signed =
            enter_single_use(run, shopper->named, slice_from_string(text), out);
    }
    const bool may_be_imported = out->status == STATUS(UNKNOWN) && read != NULL;
    if (may_be_imported && read->status == STATUS_OK) {
        enter_imported(run, shopper->named, read->response, out);
    }
    guess.code =
        hash64(slice_from_string(out->status != STATUS(UNKNOWN) ? out->text : text), 0);
    code_limit(run, shopper, guess, out);
    if (may_be_imported && read->status != STATUS_OK) {
        out->status = STATUS(RATE_LIMITED);
    }
}

static Souk__V1__CodeStatus code_status(const struct price_run *run,
                                        const struct entered_code *code,
                                        uint32_t promotion)
{
    const struct price_code *used = price_run_code(run, promotion);
    if (code->status != STATUS(NOT_APPLICABLE) || used == NULL || used->id != code->id ||
        (code->id == 0 && !slice_equal(used->text, slice_from_string(code->text)))) {
        return code->status;
    }
    if (price_run_applies(run, promotion)) {
        return STATUS(APPLIED);
    }
    if (run->document->promotions->all[promotion].targeting.schedule.end_ms <=
        run->visit->now_ms) {
        return STATUS(EXPIRED);
    }
    return promotion_set_has(&run->exhausted, promotion) ? STATUS(USED_UP) : code->status;
}

static bool run_has_items(const struct price_run *run, const struct promotion *promotion)
{
    for (uint32_t i = 0; i < run->line_count; i++) {
        const struct priced_item *item = &run->lines[i].item;
        const struct unit_price unit = promotions_visit(run->visit, item);
        if (promotion_mark(promotion, run->visit, item->sku, &unit) &
            CART_MARK_DISCOUNTED) {
            return true;
        }
    }
    return false;
}

static Souk__V1__CodeReason code_reason(const struct price_run *run, uint32_t index)
{
    const struct promotions *promotions = run->document->promotions;
    const struct promotion *promotion = &promotions->all[index];
    if (promotion->terms.of_cart && run->cart_lines == NULL) {
        return REASON(NEEDS_TOTALS);
    }
    if (!run->is_customer && promotion_set_has(&promotions->per_customer, index)) {
        return REASON(NEEDS_CUSTOMER);
    }
    if (!promotion_set_has(&run->open, index) &&
        !promotion_set_has(&run->exhausted, index)) {
        return REASON(NOT_ELIGIBLE);
    }
    const struct code_effect *effect = price_run_effect(run, index);
    if (effect != NULL && effect->held_back) {
        return REASON(SMALL_SAVING);
    }
    if (!run_has_items(run, promotion)) {
        return REASON(NO_ITEMS);
    }
    if (!promotion->terms.of_cart) {
        return REASON(NO_SAVING);
    }
    const struct cart_offer offer = {
        .terms = &promotion->terms, .marks = run->marks[index], .units_max = INT64_MAX};
    return cart_reaches(&run->cart, &offer) ? REASON(NO_SAVING) : REASON(BELOW_MINIMUM);
}

static void code_add_effects(const struct price_run *run, const struct entered_code *code,
                             struct reply *reply, Souk__V1__CodeResult *message)
{
    struct promotion_set displaced = {0};
    struct inventory_money saving = {0};
    uint32_t room = 0;
    for (uint32_t i = 0; i < run->cart.effect_count; i++) {
        const struct code_effect *effect = &run->cart.effects[i];
        if (promotion_set_has(&code->promotions, effect->id) &&
            effect->held_back != (message->status == STATUS(APPLIED))) {
            saving = money_of(effect->saving.currency,
                              money_nanos(&saving) + money_nanos(&effect->saving));
            for (uint32_t k = 0; k < effect->displaced_count; k++, room++) {
                promotion_set_put(&displaced, effect->displaced[k], true);
            }
        }
    }
    promotion_set_subtract(&displaced, &code->promotions);
    message->saving = reply_money(reply, &saving);
    REPLY_ROOM(reply, message->displaced_promotions, room);
    for (uint32_t i = 0;
         !reply->failed && (i = promotion_set_next(&displaced, i)) < PROMOTIONS_MAX;
         i++) {
        message->displaced_promotions[message->n_displaced_promotions++] =
            reply_string(reply, promotion_name(run->document, i));
    }
}

/* Of a code for several promotions, it reports the one that came closest to applying. */
Souk__V1__CodeResult *code_result(const struct price_run *run,
                                  const struct entered_code *code, struct reply *reply)
{
    REPLY_BEGIN(reply, message, CodeResult, code_result);
    message->status = code->status;
    uint32_t closest = 0;
    for (uint32_t i = 0, seen = 0;
         (i = promotion_set_next(&code->promotions, i)) < PROMOTIONS_MAX; i++, seen++) {
        Souk__V1__CodeStatus status = code_status(run, code, i);
        if (seen == 0 || status < message->status) {
            closest = i;
            message->status = status;
            message->promotion = reply_string(reply, promotion_name(run->document, i));
        }
    }
    if (message->status == STATUS(NOT_APPLICABLE)) {
        message->reason = code_reason(run, closest);
    }
    if (message->status == STATUS(APPLIED) || message->reason == REASON(SMALL_SAVING)) {
        code_add_effects(run, code, reply, message);
    }
    return message;
}
