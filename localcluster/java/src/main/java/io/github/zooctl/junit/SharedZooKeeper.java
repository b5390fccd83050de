package io.github.zooctl.junit;

import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * An ensemble that several JUnit tests share. Register it in a static field:
 *
 * <pre>{@code @RegisterExtension static SharedZooKeeper zk = new SharedZooKeeper();}</pre>
 *
 * <p>Znodes and sessions are kept between tests, and there is no chroot by default. After each test, the rules are
 * checked and removed and the servers are repaired. Tests that share an instance run one at a time.
 *
 * <p>The servers run from construction until {@link #close} is called or the JVM exits. They outlive the test class
 * because Spring caches application contexts, and their clients, across classes.
 */
public final class SharedZooKeeper extends TestZooKeeper implements ParameterResolver, BeforeAllCallback, BeforeEachCallback,
    AfterTestExecutionCallback, AfterEachCallback, AfterAllCallback, LifecycleMethodExecutionExceptionHandler {
  private final ReentrantLock currentTest = new ReentrantLock();

  /** Starts an ensemble with the default options. */
  public SharedZooKeeper() { this(builder()); }

  /** Starts an ensemble with the given options. */
  public SharedZooKeeper(Builder options) { super(options, false); }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    var type = parameter.getParameter().getType();
    return type == SharedZooKeeper.class || (type == TestZooKeeper.class && ZooKeeperExtension.owner(context).isEmpty());
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) { return this; }

  @Override
  public void beforeAll(ExtensionContext context) {
    if (isRegistered(context)) return; // by an enclosing class
    store(context).put(this, true);
    ZooKeeperExtension.yieldToField(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (!isRegistered(context)) {
      close();
      throw new ExtensionConfigurationException("a SharedZooKeeper field must be static; for one ensemble per test, use @ZooKeeperTest");
    }
    acquire();
  }

  @Override
  public void afterTestExecution(ExtensionContext context) { finishTest(context.getExecutionException().orElse(null)); }

  @Override
  public void afterEach(ExtensionContext context) {
    if (!currentTest.isHeldByCurrentThread()) return; // another extension failed before beforeEach was called
    try {
      finishTest(context.getExecutionException().orElse(null));
    } finally {
      currentTest.unlock();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) { finishBetweenTests(context.getExecutionException().orElse(null)); }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    finishBetweenTests(failure);
    throw failure;
  }

  @Override
  public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    finishTest(failure);
    throw failure;
  }

  /** Waits until no other test uses the ensemble, and begins a test. {@link #afterEach} releases the ensemble. */
  void acquire() {
    currentTest.lock();
    beginTest();
  }

  /** Checks the rules of class-level code, without removing those of a test that another class runs in parallel. */
  void finishBetweenTests(Throwable failure) {
    currentTest.lock();
    try {
      finishTest(failure);
    } finally {
      currentTest.unlock();
    }
  }

  private boolean isRegistered(ExtensionContext context) { return store(context).get(this) != null; }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(SharedZooKeeper.class));
  }
}
