import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * Measures the request latency of Apache ZooKeeper's client: Latency SERVERS PATH CONNECTIONS SECONDS.
 *
 * <p>Each line on stdin is a target rate in requests per second. Requests are scheduled at that rate for SECONDS:
 * 10% sets and 90% gets, with at most one outstanding per connection. Each run prints the median and 99th
 * percentile latency in seconds, and the achieved rate.
 */
public final class Latency {
    private static final int ZNODES = 1000;
    private static final byte[] VALUE = new byte[100];
    private static final List<ZooKeeper> CLIENTS = new ArrayList<>();
    private static String top;

    private Latency() {}

    public static void main(String[] args) throws Exception {
        String[] servers = args[0].split(",");
        top = args[1];
        double length = Double.parseDouble(args[3]);
        for (int i = 0; i < Integer.parseInt(args[2]); i++) {
            CountDownLatch connected = new CountDownLatch(1);
            CLIENTS.add(new ZooKeeper(servers[i % servers.length], 30000, event -> {
                if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                    connected.countDown();
                }
            }));
            connected.await();
        }
        ZooKeeper first = CLIENTS.get(0);
        first.create(top, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        for (int i = 0; i < ZNODES; i++) {
            first.create(top + "/n" + i, VALUE, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        for (ZooKeeper client : CLIENTS) {
            CountDownLatch synced = new CountDownLatch(1);
            client.sync(top, (code, path, context) -> synced.countDown(), null);
            synced.await();
        }
        BufferedReader turns = new BufferedReader(new InputStreamReader(System.in));
        for (String rate = turns.readLine(); rate != null; rate = turns.readLine()) {
            load(Double.parseDouble(rate), length);
        }
        System.exit(0);
    }

    private static void load(double rate, double length) throws Exception {
        AtomicInteger taken = new AtomicInteger();
        long[] times = new long[(int) (rate * length)];
        Exception[] failure = new Exception[1];
        long begun = System.nanoTime();
        List<Thread> workers = new ArrayList<>();
        for (ZooKeeper client : CLIENTS) {
            SplittableRandom random = new SplittableRandom(workers.size());
            workers.add(new Thread(() -> {
                try {
                    for (int i = taken.getAndIncrement(); i < times.length; i = taken.getAndIncrement()) {
                        long from = await(begun + (long) (i / rate * 1e9));
                        send(client, random);
                        times[i] = System.nanoTime() - from;
                    }
                } catch (Exception e) {
                    failure[0] = e;
                }
            }));
        }
        for (Thread worker : workers) {
            worker.start();
        }
        for (Thread worker : workers) {
            worker.join();
        }
        if (failure[0] != null) {
            throw failure[0];
        }
        double answered = times.length / ((System.nanoTime() - begun) / 1e9);
        Arrays.sort(times);
        System.out.println(times[times.length / 2] / 1e9 + " " + times[times.length * 99 / 100] / 1e9 + " " + answered);
    }

    /**
     * Waits until the planned time and returns the start time for measuring latency. An overdue request is measured
     * from its planned time, to avoid coordinated omission. Oversleeping is not counted as latency.
     */
    private static long await(long planned) {
        if (System.nanoTime() >= planned) {
            return planned;
        }
        long now;
        while ((now = System.nanoTime()) < planned) {
            LockSupport.parkNanos(planned - now);
        }
        return now;
    }

    private static void send(ZooKeeper client, SplittableRandom random) throws Exception {
        String path = top + "/n" + random.nextInt(ZNODES);
        if (random.nextInt(10) == 0) {
            client.setData(path, VALUE, -1);
        } else {
            client.getData(path, false, null);
        }
    }
}
