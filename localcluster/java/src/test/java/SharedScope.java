import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.zooctl.junit.TestZooKeeper;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests that apply to every way of sharing an ensemble. scripts/e2e/fixtures knows which of them must fail. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class SharedScope {
  private final String member = "/" + getClass().getName();

  abstract CuratorFramework client();

  static CuratorFramework connect(String servers) {
    var client = CuratorFrameworkFactory.newClient(servers, new RetryNTimes(100, 50));
    client.start();
    return client;
  }

  @AfterEach
  void tearDown() throws Exception {
    client().checkExists().forPath("/teardown");
  }

  @Test
  @Order(1)
  void failsAlthoughTeardownMatches(TestZooKeeper zk) throws Exception {
    zk.fault("error NoAuth exists /teardown");
    client().create().withMode(CreateMode.EPHEMERAL).forPath(member);
  }

  @Test
  @Order(2)
  void theNextTestIsUnaffected(TestZooKeeper zk) throws Exception {
    assertFalse(zk.connectString().contains("/"));
    assertFalse(zk.trace().stream().anyMatch(r -> member.equals(r.get("path"))));
    zk.fault("error NoAuth exists at 2");
    client().checkExists().forPath("/teardown");
    assertThrows(KeeperException.NoAuthException.class, () -> client().checkExists().forPath("/teardown"));
    client().checkExists().forPath("/teardown");
    zk.pause();
  }

  @Test
  @Order(3)
  void theSessionIsKept() throws Exception {
    assertNotNull(client().checkExists().forPath(member));
  }
}
