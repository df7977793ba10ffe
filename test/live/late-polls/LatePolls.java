import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs a consumer for each argument, a list of KEY=VALUE, until the standard input ends. members.ts explains the keys. */
public class LatePolls {
  static volatile boolean isStopping;

  public static void main(String[] args) throws Exception {
    List<Thread> threads = new ArrayList<>();
    for (String arg : args) {
      Map<String, Object> settings = new HashMap<>();
      for (String pair : arg.split(" ")) settings.put(pair.split("=")[0], pair.split("=")[1]);
      threads.add(Thread.ofPlatform().daemon().name((String) settings.get("client.id")).start(() -> consume(settings)));
    }

    System.in.readAllBytes();
    isStopping = true;
    long deadline = System.currentTimeMillis() + 3000;
    for (Thread thread : threads) thread.join(Math.max(1, deadline - System.currentTimeMillis()));
    System.exit(0);
  }

  static void consume(Map<String, Object> settings) {
    String topic = (String) settings.remove("topic");
    long hangOffset = Long.parseLong((String) settings.remove("hang.offset"));
    long recordMillis = Long.parseLong((String) settings.remove("record.ms"));

    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!isStopping) {
        var records = consumer.poll(Duration.ofMillis(200));
        for (var record : records) {
          if (isStopping) return;
          handle(record.offset() == hangOffset ? Long.MAX_VALUE : recordMillis);
        }
        if (!records.isEmpty()) commit(consumer);
      }
    }
  }

  static void handle(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException interruption) {
      throw new IllegalStateException(interruption);
    }
  }

  static void commit(Consumer<?, ?> consumer) {
    try {
      consumer.commitSync();
    } catch (KafkaException failure) {
      System.out.println(Thread.currentThread().getName() + ": " + failure);
    }
  }
}
