package headwater;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs the steps of e2e/clients/kafka/README.md with Apache Kafka's Java client. */
public final class KafkaClient {
    /** Large enough for a record of 1 MiB. */
    private static final int REQUEST_BYTES_MAX = 2 << 20;

    private static final int COMMIT_INTERVAL_MS = 200;

    private static final Map<String, String> CONSUMER_VARIABLES =
            Map.of(
                    "CLIENT_RACK", "client.rack",
                    "ISOLATION_LEVEL", "isolation.level",
                    "GROUP_PROTOCOL", "group.protocol",
                    "GROUP_INSTANCE_ID", "group.instance.id");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final PrintStream OUT =
            new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);

    /** A record to produce, read from standard input. */
    record InputRecord(
            int partition, Long timestamp, String key, String value, Map<String, String> headers) {}

    private final Map<String, Object> settings;

    private KafkaClient(String bootstrap) throws IOException {
        settings = Login.settings();
        settings.put("bootstrap.servers", bootstrap);
        var timeouts = JSON.readTree(System.getenv().getOrDefault("CLIENT_TIMEOUTS", "{}"));
        timeouts.properties().forEach(it -> settings.put(it.getKey(), it.getValue().asText()));
    }

    public static void main(String[] arguments) throws Exception {
        var client = new KafkaClient(arguments[0]);
        String topic = arguments[2];
        switch (arguments[1]) {
            case "produce" -> client.produce(topic, arguments[3]);
            case "read" -> client.read(topic, Integer.parseInt(arguments[3]), Long.parseLong(arguments[4]));
            case "group" -> client.group(topic, Integer.parseInt(arguments[3]), arguments[4]);
            case "follow" -> client.follow(topic, arguments[3]);
            case "admin" -> client.admin(topic);
            case "configure-group" -> client.configureGroup(arguments[2], arguments[3], arguments[4]);
            case "transact" -> client.transact(topic, arguments.length > 3 ? arguments[3] : null);
            default -> throw new IllegalArgumentException("unknown step: " + arguments[1]);
        }
    }

    private void produce(String topic, String codec) throws IOException {
        var config = new HashMap<>(settings);
        config.put("compression.type", codec);
        config.put("max.request.size", REQUEST_BYTES_MAX);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                var source = JSON.readValue(line, InputRecord.class);
                var record =
                        new ProducerRecord<>(
                                topic, source.partition, source.timestamp, source.key, source.value);
                source.headers.forEach((name, value) -> record.headers().add(name, value.getBytes(UTF_8)));
                producer.send(
                        record,
                        (metadata, error) -> {
                            if (error == null) {
                                print(Map.of("key", source.key, "partition", metadata.partition(), "offset", metadata.offset()));
                            } else {
                                print(Map.of("key", source.key, "error", error.toString()));
                            }
                        });
            }
        }
    }

    private void transact(String topic, String source) throws IOException, InterruptedException {
        var config = new HashMap<>(settings);
        config.put("transactional.id", topic);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            producer.initTransactions();
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                var words = List.of(line.split(" "));
                switch (words.get(0)) {
                    case "begin" -> producer.beginTransaction();
                    case "send" -> {
                        for (String key : words.subList(1, words.size())) {
                            producer.send(new ProducerRecord<>(topic, key, key)).get();
                        }
                    }
                    case "offset" -> {
                        var offset = new OffsetAndMetadata(Long.parseLong(words.get(1)));
                        try (var consumer = consumer(Map.of("group.id", source))) {
                            producer.sendOffsetsToTransaction(
                                    Map.of(new TopicPartition(source, 0), offset), consumer.groupMetadata());
                        }
                    }
                    case "commit" -> producer.commitTransaction();
                    case "abort" -> producer.abortTransaction();
                    default -> throw new IllegalArgumentException("unknown command: " + line);
                }
                print(Map.of("done", words.get(0)));
            }
        } catch (KafkaException | ExecutionException error) {
            print(Map.of("error", error + ", caused by " + error.getCause()));
        }
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> overrides) {
        var config = new HashMap<>(settings);
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        CONSUMER_VARIABLES.forEach(
                (variable, setting) -> config.compute(setting, (key, unset) -> System.getenv(variable)));
        config.putAll(overrides);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private void read(String topic, int count, long sinceMs) {
        try (var consumer = consumer(Map.of())) {
            var partitions =
                    consumer.partitionsFor(topic).stream()
                            .map(partition -> new TopicPartition(topic, partition.partition()))
                            .toList();
            consumer.assign(partitions);
            var times = partitions.stream().collect(toMap(partition -> partition, partition -> sinceMs));
            consumer.offsetsForTimes(times)
                    .forEach(
                            (partition, found) -> {
                                if (found == null) {
                                    consumer.seekToEnd(List.of(partition));
                                } else {
                                    consumer.seek(partition, found.offset());
                                }
                            });
            printRecords(consumer, count);
        }
    }

    private void group(String topic, int count, String group) {
        try (var consumer = consumer(Map.of("group.id", group))) {
            subscribe(consumer, topic);
            consumer.commitSync(printRecords(consumer, count));
        }
    }

    private void follow(String topic, String group) {
        Map<String, Object> overrides =
                Map.of("group.id", group, "enable.auto.commit", true, "auto.commit.interval.ms", COMMIT_INTERVAL_MS);
        try (var consumer = consumer(overrides)) {
            subscribe(consumer, topic);
            // On SIGTERM, the consumer commits and leaves its group before the JVM exits.
            Thread reader = Thread.currentThread();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(consumer, reader)));
            printRecords(consumer, Integer.MAX_VALUE);
        } catch (WakeupException stopped) {
            // Closing the consumer has committed.
        }
    }

    private static void stop(KafkaConsumer<String, String> consumer, Thread reader) {
        consumer.wakeup();
        try {
            reader.join();
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    private static void subscribe(KafkaConsumer<String, String> consumer, String topic) {
        if (topic.startsWith("^")) {
            consumer.subscribe(new SubscriptionPattern(topic));
        } else {
            consumer.subscribe(List.of(topic));
        }
    }

    /** Prints exactly {@code count} records, and returns the offsets to commit. */
    private static Map<TopicPartition, OffsetAndMetadata> printRecords(
            KafkaConsumer<String, String> consumer, int count) {
        var next = new HashMap<TopicPartition, OffsetAndMetadata>();
        int remaining = count;
        while (remaining > 0) {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                if (remaining == 0) {
                    break;
                }
                remaining--;
                var headers = new TreeMap<String, String>();
                record.headers().forEach(header -> headers.put(header.key(), new String(header.value(), UTF_8)));
                var line = new HashMap<String, Object>();
                line.put("partition", record.partition());
                line.put("offset", record.offset());
                line.put("timestamp", record.timestamp());
                line.put("key", record.key());
                line.put("value", record.value());
                line.put("headers", headers);
                print(line);
                next.put(
                        new TopicPartition(record.topic(), record.partition()),
                        new OffsetAndMetadata(record.offset() + 1));
            }
        }
        return next;
    }

    private void admin(String topic) throws ExecutionException, InterruptedException {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        try (var admin = Admin.create(settings)) {
            var created = new NewTopic(topic, 2, (short) 1).configs(Map.of("max.message.bytes", "2000000"));
            admin.createTopics(List.of(created)).all().get();
            printTopic(admin, resource);
            var hour = new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(resource, List.of(hour))).all().get();
            admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(4))).all().get();
            printTopic(admin, resource);
            admin.deleteTopics(List.of(topic)).all().get();
            print(Map.of("exists", admin.listTopics().names().get().contains(topic)));
        }
    }

    private void configureGroup(String group, String key, String value)
            throws ExecutionException, InterruptedException {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        try (var admin = Admin.create(settings)) {
            admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
        }
    }

    private static void printTopic(Admin admin, ConfigResource resource)
            throws ExecutionException, InterruptedException {
        String topic = resource.name();
        var described = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
        var configs = admin.describeConfigs(List.of(resource)).all().get().get(resource);
        print(
                Map.of(
                        "partitions", described.partitions().size(),
                        "max.message.bytes", configs.get("max.message.bytes").value(),
                        "retention.ms", configs.get("retention.ms").value()));
    }

    private static void print(Map<String, ?> line) {
        try {
            OUT.println(JSON.writeValueAsString(line));
        } catch (JsonProcessingException error) {
            throw new IllegalStateException(error);
        }
    }
}
