// SPDX-License-Identifier: Apache-2.0
package souk.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A call to one node, which is not retried. Iterate over it for the responses. One thread may send
 * while another receives.
 */
public final class Stream<I, O> implements Iterable<O>, AutoCloseable {
  /** A response, or the end of the call. */
  private record Event<O>(O response, Status status, Metadata trailers) {}

  private final Nodes nodes;
  private final Nodes.Node node;
  private final ClientCall<I, O> call;
  private final long stallMs;
  private final BlockingQueue<Event<O>> events = new LinkedBlockingQueue<>();
  private Event<O> end;
  private volatile boolean closed;

  Stream(Nodes nodes, MethodDescriptor<I, O> method, CallOptions options, Duration stall) {
    this.nodes = nodes;
    stallMs = stall == null ? Long.MAX_VALUE : Retry.millis(stall);
    node = nodes.pick();
    call = node.channel.newCall(method, options);
    call.start(new ClientCall.Listener<>() {
      @Override
      public void onMessage(O response) {
        events.add(new Event<>(response, null, null));
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        events.add(new Event<>(null, status, trailers));
      }
    }, nodes.headers());
    call.request(2); // and one more for each that is taken, which bounds the queue
  }

  /** Queues a message without waiting. An error shows when you receive. */
  public synchronized void send(I request) {
    if (!closed) {
      call.sendMessage(request);
    }
  }

  /** Tells the server that no more messages follow. */
  public synchronized void closeSend() {
    if (!closed) {
      call.halfClose();
    }
  }

  Stream<I, O> sendLast(I request) {
    send(request);
    closeSend();
    return this;
  }

  /** The next response, or null at the end of the stream. */
  public O receive() {
    Event<O> event = end == null ? take() : end;
    if (event.status() == null) {
      node.report(null);
      call.request(1);
      return event.response();
    }
    end = event;
    if (event.status().isOk()) {
      return null;
    }
    SoukException error = nodes.closed.getCount() == 0
        ? new SoukException(Status.Code.CANCELLED, "the client is closed")
        : SoukException.of(event.status(), event.trailers());
    if (!closed && !Nodes.callerCancelled()) {
      node.report(error);
    }
    close();
    throw error;
  }

  private Event<O> take() {
    Status status = Status.DEADLINE_EXCEEDED.withDescription("the node stopped responding");
    try {
      Event<O> event = events.poll(stallMs, TimeUnit.MILLISECONDS);
      if (event != null) {
        return event;
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      status = Status.CANCELLED.withDescription("the thread was interrupted");
    }
    return new Event<>(null, status, new Metadata());
  }

  /** The next response of a stream that should not end. */
  O expect() {
    O response = receive();
    if (response == null) {
      throw new SoukException(Status.Code.UNAVAILABLE, "the node ended the stream");
    }
    return response;
  }

  @Override
  public Iterator<O> iterator() {
    return new Lookahead<>() {
      @Override
      O fetch() {
        return receive();
      }
    };
  }

  /** Cancels the stream, unless it has ended. */
  @Override
  public synchronized void close() {
    closed = true;
    if (end == null || !end.status().isOk()) {
      call.cancel("the stream was closed", null);
    }
  }
}
