// SPDX-License-Identifier: Apache-2.0
package souk.client;

import com.google.protobuf.Message;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import souk.v1.Stock.StockStreamAck;
import souk.v1.Stock.StockStreamBarrier;
import souk.v1.Stock.StockStreamCredit;
import souk.v1.Stock.StockStreamOpen;
import souk.v1.Stock.StockStreamOpened;

/**
 * Sends the updates of one source exactly once, across lost connections. Threads may share it: their
 * sends run one after another.
 */
public final class Sender<U extends Message> implements AutoCloseable {
  /** {@code end} is the sequence of its last update. */
  private record Batch(Message request, long end) {}

  private final Core core;
  private final Method<Message, Message> method;
  private final StockStreamOpen.Builder opening;
  private final Lock sending = new ReentrantLock(true);
  private volatile Stream<Message, Message> stream;
  private volatile long position;
  private int credit;
  private volatile SoukException ended;

  Sender(Core core, Method<?, ?> method, StockStreamOpen open) {
    this.core = core;
    this.method = new Method<>(method.path(), method.request(), method.response(), "", "", "");
    opening = open.toBuilder();
    position = open.getAckedSequence();
    for (Retry retry = core.outage(); stream == null; ) {
      try {
        position = connect();
      } catch (SoukException error) {
        disconnect();
        if (!retry.pause(error)) {
          throw error;
        }
      }
    }
  }

  /** How many updates of this source Souk has. The next one sent is number position + 1. */
  public long position() {
    return position;
  }

  /**
   * Returns once the updates and the position are durable. After ITEMS_FAILED the sender is still
   * usable. After any other error, open a new one and continue from its position.
   */
  public SendResult send(List<U> updates) {
    try {
      sending.lockInterruptibly();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new SoukException(Status.Code.CANCELLED, "the thread was interrupted");
    }
    try {
      return deliver(updates);
    } finally {
      sending.unlock();
    }
  }

  private SendResult deliver(List<U> updates) {
    if (ended != null) {
      throw ended;
    }
    Delivery delivery = new Delivery(List.copyOf(updates));
    while (true) {
      try {
        delivery.run();
        break;
      } catch (SoukException error) {
        disconnect();
        if (ended != null || !delivery.retry.pause(error)) {
          error.failures = List.copyOf(delivery.failures);
          error.outcomeUnknown = true;
          ended = error;
          throw error;
        }
      }
    }
    if (!delivery.failures.isEmpty()) {
      throw SoukException.itemsFailed(delivery.failures, delivery.result());
    }
    return delivery.result();
  }

  /** One send in progress. */
  private final class Delivery {
    final Retry retry = core.outage();
    final List<ItemFailure> failures = new ArrayList<>();
    private final List<Batch> batches = new ArrayList<>();
    private final long first = position() + 1;
    private final long last;
    private int done;
    private long applied;
    private long duplicates;
    private long superseded;
    private long skipped;
    private long unverified;

    Delivery(List<U> updates) {
      last = position() + updates.size();
      Message empty = (Message) Method.get(method.request(), "batch");
      for (int from = 0, to = 0; from < updates.size(); from = to) {
        int limit = Math.min(updates.size(), from + Policy.BATCH_MAX_UPDATES);
        for (long size = 0; to < limit && size < Policy.BATCH_MAX_BYTES; to++) {
          size += updates.get(to).getSerializedSize();
        }
        Message batch = Method.with(Method.with(empty, "first_sequence", first + from), "updates", updates.subList(from, to));
        batches.add(new Batch(Method.with(method.request(), "batch", batch), first + to - 1));
      }
    }

    SendResult result() {
      return new SendResult(applied, duplicates, superseded, skipped, unverified);
    }

    /** Runs until the delivery is complete or the stream fails. */
    void run() {
      if (stream == null) {
        reconnect();
      }
      boolean barrierSent = false;
      for (int sent = done; ; ) {
        while (done < batches.size() && batches.get(done).end() <= position()) {
          done++;
        }
        for (sent = Math.max(sent, done); sent < Math.min(batches.size(), done + credit); sent++) {
          stream.send(batches.get(sent).request());
        }
        // A checkpoint makes the server forget failures, so it waits for the last ack.
        if (done == batches.size() && !barrierSent) {
          stream.send(Method.with(method.request(), "barrier", StockStreamBarrier.getDefaultInstance()));
          barrierSent = true;
        }
        Message response = stream.expect();
        if (response.hasField(Method.field(response, "barrier"))) {
          return;
        } else if (response.hasField(Method.field(response, "credit"))) {
          credit = Math.max(((StockStreamCredit) Method.get(response, "credit")).getCredit(), 1);
        } else if (response.hasField(Method.field(response, "ack"))) {
          count((StockStreamAck) Method.get(response, "ack"));
        }
      }
    }

    private void count(StockStreamAck ack) {
      retry.reset();
      position = Math.max(position(), ack.getThroughSequence());
      applied += ack.getApplied();
      duplicates += ack.getDuplicates();
      superseded += ack.getSuperseded();
      skipped += ack.getSkipped();
      ack.getFailuresList().forEach(
          failure -> failures.add(ItemFailure.of((int) (failure.getSequence() - first), failure.getStatus())));
    }

    private void reconnect() {
      long stored = connect();
      if (stored > last) {
        throw new SoukException(
            Status.Code.ABORTED, "another sender has continued this source", ErrorReason.SOURCE_SUPERSEDED.name());
      }
      if (stored > position()) {
        unverified += stored - position();
        position = stored;
      }
    }
  }

  /** Opens a stream, and returns the server's position. */
  private long connect() {
    try {
      // Manual checkpoints keep the server from forgetting failures, but need feature level 3.
      return open(true);
    } catch (SoukException error) {
      if (error.reason() != ErrorReason.UPGRADE_PENDING) {
        throw error;
      }
      return open(false);
    }
  }

  private long open(boolean manualCheckpoints) {
    opening.setManualCheckpoints(manualCheckpoints).setAckedSequence(position);
    stream = core.stream(method, core.stallTimeout);
    if (ended != null) { // closed by another thread, which may not have seen this stream
      throw ended;
    }
    stream.send(Method.with(method.request(), "open", opening.build()));
    StockStreamOpened opened = (StockStreamOpened) Method.get(stream.expect(), "opened");
    opening.setClusterId(opened.getClusterId());
    credit = Math.max(opened.getCredit(), 1);
    return opened.getLastSequence();
  }

  private void disconnect() {
    if (stream != null) {
      stream.close();
      stream = null;
    }
  }

  /** Ends the stream. A send in another thread fails with CANCELLED. */
  @Override
  public void close() {
    if (ended == null) {
      ended = new SoukException(Status.Code.CANCELLED, "the sender is closed");
    }
    Stream<Message, Message> open = stream;
    if (open != null) {
      open.close();
    }
  }
}
