import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;

/** Writes 0, 1, 2 and so on to files in the given directory. Each completed checkpoint commits a file. */
public class FlinkNumbers {
  public static void main(String[] arguments) throws Exception {
    StreamExecutionEnvironment environment = StreamExecutionEnvironment.getExecutionEnvironment();
    environment.fromSequence(0, Integer.MAX_VALUE)
        .map(number -> {
          Thread.sleep(100);
          return number;
        })
        .sinkTo(FileSink.forRowFormat(new Path(arguments[0]), new SimpleStringEncoder<Long>())
            .withRollingPolicy(OnCheckpointRollingPolicy.build()).build());
    environment.execute("numbers");
  }
}
