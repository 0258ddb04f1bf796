#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 1800
# all: only
# Moves a trading Vendure shop on PostgreSQL onto three nodes and back, as docs/moving.md describes.
# Each phase of vendure/phases.mjs restarts the shop with another configuration.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
cluster_begin "$1"
command -v npm > /dev/null || skip "no npm on the PATH; run deploy/install-deps"
compgen -G '/usr/lib/postgresql/*/bin/initdb' > /dev/null || "$top/deploy/install-deps" --vendure ||
  skip "no PostgreSQL; run deploy/install-deps --vendure"
export VENDURE_DISABLE_TELEMETRY=true TZ=UTC
shop=$folder/shop
PGHOST=$(mktemp -d /tmp/souk-postgres-XXXXXX) # its user may have no access to TMPDIR
export PGHOST PGPORT=5432 PGUSER=shop PGDATABASE=postgres

postgres() { # PROGRAM ARGUMENT...
  local programs=(/usr/lib/postgresql/*/bin/initdb) user=()
  [ "$(id -u)" != 0 ] || user=(runuser -u postgres --)
  (cd "$PGHOST" && "${user[@]}" "${programs[-1]%/*}/$1" -D data "${@:2}") >> "$folder/postgres.log" 2>&1
}

shop_install() {
  "$top/client/vendure/build" "$shop" &&
    npm install --prefix "$shop" --ignore-scripts --no-audit --no-fund --prefer-offline "$shop"/*.tgz \
      @vendure/core@3.7.3 pg@8
} > "$folder/install.log" 2>&1

key() { souk_at 1 key create --role "$1" --name "shop-$1" -o json 2>> "$folder/keys.log" | jq -er .secret; }

phase() {
  SOUK=$bin/souk NODES=$(addresses) NODE_PIDS="${node_pid[1]} ${node_pid[2]} ${node_pid[3]}" \
    node "$shop/phases.mjs" "$1" 2>> "$folder/shop.log" || fail "phase $1"
}

trap 'postgres pg_ctl stop -m immediate || true; rm -rf "$PGHOST" "$folder/shop/node_modules"; cluster_end' EXIT
shop_install || fail "cannot build and install the plugin"
cp "$top"/tests/integration/vendure/*.mjs "$shop"
[ "$(id -u)" != 0 ] || chown postgres "$PGHOST"
postgres initdb --no-sync --auth=trust --username=shop --encoding=UTF8 --locale=C || fail "initdb"
postgres pg_ctl start -o "-c listen_addresses= -c fsync=off -k $PGHOST" || fail "PostgreSQL did not start"
cluster_form
souk_at 1 location put webshop > /dev/null
STOREFRONT_KEY=$(key storefront)
WAREHOUSE_KEY=$(key warehouse)
export STOREFRONT_KEY WAREHOUSE_KEY

phase alone
phase shadow
phase enforce
lead_stock 1
phase kill
node_up 1
await_settled 1 "1, 2, 3"
phase removed
phase again
