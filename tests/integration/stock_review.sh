#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# Forecasts and stock reviews from real orders and events, through a node that leads nothing.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with stock_review.py 1 2 3
souk_at 2 stock forecast --location a --reorder | grep '^DIRECT  *a ' > /dev/null ||
  fail "the forecast of a location lacks a SKU that only its store has"
