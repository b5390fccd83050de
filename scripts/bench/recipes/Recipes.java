import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;

/** Runs the workloads with Curator's recipes. See main.go for the usage, the commands and the workloads. */
public final class Recipes {
    private interface Task {
        void run() throws Exception;
    }

    private interface NumberedTask {
        void run(int number) throws Exception;
    }

    private static final ExecutorService THREADS = Executors.newCachedThreadPool();
    private static final byte[] ITEM = "item".getBytes(StandardCharsets.UTF_8);
    private static final QueueSerializer<byte[]> BYTES = new QueueSerializer<>() {
        @Override
        public byte[] serialize(byte[] item) {
            return item;
        }

        @Override
        public byte[] deserialize(byte[] bytes) {
            return bytes;
        }
    };

    private final String name;
    private final String path;
    private final int workers;
    private final int operations;

    private final CuratorFramework direct;
    private final CuratorFramework[] sessions;
    private final Queue<Task> cleanups = new ConcurrentLinkedQueue<>();
    private final Semaphore received = new Semaphore(0); // one permit for each item

    private Recipes(String[] command, String proxy, String server) throws Exception {
        name = command[0];
        path = command[1];
        workers = Integer.parseInt(command[2]);
        operations = Integer.parseInt(command[4]);

        direct = dial(server);
        sessions = new CuratorFramework[Integer.parseInt(command[3])];
        concurrently(sessions.length, i -> sessions[i] = dial(proxy));
    }

    public static void main(String[] args) {
        try (BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = commands.readLine(); line != null; line = commands.readLine()) {
                new Recipes(line.split(" "), args[0], args[1]).serve(commands);
                System.out.println();
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1); // other threads would keep the JVM alive
        }
        System.exit(0);
    }

    /** Prepares the workload, and runs it until the command "close". */
    private void serve(BufferedReader commands) throws Exception {
        Task run = prepare();
        System.out.println();
        while ("run".equals(commands.readLine())) {
            run.run();
            System.out.println();
        }

        for (Task cleanup : cleanups) {
            cleanup.run();
        }
        concurrently(sessions.length, i -> sessions[i].close());
        direct.close();
    }

    private CuratorFramework session(int worker) {
        return sessions[worker % sessions.length];
    }

    /** Returns the task that performs one run. */
    private Task prepare() throws Exception {
        direct.create().forPath(path);

        switch (name) {
            case "lock":
                concurrently(workers, worker -> direct.create().forPath(path + "/" + worker));
                return repeat(worker -> lock(worker, path + "/" + worker));

            case "contend":
                return repeat(worker -> lock(worker, path));

            case "permit":
                return repeat(worker -> new InterProcessSemaphoreV2(session(worker), path + "/permits", 3).acquire().close());

            case "resign":
                return campaign();

            case "count":
                return repeat(this::increment);

            case "push":
                List<DistributedQueue<byte[]>> queues = new ArrayList<>();
                for (CuratorFramework session : sessions) {
                    queues.add(start(queueBuilder(session, null)));
                }
                return repeat(worker -> queues.get(worker % sessions.length).put(ITEM));

            case "take":
                preparePush(operations).run();
                return () -> {
                    consume(0);
                    received.acquire(operations);
                };

            case "deliver":
                return deliver(1, 300);

            case "burst":
                return deliver(workers, Long.MAX_VALUE);

            default:
                throw new IllegalArgumentException("unknown workload " + name);
        }
    }

    /** Performs one operation to create the znodes, and returns a run that divides the operations among the workers. */
    private Task repeat(NumberedTask operation) throws Exception {
        operation.run(0);

        return () -> concurrently(workers, worker -> {
            for (int i = 0; i < operations / workers; i++) {
                operation.run(worker);
            }
        });
    }

    private void lock(int worker, String lockPath) throws Exception {
        InterProcessMutex lock = new InterProcessMutex(session(worker), lockPath);
        lock.acquire();
        lock.release();
    }

    /** Retries without a pause, because a backoff would dominate the time. */
    private void increment(int worker) throws Exception {
        RetryNTimes untilDone = new RetryNTimes(Integer.MAX_VALUE, 0);
        if (!new DistributedAtomicLong(session(worker), path + "/counter", untilDone).increment().succeeded()) {
            throw new IllegalStateException("the increment failed");
        }
    }

    /** Starts the candidates, and returns a run that replaces the leader. */
    private Task campaign() throws Exception {
        BlockingQueue<LeaderLatch> elected = new LinkedBlockingQueue<>();
        for (int worker = 0; worker < workers; worker++) {
            LeaderLatch latch = new LeaderLatch(session(worker), path, String.valueOf(worker));
            latch.addListener(new LeaderLatchListener() {
                @Override
                public void isLeader() {
                    elected.add(latch);
                }

                @Override
                public void notLeader() {}
            });
            latch.start();
        }

        LeaderLatch[] leader = {elected.take()};
        return () -> {
            leader[0].close();
            leader[0] = elected.take();
        };
    }

    /** Starts the consumers, and returns a run that pushes n items and waits until they have been received. */
    private Task deliver(int n, long workMillis) throws Exception {
        Task push = preparePush(n);
        consume(workMillis);

        return () -> {
            push.run();
            received.acquire(n);
        };
    }

    /**
     * Returns a task that pushes n separate items in one transaction. DistributedQueue cannot do that, so the task
     * creates copies of a znode that it has written.
     */
    private Task preparePush(int n) throws Exception {
        start(queueBuilder(direct, null)).put(ITEM);
        String model = path + "/queue/" + direct.getChildren().forPath(path + "/queue").get(0);
        byte[] encoded = direct.getData().forPath(model);
        direct.delete().forPath(model);

        List<CuratorOp> creates = new ArrayList<>();
        for (int i = 0; i < n; i++) {
            creates.add(direct.transactionOp().create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath(path + "/queue/queue-", encoded));
        }
        return () -> direct.transaction().forOperations(creates);
    }

    /** Starts a queue with a thread pool for each session. Each item occupies a thread for workMillis. */
    private void consume(long workMillis) throws Exception {
        QueueConsumer<byte[]> consumer = new QueueConsumer<>() {
            @Override
            public void consumeMessage(byte[] item) throws InterruptedException {
                received.release();
                Thread.sleep(workMillis);
            }

            @Override
            public void stateChanged(CuratorFramework client, ConnectionState state) {}
        };

        concurrently(sessions.length, i -> {
            ExecutorService pool = Executors.newFixedThreadPool(workers / sessions.length);
            start(queueBuilder(sessions[i], consumer).executor(pool));
            cleanups.add(pool::shutdownNow);
        });
    }

    /** Configures a queue with zooctl's guarantees: a push is confirmed, and an item survives its consumer's crash. */
    private QueueBuilder<byte[]> queueBuilder(CuratorFramework session, QueueConsumer<byte[]> consumer) {
        return QueueBuilder.builder(session, consumer, BYTES, path + "/queue").lockPath(path + "/locks").putInBackground(false);
    }

    private DistributedQueue<byte[]> start(QueueBuilder<byte[]> builder) throws Exception {
        DistributedQueue<byte[]> queue = builder.buildQueue();
        queue.start();
        cleanups.add(queue::close);
        return queue;
    }

    private static CuratorFramework dial(String server) throws Exception {
        // The ensemble tracker would read the server's address and bypass the proxy.
        CuratorFramework client = CuratorFrameworkFactory.builder()
                .connectString(server)
                .ensembleTracker(false)
                .retryPolicy(new RetryNTimes(10, 100))
                .build();
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private static void concurrently(int n, NumberedTask task) throws Exception {
        List<Future<?>> all = new ArrayList<>();
        for (int i = 0; i < n; i++) {
            int number = i;
            all.add(THREADS.submit(() -> {
                task.run(number);
                return null;
            }));
        }

        for (Future<?> one : all) {
            one.get();
        }
    }
}
