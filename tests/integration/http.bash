# SPDX-License-Identifier: Apache-2.0
# Calls with curl, to the HTTP port at $url. Sourced behind cluster.bash.
# shellcheck disable=SC2154
curl_flags=()

# Leaves the response in $folder/head and $folder/body, and its HTTP status in $code.
post() { # SERVICE/METHOD BODY [CURL OPTION...]
  code=$(curl -sS --noproxy '*' --max-time 30 -D "$folder/head" -o "$folder/body" -w '%{http_code}' \
    -H "Content-Type: ${type:-application/json}" "${curl_flags[@]}" "${@:3}" --data-binary "$2" \
    "$url/souk.v1.$1") || fail "curl $1"
}

header() { tr -d '\r' < "$folder/head" | sed -n "s/^$1: //ip"; }

expect() { # HTTP-STATUS [JQ CONDITION]
  if [ "$code" != "$1" ] || ! jq -e "${2:-true}" "$folder/body" > /dev/null; then
    fail "line ${BASH_LINENO[-2]}: expected $1 ${2:-}, got $code $(head -c 600 "$folder/body")"
  fi
}

refused() { # HTTP-STATUS REASON [PART OF THE MESSAGE]
  expect "$1" ".details[0].debug.reason == \"$2\" and (.message | contains(\"${3:-}\"))"
  [ "$(header Souk-Reason)" = "$2" ] || fail "Souk-Reason is not $2"
}

once() { echo "\"requestId\": \"$1\", \"requestTime\": \"${request_time:?}\""; }
request_time=$(date -u +%FT%TZ)
