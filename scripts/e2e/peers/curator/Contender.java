import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;

/**
 * Acquires a lock repeatedly, and fails if zooctl holds it at the same time. Each holder creates a file in DIRECTORY,
 * which reveals any overlap.
 *
 * <pre>java Contender HOST:PORT,… PATH mutex|read DIRECTORY TURNS</pre>
 */
final class Contender {
    private Contender() {}

    public static void main(String[] args) throws Exception {
        Path here = Paths.get(args[3], "curator");
        Path other = Paths.get(args[3], "zooctl");
        try (CuratorFramework c = Peer.connect(args[0])) {
            InterProcessLock lock = args[2].equals("read")
                    ? new InterProcessReadWriteLock(c, args[1]).readLock()
                    : new InterProcessMutex(c, args[1]);
            for (int turn = Integer.parseInt(args[4]); turn > 0; turn--) {
                lock.acquire();
                Files.createFile(here);
                boolean alone = !Files.exists(other);
                Thread.sleep(2);
                alone &= !Files.exists(other);
                Files.delete(here);
                lock.release();
                if (!alone) {
                    throw new IllegalStateException("zooctl has the lock, too");
                }
            }
        }
    }
}
