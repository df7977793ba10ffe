import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/**
 * BOOTSTRAP LIMIT LOCK_MS: a new share group with one member, which releases one record until the delivery limit, rejects one, and holds one
 * for longer than its lock. Prints what the member and the admin API saw, as JSON.
 */
public class ShareWithJava {
  static final String TOPIC = "jobs";
  static final String GROUP = "workers";
  static final Duration POLL = Duration.ofMillis(300);
  static final Map<String, Long> facts = new TreeMap<>();

  public static void main(String[] args) throws Exception {
    int limit = Integer.parseInt(args[1]);
    long lockMillis = Long.parseLong(args[2]);
    Map<String, Object> writer = Map.of("bootstrap.servers", args[0], "client.id", "scheduler");
    Map<String, Object> reader = Map.of("bootstrap.servers", args[0], "client.id", "worker-1", "group.id", GROUP,
        "share.acknowledgement.mode", "explicit", "fetch.max.wait.ms", 100);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0], "client.id", "ops"));
        var producer = new KafkaProducer<>(writer, new StringSerializer(), new StringSerializer())) {
      admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
      send(producer, "before the group");
      try (var consumer = new KafkaShareConsumer<>(reader, new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(List.of(TOPIC));
        // Only its first record shows that the group has begun.
        while (facts.isEmpty()) {
          send(producer, "good");
          work(consumer, lockMillis);
        }
        for (var job : List.of(Map.entry("poison", limit), Map.entry("invalid", 1), Map.entry("slow", 2))) {
          facts.put(job.getKey() + "Offset", send(producer, job.getKey()));
          while (facts.getOrDefault(job.getKey(), 0L) < job.getValue()) work(consumer, lockMillis);
        }
      }
      for (int i = 0; i < 7; i++) send(producer, "after the group");
      var offsets = admin.listShareGroupOffsets(Map.of(GROUP, new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo(GROUP).get();
      facts.put("lag", offsets.get(new TopicPartition(TOPIC, 0)).lag().orElseThrow());
    }
    var json = new StringJoiner(",", "{", "}");
    facts.forEach((name, value) -> json.add("\"" + name + "\":" + value));
    System.out.println(json);
  }

  static long send(Producer<String, String> producer, String job) throws Exception {
    return producer.send(new ProducerRecord<>(TOPIC, job)).get().offset();
  }

  static void work(ShareConsumer<String, String> consumer, long lockMillis) throws Exception {
    for (var record : consumer.poll(POLL)) {
      boolean isFirstDelivery = record.deliveryCount().orElseThrow() == 1;
      facts.putIfAbsent("firstOffset", record.offset());
      facts.merge("records", 1L, Long::sum);
      facts.merge("deliveredAgain", isFirstDelivery ? 0L : 1L, Long::sum);
      facts.merge(record.value(), 1L, Long::sum);
      if (record.value().equals("slow") && isFirstDelivery) Thread.sleep(lockMillis + 1000);
      consumer.acknowledge(record, switch (record.value()) {
        case "poison" -> AcknowledgeType.RELEASE;
        case "invalid" -> AcknowledgeType.REJECT;
        default -> AcknowledgeType.ACCEPT;
      });
    }
    consumer.commitSync();
  }
}
