# SPDX-License-Identifier: Apache-2.0
# Three nodes that hold one store, each in a container:
#     docker compose -f deploy/compose.yaml up -d
#     souk --address 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403 status
# The image is built from this source, or taken from SOUK_IMAGE. Certificates are made at the
# first start, in the volume `certs`. Clients speak plain text, so the ports are open on this
# machine alone, unless SOUK_HOST names another of its addresses.
x-node: &node
  image: ${SOUK_IMAGE:-souk}
  restart: on-failure
  stop_grace_period: 30s

services:
  certs:
    image: ${SOUK_IMAGE:-souk}
    build: {context: .., dockerfile: deploy/Dockerfile}
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        [ -e /certs/authority.pem ] || souk cert authority /certs
        for node in node1 node2 node3; do
          [ -e /certs/$$node.pem ] || souk cert node /certs $$node
        done
    volumes: ["certs:/certs"]

  node1:
    <<: *node
    hostname: node1
    command:
      - --peer-listen=0.0.0.0
      - --peer-port=7401
      - --peer-advertise=node1
      - --peer-tls-authority=/certs/authority.pem
      - --peer-tls-certificate=/certs/node1.pem
      - --peer-tls-key=/certs/node1.key
    ports: ["${SOUK_HOST:-127.0.0.1}:7401:7400"]
    volumes: ["certs:/certs:ro", "node1:/var/lib/souk"]
    depends_on: {certs: {condition: service_completed_successfully}}

  # Makes the store of node1 one that others can join; says so, too, when it is one already.
  cluster:
    image: ${SOUK_IMAGE:-souk}
    restart: on-failure
    entrypoint: ["souk", "--address", "node1:7400", "cluster", "init"]
    depends_on: [node1]

  node2:
    <<: *node
    hostname: node2
    command:
      - --peer-listen=0.0.0.0
      - --peer-port=7401
      - --peer-advertise=node2
      - --peer-tls-authority=/certs/authority.pem
      - --peer-tls-certificate=/certs/node2.pem
      - --peer-tls-key=/certs/node2.key
      - --join=node1:7401
    ports: ["${SOUK_HOST:-127.0.0.1}:7402:7400"]
    volumes: ["certs:/certs:ro", "node2:/var/lib/souk"]
    depends_on: [cluster]

  node3:
    <<: *node
    hostname: node3
    command:
      - --peer-listen=0.0.0.0
      - --peer-port=7401
      - --peer-advertise=node3
      - --peer-tls-authority=/certs/authority.pem
      - --peer-tls-certificate=/certs/node3.pem
      - --peer-tls-key=/certs/node3.key
      - --join=node1:7401
    ports: ["${SOUK_HOST:-127.0.0.1}:7403:7400"]
    volumes: ["certs:/certs:ro", "node3:/var/lib/souk"]
    depends_on: [cluster]

volumes: {certs: , node1: , node2: , node3: }
