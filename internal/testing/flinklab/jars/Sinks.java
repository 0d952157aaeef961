import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaSinkBuilder;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** KafkaSink, which Flink has since 1.14. */
public final class Sinks implements Copies.Writer {
    @Override
    public void records(DataStream<ConsumerRecord<byte[], byte[]>> records, Copies job) {
        records.sinkTo(sink(job, (r, context, timestamp) -> job.copy(r)));
    }

    @Override
    public void values(DataStream<String> values, Copies job) {
        values.sinkTo(sink(job, KafkaRecordSerializationSchema.<String>builder()
                .setTopic(job.to(job.get("from"))).setValueSerializationSchema(new SimpleStringSchema()).build()));
    }

    private static <T> KafkaSink<T> sink(Copies job, KafkaRecordSerializationSchema<T> schema) {
        KafkaSinkBuilder<T> sink = KafkaSink.<T>builder()
                .setBootstrapServers(job.get("target"))
                .setKafkaProducerConfig(job.producer())
                .setRecordSerializer(schema);
        try {
            KafkaSinkBuilder.class.getMethod(Copies.before(16) ? "setDeliverGuarantee" : "setDeliveryGuarantee", DeliveryGuarantee.class)
                    .invoke(sink, DeliveryGuarantee.valueOf(job.guarantee()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        if (job.transactional()) {
            sink.setTransactionalIdPrefix(job.get("group"));
        }
        return sink.build();
    }
}
