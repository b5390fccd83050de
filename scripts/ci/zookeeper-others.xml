<!-- Other versions of Apache ZooKeeper: what their releases do not share with 3.9. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>zooctl</groupId>
  <artifactId>other-zookeepers-for-tests</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <build><plugins><plugin>
    <artifactId>maven-dependency-plugin</artifactId>
    <configuration><artifactItems>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.4.14</version><outputDirectory>${to}/zookeeper-3.4</outputDirectory></artifactItem>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.5.10</version><outputDirectory>${to}/zookeeper-3.5</outputDirectory></artifactItem>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper-jute</artifactId><version>3.5.10</version><outputDirectory>${to}/zookeeper-3.5</outputDirectory></artifactItem>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.6.4</version><outputDirectory>${to}/zookeeper-3.6</outputDirectory></artifactItem>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper-jute</artifactId><version>3.6.4</version><outputDirectory>${to}/zookeeper-3.6</outputDirectory></artifactItem>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.8.4</version><outputDirectory>${to}/zookeeper-3.8</outputDirectory></artifactItem>
      <artifactItem><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper-jute</artifactId><version>3.8.4</version><outputDirectory>${to}/zookeeper-3.8</outputDirectory></artifactItem>
    </artifactItems></configuration>
  </plugin></plugins></build>
</project>
