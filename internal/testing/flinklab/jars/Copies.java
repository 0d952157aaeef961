import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaSinkBuilder;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.connector.kafka.source.reader.deserializer.KafkaRecordDeserializationSchema;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The copy jobs that teams write. Like most such jobs, they set no operator uids and no restart strategy.
 *
 * <p>Arguments are NAME=VALUE: kind, name, source, target, from (a,b), to (empty keeps each topic's name), group,
 * guarantee, parallelism, interval (of checkpoints, ms) and restore (a savepoint, or empty).
 */
public final class Copies {
    /** Brokers allow 15 minutes, and the sink would ask for an hour. */
    private static final String TRANSACTION_TIMEOUT_MS = "600000";

    private final Map<String, String> args;

    Copies(String[] args) {
        this.args = CopyJob.arguments(args);
    }

    /** An application cluster calls this method. */
    public static void main(String[] args) throws Exception {
        new Copies(args).submit(new Configuration(), StreamExecutionEnvironment::getExecutionEnvironment);
    }

    JobID submit(Configuration conf, Function<Configuration, StreamExecutionEnvironment> environment) throws Exception {
        String kind = args.get("kind");
        conf.setString("pipeline.name", args.get("name"));
        conf.setString("parallelism.default", args.get("parallelism"));
        conf.setString("execution.checkpointing.interval", args.get("interval") + "ms");
        if (!args.get("restore").isEmpty()) {
            conf.setString("execution.state-recovery.path", args.get("restore"));
        }
        StreamExecutionEnvironment env = environment.apply(conf);
        switch (kind) {
            case "exact" -> exact(env);
            case "value-only" -> write(values(env));
            case "filter" -> write(values(env).filter(v -> !v.contains("drop")));
            case "transform" -> write(values(env).map(v -> v.toUpperCase(Locale.ROOT)));
            case "sql-raw" -> { return sql(env, "payload STRING", "raw", ""); }
            case "sql-json" -> { return sql(env, "id BIGINT, name STRING, amount DOUBLE", "json", ""); }
            case "sql-filter" -> { return sql(env, "payload STRING", "raw", " WHERE payload NOT LIKE '%drop%'"); }
            default -> throw new IllegalArgumentException("no such kind: " + kind);
        }
        return env.executeAsync().getJobID();
    }

    private void exact(StreamExecutionEnvironment env) {
        // Kryo cannot copy a ConsumerRecord between chained operators.
        env.getConfig().enableObjectReuse();
        String to = args.get("to");
        read(env, new CopyJob.AsItIs()).sinkTo(sink((r, context, timestamp) ->
                new ProducerRecord<>(to.isEmpty() ? r.topic() : to, r.partition(), r.timestamp(), r.key(), r.value(), r.headers())));
    }

    private DataStream<String> values(StreamExecutionEnvironment env) {
        return read(env, KafkaRecordDeserializationSchema.valueOnly(new SimpleStringSchema()));
    }

    private void write(DataStream<String> values) {
        values.sinkTo(sink(KafkaRecordSerializationSchema.<String>builder()
                .setTopic(to()).setValueSerializationSchema(new SimpleStringSchema()).build()));
    }

    private <T> DataStream<T> read(StreamExecutionEnvironment env, KafkaRecordDeserializationSchema<T> schema) {
        KafkaSource<T> source = KafkaSource.<T>builder()
                .setBootstrapServers(args.get("source"))
                .setTopics(List.of(args.get("from").split(",")))
                .setGroupId(args.get("group"))
                .setStartingOffsets(OffsetsInitializer.earliest())
                .setDeserializer(schema)
                .build();
        return env.fromSource(source, WatermarkStrategy.noWatermarks(), "Kafka Source");
    }

    private <T> KafkaSink<T> sink(KafkaRecordSerializationSchema<T> schema) {
        KafkaSinkBuilder<T> sink = KafkaSink.<T>builder()
                .setBootstrapServers(args.get("target"))
                .setDeliveryGuarantee(DeliveryGuarantee.valueOf(args.get("guarantee").replace('-', '_').toUpperCase(Locale.ROOT)))
                .setRecordSerializer(schema);
        if (transactional()) {
            sink.setTransactionalIdPrefix(args.get("group")).setProperty("transaction.timeout.ms", TRANSACTION_TIMEOUT_MS);
        }
        return sink.build();
    }

    private JobID sql(StreamExecutionEnvironment env, String columns, String format, String where) {
        String table = "CREATE TABLE %s (" + columns + ") WITH ('connector' = 'kafka', 'format' = '" + format
                + "', 'topic' = '%s', 'properties.bootstrap.servers' = '%s', %s)";
        String reading = "'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '%s'".formatted(args.get("group"));
        String writing = "'sink.delivery-guarantee' = '%s'".formatted(args.get("guarantee"));
        if (transactional()) {
            writing += ", 'sink.transactional-id-prefix' = '%s', 'properties.transaction.timeout.ms' = '%s'"
                    .formatted(args.get("group"), TRANSACTION_TIMEOUT_MS);
        }
        StreamTableEnvironment tables = StreamTableEnvironment.create(env);
        tables.executeSql(table.formatted("source_table", args.get("from"), args.get("source"), reading));
        tables.executeSql(table.formatted("target_table", to(), args.get("target"), writing));
        return tables.executeSql("INSERT INTO target_table SELECT * FROM source_table" + where).getJobClient().orElseThrow().getJobID();
    }

    private String to() {
        return args.get("to").isEmpty() ? args.get("from") : args.get("to");
    }

    private boolean transactional() {
        return args.get("guarantee").equals("exactly-once");
    }
}
