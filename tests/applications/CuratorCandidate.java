import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** A candidate in a LeaderLatch with Curator's defaults. It prints each change of its connection state and its role. */
public class CuratorCandidate {
  public static void main(String[] arguments) throws Exception {
    var client = CuratorFrameworkFactory.newClient(arguments[0], new ExponentialBackoffRetry(1000, 3));
    client.getConnectionStateListenable().addListener((ignored, state) -> System.out.println("state " + state));
    client.start();
    var latch = new LeaderLatch(client, "/latch");
    latch.addListener(new LeaderLatchListener() {
      public void isLeader() {
        System.out.println("role leader");
      }

      public void notLeader() {
        System.out.println("role standby");
      }
    });
    latch.start();
    Thread.currentThread().join();
  }
}
