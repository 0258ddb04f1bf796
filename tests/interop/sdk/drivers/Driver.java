// SPDX-License-Identifier: Apache-2.0
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonSerializer;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import souk.client.Client;
import souk.client.ErrorReason;
import souk.client.Options;
import souk.client.SendResult;
import souk.client.Sender;
import souk.client.SoukException;
import souk.client.Stream;
import souk.client.Watch;

/** Drives the Java package; ../README.md has the protocol. */
@SuppressWarnings("unchecked")
public final class Driver {
  private static final Gson GSON = new GsonBuilder().serializeNulls()
      .registerTypeHierarchyAdapter(Message.class, (JsonSerializer<Message>) (message, type, context) -> encode(message))
      .create();

  private JsonObject command;
  private Client client;
  private Sender<Message> sender;
  private Class<?> update;
  private Watch<?> watch;
  private Iterator<?> messages;

  private static JsonElement encode(Message message) {
    try {
      return JsonParser.parseString(JsonFormat.printer().print(message));
    } catch (InvalidProtocolBufferException error) {
      throw new IllegalStateException(error);
    }
  }

  private static Message parse(Class<?> type, JsonElement value) throws Exception {
    Message.Builder builder = (Message.Builder) type.getMethod("newBuilder").invoke(null);
    JsonFormat.parser().merge(value.toString(), builder);
    return builder.build();
  }

  private static List<Object> collect(Object items) {
    List<Object> all = new ArrayList<>();
    ((Iterable<?>) items).forEach(all::add);
    return all;
  }

  private String text(String name) {
    return command.has(name) ? command.get(name).getAsString() : null;
  }

  private Path path(String name) {
    return command.has(name) ? Path.of(text(name)) : null;
  }

  private Optional<Duration> duration(String name) {
    return Optional.ofNullable(text(name)).map(Long::parseLong)
        .map(ms -> ms < 0 ? ChronoUnit.FOREVER.getDuration() : Duration.ofMillis(ms));
  }

  /** The overload that takes a message, or nothing. */
  private Method method(String suffix) {
    return Arrays.stream(Client.class.getMethods())
        .filter(each -> each.getName().equalsIgnoreCase(text("method") + suffix))
        .filter(each -> Arrays.stream(each.getParameterTypes()).allMatch(Message.class::isAssignableFrom))
        .findFirst().orElseThrow();
  }

  private Class<?> typeArgument() {
    return (Class<?>) ((ParameterizedType) method("").getGenericReturnType()).getActualTypeArguments()[0];
  }

  private Object invoke(String suffix) throws Exception {
    Method method = method(suffix);
    Object[] arguments = method.getParameterCount() == 0
        ? new Object[0] : new Object[] {parse(method.getParameterTypes()[0], command.get("request"))};
    try {
      if (command.has("twice")) {
        method.invoke(client, arguments);
      }
      return method.invoke(duration("timeout_ms").map(client::withTimeout).orElse(client), arguments);
    } catch (InvocationTargetException failed) {
      throw (Exception) failed.getCause();
    }
  }

  private static final class Mark implements ClientInterceptor {
    @Override
    public <I, O> ClientCall<I, O> interceptCall(MethodDescriptor<I, O> method, CallOptions options, Channel next) {
      return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<O> listener, Metadata headers) {
          headers.put(Metadata.Key.of("marked", Metadata.ASCII_STRING_MARSHALLER), "yes");
          super.start(listener, headers);
        }
      };
    }
  }

  private Object start() {
    Client limited = client.withTimeout(duration("after_ms").orElseThrow());
    CompletableFuture.runAsync(() -> limited.getSku(souk.v1.Catalog.GetSkuRequest.newBuilder().setSkuId("MUG")));
    return null;
  }

  private void connect() {
    Options options = new Options().apiKey(text("api_key"));
    duration("timeout_ms").ifPresent(options::timeout);
    duration("outage_ms").ifPresent(options::outageTimeout);
    duration("stall_ms").ifPresent(options::stallTimeout);
    if (command.has("marked")) {
      options.interceptors(new Mark());
    }
    if (command.has("max_calls")) {
      options.maxCalls(command.get("max_calls").getAsInt());
    }
    if (command.has("authority")) {
      options.tls(path("authority"), path("certificate"), path("key"));
    }
    Client opened = new Client(text("addresses"), options);
    if (client != null) {
      client.close();
    }
    client = opened;
  }

  private Map<String, Long> send() throws Exception {
    List<Message> updates = new ArrayList<>();
    for (JsonElement each : command.getAsJsonArray("updates")) {
      updates.add(parse(update, each));
    }
    SendResult result = sender.send(updates);
    return Map.of("applied", result.applied(), "duplicates", result.duplicates(), "unverified", result.unverified(),
        "position", sender.position());
  }

  private Object sendTogether() throws Exception {
    int threads = command.get("threads").getAsInt();
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    Callable<Long> task = () -> send().get("applied");
    List<Long> applied = new ArrayList<>();
    for (Future<Long> each : pool.invokeAll(Collections.nCopies(threads, task))) {
      applied.add(each.get());
    }
    pool.shutdown();
    return applied;
  }

  private Runnable closer() {
    return !command.has("what") ? client::close : text("what").equals("sender") ? sender::close : watch::close;
  }

  private Object stream() throws Exception {
    try (Stream<Message, Message> stream = (Stream<Message, Message>) invoke("")) {
      if (command.has("requests")) {
        for (JsonElement each : command.getAsJsonArray("requests")) {
          stream.send(parse(typeArgument(), each));
        }
        stream.closeSend();
      }
      return collect(stream);
    }
  }

  private Object run() throws Exception {
    switch (text("op")) {
      case "connect" -> connect();
      case "close" -> CompletableFuture.delayedExecutor(Long.parseLong(text("after_ms")), TimeUnit.MILLISECONDS)
          .execute(closer());
      case "watch" -> {
        watch = (Watch<?>) invoke("");
        messages = watch.iterator();
      }
      case "open" -> {
        update = typeArgument();
        sender = (Sender<Message>) invoke("");
        return sender.position();
      }
      default -> {
        return switch (text("op")) {
          case "all" -> collect(invoke("All"));
          case "send" -> send();
          case "start" -> start();
          case "send_together" -> sendTogether();
          case "next" -> messages.hasNext() ? messages.next() : null;
          case "stream" -> stream();
          default -> invoke("");
        };
      }
    }
    return null;
  }

  private static Map<String, Object> describe(SoukException error) {
    Map<String, Object> fields = new HashMap<>(Map.of(
        "reason", error.reasonName(), "code", error.code().value(), "message", error.getMessage(),
        "typed", error.reason() == ErrorReason.INSUFFICIENT_STOCK, "metadata", error.metadata(),
        "violations", error.violations(), "outcome_unknown", error.outcomeUnknown(), "failures",
        error.failures().stream().map(each -> Map.of("index", each.index(), "reason", each.reason())).toList()));
    fields.put("request", error.request());
    fields.put("response", error.response(Object.class));
    return fields;
  }

  public static void main(String[] arguments) throws Exception {
    Driver driver = new Driver();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = in.readLine()) != null; ) {
      driver.command = JsonParser.parseString(line).getAsJsonObject();
      Map<String, Object> reply = new HashMap<>();
      try {
        reply.put("result", driver.run());
      } catch (SoukException error) {
        reply.put("error", describe(error));
      } catch (IllegalArgumentException error) {
        reply.put("invalid", error.getMessage());
      }
      System.out.println(GSON.toJson(reply));
    }
  }
}
