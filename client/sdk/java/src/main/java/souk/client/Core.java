// SPDX-License-Identifier: Apache-2.0
package souk.client;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Unary calls with retries and failover. The generated Client adds a method for each RPC. */
final class Core {
  private final Nodes nodes;
  private final Semaphore calls;
  private final Duration outageTimeout;
  final Duration stallTimeout;

  Core(String addresses, Options options) {
    nodes = new Nodes(addresses, options);
    calls = new Semaphore(options.maxCalls, true);
    outageTimeout = options.outageTimeout;
    stallTimeout = options.stallTimeout;
  }

  void close() {
    nodes.close();
  }

  private <I extends Message, O extends Message> O attempt(Method<I, O> method, I request, long limitMs) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(limitMs, TimeUnit.MILLISECONDS);
    try (Stream<I, O> call = new Stream<>(nodes, method.descriptor(MethodType.UNARY), options, null)) {
      O response = call.sendLast(request).expect();
      call.receive(); // throws unless the status is OK
      method.checkItems(response);
      return response;
    }
  }

  <I extends Message, O extends Message> O call(Method<I, O> method, I given, Duration timeout) {
    I request = method.withKeys(given);
    Retry retry = new Retry(timeout, nodes.closed);
    admit(request, retry.leftMs());
    try {
      return attempts(method, request, timeout, retry);
    } finally {
      calls.release();
    }
  }

  private void admit(Message request, long limitMs) {
    SoukException error;
    try {
      if (calls.tryAcquire(limitMs, TimeUnit.MILLISECONDS)) {
        return;
      }
      error = new SoukException(Status.Code.DEADLINE_EXCEEDED, "not sent, because maxCalls calls were in progress");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      error = new SoukException(Status.Code.CANCELLED, "not sent, because the thread was interrupted");
    }
    error.request = request;
    throw error;
  }

  private <I extends Message, O extends Message> O attempts(
      Method<I, O> method, I request, Duration timeout, Retry retry) {
    SoukException last = null;
    boolean uncertain = false;
    while (true) {
      long limitMs = retry.leftMs();
      if (nodes.all.size() > 1) { // a frozen node takes all the time that it is given
        limitMs = Math.min(limitMs, Math.max(limitMs / 2, Retry.millis(timeout) / 4));
      }
      try {
        return attempt(method, request, limitMs);
      } catch (SoukException error) {
        uncertain |= error.isTransient() || error.reason() == ErrorReason.INTERNAL;
        // A last attempt that runs out of time must not hide a cause that a node named.
        if (error.reason() != ErrorReason.TIMED_OUT || last == null || last.reason() == ErrorReason.UNREACHABLE) {
          last = error;
        }
        if (!retry.pause(error)) {
          last.request = request;
          last.outcomeUnknown =
              !method.key().isEmpty() && uncertain && (last.retryable() || last.reason() == ErrorReason.INTERNAL);
          throw last;
        }
      }
    }
  }

  <I extends Message, O extends Message, T> Iterable<T> pages(
      Method<I, O> method, I first, Duration timeout, Function<O, List<T>> itemsOf) {
    return () -> new Lookahead<>() {
      private I request = first;
      private Iterator<T> items = Collections.emptyIterator();

      @Override
      T fetch() {
        while (!items.hasNext() && request != null) {
          O page = call(method, request, timeout);
          Object token = Method.get(page, "next_page_token");
          request = token.equals("") ? null : Method.with(request, "page_token", token);
          items = itemsOf.apply(page).iterator();
        }
        return items.hasNext() ? items.next() : null;
      }
    };
  }

  /** With a stall timeout, the stream fails when its node is silent for that long. */
  <I extends Message, O extends Message> Stream<I, O> stream(Method<I, O> method, Duration stall) {
    return new Stream<>(nodes, method.descriptor(MethodType.BIDI_STREAMING), CallOptions.DEFAULT, stall);
  }

  Retry outage() {
    return new Retry(outageTimeout, nodes.closed);
  }
}
