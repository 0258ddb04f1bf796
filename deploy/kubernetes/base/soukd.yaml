# The settings of every node. docs/reference.md lists the others.
dir: /var/lib/souk
port: 7400
peer_port: 7401
admin_port: 7402
peer_tls_authority: /etc/souk/peer-tls/ca.crt
peer_tls_certificate: /etc/souk/peer-tls/tls.crt
peer_tls_key: /etc/souk/peer-tls/tls.key
admin_listen: 0.0.0.0
connection_age_max_s: 1800
customer_shards: 4
listen: 0.0.0.0
log_format: json
peer_listen: 0.0.0.0
sku_shards: 1
