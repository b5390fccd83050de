import io.github.zooctl.junit.TestZooKeeper;
import io.github.zooctl.junit.ZooKeeperTest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A failure in BeforeEach gets a report, and the servers are repaired before AfterEach. */
@ZooKeeperTest
class FailedSetupTest {
  @BeforeEach
  void setUp(TestZooKeeper zk) {
    zk.kill();
    throw new IllegalStateException("outage");
  }

  @AfterEach
  void tearDown(TestZooKeeper zk) throws Exception {
    try (var client = SharedScope.connect(zk.connectString())) {
      throw new IllegalStateException("teardown created " + client.create().forPath("/a"));
    }
  }

  @Test
  void fails() {}
}
