import io.github.zooctl.junit.TestZooKeeper;
import java.nio.file.Files;
import java.nio.file.Path;

/** scripts/e2e/fixtures runs this without JUnit on the class path, and kills it. */
class WaitsToBeKilled {
  public static void main(String[] args) throws Exception {
    try (var zk = TestZooKeeper.builder().size(3).start()) {
      zk.pause(1);
      Files.writeString(Path.of(System.getenv("READY")), ProcessHandle.current().pid() + " " + zk.connectString() + " " + zk.directString() + "\n");
      Thread.sleep(600_000);
    }
  }
}
