import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.zooctl.junit.TestZooKeeper;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that JUnit starts concurrently on one ensemble. They must take turns, and only the mistyped rule may fail. */
abstract class ParallelScope {
  private static final AtomicInteger RUNNING = new AtomicInteger();
  private static CountDownLatch started;

  @BeforeAll
  static void resetBarrier() {
    started = new CountDownLatch(3);
  }

  /** JUnit constructs each instance on its test's thread, so this barrier makes the tests compete for the ensemble. */
  ParallelScope() throws InterruptedException {
    started.countDown();
    assertTrue(started.await(2, TimeUnit.MINUTES), "JUnit did not start the tests in parallel");
  }

  @BeforeEach
  void enter() {
    assertEquals(1, RUNNING.incrementAndGet());
  }

  @AfterEach
  void leave() {
    RUNNING.decrementAndGet();
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void failsForATypo(TestZooKeeper zk) {
    zk.fault("error NoNode create /typo/*");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void first(TestZooKeeper zk) throws Exception {
    seesOnlyItsOwnFaults(zk);
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void second(TestZooKeeper zk) throws Exception {
    seesOnlyItsOwnFaults(zk);
  }

  private static void seesOnlyItsOwnFaults(TestZooKeeper zk) throws Exception {
    try (var client = SharedScope.connect(zk.connectString())) {
      client.checkExists().forPath("/a");
      zk.fault("error NoAuth exists /a");
      assertThrows(KeeperException.NoAuthException.class, () -> client.checkExists().forPath("/a"));
    }
    zk.pause();
  }
}
