#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 120
# What plain gRPC stubs meet: rate limits, retry pushback and the age of connections.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
export SOUK_BIN=$bin SOUK_FOLDER=$folder
python_with callers.py
