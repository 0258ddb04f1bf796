# SPDX-License-Identifier: Apache-2.0
# A cluster of three nodes, each in a container:
#     docker compose -f deploy/compose.yaml up --detach --wait
#     docker compose -f deploy/compose.yaml cp certs:/certs/export ./certs
#     export SOUK_TLS_AUTHORITY=certs/authority.pem SOUK_TLS_CERTIFICATE=certs/operator.pem SOUK_TLS_KEY=certs/operator.key
#     souk --address 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403 status
# The image is built from this source, or taken from SOUK_IMAGE. The ports are published on loopback
# unless SOUK_HOST names another address of this machine. Clients need a certificate with a role
# (docs/security.md); ./certs has one for each role.
x-node: &node
  image: ${SOUK_IMAGE:-souk}
  restart: on-failure
  stop_grace_period: 30s
  depends_on: {certs: {condition: service_completed_successfully}}
  entrypoint:
    - soukd
    - --dir=/var/lib/souk
    - --listen=0.0.0.0
    - --peer-listen=0.0.0.0
    - --peer-port=7401
    - --admin-listen=0.0.0.0
    - --admin-port=7402
    - --peer-tls-authority=/certs/authority.pem
    - --peer-tls-certificate=/certs/node.pem
    - --peer-tls-key=/certs/node.key
    - --require-peer-tls=true
    - --tls-certificate=/certs/node.pem
    - --tls-key=/certs/node.key
    - --tls-client-authority=/certs/authority.pem
    - --tls-client-crl=/certs/revoked.pem
    - --require-roles=true
    - --join=node1:7401,node2:7401,node3:7401
  healthcheck:
    test: [CMD, curl, --silent, --fail-with-body, "http://127.0.0.1:7402/health/ready"]
    interval: 2s
    timeout: 2s
    retries: 3
    start_period: 10m # replay and catching up

services:
  # Creates the CA at the first start and renews the nodes' certificates at each. Only this container
  # mounts the CA's key. A node's volume has its own certificate and key, the CA's certificate and
  # the revocation list.
  certs:
    image: ${SOUK_IMAGE:-souk}
    build: {context: .., dockerfile: deploy/Dockerfile}
    user: root # owns the new volumes
    network_mode: none
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        [ -e /certs/authority.pem ] || souk cert authority /certs
        souk cert revoke /certs
        for role in storefront warehouse analyst operator; do
          [ -e /certs/$$role.pem ] || souk cert client /certs $$role --role $$role
          install -D -m 600 -t /certs/export /certs/authority.pem /certs/$$role.pem /certs/$$role.key
        done
        for node in node1 node2 node3; do
          souk cert node /certs $$node --replace --host "$$node,localhost,${SOUK_HOST:-127.0.0.1}"
          chown souk:souk /mnt/$$node
          install -m 644 /certs/authority.pem /certs/revoked.pem /mnt/$$node
          install -m 644 /certs/$$node.pem /mnt/$$node/node.pem
          install -m 600 -o souk -g souk /certs/$$node.key /mnt/$$node/node.key
        done
    volumes:
      - certs:/certs
      - node1-certs:/mnt/node1
      - node2-certs:/mnt/node2
      - node3-certs:/mnt/node3

  node1:
    <<: *node
    hostname: node1
    command: [--name=node1, --peer-advertise=node1]
    ports: ["${SOUK_HOST:-127.0.0.1}:7401:7400"]
    volumes: ["node1-certs:/certs:ro", "node1:/var/lib/souk"]

  node2:
    <<: *node
    hostname: node2
    command: [--name=node2, --peer-advertise=node2]
    ports: ["${SOUK_HOST:-127.0.0.1}:7402:7400"]
    volumes: ["node2-certs:/certs:ro", "node2:/var/lib/souk"]

  node3:
    <<: *node
    hostname: node3
    command: [--name=node3, --peer-advertise=node3]
    ports: ["${SOUK_HOST:-127.0.0.1}:7403:7400"]
    volumes: ["node3-certs:/certs:ro", "node3:/var/lib/souk"]

volumes:
  certs:
  node1-certs:
  node2-certs:
  node3-certs:
  node1:
  node2:
  node3:
