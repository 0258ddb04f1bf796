#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: mutants
# targets: souk-sim test_host test_inventory test_placement test_raft test_recall test_replica_cluster test_split
# timeout: 180
# all: only
# ci: always
# Every saved schedule and every test in directed.txt fails with its mutant and passes without it.
set -u
shopt -s nullglob
unset SOUK_MUTANT
build=${SOUK_BUILD_ROOT:-$(dirname "$1")}/mutants
tests=$(cd "$(dirname "$0")/.." && pwd)
sim=$build/bin/souk-sim
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if [ ! -x "$sim" ]; then
    echo "probe failed: no souk-sim in $build (preset mutants)"
    exit 77
fi

failed=0
check() # NAME COMMAND...
{
    if "${@:2}" > "$work/log" 2>&1 < /dev/null; then
        echo "ok - $1"
    else
        failed=1
        echo "not ok - $1"
        cat "$work/log" >&2
    fi
}

fail()
{
    printf '%s\n' "$@"
    return 1
}

rows()
{
    grep -v '^#\|^$' "$tests/mutants/$1"
}

# Reads the TAP report, because a filter that matches no test exits with 0.
case_reports() # RESULT PROGRAM SUITE/CASE
{
    rm -f "$work/tap"
    "$build/bin/tests/$2" --filter="$3" --tap="$work/tap"
    grep -v '# SKIP' "$work/tap" | grep -Eq "^$1 - ${3/\//::}( |\$)"
}

directed_test() # MUTANT PROGRAM SUITE/CASE
{
    case_reports ok "$2" "$3" || fail "$3 is missing from $2, or fails without a mutant" || return
    SOUK_MUTANT=$1 case_reports 'not ok' "$2" "$3" || fail "$3 does not fail with SOUK_MUTANT=$1"
}

schedule() # FILE
{
    local mutant invariant options
    mutant=$(sed -n 's/^# mutant: //p' "$1")
    invariant=$(sed -n '1s/^# \([a-z_]*\): .*/\1/p' "$1")
    options=$(sed -En 's/^world .*profile=(\S+) nodes=(\S+) minutes=(\S+).*/--profile \1 --nodes \2 --minutes \3/p' "$1")
    grep -qxF "$mutant" "$work/table" || fail "$1 needs a line '# mutant: NAME' with a known mutant" || return
    echo "$mutant" >> "$work/proved"
    "$sim" --replay "$1" || fail "$1 fails without a mutant" || return
    "$sim" --replay "$1" --mutant "$mutant" --json > "$work/json"
    grep -q "\"invariant\":\"$invariant\"" "$work/json" ||
        fail "$1 no longer violates '$invariant' with $mutant. Replace it by running:" \
            "    $sim --mutant $mutant --seeds 1-2000 $options --save $1"
}

# The demo also borrows mutants from seeds.txt to test its own steps. Those count once.
each_mutant_has_one_script()
{
    {
        rows seeds.txt | cut -d' ' -f1
        awk '$1 == "expect_caught" { print $2 }' "$tests/demo/mutants.sh"
        sed -n 's/^export SOUK_MUTANT=//p' "$tests"/mutants/*.sh
    } | sort -u > "$work/others"
    sort -u "$work/proved" | sort - "$work/others" | diff "$work/table" - ||
        fail "'<': no script covers this mutant; '>': it is unknown, or covered twice"
}

"$sim" --list-mutants | cut -d' ' -f1 | sort > "$work/table"
while read -r mutant program name; do
    echo "$mutant" >> "$work/proved"
    check "$mutant" directed_test "$mutant" "$program" "$name"
done < <(rows directed.txt)
for file in "$tests"/sim/regressions/*; do
    [ "${file##*/}" = README.md ] || check "schedule_$(basename "$file" .txt)" schedule "$file"
done
check each_mutant_has_one_script each_mutant_has_one_script
[ "$failed" = 0 ]
