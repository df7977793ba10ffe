import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** Load BOOTSTRAP NAME CODECS ROUNDS RECORDS BYTES: each round, one producer per codec sends RECORDS made-up records, and three groups consume them. */
public class Load {
  static final Random random = new Random(1);
  static final String[] FIELDS = {"order", "customer", "article", "quantity", "price", "warehouse", "status", "carrier"};

  public static void main(String[] args) throws Exception {
    String bootstrap = args[0];
    String[] codecs = args[2].split(",");
    int rounds = Integer.parseInt(args[3]), records = Integer.parseInt(args[4]), bytes = Integer.parseInt(args[5]);

    Map<String, Producer<String, String>> producers = new TreeMap<>();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      for (String codec : codecs) {
        String topic = args[1] + "-" + producers.size();
        admin.createTopics(List.of(new NewTopic(topic, 3, (short) 1))).all().get();
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "compression.type", codec, "batch.size", 65536, "linger.ms", 1000);
        producers.put(topic, new KafkaProducer<>(config, new StringSerializer(), new StringSerializer()));
      }
    }
    List<Consumer<String, String>> consumers = new ArrayList<>();
    for (String group : List.of("billing", "search", "audit")) {
      Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", args[1] + "-" + group, "auto.offset.reset", "earliest");
      Consumer<String, String> consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
      consumer.subscribe(producers.keySet());
      consumers.add(consumer);
    }

    for (int round = 0; round < rounds; round++) {
      producers.forEach((topic, producer) -> {
        for (int i = 0; i < records; i++) producer.send(new ProducerRecord<>(topic, "k" + random.nextInt(1000), value(bytes)));
        producer.flush();
      });
      for (var consumer : consumers) {
        for (int left = records * codecs.length; left > 0; ) left -= consumer.poll(Duration.ofSeconds(1)).count();
      }
    }
    producers.values().forEach(Producer::close);
    consumers.forEach(Consumer::close);
  }

  static String value(int bytes) {
    StringBuilder text = new StringBuilder();
    while (text.length() < bytes) text.append(FIELDS[random.nextInt(FIELDS.length)]).append('=').append(random.nextInt(10)).append(' ');
    return text.substring(0, bytes);
  }
}
