package io.github.zooctl.junit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/** Locates the zooctl executable. Unless ZOOCTL_BIN is set, it is extracted from this platform's jar into the user's cache. */
final class Program {
  private Program() {}

  static synchronized String path() throws IOException {
    var own = System.getenv("ZOOCTL_BIN");
    if (own != null && !own.isEmpty()) return own;
    var os = System.getProperty("os.name");
    var system = (os.startsWith("Windows") ? "windows" : os.startsWith("Mac") ? "osx" : os.equals("Linux") ? "linux" : os)
        + "-" + System.getProperty("os.arch").replace("amd64", "x86_64").replace("aarch64", "aarch_64");
    var name = os.startsWith("Windows") ? "zooctl.exe" : "zooctl";
    var resources = "/io/github/zooctl/bin/" + system + "/";
    var cache = Stream.of("XDG_CACHE_HOME", "LOCALAPPDATA").map(System::getenv).filter(dir -> dir != null && !dir.isEmpty())
        .map(Path::of).findFirst().orElse(Path.of(System.getProperty("user.home"), ".cache"));
    try (var hash = Program.class.getResourceAsStream(resources + "sha256"); var packed = Program.class.getResourceAsStream(resources + name)) {
      if (hash == null) throw new IOException("the class path has no jar of zooctl-bin for " + system);
      var program = cache.resolve("zooctl").resolve(new String(hash.readAllBytes(), StandardCharsets.US_ASCII)).resolve(name);
      if (Files.isExecutable(program)) return program.toString();
      var draft = Files.createTempFile(Files.createDirectories(program.getParent()), name, ".part");
      try {
        try (var out = Files.newOutputStream(draft)) { packed.transferTo(out); }
        draft.toFile().setExecutable(true);
        Files.move(draft, program, StandardCopyOption.ATOMIC_MOVE);
      } catch (IOException e) {
        // Another JVM may have extracted the file first, and Windows cannot replace a running executable.
        if (!Files.isExecutable(program)) throw e;
      } finally {
        Files.deleteIfExists(draft);
      }
      return program.toString();
    }
  }
}
