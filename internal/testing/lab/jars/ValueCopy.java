import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.connectors.kafka.partitioner.FlinkFixedPartitioner;

/**
 * A job that copies the values of a topic to its first partition. The arguments are the topic and the brokers of
 * both clusters. With a REST port as a fourth one, the job runs in this process, as it does with python job.py.
 */
public class ValueCopy {
  public static void main(String[] args) throws Exception {
    String topic = args[0];
    Configuration settings = new Configuration();
    if (args.length > 3) {
      settings = Configuration.fromMap(Map.of("rest.port", args[3], "rest.bind-port", args[3], "rest.bind-address", "127.0.0.1"));
    }
    KafkaSource<String> source = KafkaSource.<String>builder()
        .setBootstrapServers(args[1])
        .setGroupId("copy-" + topic)
        .setTopics(topic)
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    KafkaRecordSerializationSchema<String> records = KafkaRecordSerializationSchema.<String>builder()
        .setTopic(topic)
        .setPartitioner(new FlinkFixedPartitioner<>())
        .setValueSerializationSchema(new SimpleStringSchema())
        .build();
    KafkaSink<String> sink = KafkaSink.<String>builder()
        .setBootstrapServers(args[2])
        .setRecordSerializer(records)
        .setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
        .build();

    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
    env.setParallelism(1);
    env.enableCheckpointing(5000);
    env.fromSource(source, WatermarkStrategy.noWatermarks(), "Kafka").sinkTo(sink);
    env.execute("copy-" + topic);
  }
}
