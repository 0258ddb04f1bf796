# SPDX-License-Identifier: Apache-2.0
# In place of cluster_begin: also starts SeaweedFS, which is rclone's remote `s3`. Sourced with the script's arguments.
# shellcheck shell=bash disable=SC2154
tools=$(cd "$1/.." && pwd)/tools/s3
PATH=$PATH:$tools/bin
if ! command -v weed > /dev/null || ! command -v rclone > /dev/null; then
  command -v micromamba > /dev/null || skip "weed and rclone are missing, and so is micromamba"
  micromamba create -qy -p "$tools" -c conda-forge seaweedfs rclone || skip "cannot install seaweedfs and rclone"
fi

# In a network of its own: SeaweedFS has fixed ports, and looks for the machine's address.
if [ "${2:-}" != isolated ]; then
  unshare --map-root-user --net true || skip "no namespaces"
  exec unshare --map-root-user --net "$0" "$1" isolated
fi
ip link set lo up
cluster_begin "$1"

mkdir "$folder/s3"
echo '{"identities": [{"name": "souk", "credentials": [{"accessKey": "id", "secretKey": "key"}],
  "actions": ["Admin", "Read", "Write", "List"]}, {"name": "tenant", "credentials": [{"accessKey": "tenant", "secretKey": "key"}],
  "actions": ["Read:shop", "Write:shop", "List:shop"]}]}' > "$folder/s3.json"
weed server -dir "$folder/s3" -ip "$loopback" -master.telemetry=false -master.volumeSizeLimitMB 64 -volume.max 64 \
  -volume.minFreeSpace 0 -filer.localSocket "$folder/filer.sock" \
  -s3 -s3.config "$folder/s3.json" -s3.localSocket "$folder/s3.sock" > "$folder/weed.log" 2>&1 &
unset AWS_CA_BUNDLE # rclone 1.60 fails if it is set, even without TLS
export RCLONE_CONFIG=/dev/null NO_PROXY=$loopback AWS_EC2_METADATA_DISABLED=true
export RCLONE_CONFIG_S3_TYPE=s3 RCLONE_CONFIG_S3_PROVIDER=SeaweedFS RCLONE_CONFIG_S3_ENDPOINT=http://$loopback:8333
export RCLONE_CONFIG_S3_ACCESS_KEY_ID=id RCLONE_CONFIG_S3_SECRET_ACCESS_KEY=key
