import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.RetryNTimes;

/**
 * Measures consumer throughput of Curator's SimpleDistributedQueue: Queues SERVERS PATH CONSUMERS SECONDS.
 * Each consumer has its own client and thread, and stops when the queue is empty or the time is up.
 * The output is the number of items consumed and the elapsed seconds.
 */
public final class Queues {
    private Queues() {}

    public static void main(String[] args) throws Exception {
        String[] servers = args[0].split(",");
        int consumers = Integer.parseInt(args[2]);
        long length = (long) (Double.parseDouble(args[3]) * 1e9);
        AtomicInteger count = new AtomicInteger();
        AtomicLong last = new AtomicLong();
        CountDownLatch start = new CountDownLatch(1);
        ExecutorService threads = Executors.newFixedThreadPool(consumers);
        List<Future<?>> all = new ArrayList<>();
        for (int i = 0; i < consumers; i++) {
            CuratorFramework client = CuratorFrameworkFactory.newClient(servers[i % servers.length], new RetryNTimes(10, 100));
            client.start();
            client.blockUntilConnected(60, TimeUnit.SECONDS);
            SimpleDistributedQueue queue = new SimpleDistributedQueue(client, args[1]);
            all.add(threads.submit(() -> {
                start.await();
                long end = System.nanoTime() + length;
                while (System.nanoTime() < end && queue.poll() != null) {
                    count.incrementAndGet();
                    last.accumulateAndGet(System.nanoTime(), Math::max);
                }
                return null;
            }));
        }
        long begun = System.nanoTime();
        last.set(begun);
        start.countDown();
        for (Future<?> one : all) {
            one.get();
        }
        System.out.println(count.get() + " " + (last.get() - begun) / 1e9);
        System.exit(0);
    }
}
