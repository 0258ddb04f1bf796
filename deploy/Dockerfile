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

FROM ${BASE}
RUN apt-get update \
    && apt-get install -y --no-install-recommends libarchive13 libcsv3 libgrpc29 libjansson4 \
       libmicrohttpd12 libprotobuf-c1 libroaring0 librocksdb7.8 libsmartcols1 libssl3 libuv1 libxxhash0 \
       libyaml-0-2 libzstd1 tzdata \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --home-dir /var/lib/souk souk \
    && install -d -o souk -g souk -m 700 /var/lib/souk /certs
COPY --from=build /out /
USER souk
VOLUME ["/var/lib/souk", "/certs"]
# Clients, other nodes.
EXPOSE 7400 7401
ENTRYPOINT ["soukd", "--dir", "/var/lib/souk", "--listen", "0.0.0.0"]
