import io.github.zooctl.junit.TestZooKeeper;
import io.github.zooctl.junit.ZooKeeperTest;

/** The constructors ask for the class's ensemble concurrently, and must all get the same one. */
@ZooKeeperTest
class ParallelConstructorTest extends ParallelScope {
  ParallelConstructorTest(TestZooKeeper zk) throws InterruptedException {}
}
