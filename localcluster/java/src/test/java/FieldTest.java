import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.github.zooctl.junit.SharedZooKeeper;
import io.github.zooctl.junit.TestZooKeeper;
import io.github.zooctl.junit.ZooKeeperTest;
import org.apache.curator.framework.CuratorFramework;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@ZooKeeperTest
class FieldTest extends SharedScope {
  @RegisterExtension
  static SharedZooKeeper shared = new SharedZooKeeper();

  private static CuratorFramework client;

  @BeforeAll
  static void openClient(TestZooKeeper zk) {
    client = connect(zk.connectString());
  }

  @AfterAll
  static void closeClient() {
    client.close();
  }

  @Override
  CuratorFramework client() {
    return client;
  }

  @Nested
  class Inner {
    @Test
    void sharesTheEnsemble(TestZooKeeper zk) {
      assertSame(shared, zk);
    }

    @Test
    @ZooKeeperTest
    void anAnnotatedTestGetsItsOwnEnsemble(TestZooKeeper zk) {
      assertNotSame(shared, zk);
    }
  }
}
