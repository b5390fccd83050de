import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;

/**
 * Performs typical ZooKeeper operations with Curator, and prints one line with each result or error.
 *
 * <pre>java Peer HOST:PORT,HOST:PORT,HOST:PORT</pre>
 *
 * Values that vary between runs are omitted or replaced with a label such as "mine". Zxids are printed, and the test
 * replaces them with their rank. The lines "! kill HOST:PORT" and "! start HOST:PORT" ask the test to kill or start a
 * server and then write "done" to stdin. The exit code is 0 if every operation ran, even if some returned errors.
 */
public final class Peer {
    private Peer() {}

    /** Opens a session. A failure to connect terminates the program. */
    static CuratorFramework connect(CuratorFrameworkFactory.Builder b, int timeout) throws Exception {
        CuratorFramework client = b.sessionTimeoutMs(timeout).connectionTimeoutMs(15_000).retryPolicy(new RetryOneTime(200)).build();
        client.start();
        if (!client.blockUntilConnected(Transcript.PATIENCE, TimeUnit.SECONDS)) {
            throw new IOException("no connection");
        }
        return client;
    }

    static CuratorFramework connect(String servers) throws Exception {
        return connect(CuratorFrameworkFactory.builder().connectString(servers), 30_000);
    }

    public static void main(String[] args) throws Exception {
        if (args.length > 1) {
            Victim.be(args[0], args[1], Integer.parseInt(args[2]));
            return;
        }
        String servers = args[0];
        try (CuratorFramework a = connect(servers)) {
            Znodes.all(a, servers);
            Watching.all(a, servers);
            Caches.all(a);
            Recipes.all(a, servers);
            Sessions.all(a, servers);
        }
    }
}
