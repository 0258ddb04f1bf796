// SPDX-License-Identifier: Apache-2.0
package souk.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;

/** The connections to the nodes, and which one gets the next attempt. */
final class Nodes {
  private static final long START_NANOS = System.nanoTime();

  static final class Node {
    final ManagedChannel channel;
    private volatile long avoidUntilMs;
    private long reconnectMs;

    Node(String address, Options options) {
      channel = Grpc.newChannelBuilder("dns:///" + address, options.credentials)
          .intercept(options.interceptors)
          .disableRetry()
          .disableServiceConfigLookUp()
          .proxyDetector(target -> null)
          .keepAliveTime(Policy.KEEPALIVE_MS, MILLISECONDS)
          .keepAliveTimeout(Policy.KEEPALIVE_TIMEOUT_MS, MILLISECONDS)
          .maxInboundMessageSize(Policy.RESPONSE_MAX_BYTES)
          .build();
    }

    /** Records how an attempt ended; null is success. */
    void report(SoukException error) {
      avoidUntilMs = error != null && error.isTransient() ? nowMs() + Policy.AVOID_MS : 0;
    }
  }

  final List<Node> all;
  final CountDownLatch closed = new CountDownLatch(1);
  private final String apiKey;
  private int turn;

  Nodes(String addresses, Options options) {
    List<String> names = Arrays.stream(addresses.split(",", -1)).map(String::strip).toList();
    apiKey = options.apiKey;
    boolean plain = !(options.credentials instanceof TlsChannelCredentials);
    for (String name : names) {
      if (!name.matches(Policy.ADDRESS)) {
        throw new IllegalArgumentException("the address \"" + name + "\" is not host:port");
      }
      if (!apiKey.isEmpty() && plain && !name.matches(Policy.LOOPBACK)) {
        throw new IllegalArgumentException("an API key needs TLS, because " + name + " is not a loopback address");
      }
    }
    if (!apiKey.isEmpty() && !apiKey.matches(Policy.API_KEY)) {
      throw new IllegalArgumentException("the API key must begin with souk_ and be printable ASCII without spaces");
    }
    all = names.stream().map(name -> new Node(name, options)).toList();
    turn = ThreadLocalRandom.current().nextInt(all.size());
  }

  static long nowMs() {
    return (System.nanoTime() - START_NANOS) / 1_000_000;
  }

  static boolean callerCancelled() {
    return Thread.currentThread().isInterrupted() || Context.current().isCancelled();
  }

  Metadata headers() {
    Metadata headers = new Metadata();
    if (!apiKey.isEmpty()) {
      headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + apiKey);
    }
    return headers;
  }

  /** The next node in turn that is not avoided, or else the one that failed longest ago. */
  synchronized Node pick() {
    if (closed.getCount() == 0) {
      throw new SoukException(Status.Code.CANCELLED, "the client is closed");
    }
    long now = nowMs();
    long soonest = Long.MAX_VALUE;
    for (int step = 1, previous = turn; step <= all.size(); step++) {
      int index = (previous + step) % all.size();
      long due = Math.max(all.get(index).avoidUntilMs, now);
      if (due < soonest) {
        soonest = due;
        turn = index;
      }
    }
    Node node = all.get(turn);
    if (node.avoidUntilMs != 0) { // one call finds out whether it is back
      node.avoidUntilMs = now + Policy.AVOID_MS;
    }
    // grpc-java has no setting for its reconnect backoff, which grows to two minutes.
    if (now >= node.reconnectMs && node.channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      node.reconnectMs = now + Policy.RECONNECT_MAX_MS;
      node.channel.resetConnectBackoff();
    }
    return node;
  }

  void close() {
    closed.countDown();
    all.forEach(node -> node.channel.shutdownNow());
  }
}
