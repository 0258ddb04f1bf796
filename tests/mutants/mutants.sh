#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: mutants
# targets: souk-sim
# timeout: 1800
# all: only
# The simulator catches each mutant of seeds.txt within 2,000 seeds, and passes the same seed
# without it. SOUK_SLICE=K/N runs every Nth mutant, starting at the Kth.
set -u
build=${SOUK_BUILD_ROOT:-$(dirname "$1")}/mutants
sim=$build/bin/souk-sim
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if [ ! -x "$sim" ]; then
    echo "probe failed: no souk-sim in $build (preset mutants)"
    exit 77
fi

slice=${SOUK_SLICE:-1/1}
if ! [[ $slice =~ ^[1-9][0-9]*/[1-9][0-9]*$ ]] || [ "${slice%/*}" -gt "${slice#*/}" ]; then
    echo "SOUK_SLICE is '$slice'; expected K/N with 1 <= K <= N" >&2
    exit 2
fi
grep -v '^#\|^$' "$(dirname "$0")/seeds.txt" | sed -n "${slice%/*}~${slice#*/}p" > "$work/slice"

failed=0
seeds=()
while read -r mutant nodes profile first; do
    "$sim" --seeds "$first-$((first + 1999))" --nodes "$nodes" --profile "$profile" \
        --mutant "$mutant" --json > "$work/out" 2> /dev/null
    caught=$(sed -n 's/.*"caught_at_seed":\([0-9]*\).*/\1/p' "$work/out")
    invariant=$(sed -n 's/.*"invariant":"\([a-z_]*\)".*/\1/p' "$work/out")
    if [ -n "$caught" ] && [ -n "$invariant" ]; then
        printf 'ok - %s\n' "$mutant"
        printf '%-20s seed %-5s %s\n' "$mutant" "$caught" "$invariant"
        [ "$caught" = "$first" ] || echo "# to save time, start $mutant at $caught in seeds.txt"
        seeds+=("$nodes:$profile:$caught")
    else
        failed=1
        printf 'not ok - %s\n' "$mutant"
    fi
done < "$work/slice"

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

# --save writes the header that regressions.sh reads.
"$sim" --seeds 1-9 --profile calm --mutant no_decrement --save "$work/saved.txt" > "$work/out" 2>&1
if grep -qx '# mutant: no_decrement' "$work/saved.txt"; then
    echo "ok - a_saved_schedule_names_its_mutant"
else
    failed=1
    echo "not ok - a_saved_schedule_names_its_mutant"
    cat "$work/out" >&2
fi

# The same build without a fault, on each seed that showed one. A full run adds the first forty.
sound() # NODES PROFILE SEEDS
{
    if ! "$sim" --nodes "$1" --profile "$2" --seeds "$3" --failures "$work" > "$work/out" 2>&1; then
        failed=1
        echo "not ok - sound_without_a_fault_on_$3"
        cat "$work/out" >&2
    fi
}
for pair in $(printf '%s\n' "${seeds[@]}" | sort -u); do
    IFS=: read -r nodes profile seed <<< "$pair"
    sound "$nodes" "$profile" "$seed-$seed"
done
[ "$slice" != 1/1 ] || sound 3 all 1-40
[ "$failed" = 1 ] || echo "ok - sound_without_a_fault_on_the_same_seeds"
exit $failed
