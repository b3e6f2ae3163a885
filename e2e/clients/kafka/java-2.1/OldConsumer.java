import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The step read of ../README.md with Java 2.1, the oldest client that Kafka 4 supports. */
public final class OldConsumer {
  private static final ObjectMapper JSON = new ObjectMapper();

  private OldConsumer() {}

  public static void main(String[] args) {
    if (args.length != 5 || !args[1].equals("read")) {
      throw new IllegalArgumentException("usage: BOOTSTRAP read TOPIC COUNT SINCE");
    }
    Map<String, Object> config = Map.of(
        "bootstrap.servers", args[0],
        "enable.auto.commit", false,
        "max.poll.records", 1,
        "isolation.level", System.getenv().getOrDefault("ISOLATION_LEVEL", "read_uncommitted"));
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      var times = new HashMap<TopicPartition, Long>();
      for (var info : consumer.partitionsFor(args[2])) {
        times.put(new TopicPartition(info.topic(), info.partition()), Long.parseLong(args[4]));
      }
      consumer.assign(times.keySet());
      consumer.offsetsForTimes(times).forEach((partition, found) -> consumer.seek(partition, found.offset()));
      for (int remaining = Integer.parseInt(args[3]); remaining > 0; ) {
        var records = consumer.poll(Duration.ofSeconds(1));
        records.forEach(OldConsumer::print);
        remaining -= records.count();
      }
    }
  }

  private static void print(ConsumerRecord<String, String> record) {
    var line = JSON.createObjectNode()
        .put("partition", record.partition())
        .put("offset", record.offset())
        .put("timestamp", record.timestamp())
        .put("key", record.key())
        .put("value", record.value());
    var headers = line.putObject("headers");
    record.headers().forEach(it -> headers.put(it.key(), new String(it.value(), StandardCharsets.UTF_8)));
    System.out.println(line);
  }
}
