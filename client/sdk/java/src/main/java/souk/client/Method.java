// SPDX-License-Identifier: Apache-2.0
package souk.client;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import souk.v1.Common.ItemStatus;

/** What the generated table says about a method, and how that applies to its messages. */
record Method<I extends Message, O extends Message>(
    String path, I request, O response, String key, String keyList, String failures) {
  private static final SecureRandom RANDOM = new SecureRandom();

  private static String uuid7() {
    long high = System.currentTimeMillis() << 16 | 0x7000 | RANDOM.nextInt(0x1000);
    return new UUID(high, RANDOM.nextLong() >>> 2 | Long.MIN_VALUE).toString();
  }

  static FieldDescriptor field(MessageOrBuilder message, String name) {
    return message.getDescriptorForType().findFieldByName(name);
  }

  static Object get(Message message, String name) {
    return message.getField(field(message, name));
  }

  @SuppressWarnings("unchecked") // a builder builds its own type
  static <M extends Message> M with(M message, String name, Object value) {
    return (M) message.toBuilder().setField(field(message, name), value).build();
  }

  MethodDescriptor<I, O> descriptor(MethodDescriptor.MethodType type) {
    return MethodDescriptor.newBuilder(ProtoUtils.marshaller(request), ProtoUtils.marshaller(response))
        .setType(type).setFullMethodName(path).build();
  }

  I withKeys(I given) {
    if (keyList.isEmpty()) {
      return key.isEmpty() ? given : withKey(given);
    }
    return with(given, keyList, ((List<?>) get(given, keyList)).stream().map(each -> withKey((Message) each)).toList());
  }

  private <M extends Message> M withKey(M holder) {
    return get(holder, key).equals("") ? with(holder, key, uuid7()) : holder;
  }

  void checkItems(O received) {
    List<?> results = failures.isEmpty() ? List.of() : (List<?>) get(received, failures);
    List<ItemFailure> found = new ArrayList<>();
    for (int position = 0; position < results.size(); position++) {
      Message result = (Message) results.get(position);
      ItemStatus status = (ItemStatus) get(result, "status");
      if (status.getCode() != 0) {
        found.add(ItemFailure.of(field(result, "index") == null ? position : (int) get(result, "index"), status));
      }
    }
    if (!found.isEmpty()) {
      throw SoukException.itemsFailed(found, received);
    }
  }
}
