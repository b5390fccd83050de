package io.github.zooctl.junit;

import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Applies the defaults for a whole test run to the options of an ensemble. */
final class Options {
  private static final List<String> NAMES = List.of("size", "tick", "engine", "seed", "chroot", "fsync");
  private static final List<String> BUILD_FILES = List.of("pom.xml", "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts");

  private Options() {}

  /** Merges explicit options, system properties and environment variables, in that order of precedence. */
  static Map<String, Object> resolve(Map<String, Object> explicit, boolean defaultChroot) {
    var options = new HashMap<String, Object>(Map.of("size", 1, "chroot", defaultChroot));
    for (var name : NAMES) {
      var source = "zooctl.test." + name;
      var text = System.getProperty(source, "");
      if (text.isEmpty() && !name.equals("seed")) {
        // ZOOCTL_TEST_ENGINE is for Go tests. Setting it must not move Java tests to an engine without expire().
        source = name.equals("engine") ? "ZOOCTL_FIXTURE_ENGINE" : "ZOOCTL_TEST_" + name.toUpperCase(Locale.ROOT);
        text = System.getenv().getOrDefault(source, "");
      }
      if (!text.isEmpty()) options.put(name, parse(name, text, source));
    }
    options.putAll(explicit);
    if (options.containsKey("seed")) {
      options.put("seed", locateSeed((String) options.get("seed")));
      options.put("chroot", false); // a chroot would hide the seed
    }
    return options;
  }

  private static Object parse(String name, String text, String source) {
    return switch (name) {
      case "size" -> Integer.valueOf(require(text, "[0-9]{1,9}", source + " must be a positive integer"));
      case "chroot", "fsync" -> require(text, "(?i)true|1|false|0", source + " must be true or false").matches("(?i)true|1");
      default -> text;
    };
  }

  private static String require(String text, String pattern, String rule) {
    if (!text.matches(pattern)) throw new ZooctlException(rule + ", got \"" + text + "\"", Control.USAGE);
    return text;
  }

  /** Looks for a relative path in the working directory first, and then in the roots of the enclosing projects. */
  private static String locateSeed(String seed) {
    var prefix = seed.startsWith("@") ? "@" : seed.startsWith("disk:") ? "disk:" : "";
    var path = seed.substring(prefix.length());
    if (path.isEmpty() || new File(path).isAbsolute() || new File(path).exists()) return seed;
    for (var directory = new File("").getAbsoluteFile(); directory != null; directory = directory.getParentFile()) {
      var candidate = new File(directory, path);
      if (isProjectRoot(directory) && candidate.exists()) return prefix + candidate;
    }
    return seed;
  }

  private static boolean isProjectRoot(File directory) {
    return BUILD_FILES.stream().anyMatch(name -> new File(directory, name).exists());
  }
}
