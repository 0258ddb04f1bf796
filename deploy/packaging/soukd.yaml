# Settings of souk.service. `soukd --config /etc/souk/soukd.yaml --print-config` lists them all.
dir: /var/lib/souk
port: 7400
peer_port: 7401
admin_port: 7402

# A new store starts with one SKU shard. An existing one keeps its shards.
sku_shards: 1

# The package created these on its first install. See "Debian packages" in the manual.
tls_certificate: /etc/souk/tls/node.pem
tls_key: /etc/souk/tls/node.key
tls_client_authority: /etc/souk/tls/authority.pem
tls_client_crl: /etc/souk/tls/revoked.pem
require_roles: true
peer_tls_certificate: /etc/souk/tls/node.pem
peer_tls_key: /etc/souk/tls/node.key
peer_tls_authority: /etc/souk/tls/authority.pem
require_peer_tls: true

# To serve other machines:
#listen: 0.0.0.0

# To form a cluster, also enable these, with the same seed list and CA on every node.
#name: shop1
#join: shop1.example:7401,shop2.example:7401,shop3.example:7401
#peer_listen: 0.0.0.0
#peer_advertise: shop1.example
