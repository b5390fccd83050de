package io.github.zooctl.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/** A 'zooctl cluster control' process with one ensemble. It removes its servers when its stdin closes, even if the JVM is killed. */
final class Control {
  private static final Long PROTOCOL = 1L;
  private static final int TEST_FAILED = 1; // this error code is thrown as an AssertionError
  static final int USAGE = 64;
  private static final Set<String> CLEAN_UP = Set.of("remove", "verdict", "begin", "finish", "close");

  final String executable;
  private final Process process;
  private final AtomicLong ids = new AtomicLong();
  private final AtomicLong scopes = new AtomicLong();
  private final Map<Object, CompletableFuture<Map<String, Object>>> waiting = new ConcurrentHashMap<>();
  private final Map<String, Object> open;
  private final CompletableFuture<Map<String, Object>> ensemble;
  private volatile CompletableFuture<Map<String, Object>> nextScope;
  private volatile CompletableFuture<Map<String, Object>> nextBegin;
  private volatile boolean ended;

  Control(Map<String, Object> up, Map<String, Object> open) {
    this.open = open;
    try {
      executable = Program.path();
      process = new ProcessBuilder(executable, "cluster", "control").redirectError(ProcessBuilder.Redirect.INHERIT).start();
      ensemble = send("up", up); // the servers start while this JVM loads the classes below
      prepareScope();
      var replies = process.inputReader(UTF_8);
      var hello = replies.readLine();
      if (hello == null || !hello.startsWith("{") || !PROTOCOL.equals(Json.read(hello).get("protocol"))) {
        close();
        throw new IOException("it does not speak version " + PROTOCOL + " of 'cluster control'");
      }
      Thread.ofPlatform().name("zooctl").daemon().start(() -> read(replies));
    } catch (IOException e) {
      throw new ZooctlException("cannot run zooctl: " + e + "; set ZOOCTL_BIN to its path", 126);
    }
  }

  /** Opens the next test's scope in the background, so that the test does not have to wait. */
  void prepareScope() {
    nextScope = send("open", open);
    nextBegin = send("begin", Map.of("scope", scopes.incrementAndGet(), "restore", open.get("chroot")));
  }

  Map<String, Object> preparedScope() {
    replyTo("up", ensemble);
    var scope = replyTo("open", nextScope);
    replyTo("begin", nextBegin);
    return scope;
  }

  /** Sends a request and returns its reply. This method is thread-safe. */
  Map<String, Object> call(String op, Map<String, ?> fields) { return replyTo(op, send(op, fields)); }

  CompletableFuture<Map<String, Object>> send(String op, Map<String, ?> fields) {
    var request = new LinkedHashMap<String, Object>(Map.of("id", ids.incrementAndGet()));
    request.put("op", op);
    request.putAll(fields);
    var future = new CompletableFuture<Map<String, Object>>();
    waiting.put(request.get("id"), future);
    try {
      process.getOutputStream().write((Json.write(request) + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
    } catch (IOException e) {
      future.completeExceptionally(e);
    }
    return future;
  }

  Map<String, Object> replyTo(String op, CompletableFuture<Map<String, Object>> future) {
    Map<String, Object> reply;
    try {
      if (ended) throw new IOException();
      reply = CLEAN_UP.contains(op) ? future.join() : future.get(); // join ignores interrupts, so cleanup always completes
    } catch (IOException | ExecutionException | CompletionException _) {
      throw new ZooctlException(op + ": zooctl has ended", 69);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new ZooctlException(op + ": interrupted", 130);
    }
    Map<String, Object> error = Json.cast(reply.get("error"));
    if (error == null) return reply;
    var message = error.get("message") + (error.containsKey("hint") ? "\nhint: " + error.get("hint") : "");
    int code = ((Long) error.get("code")).intValue();
    if (code == TEST_FAILED) throw new AssertionError(message);
    throw new ZooctlException(message, code);
  }

  /** Stops zooctl and waits until it has removed the servers and their files. */
  void close() {
    try {
      process.getOutputStream().close();
    } catch (IOException _) {
      process.destroy();
    }
    process.onExit().join();
  }

  private void read(BufferedReader replies) {
    try {
      replies.lines().map(Json::read).forEach(reply -> waiting.remove(reply.get("id")).complete(reply));
    } finally {
      ended = true;
      waiting.values().forEach(future -> future.completeExceptionally(new IOException()));
    }
  }
}
