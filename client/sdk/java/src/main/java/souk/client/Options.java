// SPDX-License-Identifier: Apache-2.0
package souk.client;

import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Configures a client. The default is plain text. */
public final class Options {
  ChannelCredentials credentials = InsecureChannelCredentials.create();
  String apiKey = "";
  Duration timeout = Duration.ofMillis(Policy.TIMEOUT_MS);
  Duration outageTimeout = Duration.ofMillis(Policy.OUTAGE_TIMEOUT_MS);
  Duration stallTimeout = Duration.ofMillis(Policy.STALL_TIMEOUT_MS);
  int maxCalls = Policy.CALLS_MAX;
  List<ClientInterceptor> interceptors = List.of();

  /**
   * Reads PEM files; the key must be PKCS #8. If the authority is null, the JVM's CAs verify the
   * nodes. The certificate and its key may both be null.
   */
  public Options tls(Path authority, Path certificate, Path key) {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("a client certificate and its key must be given together");
    }
    TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
    try {
      if (authority != null) {
        tls.trustManager(authority.toFile());
      }
      if (certificate != null) {
        tls.keyManager(certificate.toFile(), key.toFile());
      }
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
    credentials = tls.build();
    return this;
  }

  /** Sent as a bearer token. Needs TLS, unless every address is loopback. */
  public Options apiKey(String key) {
    apiKey = key == null ? "" : key;
    return this;
  }

  /** They see every attempt and stream. As in gRPC, the last one runs first. */
  public Options interceptors(ClientInterceptor... all) {
    interceptors = List.of(all);
    return this;
  }

  /** Limits the unary calls in progress. Further ones wait within their timeout. */
  public Options maxCalls(int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("maxCalls must be at least 1");
    }
    maxCalls = limit;
    return this;
  }

  /** Limits a call with all its attempts. */
  public Options timeout(Duration limit) {
    timeout = limit;
    return this;
  }

  /** How long a sender or watch tries to reconnect. */
  public Options outageTimeout(Duration limit) {
    outageTimeout = limit;
    return this;
  }

  /** How long a sender or watch waits for a silent node. */
  public Options stallTimeout(Duration limit) {
    stallTimeout = limit;
    return this;
  }
}
