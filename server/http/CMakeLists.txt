# SPDX-License-Identifier: Apache-2.0
# Layer 5: the public API over HTTP.

souk_library(souk_http_host SOURCES http_host.c PUBLIC souk_base)
souk_library(souk_http
  SOURCES connect_body.c connect_head.c http_handshake.c http_proxy.c http_request.c http_server.c http_tls.c
  PUBLIC souk_base souk_rpc
  PRIVATE souk_http_host souk_json souk_pack PkgConfig::MICROHTTPD PkgConfig::GNUTLS)
