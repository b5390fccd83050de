import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.zooctl.junit.TestZooKeeper;
import io.github.zooctl.junit.ZooKeeperTest;
import io.github.zooctl.junit.ZooctlException;
import java.time.Duration;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/** scripts/e2e/fixtures runs these on the installed jars, and knows which of them must fail. */
@ZooKeeperTest
class ExtensionTest {
  private CuratorFramework client;

  @BeforeEach
  void connect(TestZooKeeper zk) throws Exception {
    client = CuratorFrameworkFactory.newClient(zk.connectString(), new RetryNTimes(100, 50));
    client.start();
    client.blockUntilConnected();
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  @RepeatedTest(2)
  void eachTestStartsEmpty(TestZooKeeper zk) throws Exception {
    assertEquals(List.of(), client.getChildren().forPath("/"));
    var odd = "/\u00e9 \"\\\u2028";
    client.create().forPath(odd);
    assertTrue(zk.trace().stream().anyMatch(r -> odd.equals(r.get("path")) && "ok".equals(r.get("result"))));
    assertEquals(zk.connectString(), zk.env().get("ZK_HOSTS"));
  }

  @Test
  void aRuleIsRemovedAfterItsTryBlock(TestZooKeeper zk) throws Exception {
    zk.optionalFault("expire /never");
    try (var refusal = zk.fault("error NoAuth create /\u00e9")) {
      assertThrows(KeeperException.NoAuthException.class, () -> client.create().forPath("/\u00e9"));
      refusal.await(Duration.ofMinutes(1));
    }
    client.create().forPath("/\u00e9");
  }

  @Test
  @ZooKeeperTest(size = 3, chroot = false)
  void curatorDoesNotBypassTheProxy(TestZooKeeper zk) throws Exception {
    assertFalse(zk.connectString().contains("/"));
    for (int i = 0; i < 3; i++) {
      try (var lost = zk.fault("lose-request exists /a once")) {
        client.checkExists().forPath("/a");
        lost.await();
      }
    }
    assertTrue(zk.trace().stream().anyMatch(r -> "/zookeeper/config".equals(r.get("path"))));
    assertEquals(zk.connectString(), client.getZookeeperClient().getCurrentConnectionString());
    assertEquals(3, client.getCurrentConfig().getAllMembers().size());
    var killed = zk.kill("leader");
    assertEquals(killed, zk.start(killed));
    assertEquals(zk.pause(1), zk.heal());
  }

  @Test
  void aSessionIsSelectedByIdOrByZnode(TestZooKeeper zk) throws Exception {
    client.create().withMode(CreateMode.EPHEMERAL).forPath("/member");
    long session = client.getZookeeperClient().getZooKeeper().getSessionId();
    assertEquals(List.of(session), zk.disconnect(session));
    assertEquals(List.of(session), zk.expire("/member"));
  }

  @Test
  void concurrentTestsGetSeparateEnsembles(TestZooKeeper zk) {
    var other = TestZooKeeper.builder().size(1).start();
    assertNotEquals(zk.directString().split("/")[0], other.directString().split("/")[0]);
    assertEquals(64, assertThrows(ZooctlException.class, () -> other.fault("delay create")).code());
    other.fault("expire");
    assertThrows(AssertionError.class, other::close);
  }

  @Test
  void anInterruptedThreadCleansUp() {
    try (var zk = TestZooKeeper.create()) {
      zk.optionalFault("expire");
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted());
  }

  @Test
  void failsForATypo(TestZooKeeper zk) throws Exception {
    zk.fault("lose-reply create /job once");
    client.create().forPath("/jobs");
  }

  @Test
  void failsAlthoughItExpectsAnError(TestZooKeeper zk) {
    assertThrows(KeeperException.NoNodeException.class, () -> {
      try (var refusal = zk.fault("error NoNode create /typo/*")) {
        client.create().forPath("/jobs/a");
        refusal.await();
      }
    });
  }

  @Test
  void failsWithItsOwnError() throws Exception {
    client.getData().forPath("/missing");
  }
}
