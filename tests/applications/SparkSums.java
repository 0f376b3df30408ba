import java.util.List;
import org.apache.spark.api.java.JavaSparkContext;

/** Runs one small job after another. Job N prints "sum N" and the sum of N, 2N and 3N. */
public class SparkSums {
  public static void main(String[] arguments) throws Exception {
    JavaSparkContext context = new JavaSparkContext();
    for (int n = 0; ; n++) {
      System.out.println("sum " + n + " " + context.parallelize(List.of(n, 2 * n, 3 * n), 1).reduce(Integer::sum));
      Thread.sleep(500);
    }
  }
}
