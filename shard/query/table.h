/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every query that travels as a packed request and response. A row is
 *
 *     KIND(name, method number, state machine, flags, request, response, serve function)
 *
 * The number travels between nodes and may be part of a page token, so it never changes. Give a new
 * query one from 181 to 255, which no older list uses for its tokens. A type is the tag of a struct,
 * PB(Message) for a protobuf message, or `slice` for bytes that pass unchanged.
 *
 *     QUERY     The function fills the response from a data shard's state (serve.h).
 *     JOB       The function starts a read job, which packs the response (read_job.h).
 *     METADATA  The metadata group's state machine returns a stored row.
 *     REPLICA   The replica responds about itself. SUBSCRIBE has no function, because the runtime's
 *               publisher takes it before it reaches the replica.
 */
#ifndef SOUK_SHARD_QUERY_TABLE_H
#define SOUK_SHARD_QUERY_TABLE_H

#define PB(name) Souk__Internal__V1__##name

enum query_flag {
    QUERY_BULK = 1 << 0,           /* It waits for writes, and may be shed for memory. */
    QUERY_MULTI = 1 << 1,          /* One call may read several shards of a node. */
    QUERY_LOCAL = 1 << 2,          /* Any replica serves it, without a quorum. */
    QUERY_WHILE_FROZEN = 1 << 3,   /* A shard that is frozen for a split serves it. */
    QUERY_FAILS_IN_SPLIT = 1 << 4, /* It is not retried while its shard is frozen. */
    QUERY_DROPS_REQUEST = 1 << 5,  /* Each of its slices frees its copy of the request. */
};

/* clang-format off */
#define QUERY_TABLE(QUERY, JOB, METADATA, REPLICA) \
    REPLICA(FEATURE_LEVEL, 1, ANY, QUERY_WHILE_FROZEN, PB(FeatureLevelRequest), PB(FeatureLevelResponse), replica_serve_level) \
    REPLICA(SUBSCRIBE, 2, ANY, 0, slice, slice, NULL) \
    REPLICA(BACKUP, 3, ANY, QUERY_FAILS_IN_SPLIT, PB(ShardBackupRequest), PB(ShardBackupResponse), replica_backup_serve) \
    REPLICA(CUT, 212, ANY, QUERY_FAILS_IN_SPLIT, slice, slice, replica_cut_serve) \
    REPLICA(FREEZE, 4, ANY, QUERY_WHILE_FROZEN, slice, slice, replica_freeze_serve) \
    REPLICA(FREEZE_STATE, 5, ANY, QUERY_WHILE_FROZEN | QUERY_LOCAL, slice, slice, replica_freeze_serve_state) \
    REPLICA(ALLOWANCE, 60, ANY, 0, slice, slice, replica_serve_allowance) \
    METADATA(LIMITS, 61, DIRECTORY, 0, slice, slice, directory_limits_read) \
    METADATA(MERCHANDISING, 80, DIRECTORY, QUERY_BULK, slice, slice, directory_document_read) \
    METADATA(RANKER, 82, DIRECTORY, 0, slice, slice, directory_document_read) \
    METADATA(API_KEYS, 85, DIRECTORY, 0, slice, slice, directory_document_read) \
    METADATA(LAST_BACKUP, 86, DIRECTORY, 0, slice, slice, directory_document_read) \
    QUERY(ELIGIBLE, 10, SKU, QUERY_BULK | QUERY_MULTI, eligibility_query, eligibility_slice, serve_eligible) \
    QUERY(LISTING, 220, SKU, QUERY_BULK | QUERY_MULTI | QUERY_DROPS_REQUEST, listing_query, listing_page, serve_listing) \
    QUERY(IDENTIFY, 11, SKU, QUERY_BULK | QUERY_MULTI, sku_set, identity_list, serve_identify) \
    QUERY(SIMILAR, 12, SKU, QUERY_BULK | QUERY_MULTI, similar_query, recommend_sku_found, serve_similar) \
    QUERY(PROMOTION_USES, 100, SKU, 0, uses_query, uses_list, serve_promotion_uses) \
    QUERY(REDEMPTIONS, 101, SKU, QUERY_BULK, redemption_query, redemption_page, serve_redemptions) \
    QUERY(IMPORTED_CODE, 231, SKU, 0, imported_code, imported_code, serve_imported_code) \
    QUERY(HOLD_PARTIES, 232, SKU, 0, inventory_hold_id, hold_parties, serve_hold_parties) \
    QUERY(REVIEW_SKUS, 115, SKU, QUERY_BULK, PB(ReviewPageRequest), PB(ReviewSkuPage), serve_review_skus) \
    QUERY(SOURCES, 140, SKU, 0, PB(SourcePage), PB(SourcePage), serve_sources) \
    QUERY(CLAIMS_SCAN, 141, SKU, 0, claim_page, claim_page, serve_claims_scan) \
    QUERY(CLAIMS_JUDGE, 142, SKU, 0, claim_page, claim_page, serve_claims_judge) \
    QUERY(CLAIMS_STAND, 143, SKU, 0, claim_page, claim_page, serve_claims_stand) \
    QUERY(SOURCING, 160, SKU, 0, slice, sourcing_offers, serve_sourcing) \
    QUERY(DELIVERIES, 165, SKU, QUERY_BULK, delivery_query, delivery_page, serve_deliveries) \
    QUERY(PROMISES, 166, SKU, QUERY_BULK, PB(HoldPromises), PB(HoldPromises), serve_promises) \
    QUERY(LOTS, 180, SKU, QUERY_BULK, lot_query, lot_page, serve_lots) \
    QUERY(ORDER_KEY, 190, SKU, 0, inventory_hold_id, order_binding, serve_order_key) \
    QUERY(CHECKOUTS, 197, SKU, QUERY_BULK, checkout_list, checkout_list, serve_checkouts) \
    QUERY(SKU_JOURNAL, 210, SKU, 0, slice, slice, serve_sku_journal) \
    QUERY(PRIVACY_JOURNAL, 211, CUSTOMER, 0, slice, slice, serve_privacy_journal) \
    QUERY(PROFILES, 50, CUSTOMER, QUERY_BULK, profiles_query, PB(ProfilesResponse), serve_profiles) \
    QUERY(REBUILD_STATUS, 65, CUSTOMER, 0, slice, PB(RebuildStatus), serve_rebuild_status) \
    QUERY(PERSONA, 70, CUSTOMER, QUERY_BULK, persona_query, persona_view, serve_persona) \
    QUERY(IMPRESSIONS, 81, CUSTOMER, QUERY_BULK, impressions_query, actor_impressions, serve_impressions) \
    QUERY(TRAINING_SUMMARY, 83, CUSTOMER, 0, slice, PB(TrainingSummary), serve_training_summary) \
    QUERY(TRAINING_PAGE, 84, CUSTOMER, QUERY_BULK, PB(TrainingPageRequest), PB(TrainingPage), serve_training_page) \
    JOB(FACTS, 90, CUSTOMER, QUERY_BULK, facts_request, facts_page, serve_facts) \
    JOB(TRIGGER_SCAN, 91, CUSTOMER, QUERY_BULK, trigger_scan_request, trigger_scan_page, serve_trigger_scan) \
    QUERY(TRIGGER_FEED, 92, CUSTOMER, QUERY_BULK, trigger_feed_query, trigger_feed_page, serve_trigger_feed) \
    QUERY(BUYERS, 102, CUSTOMER, 0, buyer_list, buyer_ids, serve_buyers) \
    QUERY(BUYER_KEYS, 103, CUSTOMER, 0, buyer_keys, buyer_keys, serve_buyer_keys) \
    JOB(REPORT, 110, CUSTOMER, QUERY_BULK, report_query, report_page, serve_report) \
    JOB(REVIEW_INTEREST, 116, CUSTOMER, QUERY_BULK, PB(ReviewPageRequest), PB(ReviewInterestPage), serve_review_interest) \
    QUERY(ORDERS, 150, CUSTOMER, QUERY_BULK, order_list_query, order_places, serve_orders) \
    QUERY(ORDER_BUYERS, 151, CUSTOMER, QUERY_BULK, order_places, order_buyers, serve_order_buyers) \
    JOB(TIMELINE, 152, CUSTOMER, QUERY_BULK, timeline_query, timeline_share, serve_timeline)
/* clang-format on */

#define QUERY_ALL(ROW) QUERY_TABLE(ROW, ROW, ROW, ROW)
#define QUERY_SKIP(...)

#endif
