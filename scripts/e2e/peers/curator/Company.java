import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;

/**
 * Shares a semaphore and an election with zooctl. Reads one request per line from stdin, and prints one reply per
 * line.
 */
final class Company {
    private Company() {}

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (CuratorFramework c = Peer.connect(args[0])) {
            InterProcessSemaphoreV2 semaphore = new InterProcessSemaphoreV2(c, "/permits", 2);
            ArrayDeque<Lease> leases = new ArrayDeque<>();
            LeaderLatch latch = new LeaderLatch(c, "/election", "curator");
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                switch (line) {
                    case "acquire":
                        leases.add(semaphore.acquire());
                        break;
                    case "try":
                        Lease lease = semaphore.acquire(100, TimeUnit.MILLISECONDS);
                        line = lease == null ? "none" : "had one";
                        break;
                    case "return":
                        leases.remove().close();
                        break;
                    case "stand":
                        latch.start();
                        break;
                    case "lead":
                        latch.await();
                        break;
                    case "leader":
                        while (Recipes.participants(latch).size() < 2) { // the latch creates its znode asynchronously
                            Thread.sleep(10);
                        }
                        line = latch.getLeader().getId();
                        break;
                    case "leave":
                        latch.close();
                        break;
                    default:
                        throw new IllegalArgumentException(line);
                }
                System.out.println(line);
                System.out.flush();
            }
        }
    }
}
