import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.zooctl.junit.TestZooKeeper;
import io.github.zooctl.junit.ZooKeeperTest;
import io.github.zooctl.junit.ZooctlException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

@ZooKeeperTest
class OptionsTest {
  private static boolean syncs(TestZooKeeper zk) throws Exception {
    var command = new ProcessBuilder(zk.executable(), "admin", "mntr");
    command.environment().putAll(zk.env());
    var metrics = new String(command.start().getInputStream().readAllBytes(), "UTF-8");
    assertTrue(metrics.contains("zk_cnt_fsynctime"));
    return Pattern.compile("zk_cnt_fsynctime\\s+[1-9]").matcher(metrics).find();
  }

  @Test
  @ZooKeeperTest(fsync = true)
  void fsyncIsOptional(TestZooKeeper zk) throws Exception {
    assertTrue(syncs(zk));
    try (var other = TestZooKeeper.create()) {
      assertFalse(syncs(other));
    }
  }

  @Test
  void systemPropertiesSetDefaults() {
    System.setProperty("zooctl.test.size", "2");
    System.setProperty("zooctl.test.chroot", "false");
    try (var usual = TestZooKeeper.create(); var explicit = TestZooKeeper.builder().size(1).chroot(true).start()) {
      assertTrue(usual.connectString().matches("[^,/]+,[^,/]+"));
      assertTrue(explicit.connectString().matches("[^,]+/.+"));
      System.setProperty("zooctl.test.chroot", "maybe");
      assertEquals(64, assertThrows(ZooctlException.class, TestZooKeeper::create).code());
    } finally {
      System.clearProperty("zooctl.test.size");
      System.clearProperty("zooctl.test.chroot");
    }
  }

  @Test
  void noArgumentMeansAllServers(TestZooKeeper zk) {
    assertEquals(List.of(1), zk.kill());
    assertEquals(List.of(1), zk.start());
    zk.kill(1);
    assertEquals(List.of(1), zk.start());
  }

  @Test
  void aClientThatIgnoresTheChrootLeavesNothing() throws Exception {
    for (int i = 0; i < 2; i++) {
      // No other test uses this tick, so both rounds get the same ensemble.
      try (var zk = TestZooKeeper.builder().tick("3s").start(); var client = SharedScope.connect(zk.connectString().split("/")[0])) {
        client.create().forPath("/group");
      }
    }
  }
}
