import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.KafkaSourceBuilder;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.connector.kafka.source.reader.deserializer.KafkaRecordDeserializationSchema;
import org.apache.flink.runtime.util.EnvironmentInformation;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.StatementSet;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The copy jobs that teams write. Like most such jobs, they set no operator uids and no restart strategy. This class
 * compiles against Flink 1.13 and later. {@code Legacy} and {@code Sinks} hold what only some releases have.
 *
 * <p>Arguments are NAME=VALUE: kind, legacy (true or false), name, source, target, from (a,b) or pattern, to.TOPIC (the
 * topic's name on the target), source.KEY and target.KEY (client properties), group, guarantee, parallelism, interval
 * (of checkpoints, ms), restore (a savepoint, or empty), latest (true or false), second (another target, or empty),
 * also (the topic of a second sink, or empty) and oddLag (how late the odd partitions are copied, ms).
 */
public final class Copies implements Serializable {
    private static final long serialVersionUID = 1;

    private boolean hashes;
    private long oddLag;
    /** Brokers allow 15 minutes, and the sink would ask for an hour. */
    private static final String TRANSACTION_TIMEOUT_MS = "600000";

    static final String DISCOVERY_INTERVAL_MS = "1000";

    /** Reads the job's source topics. */
    interface Reader {
        DataStream<ConsumerRecord<byte[], byte[]>> records(StreamExecutionEnvironment env, Copies job);

        DataStream<String> values(StreamExecutionEnvironment env, Copies job);
    }

    /** Writes the job's target topics. */
    interface Writer {
        void records(DataStream<ConsumerRecord<byte[], byte[]>> records, Copies job);

        void values(DataStream<String> values, Copies job);
    }

    /** Reads each topic with its own source, and writes their union to both targets. */
    interface Union {
        void union(StreamExecutionEnvironment env, Copies job);
    }

    private final Map<String, String> args;

    Copies(String[] args) {
        this.args = Protocol.arguments(args);
    }

    /** Returns a job that differs in one argument. */
    Copies with(String name, String value) {
        Copies out = new Copies(new String[0]);
        out.args.putAll(args);
        out.args.put(name, value);
        return out;
    }

    /** An application cluster calls this method. */
    public static void main(String[] args) throws Exception {
        new Copies(args).submit(new Configuration(), StreamExecutionEnvironment::getExecutionEnvironment);
    }

    JobID submit(Configuration conf, Function<Configuration, StreamExecutionEnvironment> environment) throws Exception {
        conf.setString("pipeline.name", get("name"));
        conf.setString("parallelism.default", get("parallelism"));
        conf.setString("execution.checkpointing.interval", get("interval") + "ms");
        if (!get("restore").isEmpty()) {
            conf.setString(before(20) ? "execution.savepoint.path" : "execution.state-recovery.path", get("restore"));
        }
        StreamExecutionEnvironment env = environment.apply(conf);
        boolean legacy = Boolean.parseBoolean(get("legacy"));
        Reader in = legacy ? (Reader) load("Legacy") : new Sources();
        Writer out = (Writer) load(legacy || before(14) ? "Legacy" : "Sinks");
        switch (get("kind")) {
            case "exact", "hashing" -> {
                hashes = get("kind").equals("hashing");
                oddLag = Long.parseLong(get("oddLag"));
                // Kryo cannot copy a ConsumerRecord between chained operators.
                env.getConfig().enableObjectReuse();
                DataStream<ConsumerRecord<byte[], byte[]>> records = in.records(env, this);
                out.records(records, this);
                if (!get("also").isEmpty()) {
                    out.records(records, with("to." + get("from"), get("also")).with("group", get("group") + "-also"));
                }
            }
            case "union" -> ((Union) load("Sinks")).union(env, this);
            case "poisoned" -> out.values(in.values(env, this).map(Copies::refusePoison), this);
            case "value-only" -> out.values(in.values(env, this), this);
            case "filter" -> out.values(in.values(env, this).filter(v -> !v.contains("drop")), this);
            case "transform" -> out.values(in.values(env, this).map(v -> v.toUpperCase(Locale.ROOT)), this);
            case "fails-on-close" -> out.values(in.values(env, this).map(new FailsOnClose()).name("Sink: Closing"), this);
            case "sql-raw" -> { return sql(env, "payload STRING", "raw", ""); }
            case "sql-json" -> { return sql(env, "id BIGINT, name STRING, amount DOUBLE", "json", ""); }
            case "sql-filter" -> { return sql(env, "payload STRING", "raw", " WHERE payload NOT LIKE '%drop%'"); }
            default -> throw new IllegalArgumentException("no such kind: " + get("kind"));
        }
        return env.executeAsync(get("name")).getJobID();
    }

    private static String refusePoison(String value) {
        if (value.contains("poison")) {
            throw new IllegalArgumentException("the record cannot be parsed");
        }
        return value;
    }

    /** Fails the job after the savepoint of a stop is complete, as a sink does that cannot close its producer. */
    private static final class FailsOnClose extends RichMapFunction<String, String> {
        private static final long serialVersionUID = 1;

        @Override
        public String map(String value) {
            return value;
        }

        @Override
        public void close() {
            throw new IllegalStateException("the producer could not be closed");
        }
    }

    /** KafkaSource. */
    static final class Sources implements Reader {
        @Override
        public DataStream<ConsumerRecord<byte[], byte[]>> records(StreamExecutionEnvironment env, Copies job) {
            return read(env, job, new AsItIs());
        }

        @Override
        public DataStream<String> values(StreamExecutionEnvironment env, Copies job) {
            return read(env, job, KafkaRecordDeserializationSchema.valueOnly(new SimpleStringSchema()));
        }

        static <T> DataStream<T> read(StreamExecutionEnvironment env, Copies job, KafkaRecordDeserializationSchema<T> schema) {
            KafkaSourceBuilder<T> source = KafkaSource.<T>builder()
                    .setProperties(job.consumer())
                    .setStartingOffsets(Boolean.parseBoolean(job.get("latest")) ? OffsetsInitializer.latest() : OffsetsInitializer.earliest())
                    .setDeserializer(schema);
            if (job.pattern() == null) {
                source.setTopics(job.topics());
            } else {
                source.setTopicPattern(job.pattern()).setProperty("partition.discovery.interval.ms", DISCOVERY_INTERVAL_MS);
            }
            return env.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "Kafka Source");
        }
    }

    /** Runs one INSERT for each topic. Several of them form a statement set. */
    private JobID sql(StreamExecutionEnvironment env, String columns, String format, String where) {
        StreamTableEnvironment tables = StreamTableEnvironment.create(env);
        tables.getConfig().getConfiguration().setString("pipeline.name", get("name"));
        StatementSet inserts = tables.createStatementSet();
        List<String> topics = topics();
        for (int i = 0; i < topics.size(); i++) {
            String suffix = i == 0 ? "" : "_" + i;
            List<String> reading = options(format, topics.get(i), consumer());
            reading.add(option("scan.startup.mode", "earliest-offset"));
            List<String> writing = options(format, to(topics.get(i)), producer());
            writing.add(option(before(14) ? "sink.semantic" : "sink.delivery-guarantee", get("guarantee")));
            if (transactional() && !before(14)) {
                writing.add(option("sink.transactional-id-prefix", get("group") + suffix));
            }
            String table = "CREATE TABLE %s (%s) WITH (%s)";
            tables.executeSql(table.formatted("source_table" + suffix, columns, String.join(", ", reading)));
            tables.executeSql(table.formatted("target_table" + suffix, columns, String.join(", ", writing)));
            inserts.addInsertSql("INSERT INTO target_table" + suffix + " SELECT * FROM source_table" + suffix + where);
        }
        return inserts.execute().getJobClient().orElseThrow().getJobID();
    }

    private static List<String> options(String format, String topic, Properties client) {
        List<String> out = new ArrayList<>(List.of(option("connector", "kafka"), option("format", format), option("topic", topic)));
        client.forEach((key, value) -> out.add(option("properties." + key, (String) value)));
        return out;
    }

    private static String option(String key, String value) {
        return "'" + key + "' = '" + value.replace("'", "''") + "'";
    }

    String get(String name) {
        return args.get(name);
    }

    List<String> topics() {
        return new ArrayList<>(List.of(get("from").split(",")));
    }

    /** Returns null for a job with a list of topics. */
    Pattern pattern() {
        return get("pattern").isEmpty() ? null : Pattern.compile(get("pattern"));
    }

    String to(String topic) {
        return args.getOrDefault("to." + topic, topic);
    }

    ProducerRecord<byte[], byte[]> copy(ConsumerRecord<byte[], byte[]> r) {
        if (oddLag > 0 && r.partition() % 2 == 1) {
            LockSupport.parkUntil(r.timestamp() + oddLag);
        }
        return new ProducerRecord<>(to(r.topic()), hashes ? null : r.partition(), r.timestamp(), r.key(), r.value(), r.headers());
    }

    Properties consumer() {
        Properties out = client("source");
        out.setProperty("group.id", get("group"));
        return out;
    }

    Properties producer() {
        Properties out = client("target");
        if (transactional()) {
            out.setProperty("transaction.timeout.ms", TRANSACTION_TIMEOUT_MS);
        }
        return out;
    }

    private Properties client(String cluster) {
        Properties out = new Properties();
        out.setProperty("bootstrap.servers", get(cluster));
        args.forEach((key, value) -> {
            if (key.startsWith(cluster + ".")) {
                out.setProperty(key.substring(cluster.length() + 1), value);
            }
        });
        return out;
    }

    boolean transactional() {
        return get("guarantee").equals("exactly-once");
    }

    /** Returns the guarantee as the name of an enum constant. */
    String guarantee() {
        return get("guarantee").replace('-', '_').toUpperCase(Locale.ROOT);
    }

    /** Reports whether this is a release before Flink 1.MINOR. */
    static boolean before(int minor) {
        String[] version = EnvironmentInformation.getVersion().split("\\.");
        return version[0].equals("1") && Integer.parseInt(version[1]) < minor;
    }

    private static Object load(String name) throws ReflectiveOperationException {
        return Class.forName(name).getConstructor().newInstance();
    }
}
