#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 120
# The table of roles in docs/security.md, cell by cell; locations, revocation and the audit log.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
export SOUK_BIN=$bin SOUK_FOLDER=$folder
python_with roles.py
