import java.io.FileOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;

/**
 * Competes for several latches, and appends beats (tests/harness/beats.py) to LATCH.beats while it leads one.
 * It keeps its own latch and gives up any other after a second, so that every replica has a leader among its clients.
 *
 * <p>Arguments: SERVER HOLDER INTERVAL_MS OWN_LATCH LATCH...
 */
public class LatchLeader {
  static final int SESSION_MS = 6000;
  static final long STAND_IN_NS = 1_000_000_000L;
  static final AtomicInteger lostSessions = new AtomicInteger();

  final CuratorFramework client;
  final String name;
  final FileOutputStream beats;
  LeaderLatch latch;
  int session;
  long leaderSince;  // It is 0 while another client leads.

  LatchLeader(CuratorFramework client, String name) throws Exception {
    this.client = client;
    this.name = name;
    beats = new FileOutputStream(name + ".beats", true);
    queue();
  }

  void queue() throws Exception {
    if (latch != null) latch.close();
    session = lostSessions.get();
    leaderSince = 0;
    latch = new LeaderLatch(client, "/" + name);
    latch.start();
  }

  void step(String holder, boolean keeps) throws Exception {
    // The clock is read between two checks, so a delay of this thread cannot move a beat out of its tenure.
    boolean led = latch.hasLeadership();
    long now = System.nanoTime();
    boolean leads = led && latch.hasLeadership();
    if (session != lostSessions.get()) {
      // A latch of Curator 5.4 can lead again with the node of its lost session (CURATOR-696), so it is replaced.
      queue();
    } else if (leads) {
      if (leaderSince == 0) leaderSince = now;
      beats.write((now + " " + holder + " " + leaderSince / 1_000_000 + " 0\n").getBytes());
      if (!keeps && now - leaderSince > STAND_IN_NS) queue();
    } else {
      leaderSince = 0;
    }
  }

  public static void main(String[] arguments) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.builder().connectString(arguments[0]).ensembleTracker(false)
        .sessionTimeoutMs(SESSION_MS).connectionTimeoutMs(SESSION_MS).retryPolicy(new RetryForever(500)).build();
    client.getConnectionStateListenable().addListener((source, state) -> {
      if (state == ConnectionState.LOST) lostSessions.incrementAndGet();
      System.out.printf("%.3f %s%n", System.nanoTime() / 1e9, state);
    });
    client.start();
    List<LatchLeader> leaders = new ArrayList<>();
    for (int i = 4; i < arguments.length; i++) leaders.add(new LatchLeader(client, arguments[i]));
    while (true) {
      for (LatchLeader leader : leaders) leader.step(arguments[1], leader.name.equals(arguments[3]));
      Thread.sleep(Long.parseLong(arguments[2]));
    }
  }
}
