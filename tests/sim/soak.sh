#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: souk-sim
# timeout: 1200
# all: only
# ci: never, because its seeds differ on every run
# soak: only
# Fresh seeds in every profile. See soak.py.
exec /usr/bin/python3 -B "$(dirname "$0")/soak.py" "$1/bin/souk-sim" \
    "${SOUK_SOAK_SEED:-$((1000000 + SRANDOM))}" "${SOUK_SOAK_SECONDS:-10}"
