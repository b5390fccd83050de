package io.github.zooctl.junit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides {@link TestZooKeeper} parameters. Each test gets its own instance, unless a BeforeAll method or the
 * constructor takes one. All tests of the class then share that instance, which has no chroot by default.
 *
 * <p>An annotation on a method replaces the annotation on its class, and gives that test its own ensemble. System
 * properties such as zooctl.test.size set the defaults for a whole run.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(ZooKeeperExtension.class)
public @interface ZooKeeperTest {
  /** The value of {@link #size} that selects the default for the run, which is normally one server. */
  int DEFAULT_SIZE = Integer.MIN_VALUE;

  /** The number of servers. */
  int size() default DEFAULT_SIZE;

  /** The servers' tickTime, such as "10ms". Every session timeout is limited to 2 to 20 ticks. The default is 2 s. */
  String tick() default "";

  /** "embedded", the default, or "apache". */
  String engine() default "";

  /** An export file or a directory with the initial znodes. The test gets a new ensemble without a chroot. */
  String seed() default "";

  /** If false, the test gets a new ensemble without a chroot. If true, the default for the run applies. */
  boolean chroot() default true;

  /** If true, the servers sync each write to disk. If false, the default for the run applies. */
  boolean fsync() default false;
}
