// SPDX-License-Identifier: Apache-2.0
package souk.client;

import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.function.Function;

/** A watch that resumes on any node. Iterate over it once; any thread may close it to end the loop. */
public final class Watch<O extends Message> implements Iterable<O>, AutoCloseable {
  private final Function<String, Stream<?, O>> openAfter;
  private final Retry retry;
  private final Queue<O> held = new ArrayDeque<>();
  private String token;
  private long heldBytes;
  private SoukException failed;
  private volatile Stream<?, O> stream;
  private volatile boolean closed;

  <I extends Message> Watch(Core core, Method<I, O> method, I request) {
    openAfter = after -> core.stream(method, core.stallTimeout).sendLast(Method.with(request, "resume_token", after));
    retry = core.outage();
    token = (String) Method.get(request, "resume_token");
  }

  @Override
  public Iterator<O> iterator() {
    return new Lookahead<>() {
      @Override
      O fetch() {
        while (held.isEmpty() && !closed) {
          if (failed != null) {
            throw failed;
          }
          try {
            fill();
          } catch (SoukException error) {
            held.clear();
            stream = null;
            if (heldBytes > Policy.SNAPSHOT_MAX_BYTES || closed || !retry.pause(error)) {
              failed = error;
            }
            heldBytes = 0;
          }
        }
        return closed ? null : held.remove();
      }
    };
  }

  /** A snapshot cannot be resumed, so its messages are held back until one has a token. */
  private void fill() {
    if (stream == null) {
      stream = openAfter.apply(token);
      if (closed) {
        stream.close();
      }
    }
    do {
      O response = stream.expect();
      held.add(response);
      String next = (String) Method.get(response, "resume_token");
      if (!next.isEmpty()) {
        token = next;
        heldBytes = 0;
        retry.reset();
        return;
      }
      heldBytes += response.getSerializedSize();
    } while (heldBytes <= Policy.SNAPSHOT_MAX_BYTES);
  }

  @Override
  public void close() {
    closed = true;
    Stream<?, O> open = stream;
    if (open != null) {
      open.close();
    }
  }
}
