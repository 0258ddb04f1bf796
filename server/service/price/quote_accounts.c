/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/quote_accounts.h"

#include "server/service/price/price_run.h"

struct accounts_check {
    struct edge edge;
    struct scatter scatter;
    struct slice quoted;
    struct hash128 customer;
    int64_t *expire_ms;
    void (*done)(void *user, enum status status);
    void *user;
};

void quote_accounts_encode(struct hash128 customer, const struct buyer_keys *keys,
                           uint8_t out[static QUOTE_ACCOUNTS_BYTES])
{
    uint64_t digest = 0;
    for (uint32_t i = 0; i < keys->merged_count; i++) {
        digest += keys->merged[i].high ^ keys->merged[i].low;
    }
    store_be64(out, customer.high);
    store_be64(out + 8, customer.low);
    store_be64(out + 16, digest);
}

static struct slice command_accounts(const struct inventory_command *command)
{
    if (command->kind == INVENTORY_HOLD_CREATE) {
        return command->hold_create.quote_accounts;
    }
    return command->kind == INVENTORY_ORDER_CHANGE ? command->order.quote_accounts
                                                   : slice_of(NULL, 0);
}

bool quote_accounts_pending(const struct inventory_command *command)
{
    return command_accounts(command).size == QUOTE_ACCOUNTS_BYTES;
}

static void check_got_keys(struct scatter *scatter)
{
    struct accounts_check *check = CONTAINER_OF(scatter, struct accounts_check, scatter);
    uint8_t now[QUOTE_ACCOUNTS_BYTES];
    struct buyer_keys keys;
    enum status status = price_buyer_take(scatter->parts[0], &keys);
    quote_accounts_encode(check->customer, &keys, now);
    if (*check->expire_ms != INVENTORY_QUOTE_UNVERIFIED &&
        (buyer_known(keys.owner) ||
         !slice_equal(check->quoted, slice_of(now, sizeof now)))) {
        *check->expire_ms = 0;
    }
    check->done(check->user, status);
}

void quote_accounts_check(const struct edge *edge, struct inventory_command *command,
                          void (*done)(void *user, enum status status), void *user)
{
    const struct slice quoted = command_accounts(command);
    struct accounts_check *check = arena_alloc(edge->arena, sizeof *check);
    if (check == NULL) {
        done(user, STATUS_TOO_LARGE);
        return;
    }
    *check = (struct accounts_check){
        .edge = *edge,
        .quoted = quoted,
        .customer = {.high = load_be64(quoted.data), .low = load_be64(quoted.data + 8)},
        .expire_ms = command->kind == INVENTORY_HOLD_CREATE
                         ? &command->hold_create.quote_expire_ms
                         : &command->order.quote_expire_ms,
        .done = done,
        .user = user};
    scatter_init(&check->scatter, &check->edge);
    (void)price_buyer_ask(&check->scatter, check->customer);
    scatter_run(&check->scatter, check_got_keys);
}
