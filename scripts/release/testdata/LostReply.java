import io.github.zooctl.junit.TestZooKeeper;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Loses the reply to a write. Prints the version of the jar, and what the write has stored. */
class LostReply {
  public static void main(String[] args) throws Exception {
    try (var zk = TestZooKeeper.create();
        var client = new ZooKeeper(zk.connectString(), 30_000, _ -> {});
        var direct = new ZooKeeper(zk.directString(), 30_000, _ -> {})) {
      zk.fault("lose-reply create /job once");
      try {
        client.create("/job", "report".getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      } catch (KeeperException.ConnectionLossException _) {
        System.out.println(TestZooKeeper.class.getPackage().getImplementationVersion() + " " + new String(direct.getData("/job", false, null)));
      }
    }
  }
}
