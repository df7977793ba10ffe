import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** BOOTSTRAP work: a group that falls behind its producer, and a config change. BOOTSTRAP ask: prints the group's lag as the broker has it. */
public class LagWithJava {
  static final String TOPIC = "invoices";
  static final String GROUP = "billing";

  public static void main(String[] args) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0], "client.id", "ops"))) {
      if (args[1].equals("work")) work(admin, args[0]);
      else ask(admin);
    }
  }

  static void work(Admin admin, String bootstrap) throws Exception {
    admin.createTopics(List.of(new NewTopic(TOPIC, 3, (short) 1))).all().get();
    Map<String, Object> writer = Map.of("bootstrap.servers", bootstrap, "client.id", "invoicer", "compression.type", "gzip");
    Map<String, Object> reader = Map.of("bootstrap.servers", bootstrap, "client.id", "billing-1", "group.id", GROUP,
        "auto.offset.reset", "earliest", "enable.auto.commit", false, "max.poll.records", 70);
    try (var producer = new KafkaProducer<>(writer, new StringSerializer(), new StringSerializer())) {
      send(producer, 600);
      try (var consumer = new KafkaConsumer<>(reader, new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(List.of(TOPIC));
        for (int read = 0; read < 450; ) read += consumer.poll(Duration.ofSeconds(1)).count();
        consumer.commitSync();
      }
      send(producer, 400);
    }
    var change = new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), List.of(change))).all().get();
  }

  static void send(Producer<String, String> producer, int count) {
    for (int i = 0; i < count; i++) producer.send(new ProducerRecord<>(TOPIC, i % 3, null, UUID.randomUUID().toString()));
    producer.flush();
  }

  static void ask(Admin admin) throws Exception {
    for (var entry : admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata().get().entrySet()) {
      TopicPartition partition = entry.getKey();
      long end = admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get().offset();
      System.out.println(GROUP + " " + partition + " " + (end - entry.getValue().offset()));
    }
  }
}
