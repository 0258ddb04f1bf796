// SPDX-License-Identifier: Apache-2.0
package souk.client;

import io.grpc.Status;
import souk.v1.Common.ItemStatus;

/** An item that was rejected. {@code index} is its position in the batch, from 0. */
public record ItemFailure(int index, Status.Code code, String reasonName, String message, String field) {
  static ItemFailure of(int index, ItemStatus status) {
    Status.Code code = Status.fromCodeValue(status.getCode()).getCode();
    return new ItemFailure(index, code, status.getReason(), status.getMessage(), status.getField());
  }

  public ErrorReason reason() {
    return SoukException.reasonOf(reasonName);
  }

  boolean retried() {
    return Policy.RETRY_REASONS.contains(reasonName);
  }
}
