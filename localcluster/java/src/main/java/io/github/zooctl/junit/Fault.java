package io.github.zooctl.junit;

import java.time.Duration;
import java.util.Map;

/** A fault injection rule. It is active until it is closed or the test finishes. */
public final class Fault implements AutoCloseable {
  private final Control control;
  private final Object id;

  Fault(Control control, Object id) {
    this.control = control;
    this.id = id;
  }

  /** Waits until the rule has fired. Fails the test after 30 seconds. */
  public void await() { control.call("await", Map.of("fault", id)); }

  /** Waits until the rule has fired. Fails the test after the timeout. */
  public void await(Duration timeout) { control.call("await", Map.of("fault", id, "timeout", timeout.toMillis() + "ms")); }

  /** Removes the rule. Fails the test if it never fired. */
  public void remove() { control.call("remove", Map.of("fault", id)); }

  @Override
  public void close() { remove(); }
}
