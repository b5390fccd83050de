import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.queue.DistributedDelayQueue;
import org.apache.curator.framework.recipes.queue.DistributedIdQueue;
import org.apache.curator.framework.recipes.queue.DistributedPriorityQueue;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;

/**
 * Operates on Curator's queues. Reads one request per line from stdin, and prints one reply per line.
 *
 * <pre>
 * simple|queue|priority|delay|id put PATH VALUE [NUMBER|ID]    prints "put"
 * simple|queue|priority|delay|id take PATH                     takes all items and prints the first
 * id remove PATH ID                                            prints the number of removed items
 * </pre>
 */
public final class Queues {
    private Queues() {}

    /** Collects the items that the queue delivers. */
    private static final class Consumer implements QueueConsumer<String> {
        final BlockingQueue<String> items = new LinkedBlockingQueue<>();

        @Override
        public void consumeMessage(String item) {
            items.add(item);
        }

        @Override
        public void stateChanged(CuratorFramework client, ConnectionState state) {}

        /** Returns the first item once the queue is empty. Closing the queue earlier could interrupt a deletion. */
        String next(CuratorFramework client, String path) throws Exception {
            String item = items.poll(60, TimeUnit.SECONDS);
            for (int i = 0; i < 6000 && !client.getChildren().forPath(path).isEmpty(); i++) {
                Thread.sleep(10);
            }
            return item == null ? "nothing" : item;
        }
    }

    private static final QueueSerializer<String> TEXT = new QueueSerializer<String>() {
        @Override
        public byte[] serialize(String item) {
            return item.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public String deserialize(byte[] bytes) {
            return new String(bytes, StandardCharsets.UTF_8);
        }
    };

    public static void main(String[] args) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], new RetryNTimes(10, 100))) {
            client.start();
            client.blockUntilConnected(60, TimeUnit.SECONDS);
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println(obey(client, line.split(" ")));
            }
        }
        System.exit(0); // do not wait for Curator's background threads
    }

    private static String obey(CuratorFramework client, String[] order) throws Exception {
        boolean take = order[1].equals("take");
        if (order[0].equals("simple")) {
            SimpleDistributedQueue queue = new SimpleDistributedQueue(client, order[2]);
            if (take) {
                byte[] item = queue.poll(60, TimeUnit.SECONDS);
                return item == null ? "nothing" : new String(item, StandardCharsets.UTF_8);
            }
            queue.offer(TEXT.serialize(order[3]));
            return "put";
        }
        Consumer consumer = take ? new Consumer() : null;
        QueueBuilder<String> builder = QueueBuilder.builder(client, consumer, TEXT, order[2]).putInBackground(false);
        if (take) {
            builder = builder.lockPath(order[2] + "-locks");
        }
        switch (order[0]) {
            case "queue":
                try (DistributedQueue<String> queue = builder.buildQueue()) {
                    queue.start();
                    if (take) {
                        return consumer.next(client, order[2]);
                    }
                    queue.put(order[3]);
                }
                break;
            case "priority":
                try (DistributedPriorityQueue<String> queue = builder.buildPriorityQueue(0)) {
                    queue.start();
                    if (take) {
                        return consumer.next(client, order[2]);
                    }
                    queue.put(order[3], Integer.parseInt(order[4]));
                }
                break;
            case "delay":
                try (DistributedDelayQueue<String> queue = builder.buildDelayQueue()) {
                    queue.start();
                    if (take) {
                        return consumer.next(client, order[2]);
                    }
                    queue.put(order[3], System.currentTimeMillis() + Long.parseLong(order[4]));
                }
                break;
            default:
                try (DistributedIdQueue<String> queue = builder.buildIdQueue()) {
                    queue.start();
                    if (take) {
                        return consumer.next(client, order[2]);
                    }
                    if (order[1].equals("remove")) {
                        return Integer.toString(queue.remove(order[3]));
                    }
                    queue.put(order[3], order[4]);
                }
        }
        return "put";
    }
}
