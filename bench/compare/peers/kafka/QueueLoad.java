import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** The commands of {@link Load} for a share group, which has the name of its topic. */
final class QueueLoad {
  private final Load load;

  /** The offsets of the confirmed accepts, by partition. */
  private final Map<Integer, BitSet> accepted = new HashMap<>();

  private final AtomicReference<Long> firstDeliveryNanos = new AtomicReference<>();

  private long lastConfirmationNanos;

  private int count;

  private volatile boolean isOver;

  QueueLoad(Load load) {
    this.load = load;
  }

  void create() throws Exception {
    // Set the assignment interval to 0. With Kafka's default, workers that join together would get
    // their partitions only at their next heartbeat.
    configure(
        new ConfigResource(ConfigResource.Type.GROUP, load.topic()),
        Map.of("share.auto.offset.reset", "earliest", "share.assignment.interval.ms", "0"));
  }

  /**
   * Sets whether Apache Kafka syncs acknowledgements. Kafka stores them in the topic configured
   * here, which exists only after a share consumer has run.
   */
  void setSync() throws Exception {
    configure(
        new ConfigResource(ConfigResource.Type.TOPIC, "__share_group_state"),
        Map.of("flush.messages", String.valueOf(load.number("enabled") == 1 ? 1 : Long.MAX_VALUE)));
  }

  private void configure(ConfigResource resource, Map<String, String> settings) throws Exception {
    List<AlterConfigOp> changes =
        settings.entrySet().stream()
            .map(it -> new AlterConfigOp(new ConfigEntry(it.getKey(), it.getValue()), AlterConfigOp.OpType.SET))
            .toList();
    try (Admin admin = Admin.create(load.connection())) {
      admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
    }
  }

  /** Accepts all jobs, and prints the time from the first delivery to the last confirmation. */
  void work() throws Exception {
    var threads = Executors.newCachedThreadPool();
    try {
      for (var worker : threads.invokeAll(Collections.<Callable<Void>>nCopies(load.number("workers"), this::runWorker))) {
        worker.get();
      }
    } finally {
      threads.shutdown();
    }
    int distinct = accepted.values().stream().mapToInt(BitSet::cardinality).sum();
    double seconds = (lastConfirmationNanos - firstDeliveryNanos.get()) / 1e9;
    System.out.println("{\"records\":" + distinct + ",\"seconds\":" + seconds + "}");
  }

  private Void runWorker() {
    Properties properties = load.connection();
    properties.put("group.id", load.topic());
    properties.put("max.poll.records", load.number("batch"));
    try (var consumer = new KafkaShareConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(load.topic()));
      while (!isOver) {
        var jobs = consumer.poll(Duration.ofMillis(100));
        if (!jobs.isEmpty()) {
          firstDeliveryNanos.compareAndSet(null, System.nanoTime());
          for (var error : consumer.commitSync().values()) {
            if (error.isPresent()) {
              throw error.get();
            }
          }
          confirm(jobs);
        }
      }
    } finally {
      isOver = true;
    }
    return null;
  }

  private synchronized void confirm(ConsumerRecords<byte[], byte[]> jobs) {
    jobs.forEach(job -> accepted.computeIfAbsent(job.partition(), it -> new BitSet()).set(Math.toIntExact(job.offset())));
    lastConfirmationNanos = System.nanoTime();
    count += jobs.count();
    if (count >= load.number("records")) {
      isOver = true;
    }
  }
}
