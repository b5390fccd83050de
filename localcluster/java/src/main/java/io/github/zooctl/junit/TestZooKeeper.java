package io.github.zooctl.junit;

import static java.util.stream.Collectors.toList;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * A ZooKeeper ensemble behind a proxy that traces requests and injects faults. Each open instance has its own ensemble.
 *
 * <p>Select servers by ID, starting at 1, or as leader, followers, one, minority, majority or all. Methods that
 * act on servers wait for the change to take effect and return the IDs of the affected servers. You can pass that
 * list to another method. Without an argument they act on all servers.
 */
public class TestZooKeeper implements AutoCloseable {
  private static final Map<Object, Queue<Control>> IDLE = new ConcurrentHashMap<>();

  private final Queue<Control> idle;
  private final Control control;
  private final Map<String, Object> scope;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Throwable reported; // the last failure that was given a report

  TestZooKeeper(Builder builder, boolean defaultChroot) {
    var up = Options.resolve(builder.options, defaultChroot);
    Map<String, Object> open = Map.of("ensemble", 1, "chroot", up.remove("chroot"));
    idle = IDLE.computeIfAbsent(List.of(up, open), _ -> new ConcurrentLinkedQueue<>());
    var used = idle.poll();
    control = used != null ? used : new Control(up, open);
    try {
      scope = control.preparedScope();
    } catch (RuntimeException e) {
      control.close();
      throw e;
    }
  }

  /** Configures an ensemble. See {@link ZooKeeperTest} for the options. */
  public static final class Builder {
    final Map<String, Object> options = new HashMap<>();

    private Builder() {}

    public Builder size(int servers) { return with("size", servers); }
    public Builder tick(Duration tick) { return tick(tick.toMillis() + "ms"); }
    public Builder tick(String tick) { return with("tick", tick); }
    public Builder engine(String engine) { return with("engine", engine); }
    public Builder seed(String location) { return with("seed", location); }
    public Builder chroot(boolean chroot) { return with("chroot", chroot); }
    public Builder fsync(boolean fsync) { return with("fsync", fsync); }
    public TestZooKeeper start() { return new TestZooKeeper(this, true); }

    private Builder with(String name, Object value) {
      if (value.equals("")) options.remove(name);
      else options.put(name, value);
      return this;
    }
  }

  public static Builder builder() { return new Builder(); }

  /** Returns an ensemble with the default options for one test. To share one between tests, see {@link SharedZooKeeper}. */
  public static TestZooKeeper create() { return builder().start(); }

  /** Returns the connection string for the code under test. */
  public String connectString() { return (String) scope.get("connect"); }

  /** Returns a connection string for the same znodes that bypasses the proxy and its rules. */
  public String directString() { return (String) scope.get("direct"); }

  /** Returns environment variables for a subprocess, such as ZK_HOSTS. */
  public Map<String, String> env() { return Json.cast(scope.get("env")); }

  /** Returns the path of the zooctl executable, for tests that run it. */
  public String executable() { return control.executable; }

  /** Adds a rule such as "lose-reply create /jobs/* at 1". The test fails unless it fires. */
  public Fault fault(String rule) { return new Fault(control, call("fault", Map.of("rule", rule)).get("fault")); }

  /** Adds a rule that is not required to fire. */
  public Fault optionalFault(String rule) { return new Fault(control, call("fault", Map.of("rule", rule, "optional", true)).get("fault")); }

  /** Kills servers to simulate a crash. */
  public List<Integer> kill(Object... servers) { return change("kill", servers); }

  /** Starts killed servers with their data. */
  public List<Integer> start(Object server, Object... more) { return change("start", server, List.of(more)); }

  /** Starts all killed servers with their data. */
  public List<Integer> start() { return change("start"); }

  /** Restarts servers one after the other. */
  public List<Integer> restart(Object... servers) { return change("restart", servers); }

  /** Suspends servers. Their connections stay open. */
  public List<Integer> pause(Object... servers) { return change("pause", servers); }

  /** Resumes paused servers. */
  public List<Integer> resume(Object... servers) { return change("resume", servers); }

  /** Cuts servers off from the others. Clients still reach them. */
  public List<Integer> isolate(Object... servers) { return change("isolate", servers); }

  /** Undoes pause and isolate. */
  public List<Integer> heal() { return numbers(call("heal", Map.of())); }

  /** Expires all sessions that use the proxy, one session, or the owner of an ephemeral znode. Returns the session IDs. */
  public List<Long> expire() { return disturb("expire", Map.of()); }
  public List<Long> expire(long session) { return disturb("expire", Map.of("session", "0x" + Long.toHexString(session))); }
  public List<Long> expire(String path) { return disturb("expire", Map.of("path", path)); }

  /** Closes the connections of sessions, selected as for expire. The sessions stay valid. */
  public List<Long> disconnect() { return disturb("disconnect", Map.of()); }
  public List<Long> disconnect(long session) { return disturb("disconnect", Map.of("session", "0x" + Long.toHexString(session))); }
  public List<Long> disconnect(String path) { return disturb("disconnect", Map.of("path", path)); }

  /** Returns the test's traffic through the proxy, in the format of 'zooctl proxy -o json'. */
  public List<Map<String, Object>> trace() { return Json.cast(call("trace", Map.of()).get("records")); }

  /** Starts a new trace and report. Outside JUnit Jupiter, call it before each test that shares this instance. */
  public void beginTest() {
    if (!closed.get()) call("begin", Map.of());
  }

  /** Like {@link #judge}, but also undoes all faults. Outside JUnit Jupiter, call it between a test and its teardown. */
  public void finishTest(Throwable failure) {
    if (!closed.get()) judge(call("finish", Map.of()), failure);
  }

  /** Removes all rules and attaches a report to the failure. If failure is null, throws if a required rule never fired. */
  public void judge(Throwable failure) {
    if (!closed.get()) judge(call("verdict", Map.of()), failure);
  }

  /** Removes the test's znodes and faults. Throws an AssertionError if a required rule never fired. */
  @Override
  public void close() {
    if (closed.getAndSet(true)) return;
    boolean reusable = !scope.get("chroot").equals(""); // a test without a chroot gets a new ensemble
    Map<String, Object> verdict = null;
    try {
      var op = reusable ? "close" : "verdict";
      var reply = control.send(op, Map.of("scope", scope.get("scope")));
      if (reusable) control.prepareScope();
      verdict = control.replyTo(op, reply);
    } finally {
      if (reusable && verdict != null) idle.add(control);
      else control.close();
    }
    judge(verdict, null);
  }

  private void judge(Map<String, Object> verdict, Throwable failure) {
    List<String> unfired = Json.cast(verdict.get("unfired"));
    if (failure != null) {
      if (failure == reported) return;
      reported = failure;
      var report = new Exception("zookeeper:\n" + verdict.get("report"));
      report.setStackTrace(new StackTraceElement[0]);
      failure.addSuppressed(report);
    } else if (!unfired.isEmpty()) {
      var error = new AssertionError(String.join("\n", unfired) + "\n\n" + verdict.get("report"));
      reported = error;
      throw error;
    }
  }

  private List<Integer> change(String op, Object... servers) {
    var names = Stream.of(servers).flatMap(s -> s instanceof Collection<?> group ? group.stream() : Stream.of(s));
    return numbers(call(op, Map.of("servers", servers.length == 0 ? List.of("all") : names.toList())));
  }

  private static List<Integer> numbers(Map<String, Object> reply) {
    return Json.<List<Long>>cast(reply.get("servers")).stream().map(Long::intValue).collect(toList());
  }

  private List<Long> disturb(String op, Map<String, ?> fields) {
    return Json.<List<String>>cast(call(op, fields).get("sessions")).stream().map(id -> Long.parseUnsignedLong(id.substring(2), 16)).collect(toList());
  }

  private Map<String, Object> call(String op, Map<String, ?> fields) {
    var request = new HashMap<String, Object>(fields);
    request.put("scope", scope.get("scope"));
    return control.call(op, request);
  }
}
