import com.fasterxml.jackson.databind.*;
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.*;
import org.apache.kafka.common.serialization.*;

/** Runs all clients of faults.live.ts in one JVM. Reads a JSON command from each line, and prints its result: see faults/clients.ts. */
public class FaultClients {
  static final ObjectMapper JSON = new ObjectMapper();
  static final Map<String, Object> CLIENTS = new ConcurrentHashMap<>();

  public static void main(String[] args) throws Exception {
    var threads = new HashMap<String, Executor>();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      JsonNode command = JSON.readTree(line);
      threads.computeIfAbsent(command.get("client").asText(), name -> Executors.newSingleThreadExecutor()).execute(() -> {
        try {
          Object result = run(command);
          if (result instanceof CompletableFuture<?> later) later.whenComplete((value, error) -> reply(command, value, error));
          else reply(command, result, null);
        } catch (Exception error) {
          reply(command, null, error);
        }
      });
    }
    System.exit(0);
  }

  static void reply(JsonNode command, Object result, Throwable error) {
    var reply = JSON.createObjectNode().put("id", command.get("id").asInt());
    System.out.println(error == null ? reply.putPOJO("result", result) : reply.put("error", error.toString()));
  }

  @SuppressWarnings("unchecked")
  static Object run(JsonNode command) throws Exception {
    String name = command.get("client").asText();
    String operation = command.get("operation").asText();
    if (operation.equals("open")) {
      Map<String, Object> settings = JSON.convertValue(command.get("settings"), Map.class);
      CLIENTS.put(name, switch (command.get("kind").asText()) {
        case "producer" -> new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        case "consumer" -> new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        default -> Admin.create(settings);
      });
      return null;
    }
    var partition = new TopicPartition(command.path("topic").asText(), command.path("partition").asInt());
    Object client = CLIENTS.get(name);
    if (client instanceof Admin admin) return administer(admin, operation, partition, command);
    if (client instanceof Producer) return produce((Producer<String, String>) client, operation, partition, command);
    return consume((Consumer<String, String>) client, operation, partition, command);
  }

  static Object produce(Producer<String, String> producer, String operation, TopicPartition partition, JsonNode command) {
    if (operation.equals("close")) {
      producer.close(Duration.ZERO);
      return null;
    }
    var offset = new CompletableFuture<Long>();
    producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, command.get("value").asText()), (written, error) -> {
      if (error == null) offset.complete(written.offset());
      else offset.completeExceptionally(error);
    });
    return offset;
  }

  static Object consume(Consumer<String, String> consumer, String operation, TopicPartition partition, JsonNode command) {
    switch (operation) {
      case "subscribe" -> consumer.subscribe(List.of(JSON.convertValue(command.get("topics"), String[].class)));
      case "commit" -> consumer.commitSync(Duration.ofSeconds(3));
      case "close" -> consumer.close();
      case "poll" -> {
        var values = new ArrayList<String>();
        for (var record : consumer.poll(Duration.ofMillis(100))) values.add(record.value());
        return values;
      }
      case "readLog" -> {
        var only = List.of(partition);
        consumer.assign(only);
        long start = consumer.beginningOffsets(only).get(partition);
        long end = consumer.endOffsets(only).get(partition);
        consumer.seek(partition, start);
        var values = new ArrayList<String>();
        while (consumer.position(partition) < end) for (var record : consumer.poll(Duration.ofMillis(100))) values.add(record.value());
        return Map.of("start", start, "values", values);
      }
      default -> throw new IllegalArgumentException(operation);
    }
    return null;
  }

  static Object administer(Admin admin, String operation, TopicPartition partition, JsonNode command) throws Exception {
    String topic = partition.topic();
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    switch (operation) {
      case "createTopic" -> {
        var assignment = new HashMap<Integer, List<Integer>>();
        for (JsonNode replicas : command.get("assignment")) assignment.put(assignment.size(), integers(replicas));
        admin.createTopics(List.of(new NewTopic(topic, assignment))).all().get();
      }
      case "deleteTopic" -> admin.deleteTopics(List.of(topic)).all().get();
      case "setConfigs" -> {
        var edits = new ArrayList<AlterConfigOp>();
        for (var config : command.get("configs").properties())
          edits.add(new AlterConfigOp(new ConfigEntry(config.getKey(), config.getValue().asText()), AlterConfigOp.OpType.SET));
        admin.incrementalAlterConfigs(Map.of(resource, edits)).all().get();
      }
      case "configs" -> {
        var values = new HashMap<String, String>();
        for (var entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) values.put(entry.name(), entry.value());
        return values;
      }
      case "elect" -> admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).partitions().get();
      case "reassign" -> {
        var target = new NewPartitionReassignment(integers(command.get("replicas")));
        admin.alterPartitionReassignments(Map.of(partition, Optional.of(target))).all().get();
      }
      case "deleteRecords" -> admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(command.get("offset").asLong()))).all().get();
      case "close" -> admin.close(Duration.ZERO);
      case "committed" -> {
        return admin.listConsumerGroupOffsets(command.get("group").asText()).partitionsToOffsetAndMetadata().get().get(partition).offset();
      }
      case "describe" -> {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().stream()
            .map(state -> Map.of("topic", topic, "partition", state.partition(), "leader", state.leader().id(),
                "replicas", ids(state.replicas()), "isr", ids(state.isr())))
            .toList();
      }
      default -> throw new IllegalArgumentException(operation);
    }
    return null;
  }

  static List<Integer> integers(JsonNode array) {
    return List.of(JSON.convertValue(array, Integer[].class));
  }

  static List<Integer> ids(List<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }
}
