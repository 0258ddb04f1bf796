#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: mutants
# targets: souk-sim
# timeout: 900
# parallel: yes
# all: only
# Each planted fault that touches stock, storage or replication is caught by an invariant
# within 2,000 seeds, and without one the same build is sound on the seed that showed it.
# Those that the list says are not seen by worlds are the tour's (tests/demo/mutants.sh).
set -u
build=${SOUK_BUILD_ROOT:-$(dirname "$1")}/mutants
sim=$build/bin/souk-sim
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if [ ! -x "$sim" ]; then
    echo "probe failed: no souk-sim in $build (preset mutants)"
    exit 77
fi

# Where the first seed that shows it is known to lie; --all looks from 1.
declare -A from=([raft_older_term_counted]=315 [hold_part_expires]=216 [ingest_no_marker]=67
    [hold_log_times]=336 [restore_unfenced]=25 [raft_read_without_quorum]=326)
[ -n "${SOUK_TEST_LONG:-}" ] && from=()

failed=0
seeds=
for mutant in $("$sim" --list-mutants | grep -v 'not seen here' | cut -d' ' -f1); do
    nodes=3 profile=all
    [ "$mutant" = read_without_tick ] && nodes=1      # a leader alone has no excuse
    [ "$mutant" = raft_non_voter_counted ] && nodes=5 # with two, quorums still meet
    [ "$mutant" = raft_read_without_quorum ] && profile=net # whoever led lives on, cut off
    case $mutant in split_* | backorder_ships | ledger_trimmed_early) profile="split" ;; esac
    "$sim" --seeds "${from[$mutant]:-1}-2000" --nodes $nodes --profile $profile --mutant "$mutant" \
        --json > "$work/out" 2> /dev/null
    caught=$(sed -n 's/.*"caught_at_seed":\([0-9]*\).*/\1/p' "$work/out")
    invariant=$(sed -n 's/.*"invariant":"\([a-z_]*\)".*/\1/p' "$work/out")
    if [ -n "$caught" ] && [ -n "$invariant" ]; then
        printf 'ok - %s\n' "$mutant"
        printf '%-20s seed %-5s %s\n' "$mutant" "$caught" "$invariant"
        seeds="$seeds $nodes:$profile:$caught"
    else
        failed=1
        printf 'not ok - %s\n' "$mutant"
    fi
done

# A schedule that is played again and fails names itself.
echo "world seed=1 profile=calm nodes=3 minutes=1" > "$work/calm.txt"
again="--replay $work/calm.txt --mutant hold_freed_twice"
# shellcheck disable=SC2086
"$sim" $again > "$work/out" 2> /dev/null
if grep -q "replay: souk-sim $again\$" "$work/out"; then
    echo "ok - a_replay_that_fails_names_itself"
else
    failed=1
    echo "not ok - a_replay_that_fails_names_itself"
    cat "$work/out" >&2
fi

# The same build without a fault, on each seed that showed one, and on the first forty.
sound() # NODES PROFILE SEEDS
{
    if ! "$sim" --nodes "$1" --profile "$2" --seeds "$3" --failures "$work" > "$work/out" 2>&1; then
        failed=1
        echo "not ok - sound_without_a_fault_on_$3"
        cat "$work/out" >&2
    fi
}
for pair in $(printf '%s\n' $seeds | sort -u); do
    IFS=: read -r nodes profile seed <<< "$pair"
    sound "$nodes" "$profile" "$seed-$seed"
done
sound 3 all 1-40
[ "$failed" = 1 ] || echo "ok - sound_without_a_fault_on_the_same_seeds"
exit $failed
