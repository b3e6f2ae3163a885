import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.ProducerPerformance;

/**
 * Workloads that Apache Kafka's tools lack: an open-loop load with several tailing consumers, synchronous sends with
 * latency percentiles, and a read-back that checks for missing records. Prints one line of JSON.
 *
 * <p>It also runs Kafka's performance tools, so that their JVM stays warm.
 *
 * <p>Each line of the standard input has a command, then pairs of name and value, all separated by tabs. The output of
 * a command ends with "done", or with "failed: " and the cause.
 */
public final class Load {
  /** Sequence number and scheduled send time. */
  private static final int STAMP_BYTES = 16;

  private static final int CRC_BYTES = 4;

  private static final int KEY_BYTES = 16;

  /** Outstanding records count as lost if none arrives for this long. */
  private static final Duration RECEIVE_TIMEOUT = Duration.ofSeconds(30);

  /** Has an open transaction between "write-backlog" and "commit-backlog". */
  private static KafkaProducer<byte[], byte[]> backlog;

  private final Map<String, String> arguments;

  private Load(Map<String, String> arguments) {
    this.arguments = arguments;
  }

  public static void main(String[] args) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      try {
        run(line.split("\t"));
        System.out.println("done");
      } catch (Exception error) {
        System.out.println("failed: " + error);
      }
    }
  }

  private static void run(String[] args) throws Exception {
    Map<String, String> arguments = new HashMap<>();
    for (int i = 1; i + 1 < args.length; i += 2) {
      arguments.put(args[i], args[i + 1]);
    }
    Load load = new Load(arguments);
    switch (args[0]) {
      case "await-in-sync" -> new ClusterLoad(load).awaitInSync();
      case "bulk" -> load.bulk();
      case "commit-backlog" -> commitBacklog();
      case "compact" -> load.compact();
      case "consumer-performance" -> load.consumerPerformance();
      case "count" -> load.count();
      case "create" -> load.create();
      case "delete" -> load.delete();
      case "failover" -> new ClusterLoad(load).failover();
      case "keyed" -> load.keyed();
      case "one-at-a-time" -> load.oneAtATime();
      case "paced" -> load.paced();
      case "prime" -> new ClusterLoad(load).prime();
      case "probe" -> load.probe();
      case "producer-performance" -> load.producerPerformance();
      case "queue-create" -> new QueueLoad(load).create();
      case "queue-sync" -> new QueueLoad(load).setSync();
      case "queue-work" -> new QueueLoad(load).work();
      case "quorum-leader" -> new ClusterLoad(load).quorumLeader();
      case "tail" -> new ClusterLoad(load).tail();
      case "transact" -> load.transact();
      case "verify" -> load.verify();
      case "verify-keyed" -> load.verifyKeyed();
      case "write-backlog" -> load.writeBacklog();
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  String topic() {
    return arguments.get("topic");
  }

  int number(String name) {
    return Integer.parseInt(arguments.get(name));
  }

  private Properties common() {
    Properties properties = connection();
    properties.put("reconnect.backoff.max.ms", "50");
    return properties;
  }

  Properties connection() {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", arguments.get("server"));
    if (arguments.containsKey("ca-file")) {
      properties.put("security.protocol", "SSL");
      properties.put("ssl.truststore.type", "PEM");
      properties.put("ssl.truststore.location", arguments.get("ca-file"));
    }
    return properties;
  }

  private KafkaProducer<byte[], byte[]> producer() {
    return producer(common());
  }

  private KafkaProducer<byte[], byte[]> producer(Properties properties) {
    properties.put("acks", "all");
    properties.put("linger.ms", arguments.getOrDefault("linger-ms", "0"));
    properties.put("batch.size", arguments.getOrDefault("batch-bytes", "131072"));
    return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Reads all partitions, without a group. */
  private KafkaConsumer<byte[], byte[]> consumer(boolean fromStart) {
    Properties properties = common();
    properties.put("enable.auto.commit", "false");
    properties.put("auto.offset.reset", "earliest");
    properties.put("isolation.level", arguments.getOrDefault("isolation", "read_uncommitted"));
    if (arguments.containsKey("poll-records")) {
      properties.put("max.poll.records", arguments.get("poll-records"));
    }
    KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    List<TopicPartition> partitions = new ArrayList<>();
    // A broker may not know a new topic yet.
    while (partitions.isEmpty()) {
      consumer.partitionsFor(topic()).forEach(p -> partitions.add(new TopicPartition(topic(), p.partition())));
    }
    consumer.assign(partitions);
    if (fromStart) {
      consumer.seekToBeginning(partitions);
    } else {
      consumer.seekToEnd(partitions);
      partitions.forEach(consumer::position);
    }
    return consumer;
  }

  /** Arguments with a dot in their name are settings of the producer. */
  private void producerPerformance() throws Exception {
    List<String> words = toolArguments();
    words.addAll(List.of("--record-size", arguments.get("record-bytes")));
    words.addAll(List.of("--throughput", arguments.getOrDefault("rate", "-1")));
    words.addAll(List.of("--warmup-records", arguments.getOrDefault("warm-up", "0")));
    words.addAll(List.of("--command-property", "acks=all"));
    connection().forEach((name, value) -> words.add(name + "=" + value));
    arguments.keySet().stream().filter(name -> name.contains(".")).forEach(name -> words.add(name + "=" + arguments.get(name)));
    ProducerPerformance.main(words.toArray(String[]::new));
  }

  private void consumerPerformance() {
    ConsumerPerformance.main(toolArguments().toArray(String[]::new));
  }

  private List<String> toolArguments() {
    return new ArrayList<>(
        List.of("--bootstrap-server", arguments.get("server"), "--topic", topic(), "--num-records", arguments.get("records")));
  }

  private void create() throws Exception {
    Map<String, String> configs = new HashMap<>();
    if (arguments.containsKey("flush-messages")) {
      configs.put("flush.messages", arguments.get("flush-messages"));
    }
    if (arguments.containsKey("segment-bytes")) {
      configs.put("segment.bytes", arguments.get("segment-bytes"));
    }
    try (Admin admin = Admin.create(common())) {
      // Use the brokers' default replication factor.
      NewTopic topic = new NewTopic(topic(), Optional.of(number("partitions")), Optional.empty()).configs(configs);
      admin.createTopics(List.of(topic)).all().get();
    }
    // Creating a thousand partitions takes several seconds. A producer that starts earlier has been seen to hang in
    // `close`, with batches waiting for a retry.
    probe();
  }

  /** Waits until the end offset of every partition is available. */
  private void probe() {
    consumer(false).close();
    System.out.println("{}");
  }

  /** Prints the number of records in the topic. */
  private void count() {
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(true)) {
      long count = consumer.endOffsets(consumer.assignment()).values().stream().mapToLong(Long::longValue).sum();
      System.out.println("{\"records\":" + count + ",\"seconds\":0}");
    }
  }

  /** Sends the same value in each record. */
  private void bulk() {
    byte[] value = value(1, 0, number("record-bytes"));
    sendAll(index -> new ProducerRecord<>(topic(), value));
  }

  /** Sends an equal share of the records to each partition, in a transaction that stays open. */
  private void writeBacklog() {
    Properties properties = common();
    properties.put("transactional.id", topic());
    properties.put("transaction.timeout.ms", "600000");
    arguments.putIfAbsent("linger-ms", "100");
    backlog = producer(properties);
    backlog.initTransactions();
    backlog.beginTransaction();
    byte[] value = value(1, 0, number("record-bytes"));
    int records = number("records");
    int share = records / number("partitions");
    for (int index = 0; index < records; index++) {
      backlog.send(new ProducerRecord<>(topic(), index / share, null, value));
    }
    backlog.flush();
  }

  private static void commitBacklog() {
    backlog.commitTransaction();
    backlog.close();
  }

  /** Sends each record's index in its value, under a random one of the keys. */
  private void keyed() {
    int recordBytes = number("record-bytes");
    int keys = number("keys");
    sendAll(
        index -> {
          byte[] key = ByteBuffer.allocate(KEY_BYTES).putInt(key(index, keys)).array();
          return new ProducerRecord<>(topic(), key, value(index, 0, recordBytes));
        });
  }

  private static int key(int index, int keys) {
    return new SplittableRandom(index).nextInt(keys);
  }

  private void compact() throws Exception {
    var policy = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, topic());
    try (Admin admin = Admin.create(common())) {
      admin.incrementalAlterConfigs(Map.of(topic, List.of(policy))).all().get();
    }
  }

  /** Checks that each key has its last value, and at most one record below the offset "first-dirty-offset". */
  private void verifyKeyed() {
    int records = number("records");
    int firstDirtyOffset = number("first-dirty-offset");
    int[] expected = new int[number("keys")];
    Arrays.fill(expected, -1);
    int[] found = expected.clone();
    for (int index = 0; index < records; index++) {
      expected[key(index, expected.length)] = index;
    }
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(true)) {
      for (long next = 0; next < records; ) {
        var polled = consumer.poll(RECEIVE_TIMEOUT);
        // A poll also returns early if it has only skipped control batches.
        long position = consumer.position(new TopicPartition(topic(), 0));
        if (position == next) {
          throw new IllegalStateException("no record was read from offset " + next);
        }
        next = position;
        for (ConsumerRecord<byte[], byte[]> record : polled) {
          int key = ByteBuffer.wrap(record.key()).getInt();
          if (found[key] != -1 && record.offset() < firstDirtyOffset) {
            throw new IllegalStateException("offset " + found[key] + " was not removed");
          }
          found[key] = (int) ByteBuffer.wrap(record.value()).getLong();
        }
      }
    }
    if (!Arrays.equals(found, expected)) {
      throw new IllegalStateException("key " + Arrays.mismatch(found, expected) + " has the wrong value");
    }
  }

  /** Sends as fast as possible, and fails unless every record is acknowledged. */
  private void sendAll(IntFunction<ProducerRecord<byte[], byte[]>> recordAt) {
    int records = number("records");
    AtomicReference<Exception> failure = new AtomicReference<>();
    try (KafkaProducer<byte[], byte[]> producer = producer()) {
      for (int index = 0; index < records; index++) {
        producer.send(recordAt.apply(index), (metadata, error) -> failure.compareAndSet(null, error));
      }
    }
    if (failure.get() != null) {
      throw new IllegalStateException(failure.get());
    }
  }

  private void delete() throws Exception {
    try (Admin admin = Admin.create(common())) {
      admin.deleteTopics(List.of(topic())).all().get();
    }
  }

  /** Sends each record after the previous one is acknowledged. */
  private void oneAtATime() throws Exception {
    int records = number("records");
    int warmUp = number("warm-up");
    long[] latencies = new long[records];
    long start = 0;
    try (KafkaProducer<byte[], byte[]> producer = producer()) {
      for (int i = -warmUp; i < records; i++) {
        byte[] value = value(i, System.nanoTime(), number("record-bytes"));
        long sent = System.nanoTime();
        if (i == 0) {
          start = sent;
        }
        producer.send(new ProducerRecord<>(topic(), value)).get();
        if (0 <= i) {
          latencies[i] = System.nanoTime() - sent;
        }
      }
    }
    report(records, System.nanoTime() - start, latencies);
  }

  /**
   * Commits transactions back to back from several producers, and reads them back. The report counts transactions, and has
   * the latencies of the commits.
   */
  private void transact() throws Exception {
    List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (int i = 0; i < number("producers"); i++) {
        Properties properties = common();
        properties.put("transactional.id", "load-" + i);
        producers.add(producer(properties));
      }
      for (KafkaProducer<byte[], byte[]> producer : producers) {
        producer.initTransactions();
        producer.partitionsFor(topic());
      }
      long start = System.nanoTime();
      long end = start + TimeUnit.MILLISECONDS.toNanos(number("duration-ms"));
      List<Callable<long[]>> tasks = new ArrayList<>();
      producers.forEach(producer -> tasks.add(() -> commitUntil(producer, end)));
      LongStream.Builder all = LongStream.builder();
      for (Future<long[]> task : threads.invokeAll(tasks)) {
        Arrays.stream(task.get()).forEach(all);
      }
      long elapsed = System.nanoTime() - start;
      long[] latencies = all.build().toArray();
      readExactly((long) latencies.length * number("partitions"));
      report(latencies.length, elapsed, latencies);
    } finally {
      threads.shutdown();
      producers.forEach(KafkaProducer::close);
    }
  }

  /** Each transaction has one record for each partition. Its commit starts when they are acknowledged. */
  private long[] commitUntil(KafkaProducer<byte[], byte[]> producer, long end) {
    byte[] value = value(1, 0, number("record-bytes"));
    int partitions = number("partitions");
    LongStream.Builder latencies = LongStream.builder();
    while (System.nanoTime() < end) {
      producer.beginTransaction();
      for (int partition = 0; partition < partitions; partition++) {
        producer.send(new ProducerRecord<>(topic(), partition, null, value));
      }
      producer.flush();
      long start = System.nanoTime();
      producer.commitTransaction();
      latencies.add(System.nanoTime() - start);
    }
    return latencies.build().toArray();
  }

  private void readExactly(long expected) {
    long count = 0;
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(true)) {
      long deadline = System.nanoTime() + RECEIVE_TIMEOUT.toNanos();
      while (count < expected && System.nanoTime() < deadline) {
        count += consumer.poll(Duration.ofMillis(100)).count();
      }
    }
    if (count != expected) {
      throw new IllegalStateException(count + " of " + expected + " records were read");
    }
  }

  /** Produces on a fixed schedule, while consumers tail the log. */
  private void paced() throws Exception {
    int records = number("records");
    int warmUp = number("warm-up");
    int readers = number("readers");
    long[][] latencies = new long[readers][records];
    CountDownLatch ready = new CountDownLatch(readers);
    AtomicReference<Throwable> failure = new AtomicReference<>();
    List<Thread> threads = new ArrayList<>();
    for (long[] readerLatencies : latencies) {
      Thread thread =
          new Thread(
              () -> {
                try (KafkaConsumer<byte[], byte[]> consumer = consumer(false)) {
                  ready.countDown();
                  tail(consumer, warmUp, readerLatencies);
                } catch (Throwable error) {
                  failure.set(error);
                  ready.countDown();
                }
              });
      thread.start();
      threads.add(thread);
    }
    ready.await();
    long start = System.nanoTime();
    double interval = 1e9 / number("rate");
    try (KafkaProducer<byte[], byte[]> producer = producer()) {
      for (int i = 0; i < warmUp + records; i++) {
        long due = start + (long) (i * interval);
        for (long early = due - System.nanoTime(); 0 < early; early = due - System.nanoTime()) {
          LockSupport.parkNanos(early);
        }
        ProducerRecord<byte[], byte[]> record =
            new ProducerRecord<>(topic(), value(i, due, number("record-bytes")));
        producer.send(
            record,
            (metadata, error) -> {
              if (error != null) {
                failure.set(error);
              }
            });
      }
    }
    for (Thread thread : threads) {
      thread.join();
    }
    if (failure.get() != null) {
      throw new IllegalStateException(failure.get());
    }
    long elapsed = System.nanoTime() - start - (long) (warmUp * interval);
    report(records, elapsed, Arrays.stream(latencies).flatMapToLong(Arrays::stream).toArray());
  }

  /** Reads all records, and checks that each arrives once and intact. */
  private void tail(KafkaConsumer<byte[], byte[]> consumer, int warmUp, long[] latencies) {
    int remaining = warmUp + latencies.length;
    boolean[] seen = new boolean[remaining];
    Map<Integer, Long> next = new HashMap<>();
    long deadline = Long.MAX_VALUE;
    while (0 < remaining) {
      var records = consumer.poll(Duration.ofMillis(100));
      long now = System.nanoTime();
      if (!records.isEmpty()) {
        deadline = now + RECEIVE_TIMEOUT.toNanos();
      } else if (deadline < now) {
        throw new IllegalStateException(remaining + " records were not received");
      }
      for (ConsumerRecord<byte[], byte[]> record : records) {
        Long expected = next.put(record.partition(), record.offset() + 1);
        ByteBuffer value = ByteBuffer.wrap(record.value());
        int index = (int) value.getLong();
        long due = value.getLong();
        boolean contiguous = expected == null || expected == record.offset();
        if (!contiguous || seen[index] || crc(record.value()) != value.getInt(value.limit() - CRC_BYTES)) {
          throw new IllegalStateException("record " + index + " is corrupt, duplicated or out of order");
        }
        seen[index] = true;
        remaining--;
        if (warmUp <= index) {
          latencies[index - warmUp] = now - due;
        }
      }
    }
  }

  /** Reads the whole topic, and deletes it if requested. The client checks the CRC of each batch. */
  private void verify() throws Exception {
    long expected = Long.parseLong(arguments.get("records"));
    int recordBytes = number("record-bytes");
    long count = 0;
    long start = System.nanoTime();
    double seconds;
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(true)) {
      Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
      long stored = ends.values().stream().mapToLong(Long::longValue).sum();
      if (stored != expected) {
        throw new IllegalStateException("found " + stored + " of " + expected + " records");
      }
      long[] next = new long[ends.size()];
      long deadline = System.nanoTime() + RECEIVE_TIMEOUT.toNanos();
      while (count < expected) {
        var polled = consumer.poll(Duration.ofMillis(100));
        for (ConsumerRecord<byte[], byte[]> record : polled) {
          if (record.offset() != next[record.partition()]) {
            throw new IllegalStateException("offset " + record.offset() + " is out of order");
          }
          if (record.serializedValueSize() != recordBytes) {
            throw new IllegalStateException("offset " + record.offset() + " has the wrong size");
          }
          next[record.partition()]++;
          count++;
        }
        if (!polled.isEmpty()) {
          deadline = System.nanoTime() + RECEIVE_TIMEOUT.toNanos();
        } else if (deadline < System.nanoTime()) {
          throw new IllegalStateException(count + " of " + expected + " records were read");
        }
      }
      seconds = (System.nanoTime() - start) / 1e9;
    }
    if (arguments.containsKey("delete")) {
      delete();
    }
    System.out.println("{\"records\":" + count + ",\"seconds\":" + seconds + "}");
  }

  /** Returns a record value: the stamp, incompressible bytes, and a CRC-32C of both. */
  static byte[] value(long index, long due, int size) {
    byte[] bytes = new byte[Math.max(size, STAMP_BYTES + CRC_BYTES)];
    ByteBuffer value = ByteBuffer.wrap(bytes).putLong(index).putLong(due);
    long state = index * 0x9E3779B97F4A7C15L | 1;
    while (Long.BYTES + CRC_BYTES <= value.remaining()) {
      state ^= state << 13;
      state ^= state >>> 7;
      state ^= state << 17;
      value.putLong(state);
    }
    value.putInt(bytes.length - CRC_BYTES, crc(bytes));
    return bytes;
  }

  private static int crc(byte[] value) {
    CRC32C crc = new CRC32C();
    crc.update(value, 0, value.length - CRC_BYTES);
    return (int) crc.getValue();
  }

  private static void report(long records, long elapsedNanos, long[] latencies) {
    Arrays.sort(latencies);
    System.out.printf(
        java.util.Locale.ROOT,
        "{\"records\":%d,\"deliveries\":%d,\"seconds\":%.6f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"p999_us\":%.1f}%n",
        records,
        latencies.length,
        elapsedNanos / (double) TimeUnit.SECONDS.toNanos(1),
        at(latencies, 0.5),
        at(latencies, 0.99),
        at(latencies, 0.999));
  }

  private static double at(long[] sorted, double quantile) {
    int rank = (int) Math.ceil(quantile * sorted.length);
    return sorted[Math.max(rank, 1) - 1] / 1e3;
  }
}
