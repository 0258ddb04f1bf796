# Settings of souk.service. `soukd --config /etc/souk/soukd.yaml --print-config` lists them all.
# As shipped, the node listens on loopback only, without authentication.
dir: /var/lib/souk
port: 7400
peer_port: 7401
admin_port: 7402

# To serve other machines, create certificates with `souk cert`, make them readable by the group
# souk, and enable these lines.
#listen: 0.0.0.0
#tls_certificate: /etc/souk/node.pem
#tls_key: /etc/souk/node.key
#tls_client_authority: /etc/souk/authority.pem
#require_roles: true

# To form a cluster, also enable these, with the same seed list on every node.
#name: shop1
#join: shop1.example:7401,shop2.example:7401,shop3.example:7401
#peer_listen: 0.0.0.0
#peer_advertise: shop1.example
#peer_tls_certificate: /etc/souk/node.pem
#peer_tls_key: /etc/souk/node.key
#peer_tls_authority: /etc/souk/authority.pem
