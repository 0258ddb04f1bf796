/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every public RPC. role_table.c takes the roles from here, and server/service/wiring/handlers.c
 * registers the handlers.
 *
 *     UNARY(service, RPC, its name in C, roles, level)   is served by RPC_INTAKE(RPC, ...)
 *     STREAM(service, RPC, its name in C, roles)         is served by RPC_STREAM(..., name in C)
 *
 * The roles are flags of role_table.h. The level is one of these:
 *
 *     ANY_LEVEL         The RPC works at every feature level.
 *     LEVEL(n)          Below level n, the call fails before its intake runs.
 *     FEATURE(n, text)  The same, and the error names the text instead of the RPC.
 *     LEVEL_IN_INTAKE   The intake checks the level, because other errors take precedence.
 */
#ifndef SOUK_SERVER_ACCESS_RPC_TABLE_H
#define SOUK_SERVER_ACCESS_RPC_TABLE_H

/* clang-format off */
#define RPC_TABLE(SERVICE, UNARY, STREAM) \
    SERVICE(Catalog, catalog) \
        UNARY(Catalog, GetSku, get_sku, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, BatchGetSkus, batch_get_skus, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, ListSkus, list_skus, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, GetProduct, get_product, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, ListProducts, list_products, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, ResolveIdentifier, resolve_identifier, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, ListIdentifiers, list_identifiers, EVERYONE, ANY_LEVEL) \
        UNARY(Catalog, UpsertSku, upsert_sku, RULE_UNBOUND, ANY_LEVEL) \
        UNARY(Catalog, DeleteSku, delete_sku, RULE_UNBOUND, ANY_LEVEL) \
        UNARY(Catalog, UpsertProduct, upsert_product, RULE_UNBOUND, ANY_LEVEL) \
        UNARY(Catalog, DeleteProduct, delete_product, RULE_UNBOUND, ANY_LEVEL) \
        UNARY(Catalog, GenerateSkus, generate_skus, RULE_UNBOUND, ANY_LEVEL) \
        STREAM(Catalog, StreamCatalog, stream_catalog, RULE_UNBOUND) \
    SERVICE(Location, location) \
        UNARY(Location, GetLocation, get_location, EVERYONE, ANY_LEVEL) \
        UNARY(Location, ListLocations, list_locations, EVERYONE, ANY_LEVEL) \
        UNARY(Location, UpsertLocation, upsert_location, RULE_LOCATED, ANY_LEVEL) \
    SERVICE(Stock, stock) \
        UNARY(Stock, GetStockLevel, get_stock_level, EVERYONE, ANY_LEVEL) \
        UNARY(Stock, BatchGetStockLevels, batch_get_stock_levels, EVERYONE, ANY_LEVEL) \
        UNARY(Stock, ListStockLevels, list_stock_levels, EVERYONE, ANY_LEVEL) \
        UNARY(Stock, CheckAvailability, check_availability, EVERYONE, ANY_LEVEL) \
        STREAM(Stock, WatchStock, watch_stock, EVERYONE) \
        UNARY(Stock, ListMovements, list_movements, RULE_WAREHOUSE | RULE_ANALYST, ANY_LEVEL) \
        UNARY(Stock, GetCount, get_count, RULE_WAREHOUSE | RULE_ANALYST, ANY_LEVEL) \
        UNARY(Stock, AdjustStock, adjust_stock, RULE_LOCATED | RULE_URGENT, ANY_LEVEL) \
        UNARY(Stock, BatchAdjustStock, batch_adjust_stock, RULE_LOCATED | RULE_URGENT, ANY_LEVEL) \
        UNARY(Stock, SetStock, set_stock, RULE_LOCATED | RULE_URGENT, ANY_LEVEL) \
        UNARY(Stock, MoveStock, move_stock, RULE_LOCATED | RULE_URGENT, ANY_LEVEL) \
        UNARY(Stock, AllotStock, allot_stock, RULE_LOCATED | RULE_URGENT, ANY_LEVEL) \
        UNARY(Stock, StartCount, start_count, RULE_LOCATED, ANY_LEVEL) \
        UNARY(Stock, SubmitCount, submit_count, RULE_LOCATED, ANY_LEVEL) \
        UNARY(Stock, CloseCount, close_count, RULE_LOCATED, ANY_LEVEL) \
        STREAM(Stock, StreamStockUpdates, stream_stock_updates, RULE_LOCATED) \
        UNARY(Stock, ListStreamSources, list_stream_sources, RULE_WAREHOUSE | RULE_ANALYST, ANY_LEVEL) \
        UNARY(Stock, DeleteStreamSource, delete_stream_source, OPERATOR, LEVEL(3)) \
    SERVICE(Delivery, delivery) \
        UNARY(Delivery, ListDeliveries, list_deliveries, RULE_WAREHOUSE | RULE_ANALYST, FEATURE(3, "DeliveryService")) \
        UNARY(Delivery, UpsertDelivery, upsert_delivery, RULE_LOCATED, FEATURE(3, "DeliveryService")) \
        UNARY(Delivery, CancelDelivery, cancel_delivery, RULE_LOCATED, FEATURE(3, "DeliveryService")) \
        UNARY(Delivery, ReceiveDelivery, receive_delivery, RULE_LOCATED | RULE_URGENT, FEATURE(3, "DeliveryService")) \
    SERVICE(Key, key) \
        UNARY(Key, CreateKey, create_key, OPERATOR | RULE_CONFIDENTIAL, FEATURE(3, "KeyService")) \
        UNARY(Key, ListKeys, list_keys, OPERATOR, FEATURE(3, "KeyService")) \
        UNARY(Key, RevokeKey, revoke_key, OPERATOR, FEATURE(3, "KeyService")) \
        UNARY(Key, CreateVisitor, create_visitor, RULE_STOREFRONT, FEATURE(3, "KeyService")) \
    SERVICE(Lot, lot) \
        UNARY(Lot, ListLots, list_lots, RULE_WAREHOUSE | RULE_ANALYST, LEVEL(3)) \
        UNARY(Lot, BlockLot, block_lot, RULE_UNBOUND | RULE_URGENT, LEVEL(4)) \
        UNARY(Lot, UnblockLot, unblock_lot, RULE_UNBOUND, LEVEL(4)) \
    SERVICE(Experiment, experiment) \
        UNARY(Experiment, GetAssignments, get_assignments, RULE_STOREFRONT | RULE_ANALYST, LEVEL(2)) \
        UNARY(Experiment, GetReport, get_report, RULE_ANALYST | RULE_SHEDDABLE, LEVEL_IN_INTAKE) \
    SERVICE(Forecast, forecast) \
        UNARY(Forecast, ForecastStock, forecast_stock, RULE_WAREHOUSE | RULE_ANALYST, ANY_LEVEL) \
        UNARY(Forecast, ReviewStock, review_stock, RULE_ANALYST | RULE_SHEDDABLE, LEVEL_IN_INTAKE) \
    SERVICE(Hold, hold) \
        UNARY(Hold, CreateHold, create_hold, RULE_STOREFRONT | RULE_URGENT, ANY_LEVEL) \
        UNARY(Hold, BatchCreateHolds, batch_create_holds, RULE_STOREFRONT | RULE_URGENT, ANY_LEVEL) \
        STREAM(Hold, StreamHolds, stream_holds, RULE_STOREFRONT) \
        UNARY(Hold, ListHolds, list_holds, RULE_STOREFRONT, ANY_LEVEL) \
        UNARY(Hold, ExtendHold, extend_hold, RULE_STOREFRONT | RULE_URGENT, ANY_LEVEL) \
        UNARY(Hold, CommitHold, commit_hold, RULE_STOREFRONT | RULE_FINISHES, ANY_LEVEL) \
        UNARY(Hold, ReleaseHold, release_hold, RULE_STOREFRONT | RULE_FINISHES, ANY_LEVEL) \
        UNARY(Hold, EditHold, edit_hold, RULE_STOREFRONT | RULE_URGENT, LEVEL_IN_INTAKE) \
        UNARY(Hold, MergeHolds, merge_holds, RULE_STOREFRONT | RULE_URGENT, LEVEL_IN_INTAKE) \
        UNARY(Hold, GetHold, get_hold, RULE_STOREFRONT | RULE_WAREHOUSE | RULE_SUPPORT | RULE_URGENT, ANY_LEVEL) \
        STREAM(Hold, WatchHolds, watch_holds, RULE_STOREFRONT | RULE_WAREHOUSE) \
        UNARY(Hold, CancelHold, cancel_hold, RULE_STOREFRONT | RULE_UNBOUND | RULE_FINISHES, ANY_LEVEL) \
        UNARY(Hold, FulfilHold, fulfil_hold, RULE_LOCATED | RULE_FINISHES, ANY_LEVEL) \
        UNARY(Hold, ReturnHold, return_hold, RULE_LOCATED | RULE_URGENT, LEVEL_IN_INTAKE) \
        UNARY(Hold, UndoShipment, undo_shipment, RULE_LOCATED | RULE_URGENT, LEVEL_IN_INTAKE) \
        UNARY(Hold, MoveHold, move_hold, RULE_STOREFRONT | RULE_UNBOUND | RULE_URGENT, LEVEL_IN_INTAKE) \
        UNARY(Hold, ListOrders, list_orders, RULE_STOREFRONT | RULE_SUPPORT, LEVEL(3)) \
        UNARY(Hold, SearchOrders, search_orders, RULE_STOREFRONT | RULE_LOCATED | RULE_ANALYST | RULE_SUPPORT, LEVEL(3)) \
        UNARY(Hold, BatchGetBuyers, batch_get_buyers, OPERATOR, LEVEL(3)) \
        UNARY(Hold, ListOrphans, list_orphans, RULE_UNBOUND | RULE_ANALYST, ANY_LEVEL) \
        UNARY(Hold, ReleaseOrphans, release_orphans, OPERATOR, LEVEL(3)) \
    SERVICE(Order, order) \
        UNARY(Order, RecordOrder, record_order, RULE_UNBOUND, LEVEL(4)) \
        UNARY(Order, GetOrder, get_order, RULE_STOREFRONT | RULE_UNBOUND | RULE_SUPPORT, LEVEL(4)) \
        UNARY(Order, PreviewRefund, preview_refund, RULE_STOREFRONT | RULE_UNBOUND | RULE_SUPPORT, LEVEL(4)) \
    SERVICE(Price, price) \
        UNARY(Price, QuotePrices, quote_prices, RULE_STOREFRONT | RULE_URGENT, LEVEL(2)) \
        UNARY(Price, ListRedemptions, list_redemptions, OPERATOR, LEVEL(2)) \
        UNARY(Price, IssueCodes, issue_codes, OPERATOR, LEVEL(3)) \
        UNARY(Price, ImportCodes, import_codes, OPERATOR, LEVEL(4)) \
        UNARY(Price, GetPriceHistory, get_price_history, RULE_STOREFRONT | RULE_ANALYST, LEVEL(3)) \
        UNARY(Price, StrikePrice, strike_price, OPERATOR, LEVEL(4)) \
    SERVICE(Outcome, outcome) \
        UNARY(Outcome, GetOutcome, get_outcome, RULE_STOREFRONT | RULE_WAREHOUSE, ANY_LEVEL) \
    SERVICE(Customer, customer) \
        UNARY(Customer, GetCustomer, get_customer, RULE_STOREFRONT | RULE_SUPPORT, ANY_LEVEL) \
        UNARY(Customer, UpsertCustomer, upsert_customer, RULE_STOREFRONT, ANY_LEVEL) \
        UNARY(Customer, ListCustomers, list_customers, OPERATOR, LEVEL(2)) \
        STREAM(Customer, ExportCustomer, export_customer, OPERATOR) \
        UNARY(Customer, EraseCustomer, erase_customer, OPERATOR, ANY_LEVEL) \
    SERVICE(Persona, persona) \
        UNARY(Persona, LinkIdentity, link_identity, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
        UNARY(Persona, UnlinkIdentity, unlink_identity, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
        UNARY(Persona, MergeCustomers, merge_customers, OPERATOR, LEVEL(3)) \
        UNARY(Persona, SetVisitorConsent, set_visitor_consent, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
        UNARY(Persona, GetPersona, get_persona, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
        UNARY(Persona, SetPreference, set_preference, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
        UNARY(Persona, DeletePreference, delete_preference, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
        UNARY(Persona, DeleteSubProfile, delete_sub_profile, RULE_STOREFRONT, FEATURE(2, "PersonaService")) \
    SERVICE(Event, event) \
        UNARY(Event, RecordEvents, record_events, RULE_STOREFRONT, ANY_LEVEL) \
        STREAM(Event, StreamEvents, stream_events, RULE_STOREFRONT) \
        UNARY(Event, ListEvents, list_events, OPERATOR, ANY_LEVEL) \
    SERVICE(Insight, insight) \
        UNARY(Insight, GetInsights, get_insights, RULE_STOREFRONT, ANY_LEVEL) \
    SERVICE(Segment, segment) \
        UNARY(Segment, GetSegments, get_segments, RULE_STOREFRONT, LEVEL_IN_INTAKE) \
        UNARY(Segment, ListSegmentMembers, list_segment_members, OPERATOR, LEVEL(2)) \
    SERVICE(Timeline, timeline) \
        UNARY(Timeline, ListTimeline, list_timeline, RULE_SUPPORT | RULE_AUDITED, LEVEL(3)) \
    SERVICE(Trigger, trigger) \
        STREAM(Trigger, WatchTriggers, watch_triggers, OPERATOR) \
    SERVICE(Recommend, recommend) \
        UNARY(Recommend, Recommend, recommend, RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE, ANY_LEVEL) \
        STREAM(Recommend, BatchRecommend, batch_recommend, RULE_STOREFRONT | RULE_ANALYST) \
        UNARY(Recommend, RecommendPage, recommend_page, RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE, LEVEL(3)) \
        UNARY(Recommend, RankItems, rank_items, RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE, ANY_LEVEL) \
        UNARY(Recommend, FindLikelyBuyers, find_likely_buyers, OPERATOR, LEVEL_IN_INTAKE) \
        UNARY(Recommend, ExplainAnswer, explain_answer, RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE, ANY_LEVEL) \
    SERVICE(Merchandising, merchandising) \
        UNARY(Merchandising, GetMerchandising, get_merchandising, RULE_ANALYST, FEATURE(2, "merchandising")) \
        UNARY(Merchandising, ApplyMerchandising, apply_merchandising, OPERATOR, FEATURE(2, "merchandising")) \
    SERVICE(Console, console) \
        UNARY(Console, OpenConsole, open_console, OPERATOR, ANY_LEVEL) \
        UNARY(Console, GetCaller, get_caller, EVERYONE | RULE_AUDITED, ANY_LEVEL) \
        UNARY(Console, GetClusterHistory, get_cluster_history, RULE_ANALYST, ANY_LEVEL) \
    SERVICE(Limit, limit) \
        UNARY(Limit, ListLimits, list_limits, RULE_ANALYST, LEVEL(2)) \
        UNARY(Limit, SetLimit, set_limit, OPERATOR, LEVEL(2)) \
    SERVICE(Route, route) \
        UNARY(Route, GetRoutes, get_routes, RULE_STOREFRONT | RULE_WAREHOUSE, ANY_LEVEL) \
    SERVICE(Upgrade, upgrade) \
        UNARY(Upgrade, FinalizeUpgrade, finalize_upgrade, OPERATOR, ANY_LEVEL) \
    SERVICE(Secret, secret) \
        UNARY(Secret, RotateSecret, rotate_secret, OPERATOR, LEVEL(3)) \
    SERVICE(Shard, shard) \
        UNARY(Shard, SplitShard, split_shard, OPERATOR, FEATURE(2, "splitting a shard")) \
    SERVICE(Backup, backup) \
        UNARY(Backup, BeginBackup, begin_backup, OPERATOR, ANY_LEVEL) \
        UNARY(Backup, ReadBackup, read_backup, OPERATOR, ANY_LEVEL) \
        UNARY(Backup, RecordBackup, record_backup, OPERATOR, LEVEL(3)) \
        UNARY(Backup, CutArchive, cut_archive, OPERATOR, FEATURE(4, "the archive")) \
        UNARY(Backup, ReadArchive, read_archive, OPERATOR, FEATURE(4, "the archive")) \
        UNARY(Backup, RecordArchive, record_archive, OPERATOR, FEATURE(4, "the archive")) \
        UNARY(Backup, ReadJournal, read_journal, OPERATOR, FEATURE(4, "the journal")) \
        UNARY(Backup, RecordJournal, record_journal, OPERATOR, FEATURE(4, "the journal")) \
        UNARY(Backup, ReplayJournal, replay_journal, OPERATOR, FEATURE(4, "the journal")) \
    SERVICE(Purge, purge) \
        UNARY(Purge, PurgeErased, purge_erased, OPERATOR, ANY_LEVEL) \
    SERVICE(Scrub, scrub) \
        UNARY(Scrub, Scrub, scrub, OPERATOR, ANY_LEVEL) \
    SERVICE(Evidence, evidence) \
        UNARY(Evidence, RebuildEvidence, rebuild_evidence, OPERATOR, LEVEL(3)) \
        UNARY(Evidence, GetEvidenceStatus, get_evidence_status, RULE_ANALYST, LEVEL(3)) \
    SERVICE(Ranker, ranker) \
        UNARY(Ranker, TrainRanker, train_ranker, OPERATOR, FEATURE(3, "the learned ranker")) \
        UNARY(Ranker, GetRanker, get_ranker, RULE_ANALYST, FEATURE(3, "the learned ranker")) \
        UNARY(Ranker, SetRankerEnabled, set_ranker_enabled, OPERATOR, FEATURE(3, "the learned ranker")) \
    SERVICE(Import, import) \
        STREAM(Import, ImportRows, import_rows, OPERATOR) \
    SERVICE(Cluster, cluster) \
        UNARY(Cluster, GetCluster, get_cluster, RULE_ANALYST, ANY_LEVEL) \
        UNARY(Cluster, GetNodeActivity, get_node_activity, RULE_ANALYST, ANY_LEVEL) \
        UNARY(Cluster, GetPlacement, get_placement, RULE_ANALYST, ANY_LEVEL) \
        UNARY(Cluster, InitCluster, init_cluster, OPERATOR, ANY_LEVEL) \
        UNARY(Cluster, RemoveNode, remove_node, OPERATOR, ANY_LEVEL) \
        UNARY(Cluster, AddReplica, add_replica, OPERATOR, ANY_LEVEL) \
        UNARY(Cluster, RemoveReplica, remove_replica, OPERATOR, ANY_LEVEL) \
        UNARY(Cluster, TransferLeader, transfer_leader, OPERATOR, ANY_LEVEL) \
        UNARY(Cluster, VerifyShard, verify_shard, OPERATOR, ANY_LEVEL) \
        UNARY(Cluster, ApplyClusterSpec, apply_cluster_spec, OPERATOR, FEATURE(2, "a cluster manifest"))
/* clang-format on */

#define RPC_TABLE_SKIP(...)

#endif
