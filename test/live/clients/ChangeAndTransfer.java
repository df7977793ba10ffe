import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates a topic, describes it before and after one config write, and writes and reads records: BOOTSTRAP TOPIC RECORDS. */
public class ChangeAndTransfer {
    public static void main(String[] arguments) throws Exception {
        String bootstrap = arguments[0];
        String topic = arguments[1];
        int records = Integer.parseInt(arguments[2]);
        try (var admin = AdminClient.create(Map.of("bootstrap.servers", bootstrap, "client.id", "admin"))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
            // The broker learns of the topic a moment after the controller has created it.
            while (!admin.listTopics().names().get().contains(topic)) Thread.sleep(100);
            var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            admin.describeConfigs(List.of(resource)).all().get();
            var change = new AlterConfigOp(new ConfigEntry("segment.ms", "86400000"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
            transfer(bootstrap, topic, records);
            admin.describeConfigs(List.of(resource)).all().get();
        }
    }

    private static void transfer(String bootstrap, String topic, int records) throws Exception {
        Map<String, Object> writer = Map.of("bootstrap.servers", bootstrap, "client.id", "writer");
        try (var producer = new KafkaProducer<>(writer, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < records; i++) producer.send(new ProducerRecord<>(topic, "record " + i)).get();
        }
        Map<String, Object> reader = Map.of("bootstrap.servers", bootstrap, "client.id", "reader");
        try (var consumer = new KafkaConsumer<>(reader, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            for (int read = 0; read < records; ) read += consumer.poll(Duration.ofSeconds(1)).count();
        }
    }
}
