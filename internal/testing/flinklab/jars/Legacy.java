import java.util.Properties;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.DataStreamSink;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaConsumer;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaProducer;
import org.apache.flink.streaming.connectors.kafka.KafkaDeserializationSchema;
import org.apache.flink.streaming.connectors.kafka.KafkaSerializationSchema;
import org.apache.flink.streaming.connectors.kafka.internals.KafkaDeserializationSchemaWrapper;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** FlinkKafkaConsumer and FlinkKafkaProducer, which Flink 2 no longer has. */
public final class Legacy implements Copies.Reader, Copies.Writer {
    @Override
    public DataStream<ConsumerRecord<byte[], byte[]>> records(StreamExecutionEnvironment env, Copies job) {
        return read(env, job, new Unchanged());
    }

    @Override
    public DataStream<String> values(StreamExecutionEnvironment env, Copies job) {
        return read(env, job, new KafkaDeserializationSchemaWrapper<>(new SimpleStringSchema()));
    }

    private static <T> DataStream<T> read(StreamExecutionEnvironment env, Copies job, KafkaDeserializationSchema<T> schema) {
        Properties client = job.consumer();
        FlinkKafkaConsumer<T> consumer;
        if (job.pattern() == null) {
            consumer = new FlinkKafkaConsumer<>(job.topics(), schema, client);
        } else {
            client.setProperty("flink.partition-discovery.interval-millis", Copies.DISCOVERY_INTERVAL_MS);
            consumer = new FlinkKafkaConsumer<>(job.pattern(), schema, client);
        }
        return env.addSource(consumer.setStartFromEarliest());
    }

    @Override
    public void records(DataStream<ConsumerRecord<byte[], byte[]>> records, Copies job) {
        KafkaSerializationSchema<ConsumerRecord<byte[], byte[]>> schema = (r, timestamp) -> job.copy(r);
        // Each record names its topic, so the default topic is not used.
        named(job, records.addSink(new FlinkKafkaProducer<>("unused", schema, job.producer(), semantic(job))));
    }

    @Override
    public void values(DataStream<String> values, Copies job) {
        named(job, values.addSink(new FlinkKafkaProducer<>(job.to(job.get("from")), new SimpleStringSchema(), job.producer(), null,
                semantic(job), FlinkKafkaProducer.DEFAULT_KAFKA_PRODUCERS_POOL_SIZE)));
    }

    /** The transactional ids come from the task's name, so jobs with equal names would abort each other's transactions. */
    private static void named(Copies job, DataStreamSink<?> sink) {
        if (job.transactional()) {
            sink.name(job.get("group"));
        }
    }

    private static FlinkKafkaProducer.Semantic semantic(Copies job) {
        return FlinkKafkaProducer.Semantic.valueOf(job.guarantee());
    }

    private static final class Unchanged implements KafkaDeserializationSchema<ConsumerRecord<byte[], byte[]>> {
        private static final long serialVersionUID = 1;

        @Override
        public boolean isEndOfStream(ConsumerRecord<byte[], byte[]> record) {
            return false;
        }

        @Override
        public ConsumerRecord<byte[], byte[]> deserialize(ConsumerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public TypeInformation<ConsumerRecord<byte[], byte[]>> getProducedType() {
            return new AsItIs().getProducedType();
        }
    }
}
