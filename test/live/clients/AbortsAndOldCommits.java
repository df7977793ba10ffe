import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Two applications with faults that files in a folder switch on and off. Arguments: the bootstrap server and the folder.
 *
 * "outbox" sends each order in a transaction, which it aborts if it cannot write to the folder "ledger". "billing" reads the orders with
 * read_committed. "mailer" reads the topic "letters", and also commits an old copy of its offsets while the file "old-commits" exists.
 */
public class AbortsAndOldCommits {
  static final Duration PAUSE = Duration.ofSeconds(1);
  static String bootstrap;
  static Path folder;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    folder = Path.of(args[1]);
    try (var admin = Admin.create(settings("setup", Map.of()))) {
      admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1), new NewTopic("letters", 1, (short) 1))).all().get();
    }
    new Thread(() -> consume("billing", "orders")).start();
    new Thread(() -> consume("mailer", "letters")).start();
    produce();
  }

  static Map<String, Object> settings(String clientId, Map<String, Object> more) {
    var settings = new HashMap<>(more);
    settings.put("bootstrap.servers", bootstrap);
    settings.put("client.id", clientId);
    return settings;
  }

  static void produce() throws InterruptedException {
    var text = new StringSerializer();
    var outbox = new KafkaProducer<>(settings("outbox", Map.of("transactional.id", "outbox-1")), text, text);
    var post = new KafkaProducer<>(settings("post", Map.of()), text, text);
    outbox.initTransactions();

    for (int order = 0; ; order++) {
      post.send(new ProducerRecord<>("letters", "letter " + order));
      outbox.beginTransaction();
      outbox.send(new ProducerRecord<>("orders", order % 2, null, "order " + order));
      outbox.flush();
      try {
        Files.writeString(folder.resolve("ledger", "latest"), "order " + order);
        outbox.commitTransaction();
      } catch (IOException error) {
        System.out.println("outbox: " + error);
        outbox.abortTransaction();
      }
      Thread.sleep(PAUSE);
    }
  }

  static void consume(String group, String topic) {
    var text = new StringDeserializer();
    var consumer = new KafkaConsumer<>(settings(group, Map.of(
        "group.id", group,
        "isolation.level", "read_committed",
        "enable.auto.commit", false,
        "auto.offset.reset", "earliest",
        "fetch.max.wait.ms", 3000)), text, text);
    consumer.subscribe(List.of(topic));

    Map<TopicPartition, OffsetAndMetadata> oldCopy = null;
    for (int polls = 1; ; polls++) {
      var records = consumer.poll(Duration.ofSeconds(5));
      if (records.isEmpty()) continue;

      for (var record : records) System.out.println(group + " got " + record.value());
      consumer.commitSync();
      if (oldCopy == null) oldCopy = records.nextOffsets();
      if (group.equals("mailer") && polls % 4 == 0 && Files.exists(folder.resolve("old-commits"))) consumer.commitSync(oldCopy);
    }
  }
}
