# SPDX-License-Identifier: Apache-2.0
# soukd and souk in an image:     docker build -t souk -f deploy/Dockerfile .
# A node's data lies in /var/lib/souk; deploy/compose.yaml runs three of them.
ARG BASE=debian:12
FROM ${BASE} AS build
COPY deploy/install-deps /souk/deploy/
WORKDIR /souk
RUN deploy/install-deps --build
COPY . /souk
RUN cmake --preset release -DSOUK_TESTS=OFF -DSOUK_BENCH=OFF -DCMAKE_INSTALL_PREFIX=/usr \
    && cmake --build --preset release \
    && DESTDIR=/out cmake --install build/release --strip
# The packages of the libraries that the programs link; their names differ between releases.
RUN objdump -p /out/usr/bin/souk /out/usr/bin/soukd \
    | sed -n "s|^ *NEEDED *|*/$(gcc -dumpmachine)/|p" | xargs dpkg -S | cut -d: -f1 | sort -u > /libraries \
    && grep -q grpc /libraries

FROM ${BASE}
COPY --from=build /libraries /tmp/
# curl is for health checks and, with jq, for the controller of deploy/helm. rclone and the CA
# certificates are for backups to an object store.
RUN apt-get update \
    && xargs apt-get install -y --no-install-recommends ca-certificates curl jq rclone tzdata < /tmp/libraries \
    && rm -rf /var/lib/apt/lists/* /tmp/libraries \
    && groupadd --system --gid 999 souk \
    && useradd --system --uid 999 --gid souk --home-dir /var/lib/souk souk \
    && install -d -o souk -g souk -m 700 /var/lib/souk /certs
COPY --from=build /out /
# By number, so that Kubernetes can tell that it is not root.
USER 999:999
VOLUME ["/var/lib/souk", "/certs"]
# Clients, other nodes, probes and metrics.
EXPOSE 7400 7401 7402
ENTRYPOINT ["soukd", "--dir", "/var/lib/souk", "--listen", "0.0.0.0"]
