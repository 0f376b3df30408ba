import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Offers Kafka's Java clients over HTTP. The arguments are the brokers and the port. Responses list numbers. */
public class KafkaMessages {
  static final String TOPIC = "messages";

  interface Action {
    Object run(String query) throws Exception;
  }

  static void serve(HttpServer server, String path, Action action) {
    server.createContext(path, exchange -> {
      int status = 200;
      String text;
      try {
        text = action.run(exchange.getRequestURI().getQuery()).toString();
      } catch (Exception error) {
        status = 500;
        text = error.toString();
        System.out.println(path + " failed: " + text);
      }
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(text.getBytes());
      exchange.close();
    });
  }

  static String readAll(Map<String, Object> settings) {
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      var partition = new TopicPartition(TOPIC, 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      var values = new StringBuilder();
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofSeconds(1)).forEach(message -> values.append(message.value()).append(' '));
      }
      return values.toString();
    }
  }

  public static void main(String[] arguments) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0]);
    var admin = Admin.create(settings);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    // Broker 1 is the controller and leads the partition, so a failover has to move both roles.
    admin.createTopics(List.of(new NewTopic(TOPIC, Map.of(0, List.of(1, 2))))).all().get();

    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[1])), 0);
    serve(server, "/send", number -> {
      var retention = new ConfigEntry("retention.ms", Long.toString(86_400_000 + Long.parseLong(number)));
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
          List.of(new AlterConfigOp(retention, AlterConfigOp.OpType.SET)))).all().get();
      producer.send(new ProducerRecord<>(TOPIC, number)).get();
      return number;
    });
    serve(server, "/messages", query -> readAll(settings));
    serve(server, "/controller", query -> admin.describeCluster().controller().get().id());
    serve(server, "/in-sync", query ->
        admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC).partitions().get(0).isr().size());
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
  }
}
