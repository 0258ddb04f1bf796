/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Planted faults that prove the tests can fail. They exist only in builds with
 * SOUK_MUTANTS (never a release); one is picked by the environment variable SOUK_MUTANT.
 *     X(identifier, "what the fault does")
 */
#ifndef SOUK_SHARD_BASE_MUTANT_H
#define SOUK_SHARD_BASE_MUTANT_H

#include <stdbool.h>

/* clang-format off */
#define MUTANT_TABLE(X)                                                                 \
    X(no_decrement,      "a hold does not lower what is available")                     \
    X(no_expiry,         "a hold never expires")                                        \
    X(stock_unchecked,   "a recommendation shows items without asking for their stock") \
    X(clicks_ignored,    "the recorded session of who asks is not looked at")           \
    X(erase_incomplete,  "sessions that end stay evidence")                             \
    X(list_outlives_erasure, "neighbour lists keep evidence that was erased or withdrawn") \
    X(lost_after_kill,   "the log is not synced and the segment tail is dropped at start") \
    X(fsync_skipped,     "the log is written and not synced")                           \
    X(requests_unloaded, "request ids are not remembered across a restart")             \
    X(refusal_forgotten, "a refusal is not remembered under its request id")            \
    X(retry_unknown,     "an outcome is remembered under another request id")           \
    X(hold_freed_twice,  "a release gives its units back twice")                        \
    X(read_without_tick, "a read of a due hold does not wait for the log")              \
    X(expiry_by_own_clock, "holds end by the newest time a replica knows, not the entry's") \
    X(clock_step_followed, "a node's time follows every step of its wall clock")        \
    X(read_by_follower,  "a replica that does not lead answers reads for itself")       \
    X(read_index_without_quorum, "a follower read takes its index from a minority")     \
    X(staleness_unbounded, "a stale read is served however old its read index is")      \
    X(log_damage_accepted, "records of the log are taken whatever their checksum says") \
    X(applied_ahead,     "the stored applied index is one ahead of its rows")           \
    X(raft_matching_off_by_one, "a follower does not compare its last entry with the leader's") \
    X(raft_ack_phantom,  "a follower acknowledges its own last index, above prev + n")  \
    X(raft_ack_stale_suffix, "an empty append is acknowledged with the own last index") \
    X(raft_leader_counts_early, "a leader counts itself before its disk did")           \
    X(raft_vote_unpersisted, "a vote is given before it is on the disk")                \
    X(raft_non_voter_counted, "votes and acknowledgements of learners count")           \
    X(raft_older_term_counted, "an entry of an older term is committed by counting")    \
    X(raft_applied_uncommitted, "a leader applies and answers what no quorum has yet")  \
    X(raft_read_without_quorum, "a leader reads without asking a quorum")               \
    X(snapshot_no_requests, "a snapshot lacks the memory of request ids")               \
    X(snapshot_no_members,  "a snapshot lacks the members of its shard")                \
    X(split_lane_uncopied, "a split does not copy the cursors of streams to the upper child") \
    X(split_floor_reset, "the upper child forgets the low-water mark of request ids")   \
    X(split_snapshot_no_ancestors, "a child's snapshot lacks its ancestors' ledger")    \
    X(split_frozen_reads, "a shard that is frozen for a split answers reads")           \
    X(backorder_ships,   "units that wait for stock can be shipped")                    \
    X(unsellable_ships,  "damaged and inspected units can be shipped")                  \
    X(backorder_stays_served, "a backorder keeps its units when they vanish")           \
    X(backorder_takes_allotted, "a backorder gets safety stock and other channels' units") \
    X(backorder_unserved, "free units do not go to backorders")                         \
    X(preorder_oversold, "preorders may exceed their deliveries")                       \
    X(delivery_outlasts_incoming, "a delivery stays open when incoming is lowered")     \
    X(late_change_counted, "a late change counts though a value includes it")           \
    X(count_misses_late_sale, "a count does not include what is reported while it is open") \
    X(serial_changes_once, "a count in bulk takes one change of each serial number")    \
    X(history_unloaded,  "a level's dated updates are forgotten at a restart")          \
    X(kit_ships_early,   "a kit counts as shipped while a part is incomplete")          \
    X(lost_return_uncounted, "units that are returned as lost can be returned again")   \
    X(code_reused,       "a single-use code is accepted again")                         \
    X(units_undecided_free, "the units of undecided holds do not count against a limit") \
    X(edit_unpinned,     "the promotion uses of a prepared edit do not count against a limit") \
    X(lot_never_expires, "an expired lot stays sellable")                               \
    X(lot_newest_first,  "the lot that expires last leaves first")                      \
    X(serial_unchecked,  "a named serial number ships or returns wherever it is")       \
    X(ledger_trimmed_early, "movements are deleted after a quarter of their retention") \
    X(hold_part_expires, "a line of a hold ends by itself when its own shard's time has come") \
    X(hold_commit_alone, "a commit over several shards is told to nobody else")         \
    X(hold_no_tombstone, "a line that ended is forgotten at once")                      \
    X(hold_log_times,    "a line is taken up or not by comparing two shards' log times") \
    X(staged_timed_out_in_doubt, "any leader times out a hold that another may have acknowledged") \
    X(staged_one_vote_enough, "a hold is acknowledged after its first vote")            \
    X(staged_doubt_hidden, "a new leader reads a hold that is in doubt as missing")     \
    X(ingest_no_marker,  "a snapshot is installed without a marker in the log")         \
    X(feed_entry_skipped, "the feed leaves out the first movement of an entry with several") \
    X(count_baseline_late, "a count compares with what is there when it is submitted") \
    X(source_late_taken, "an absolute value of a stream counts though a later one came before") \
    X(floor_ignored, "a request older than what is remembered is decided, perhaps once more") \
    X(alias_shared, "an alias is granted to an SKU though it is another one's")         \
    X(lane_prev_ignored,  "a shard takes a stream's item whatever should come before it") \
    X(sale_repeated,     "a report of an order that comes again is stored again")       \
    X(copy_unordered,    "a copy takes events that do not follow on from its end")      \
    X(restore_unfenced,  "a step of a rebuild applies whatever has happened since it was read") \
    X(sole_voter_reads, "the only voter among learners serves reads before it leads")   \
    X(last_member_reads, "the last member of a group serves reads before it leads")     \
    X(damaged_install_resumed, "a snapshot install is resumed from a damaged log")      \
    X(rebuild_stale_members, "a rebuild uses the dead replica's member list")           \
    X(unreadable_leader_stays, "a leader that cannot read its state keeps leading")     \
    X(damaged_discard_fails, "a replica with damaged rows cannot be discarded")         \
    X(damaged_ledger_kept, "a retired shard's damaged ledger is never deleted")         \
    X(raft_activity_forgotten, "all followers count as silent after a quorum check")    \
    X(raft_learner_blocks, "a learner that blocks an election does not campaign")       \
    X(raft_quiet_with_learner, "a group with a learner goes quiet")                     \
    X(silent_learner_promoted, "a learner that has missed heartbeats is promoted")      \
    X(removed_leader_stays, "followers do not claim leadership from a removed node")    \
    X(silent_node_dropped, "the metadata group drops a silent node before other groups do") \
    X(failed_move_not_undone, "a repair does not keep the source of a failed move")     \
    X(read_index_counts_twice, "a replica that responds twice counts twice")            \
    X(old_requests_kept, "request ids age from their arrival, not their own time")      \
    X(replacement_unsettled, "a replacement that ends early does not take over units")  \
    X(backorder_ties_unordered, "heap layout orders backorders that share a place")     \
    X(backorder_loss_missed, "a loss is ignored while no backorder is listed as served") \
    X(staged_refusal_unfenced, "a shard that refused a staged hold may accept it later") \
    X(old_version_recorded, "an older version of an order replaces a newer one")         \
    X(echo_ships_twice, "a counter adds units that an identified fact has") \
    X(order_binding_ignored, "RecordOrder adopts a hold although the order has one") \
    X(apply_crashes, "an event with the detail 'crash' crashes apply")                  \
    X(replica_id_reused,  "the directory gives the next replica the id of the last one")
/* clang-format on */

enum mutant {
#define MUTANT_ENUM(identifier, text) MUTANT_##identifier,
    MUTANT_TABLE(MUTANT_ENUM)
#undef MUTANT_ENUM
    MUTANT_COUNT,
};

#ifdef SOUK_MUTANTS
/* Picks the planted fault; false when there is none of that name. Before threads start.
 */
bool mutant_pick(const char *name);
bool mutant_active(enum mutant mutant);
#define MUTANT(identifier) mutant_active(MUTANT_##identifier)
#else
#define MUTANT(identifier) false
#endif

#endif
