# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash

# api METHOD PATH [CONTENT-TYPE]: calls Kubernetes in this namespace. With a content type, standard
# input is the body. Prints the response, or null if there is no such object.
api() {
  local account=/var/run/secrets/kubernetes.io/serviceaccount host=$KUBERNETES_SERVICE_HOST
  local group=api/v1 body=() response
  [[ $host != *:* ]] || host="[$host]"
  [[ $2 != statefulsets/* && $2 != deployments/* ]] || group=apis/apps/v1
  [ $# -lt 3 ] || body=(--header "Content-Type: application/$3" --data-binary @-)
  printf 'Authorization: Bearer %s\n' "$(< "$account/token")" > /tmp/authorization
  response=$(curl --silent --show-error --globoff --max-time 20 --write-out '%{http_code}' \
    --cacert "$account/ca.crt" --header @/tmp/authorization --request "$1" "${body[@]}" \
    "https://$host:$KUBERNETES_SERVICE_PORT/$group/namespaces/$NAMESPACE/$2") || return
  case ${response: -3} in
  2??) echo "${response%???}" ;;
  404) echo null ;;
  *)
    jq -r .message <<< "${response%???}" >&2
    return 1
    ;;
  esac
}
