// SPDX-License-Identifier: Apache-2.0
package souk.client;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A failed call. Branch on {@link #reason()}. */
@SuppressWarnings("serial")
public final class SoukException extends RuntimeException {
  private static final Metadata.Key<String> REASON =
      Metadata.Key.of("souk-reason", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> PUSHBACK =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final Status.Code code;
  private final String reasonName;
  private final Map<String, String> metadata = new HashMap<>();
  private final Map<String, String> violations = new HashMap<>();
  private Duration retryAfter = Duration.ZERO;
  private Object response;
  boolean outcomeUnknown;
  Message request;
  List<ItemFailure> failures = List.of();

  SoukException(Status.Code code, String message, String reasonName) {
    super(reasonName + ": " + message);
    this.code = code;
    this.reasonName = reasonName;
  }

  SoukException(Status.Code code, String message) {
    this(code, message, Policy.REASON_OF_CODE.getOrDefault(code, ErrorReason.INTERNAL.name()));
  }

  static SoukException of(Status status, Metadata trailers) {
    String message = status.getDescription() == null ? "" : status.getDescription();
    SoukException error = trailers.containsKey(REASON)
        ? new SoukException(status.getCode(), message, trailers.get(REASON))
        : new SoukException(status.getCode(), message);
    error.initCause(status.getCause());
    String pushback = trailers.get(PUSHBACK);
    if (pushback != null && pushback.matches("[0-9]{1,10}")) {
      error.retryAfter = Duration.ofMillis(Long.parseLong(pushback));
    }
    if (trailers.containsKey(DETAILS)) {
      error.readDetails(trailers.get(DETAILS));
    }
    return error;
  }

  private void readDetails(byte[] encoded) {
    try {
      for (Any detail : com.google.rpc.Status.parseFrom(encoded).getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          metadata.putAll(detail.unpack(ErrorInfo.class).getMetadataMap());
        } else if (detail.is(BadRequest.class)) {
          detail.unpack(BadRequest.class).getFieldViolationsList()
              .forEach(violation -> violations.put(violation.getField(), violation.getDescription()));
        }
      }
    } catch (InvalidProtocolBufferException malformed) {
      addSuppressed(malformed);
    }
  }

  /** Takes the code of an item that is worth retrying, if there is one. */
  static SoukException itemsFailed(List<ItemFailure> failures, Object response) {
    ItemFailure shown = failures.stream().filter(ItemFailure::retried).findFirst().orElse(failures.get(0));
    String message =
        failures.size() + " failed; item " + shown.index() + ": " + shown.reasonName() + ": " + shown.message();
    SoukException error = new SoukException(shown.code(), message, ErrorReason.ITEMS_FAILED.name());
    error.failures = List.copyOf(failures);
    error.response = response;
    return error;
  }

  static ErrorReason reasonOf(String name) {
    try {
      return ErrorReason.valueOf(name);
    } catch (IllegalArgumentException unknown) {
      return ErrorReason.UNRECOGNIZED;
    }
  }

  boolean isTransient() {
    return Policy.TRANSIENT_CODES.contains(code);
  }

  public ErrorReason reason() {
    return reasonOf(reasonName);
  }

  /** The reason as the server spelled it. */
  public String reasonName() {
    return reasonName;
  }

  public Status.Code code() {
    return code;
  }

  /** Details by name, such as "lines[0].available". */
  public Map<String, String> metadata() {
    return Map.copyOf(metadata);
  }

  /** What is wrong with each invalid field, by its path. */
  public Map<String, String> violations() {
    return Map.copyOf(violations);
  }

  /** How long the server asked to wait, or zero. */
  public Duration retryAfter() {
    return retryAfter;
  }

  /** Whether the same request may succeed later. */
  public boolean retryable() {
    return isTransient() || !retryAfter.isZero() || Policy.RETRY_REASONS.contains(reasonName)
        || failures.stream().anyMatch(ItemFailure::retried);
  }

  /** Whether the write may have been applied. Send {@link #request()} again to get its result. */
  public boolean outcomeUnknown() {
    return outcomeUnknown;
  }

  /** The request as it was sent, with its idempotency keys; null for a stream. */
  public Message request() {
    return request;
  }

  /** The rejected items. */
  public List<ItemFailure> failures() {
    return failures;
  }

  /** With ITEMS_FAILED, the response that has the results of the other items; otherwise null. */
  public <T> T response(Class<T> type) {
    return type.cast(response);
  }
}
