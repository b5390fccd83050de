import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** Measures Curator's InterProcessMutex. See locks.py for usage and output. */
public final class Locks {
    private static final List<InterProcessMutex> LOCKS = new ArrayList<>();
    private static volatile long freed;

    private Locks() {}

    public static void main(String[] args) throws Exception {
        String[] servers = args[0].split(",");
        for (int i = 0; i < Integer.parseInt(args[2]); i++) {
            CuratorFramework client = CuratorFrameworkFactory.newClient(servers[i % servers.length], new RetryNTimes(10, 100));
            client.start();
            client.blockUntilConnected(60, TimeUnit.SECONDS);
            LOCKS.add(new InterProcessMutex(client, args[1]));
        }
        double length = Double.parseDouble(args[3]) * 1e9;
        System.out.println(contend(1, length)[0] + " " + contend(2, length)[0] + " " + contend(LOCKS.size(), length)[1]);
        System.exit(0);
    }

    private static double[] contend(int n, double length) throws Exception {
        List<Long> times = new ArrayList<>(); // guarded by the lock under test
        List<Future<?>> all = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(n);
        long start = System.nanoTime();
        freed = start;
        for (InterProcessMutex lock : LOCKS.subList(0, n)) {
            all.add(threads.submit(() -> {
                while (System.nanoTime() - start < length) {
                    long begun = System.nanoTime();
                    lock.acquire();
                    times.add(System.nanoTime() - Math.max(begun, freed));
                    if (n == 2) {
                        Thread.sleep(50); // give the other client time to start waiting
                    }
                    freed = System.nanoTime();
                    lock.release();
                }
                return null;
            }));
        }
        for (Future<?> one : all) {
            one.get();
        }
        double took = (System.nanoTime() - start) / 1e9;
        times.sort(null);
        return new double[] {times.get(times.size() / 2) / 1e9, times.size() / took};
    }
}
