package headwater;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A share consumer that serves as a worker in e2e/tests/kafka/jobs.rs. e2e/src/job_history.rs
 * describes its output.
 *
 * <p>Arguments: BOOTSTRAP TOPIC GROUP NAME.
 */
public final class QueueWorker {
    private static final int POLL_RECORDS = 50;

    /** The time spent on jobs, so that most kills hit a worker that holds unacknowledged jobs. */
    private static final long WORK_MS = 50;

    /** Keeps a line within the size that a pipe writes atomically. */
    private static final int LINE_IDS_MAX = 50;

    private static final FileOutputStream OUTPUT = new FileOutputStream(FileDescriptor.out);

    private QueueWorker() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        String name = arguments[3];
        OUTPUT.write((name + " started\n").getBytes(UTF_8));
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers", arguments[0],
                        "group.id", arguments[2],
                        "max.poll.records", POLL_RECORDS,
                        "share.acknowledgement.mode", "explicit");
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(arguments[1]));
            while (true) {
                List<ConsumerRecord<String, String>> jobs = new ArrayList<>();
                consumer.poll(Duration.ofSeconds(1)).forEach(jobs::add);
                if (!jobs.isEmpty()) {
                    process(consumer, name, jobs);
                }
            }
        }
    }

    private static void process(
            KafkaShareConsumer<String, String> consumer, String name, List<ConsumerRecord<String, String>> jobs)
            throws IOException, InterruptedException {
        report(name + " received ", jobs);
        Thread.sleep(WORK_MS);
        var accepted = jobs.stream().filter(QueueWorker::succeeds).toList();
        report(name + " accepting ", accepted);
        jobs.forEach(job -> consumer.acknowledge(job, succeeds(job) ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE));
        for (var result : consumer.commitSync().entrySet()) {
            if (result.getValue().isEmpty()) {
                int partition = result.getKey().partition();
                report(name + " confirmed ", accepted.stream().filter(job -> job.partition() == partition).toList());
            }
        }
    }

    private static boolean succeeds(ConsumerRecord<String, String> job) {
        return !job.value().equals("fail");
    }

    private static void report(String prefix, List<ConsumerRecord<String, String>> jobs) throws IOException {
        var ids = jobs.stream().map(ConsumerRecord::key).toList();
        for (int start = 0; start < ids.size(); start += LINE_IDS_MAX) {
            String line = prefix + String.join(" ", ids.subList(start, Math.min(start + LINE_IDS_MAX, ids.size())));
            OUTPUT.write((line + "\n").getBytes(UTF_8));
        }
    }
}
