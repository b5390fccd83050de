import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.atomic.AtomicValue;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.framework.recipes.shared.VersionedValue;
import org.apache.curator.retry.RetryNTimes;

/**
 * Runs Curator recipes on behalf of the Go test.
 *
 * <pre>java Partner HOST:PORT,HOST:PORT</pre>
 *
 * Each line on stdin holds an operation, a path and optional arguments. The program prints one result line per
 * operation, and exits when stdin is closed.
 */
public final class Partner {
    private final CuratorFramework client;
    private final Map<String, DistributedDoubleBarrier> doubles = new HashMap<>();
    private final Map<String, GroupMember> groups = new HashMap<>();
    private final Map<String, InterProcessLock> locks = new HashMap<>();
    private final Map<String, LeaderLatch> latches = new HashMap<>();

    private Partner(CuratorFramework client) {
        this.client = client;
    }

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        try (CuratorFramework client = Peer.connect(args[0])) {
            Partner partner = new Partner(client);
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ");
                Object outcome;
                try {
                    outcome = partner.act(words[0], words[1], words.length > 2 ? words[2] : "");
                } catch (Exception e) {
                    outcome = e;
                }
                System.out.println(outcome);
            }
        }
    }

    private Object act(String what, String path, String arg) throws Exception {
        switch (what) {
            case "close":
                new DistributedBarrier(client, path).setBarrier();
                return "closed";
            case "open":
                new DistributedBarrier(client, path).removeBarrier();
                return "True";
            case "pass":
                return title(new DistributedBarrier(client, path).waitOnBarrier(Transcript.PATIENCE, TimeUnit.SECONDS));
            case "enter":
                doubles.put(path, new DistributedDoubleBarrier(client, path, Integer.parseInt(arg)));
                return title(doubles.get(path).enter(Transcript.PATIENCE, TimeUnit.SECONDS));
            case "leave":
                return title(doubles.get(path).leave(Transcript.PATIENCE, TimeUnit.SECONDS));
            case "join":
                groups.put(path, new GroupMember(client, path, arg, arg.getBytes()));
                groups.get(path).start();
                return "joined";
            case "part":
                groups.remove(path).close();
                return "left";
            case "members":
                return members(path, Integer.parseInt(arg));
            case "add32":
                return addShared(path, Integer.parseInt(arg));
            case "add64":
                AtomicValue<Long> sum = new DistributedAtomicLong(client, path, new RetryNTimes(100, 10)).add(Long.parseLong(arg));
                return sum.succeeded() ? sum.postValue() : "failed";
            case "acquire":
                return acquire(path, arg);
            case "release":
                locks.remove(path + arg).release();
                return "released";
            case "write":
                InterProcessReadWriteLock both = new InterProcessReadWriteLock(client, path);
                both.writeLock().acquire();
                locks.put(path + "write", both.writeLock());
                locks.put(path + "read", both.readLock());
                return "writes";
            case "read":
                locks.get(path + "read").acquire();
                locks.remove(path + "write").release();
                return "reads";
            case "stand":
                latches.put(path, new LeaderLatch(client, path, "curator"));
                latches.get(path).start();
                return "stands";
            case "leads":
                return title(latches.get(path).hasLeadership());
            case "resign":
                latches.remove(path).close();
                return "resigned";
            default:
                throw new IllegalArgumentException(what);
        }
    }

    /** Tries to acquire a lock without blocking, and keeps it on success. */
    private String acquire(String path, String kind) throws Exception {
        InterProcessLock lock;
        switch (kind) {
            case "readLock":
                lock = new InterProcessReadWriteLock(client, path).readLock();
                break;
            case "writeLock":
                lock = new InterProcessReadWriteLock(client, path).writeLock();
                break;
            default:
                lock = new InterProcessMutex(client, path);
        }
        boolean held = lock.acquire(1, TimeUnit.MILLISECONDS); // Curator tries once even if the timeout has passed
        if (held) {
            locks.put(path + kind, lock);
        }
        return title(held);
    }

    /** Returns the group's members once the cache shows the expected number. */
    private String members(String path, int n) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Transcript.PATIENCE);
        while (groups.get(path).getCurrentMembers().size() != n && System.nanoTime() < end) {
            Thread.sleep(5);
        }
        return String.join(" ", new TreeSet<>(groups.get(path).getCurrentMembers().keySet()));
    }

    /** Formats a boolean as Python does. */
    private static String title(boolean b) {
        return b ? "True" : "False";
    }

    private int addShared(String path, int n) throws Exception {
        try (SharedCount count = new SharedCount(client, path, 0)) {
            count.start();
            while (true) {
                VersionedValue<Integer> was = count.getVersionedValue();
                if (count.trySetCount(was, was.getValue() + n)) {
                    return was.getValue() + n;
                }
            }
        }
    }
}
