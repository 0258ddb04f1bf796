#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# The ranker's document of format 3: its switch, its last comparison, and its models. Expired ones are
# renewed or, since a restart may hide an erasure, replaced.
#     folder_3_ranker.sh BUILD --write    writes folder_3_ranker/
format=3_ranker
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

# The fourth click of each visit returns to its first.
fill() {
  awk 'BEGIN { for (i = 0; i < 600; i++) { a = i * 7 % 41; print a, a + 1 + i % 2, a + 3, a, a + 1 } }' \
    > "$folder/sessions.txt"
  souk import sessions "$folder/sessions.txt"
  souk rec train --wait
  souk rec ranker off
}

has_model() { [ "$(souk rec ranker -o json | jq -r '.tasks[0]')" = session ]; }

look() {
  # Adding 0 makes every version of jq print 1.0 as 1.
  souk rec evaluate -o json | jq '(.. | numbers) += 0' |
    jq -c '.run, .events, (.evaluations[] | [.task, .outcome, .trees, .trained])'
  souk rec ranker -o json | jq -c '[.enabled, .tasks]'
  souk rec ranker on > /dev/null
  await "the models to be renewed or replaced" 100 has_model
  souk rec --session 7,8,10 --count 1 --explain -o json | jq -c '[.items[].sku_id, .why.model_run > 0]'
  souk rec ranker off > /dev/null
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
