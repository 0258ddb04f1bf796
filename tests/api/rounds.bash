# SPDX-License-Identifier: Apache-2.0
# Runs rounds of whole_api.bash, each on a new cluster with the next seed, until the time is used.
run_rounds() { # RELEASE-BUILD PRESET SECONDS
  local seed=${SOUK_SOAK_SEED:-1} end=$((SECONDS + ${SOUK_SOAK_SECONDS:-$3})) left
  while left=$((end - SECONDS)) && ((left > 0)); do
    echo "# seed $seed"
    "$(dirname "$0")/whole_api.bash" "$1/../$2/bin/soukd" "$1/bin/souk" "$seed" $((left < 150 ? left : 150)) || exit 1
    echo "ok - seed $((seed++))"
  done
}
