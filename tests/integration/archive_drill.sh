#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# alone: because it limits the seconds that are lost
# A small chain of stores loses every volume under load, and is restored from S3. See archive_drill.py.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
# shellcheck source=tests/integration/s3.bash
. "$(dirname "$0")/s3.bash"
await "the S3 server" 120 rclone touch --low-level-retries 1 --retries 1 s3:shop/notes.txt
bench=$(dirname "$0")/../../bench
TMPDIR=$folder PYTHONPATH=$bench:$bench/chain /usr/bin/python3 -B "$(dirname "$0")/archive_drill.py" "$1" || fail archive_drill.py
