# SPDX-License-Identifier: Apache-2.0
# The settings of every node. docs/reference.md lists the others.
dir: /var/lib/souk
log_format: json

# Fixed when the cluster is created.
sku_shards: 12
customer_shards: 4

listen: 0.0.0.0
port: 7400
connection_age_max_s: 1800 # the Service balances connections, not requests
peer_listen: 0.0.0.0
peer_port: 7401
admin_listen: 0.0.0.0 # "::" if pods have only IPv6 addresses
admin_port: 7402

peer_tls_authority: /etc/souk/peer-tls/ca.crt
peer_tls_certificate: /etc/souk/peer-tls/tls.crt
peer_tls_key: /etc/souk/peer-tls/tls.key
require_peer_tls: true
