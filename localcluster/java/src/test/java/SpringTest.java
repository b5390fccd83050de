import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.zooctl.junit.SharedZooKeeper;
import io.github.zooctl.junit.TestZooKeeper;
import org.apache.curator.framework.CuratorFramework;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@SpringJUnitConfig(SpringTest.Application.class)
class SpringTest extends SharedScope {
  @RegisterExtension
  static SharedZooKeeper zk = new SharedZooKeeper(TestZooKeeper.builder().size(1));

  private static int contexts;

  @Autowired
  private CuratorFramework client;

  @DynamicPropertySource
  static void properties(DynamicPropertyRegistry registry) {
    registry.add("zookeeper.connect", zk::connectString);
  }

  @Override
  CuratorFramework client() {
    assertEquals(1, contexts);
    return client;
  }

  @Configuration
  static class Application {
    @Bean
    CuratorFramework curator(@Value("${zookeeper.connect}") String servers) {
      contexts++;
      return connect(servers);
    }
  }
}
