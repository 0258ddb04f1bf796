/* SPDX-License-Identifier: Apache-2.0 */
/* The views of the API's messages, by file. */
#ifndef SOUK_CLIENT_CLI_VIEWS_VIEWS_H
#define SOUK_CLIENT_CLI_VIEWS_VIEWS_H

#include "client/cli/views/view.h"

/* For the definitions of views. */
#define VIEW_FIELDS(...)  .fields = ((const struct view_field[]){__VA_ARGS__, {0}})
#define VIEW_COLUMNS(...) .columns = ((const struct output_column[]){__VA_ARGS__, {0}})
#define VIEW_RARE_COLUMNS(...)                                                           \
    .rare_columns = ((const struct output_column[]){__VA_ARGS__, {0}})

/* views_catalog.c */
extern const struct view sku_view, generated_sku_view, resolved_sku_view, product_view,
    location_view, customer_view, segment_member_view, deleted_view;

/* views_stock.c */
extern const struct view level_view, level_response_view, level_move_view,
    availability_view, movement_view, stock_watch_view, count_start_view, count_view,
    count_difference_view, count_close_view, lot_view;

/* views_delivery.c */
extern const struct view delivery_view, delivery_put_view, delivery_end_view;

/* views_hold.c */
extern const struct view hold_view, hold_response_view, order_response_view, refund_view,
    hold_watch_view, redemption_view, order_view;

/* views_price.c */
extern const struct view price_view, line_total_view, price_totals_view, discount_view,
    code_result_view, quote_view, list_price_view, price_period_view, price_history_view,
    issued_code_view;
/* Formats of a list of prices. In a table they make a text of each price of a redemption, and of each
 * price of a hold that has totals. */
view_format view_redeemed_prices, view_frozen_prices;

/* views_cluster.c */
extern const struct view cluster_view, node_view, shard_view, limit_view,
    cluster_init_view, replica_change_view, shard_verify_view, replica_digest_view,
    node_activity_view, metric_view;

/* views_customer.c */
extern const struct view customer_export_view, exported_event_view, erasure_view,
    recorded_events_view, outcome_view;

/* views_timeline.c */
extern const struct view timeline_view;

/* views_rec.c */
extern const struct view answer_view, ranking_view, explanation_view, derivation_view,
    answer_source_view, answer_stage_view, page_view, shown_content_view,
    likely_buyers_view, likely_buyer_view;

/* views_key.c */
extern const struct view key_view, key_created_view, key_revoked_view;

/* views_ranker.c */
extern const struct view ranker_view, ranker_training_view, ranker_evaluation_view;

/* It has confirmed no entry to this leader, so its lag is just the leader's log index. */
bool replica_lag_is_unknown(const json_t *replica);

/* A list of souk.v1.Attribute as an object. */
void format_attributes(const struct view_cell *cell);
void format_lists(const struct view_cell *cell); /* attribute lists */

#endif
