import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Numbers the records of "input" and writes them to "output" exactly once. It stops with a savepoint, and prints its path.
 * The arguments are the brokers, the sink's uid, the last value to read, a directory, and optionally a savepoint to restore.
 */
public final class SavepointJob {
    private static final CompletableFuture<Void> LAST_VALUE = new CompletableFuture<>();

    private SavepointJob() {}

    public static void main(String[] arguments) throws Exception {
        // The source has no consumer group, so only the savepoint stores its offsets.
        var source = KafkaSource.<String>builder()
                .setBootstrapServers(arguments[0])
                .setTopics("input")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var records = KafkaRecordSerializationSchema.<String>builder()
                .setTopic("output")
                .setValueSerializationSchema(new SimpleStringSchema())
                .build();
        var sink = KafkaSink.<String>builder()
                .setBootstrapServers(arguments[0])
                .setRecordSerializer(records)
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix("flink")
                .setProperty("transaction.timeout.ms", "600000")
                .build();

        var configuration = new Configuration().set(RestartStrategyOptions.RESTART_STRATEGY, "none");
        if (arguments.length > 4) {
            configuration
                    .set(StateRecoveryOptions.SAVEPOINT_PATH, arguments[4])
                    .set(StateRecoveryOptions.SAVEPOINT_IGNORE_UNCLAIMED_STATE, true);
        }
        var environment = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
        environment.enableCheckpointing(600_000);
        environment
                .fromSource(source, WatermarkStrategy.noWatermarks(), "input").uid("source")
                .keyBy(value -> 0)
                .map(new Counter(arguments[2])).uid("counter")
                .sinkTo(sink).uid(arguments[1]);
        var job = environment.executeAsync();
        CompletableFuture.anyOf(LAST_VALUE, job.getJobExecutionResult()).get();
        System.out.println(job.stopWithSavepoint(false, arguments[3], SavepointFormatType.CANONICAL).get());
    }

    private static final class Counter extends RichMapFunction<String, String> {
        private static final long serialVersionUID = 1;
        private final String lastValue;

        Counter(String lastValue) {
            this.lastValue = lastValue;
        }

        @Override
        public String map(String value) throws Exception {
            var state = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Long.class));
            long count = state.value() == null ? 0 : state.value();
            state.update(count + 1);
            if (value.equals(lastValue)) {
                LAST_VALUE.complete(null);
            }
            return count + "=" + value;
        }
    }
}
