#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# timeout: 720
# all: only
# ci: always
# Worlds of every profile from fixed seeds, and every schedule that failed once.
set -u
build=$1
top=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sim=$build/bin/souk-sim
if [ ! -x "$sim" ]; then
    echo "probe failed: no souk-sim in $build"
    exit 77
fi

failed=0
report()
{
    local name=$1
    shift
    if "$sim" "$@" > "$work/out" 2> "$work/err"; then
        echo "ok - $name"
    else
        failed=1
        echo "not ok - $name"
        cat "$work/out" "$work/err" >&2
    fi
}

# Half of the seeds are above TRADE_OUTBOX_SEED, since no lower one records an order.
outbox_seed=$(sed -n 's/^ *TRADE_OUTBOX_SEED = \([0-9]*\),.*/\1/p' "$top/tests/sim/trade/trade.h")
seeds() # NAME COUNT OPTION...
{
    local base
    for base in 0 "${outbox_seed:?}"; do
        report "$1_from_$((base + 1))" --seeds $((base + 1))-$((base + $2 / 2)) "${@:3}" --failures "$work"
    done
}

last_report_has() # NAME PATTERN
{
    if grep -q "$2" "$work/out"; then
        echo "ok - $1"
    else
        failed=1
        echo "not ok - $1"
    fi
}

seeds all_faults_at_once 40 --profile all
last_report_has orders_are_recorded ' recorded_versions [1-9]'
for profile in calm crash net disk scale split; do
    seeds "profile_$profile" 8 --profile $profile
done
last_report_has profile_split_commits_splits '^[1-9][0-9]* splits of'
archive_seed=$(sed -n 's/^ *SIM_ARCHIVE_SEED = \([0-9]*\),.*/\1/p' "$top/tests/sim/archivist.h")
for profile in all split; do
    report "archive_$profile" --seeds $((${archive_seed:?} + 1))-$((archive_seed + 4)) --profile $profile --json
done
last_report_has the_archive_restores_splits '"restored_splits":[1-9]'
seeds readers 2 --profile readers --nodes 6
seeds one_node_alone 8 --profile all --nodes 1
seeds five_nodes 8 --profile all --nodes 5

# The same seed makes the same history, to the last byte.
"$sim" --seeds 7-7 --history "$work/first" > /dev/null 2>&1
"$sim" --seeds 7-7 --history "$work/second" > /dev/null 2>&1
if [ -s "$work/first" ] && cmp -s "$work/first" "$work/second"; then
    echo "ok - a_seed_makes_one_history"
else
    failed=1
    echo "not ok - a_seed_makes_one_history"
fi

# The file says the same to whoever reads it.
if "$build/bin/souk-check" "$work/first" > "$work/out" 2>&1 &&
    sed '0,/"type":"ok".*"f":"level"/s/\("type":"ok".*"f":"level".*"buckets":\[0,\)/\19/' \
        "$work/first" > "$work/spoilt" && ! cmp -s "$work/first" "$work/spoilt" &&
    ! "$build/bin/souk-check" "$work/spoilt" >> "$work/out" 2>&1; then
    echo "ok - a_history_file_is_judged_alike_and_shows_what_was_planted"
else
    failed=1
    echo "not ok - a_history_file_is_judged_alike_and_shows_what_was_planted"
    cat "$work/out" >&2
fi

# Several worlds in one file are judged one by one, and the bad one is named.
"$sim" --seeds 7-9 --history "$work/three" > /dev/null 2>&1
if "$build/bin/souk-check" "$work/three" > "$work/out" 2>&1 && grep -q '^3 worlds' "$work/out" &&
    cat "$work/first" "$work/spoilt" "$work/first" > "$work/three" &&
    ! "$build/bin/souk-check" "$work/three" > "$work/out" 2>&1 &&
    [ "$(grep -c '^violation: seed 7, ' "$work/out")" -ge 1 ] && grep -q '^3 worlds' "$work/out"; then
    echo "ok - worlds_in_one_file_are_judged_one_by_one"
else
    failed=1
    echo "not ok - worlds_in_one_file_are_judged_one_by_one"
    cat "$work/out" >&2
fi

# Who is interrupted says so and does not pass for a run that was clean to its end.
mkfifo "$work/pipe"
"$sim" --hours 1000 --json > "$work/out" 2> "$work/pipe" &
pid=$!
{
    read -r _ # it has begun
    kill -INT "$pid"
    cat > "$work/err"
} < "$work/pipe"
wait "$pid"
code=$?
if [ "$code" = 130 ] && grep -q '"interrupted":true' "$work/out"; then
    echo "ok - an_interrupted_run_says_so"
else
    failed=1
    echo "not ok - an_interrupted_run_says_so (ended with $code)"
fi

"$sim" --seeds 1-1 --failures "$work/nowhere" > "$work/out" 2> "$work/err"
code=$?
if [ "$code" = 2 ] && grep -q "nowhere" "$work/err" && [ ! -s "$work/out" ]; then
    echo "ok - a_folder_that_is_not_there_is_refused_at_the_start"
else
    failed=1
    echo "not ok - a_folder_that_is_not_there_is_refused_at_the_start (ended with $code)"
fi

for schedule in "$top"/tests/sim/regressions/*.txt; do
    [ -e "$schedule" ] || continue
    report "regression_$(basename "$schedule" .txt)" --replay "$schedule"
done
exit $failed
