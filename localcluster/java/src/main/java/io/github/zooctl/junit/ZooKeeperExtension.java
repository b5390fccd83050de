package io.github.zooctl.junit;

import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The extension that {@link ZooKeeperTest} registers. An ensemble belongs to the context that first asks for it: a
 * class for a BeforeAll method or a constructor, and otherwise a single test.
 */
final class ZooKeeperExtension implements ParameterResolver, BeforeEachCallback, AfterTestExecutionCallback, AfterEachCallback,
    AfterAllCallback, LifecycleMethodExecutionExceptionHandler {
  private enum Key { ENSEMBLE, HAS_FIELD }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestZooKeeper.class && owner(context).isPresent();
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    var owner = owner(context).orElseThrow();
    for (var c = context; ; c = c.getParent().orElseThrow()) {
      var zk = store(c).get(Key.ENSEMBLE);
      if (zk != null) return zk;
      if (c == owner) break;
    }
    var options = options(annotation(owner).orElseThrow());
    return store(context).computeIfAbsent(Key.ENSEMBLE, _ -> context.getTestMethod().isPresent() ? options.start() : new SharedZooKeeper(options));
  }

  @Override
  public void beforeEach(ExtensionContext context) { forEach(context, SharedZooKeeper.class, SharedZooKeeper::acquire); }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    forEach(context, TestZooKeeper.class, zk -> zk.finishTest(context.getExecutionException().orElse(null)));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    try (var own = store(context).remove(Key.ENSEMBLE, TestZooKeeper.class)) {
      forEach(context, SharedZooKeeper.class, zk -> zk.afterEach(context));
      if (own != null) context.getExecutionException().ifPresent(own::judge);
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    try (var own = store(context).remove(Key.ENSEMBLE, TestZooKeeper.class)) {
      forEach(context, SharedZooKeeper.class, zk -> zk.afterAll(context));
      if (own != null) context.getExecutionException().ifPresent(own::judge);
    }
  }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    forEach(context, SharedZooKeeper.class, zk -> zk.finishBetweenTests(failure));
    throw failure;
  }

  @Override
  public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    forEach(context, TestZooKeeper.class, zk -> zk.finishTest(failure));
    throw failure;
  }

  /** Records that a class registers a {@link SharedZooKeeper} field, which then provides the parameters. */
  static void yieldToField(ExtensionContext context) {
    if (annotation(context).filter(a -> !options(a).options.isEmpty()).isPresent()) {
      throw new ExtensionConfigurationException("the options of @ZooKeeperTest do not apply to a SharedZooKeeper field; pass them to its constructor");
    }
    store(context).put(Key.HAS_FIELD, true);
  }

  /** Returns the nearest annotated context, unless a {@link SharedZooKeeper} field is at least as near. */
  static Optional<ExtensionContext> owner(ExtensionContext context) {
    if (store(context).get(Key.HAS_FIELD) != null) return Optional.empty();
    return annotation(context).isPresent() ? Optional.of(context) : context.getParent().flatMap(ZooKeeperExtension::owner);
  }

  /** Applies an action to the ensembles of a context and its ancestors, outermost first, even if it fails for some. */
  private static <T> void forEach(ExtensionContext context, Class<T> type, Consumer<T> action) {
    try {
      context.getParent().ifPresent(parent -> forEach(parent, type, action));
    } finally {
      var zk = store(context).get(Key.ENSEMBLE);
      if (type.isInstance(zk)) action.accept(type.cast(zk));
    }
  }

  private static Optional<ZooKeeperTest> annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), ZooKeeperTest.class);
  }

  /** Omits the elements that have their default values, so that the defaults for the whole run apply. */
  private static TestZooKeeper.Builder options(ZooKeeperTest annotation) {
    var builder = TestZooKeeper.builder().tick(annotation.tick()).engine(annotation.engine()).seed(annotation.seed());
    if (annotation.size() != ZooKeeperTest.DEFAULT_SIZE) builder.size(annotation.size());
    if (!annotation.chroot()) builder.chroot(false);
    if (annotation.fsync()) builder.fsync(true);
    return builder;
  }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(ZooKeeperExtension.class, context.getUniqueId()));
  }
}
