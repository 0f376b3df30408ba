import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.imps.EnsembleTracker;
import org.apache.curator.retry.RetryForever;

/** A Curator client with default options. For each input line it prints its connect string and unhandled errors. */
public class CuratorProbe {
    /** Returns when the client has handled the events of all earlier changes. */
    static void sync(CuratorFramework client) throws Exception {
        BlockingQueue<Integer> results = new LinkedBlockingQueue<>();
        do {
            client.sync().inBackground((source, event) -> results.add(event.getResultCode())).forPath("/");
        } while (results.take() != 0);
    }

    public static void main(String[] arguments) throws Exception {
        List<String> errors = new CopyOnWriteArrayList<>();
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryForever(100))) {
            client.getUnhandledErrorListenable().addListener((message, error) -> errors.add(error.toString()));
            client.start();
            Field tracker = client.getClass().getDeclaredField("ensembleTracker");
            tracker.setAccessible(true);
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
            while (input.readLine() != null) {
                client.blockUntilConnected();
                sync(client);
                while (((EnsembleTracker) tracker.get(client)).hasOutstanding()) {
                    Thread.sleep(10);
                }
                sync(client);
                System.out.println(client.getZookeeperClient().getCurrentConnectionString() + " " + errors);
            }
        }
    }
}
