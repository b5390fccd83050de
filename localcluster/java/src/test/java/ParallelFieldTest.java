import io.github.zooctl.junit.SharedZooKeeper;
import org.junit.jupiter.api.extension.RegisterExtension;

class ParallelFieldTest extends ParallelScope {
  @RegisterExtension
  static SharedZooKeeper shared = new SharedZooKeeper();

  ParallelFieldTest() throws InterruptedException {}
}
