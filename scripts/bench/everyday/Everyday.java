import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Measures the throughput and latency of Apache ZooKeeper's client. See everyday.py for usage and output. */
public final class Everyday {
    private static final byte[] VALUE = new byte[100];
    private static final List<ZooKeeper> CLIENTS = new ArrayList<>();
    private static long length; // nanoseconds
    private static int inFlight;

    private Everyday() {}

    /** Sends request number i asynchronously and passes its result code to done. */
    private interface Request {
        void send(int i, Answer done);
    }

    private interface Answer {
        void come(int code);
    }

    private interface Call {
        void make(int i) throws Exception;
    }

    private record Load(int sent, double rate) {}

    public static void main(String[] args) throws Exception {
        String[] servers = args[0].split(",");
        length = (long) (Double.parseDouble(args[2]) * 1e9);
        inFlight = Integer.parseInt(args[3]);
        for (int i = 0; i < Integer.parseInt(args[1]); i++) {
            CountDownLatch connected = new CountDownLatch(1);
            CLIENTS.add(new ZooKeeper(servers[i % servers.length], 30000, event -> {
                if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                    connected.countDown();
                }
            }));
            connected.await();
        }
        for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
            System.out.println(measure(in.nextLine()));
        }
        System.exit(0);
    }

    private static void create(ZooKeeper client, String path) throws Exception {
        client.create(path, VALUE, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }

    private static String measure(String top) throws Exception {
        ZooKeeper first = CLIENTS.get(0);
        create(first, top);
        for (ZooKeeper client : CLIENTS) {
            CountDownLatch synced = new CountDownLatch(1);
            client.sync(top, (code, path, context) -> synced.countDown(), null);
            synced.await();
        }
        Load creates = load(Integer.MAX_VALUE, (i, done) ->
                of(i).create(top + "/" + i, VALUE, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT, (code, p, context, name) -> done.come(code), null));
        int whole = creates.sent - creates.sent % CLIENTS.size(); // each znode is always used by the same client
        Load sets = load(Integer.MAX_VALUE, (i, done) ->
                of(i).setData(top + "/" + i % whole, VALUE, -1, (code, p, context, stat) -> done.come(code), null));
        Load gets = load(Integer.MAX_VALUE, (i, done) ->
                of(i).getData(top + "/" + i % whole, false, (code, p, context, data, stat) -> done.come(code), null));
        Load deletes = load(creates.sent, (i, done) ->
                of(i).delete(top + "/" + i, -1, (code, p, context) -> done.come(code), null));
        double create = one(i -> create(first, top + "/one-" + i));
        double get = one(i -> first.getData(top + "/one-0", false, null));
        return creates.rate + " " + sets.rate + " " + gets.rate + " " + deletes.rate + " " + create + " " + get;
    }

    private static ZooKeeper of(int i) {
        return CLIENTS.get(i % CLIENTS.size());
    }

    /** Keeps inFlight requests outstanding until the time is up or limit requests have been sent. */
    private static Load load(int limit, Request request) throws Exception {
        Semaphore slots = new Semaphore(inFlight);
        int[] failure = new int[1];
        Answer done = code -> {
            if (code != 0) {
                failure[0] = code;
            }
            slots.release();
        };
        long begun = System.nanoTime();
        int i = 0;
        for (; (i < CLIENTS.size() || System.nanoTime() - begun < length) && i != limit && failure[0] == 0; i++) {
            slots.acquire();
            request.send(i, done);
        }
        slots.acquire(inFlight);
        if (failure[0] != 0) {
            throw KeeperException.create(KeeperException.Code.get(failure[0]));
        }
        return new Load(i, i / ((System.nanoTime() - begun) / 1e9));
    }

    private static double one(Call call) throws Exception {
        List<Long> times = new ArrayList<>();
        long end = System.nanoTime() + length / 4;
        while (System.nanoTime() < end) {
            long begun = System.nanoTime();
            call.make(times.size());
            times.add(System.nanoTime() - begun);
        }
        Collections.sort(times);
        return times.get(times.size() / 2) / 1e9;
    }
}
