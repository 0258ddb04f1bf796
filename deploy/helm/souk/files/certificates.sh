#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Creates those of the TLS Secrets that are missing, and changes none. Runs after api.bash.
set -euo pipefail
cd /tmp

# store SECRET KEY=FILE...
store() {
  local name=$1 pair files=()
  shift
  for pair; do files+=(--rawfile "${pair%=*}" "certs/${pair#*=}"); done
  jq -n "${files[@]}" '{metadata: {name: $ARGS.positional[0], labels: {"app.kubernetes.io/name": "souk"}},
    stringData: $ARGS.named}' --args "$name" | api POST secrets json > /dev/null
  echo "created the Secret $name"
}

missing=()
for name in peer server client; do
  secret=$(api GET "secrets/souk-$name-tls")
  [ "$secret" != null ] || missing+=("$name")
done
[ ${#missing[@]} -gt 0 ] || exit 0

authority=$(api GET secrets/souk-authority)
if [ "$authority" != null ]; then
  mkdir -p certs
  for file in authority.pem authority.key; do
    jq -j --arg file $file '.data[$file] | @base64d' <<< "$authority" > certs/$file
  done
elif [ ${#missing[@]} = 3 ]; then
  souk cert authority certs > /dev/null
  store souk-authority authority.pem=authority.pem authority.key=authority.key
else
  echo "the Secret souk-${missing[0]}-tls is missing, and so is souk-authority, the CA of the others" >&2
  exit 1
fi

for name in "${missing[@]}"; do
  case $name in
  peer) souk cert node certs peer --days 3650 ;;
  server) souk cert node certs server --days 3650 --host "$HOSTS" ;;
  client) souk cert client certs client --days 3650 --role operator ;;
  esac > /dev/null
  store "souk-$name-tls" ca.crt=authority.pem "tls.crt=$name.pem" "tls.key=$name.key"
done
