package localcluster

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/dirfiles"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// apacheEngine is the engine that runs Apache ZooKeeper on the locally installed Java.
type apacheEngine struct{}

func (apacheEngine) inheritsSockets() bool { return false }

func (apacheEngine) checkLinkFaults() error {
	// Not advice: the quoted words name faults, so the check for commands suggested outside a hint does not
	// apply.
	return fmt.Errorf("%w: only the embedded engine can cut or delay links; 'pause' and 'kill' also work with Apache ZooKeeper", ErrNotForEngine)
}

func (apacheEngine) checkInstalled(dist string) error {
	if _, err := classpath(dist); err != nil { // checked before Java, so that a wrong --dist is always reported
		return err
	}
	_, err := javaPath()
	return err
}

// prepare writes the files that a server reads at startup: zoo.cfg, myid, and a configuration file for each
// logging library that a distribution may include.
func (apacheEngine) prepare(m nodeConfig) error {
	data := filepath.Join(m.dir, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return err
	}

	tick := cmp.Or(m.tick, server.DefaultTickTime)
	cfg := strings.Join([]string{
		fmt.Sprintf("tickTime=%d", tick.Milliseconds()), fmt.Sprintf("initLimit=%d", 20*time.Second/tick+1), fmt.Sprintf("syncLimit=%d", 10*time.Second/tick+1), "dataDir=" + filepath.ToSlash(data), fmt.Sprintf("clientPort=%d", m.port), "clientPortAddress=" + m.host,
		"admin.enableServer=false", "4lw.commands.whitelist=*", "maxClientCnxns=0", "extendedTypesEnabled=true", "",
	}, "\n")
	if m.superDigest != "" {
		cfg += "DigestAuthenticationProvider.superDigest=" + m.superDigest + "\n"
	}
	if m.seeded {
		cfg += "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
		cfg += "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider\n"
	}
	if m.skipACL {
		cfg += "skipACL=yes\n"
	}
	if m.noSync {
		cfg += "forceSync=no\n"
	}

	if len(m.peers) > 1 {
		for _, p := range m.peers {
			_, election, err := net.SplitHostPort(p.Election)
			if err != nil {
				return err
			}
			cfg += fmt.Sprintf("server.%d=%s:%s", p.ID, p.Addr, election)
			if p.Client != "" && !isRelease34(m.distDir) {
				cfg += ";" + p.Client
			}
			cfg += "\n"
		}
	}

	for name, text := range map[string]string{
		"zoo.cfg": cfg, "data/myid": fmt.Sprintln(m.id), "logback.xml": logbackXML, "log4j.properties": log4jProperties,
		"simplelogger.properties": "org.slf4j.simpleLogger.defaultLogLevel=warn\n",
	} {
		if err := atomicfile.WriteNoFollow(filepath.Join(m.dir, name), []byte(text)); err != nil {
			return err
		}
	}

	return nil
}

// isRelease34 reports whether a distribution is ZooKeeper 3.4, which does not accept a client address in a
// server.N line.
func isRelease34(dist string) bool {
	cp, _ := classpath(dist)                                            // checkInstalled has already reported any error
	found, _ := dirfiles.Match(filepath.Dir(cp), "zookeeper-3.4.*.jar") // an unreadable directory counts as no match
	return len(found) > 0
}

const logbackXML = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %-5p %c{1} %m%n</pattern></encoder></appender>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
`

const log4jProperties = `log4j.rootLogger=WARN, OUT
log4j.appender.OUT=org.apache.log4j.ConsoleAppender
log4j.appender.OUT.layout=org.apache.log4j.PatternLayout
log4j.appender.OUT.layout.ConversionPattern=%d %-5p %c{1} %m%n
`

// command runs java directly, because with the distribution's scripts a signal would reach only the shell.
// The heap size is the default of those scripts. The system properties remove container and TTL znodes as
// quickly as the embedded engine does, and make a server that missed an election result retry within a
// second. By default that backoff doubles up to a minute.
func (apacheEngine) command(m nodeConfig, _ []*os.File) (*exec.Cmd, []byte, error) {
	java, err := javaPath()
	if err != nil {
		return nil, nil, err
	}
	cp, err := classpath(m.distDir)
	if err != nil {
		return nil, nil, err
	}

	containerInterval := fmt.Sprint("-Dznode.container.checkIntervalMs=", cmp.Or(m.containerInterval.Milliseconds(), 1000))
	cmd := exec.Command(java, "-Xmx1000m", containerInterval, "-Dzookeeper.fastleader.maxNotificationInterval=1000",
		"-Dzookeeper.jmx.log4j.disable=true", // 3.4 needs this to start without log4j
		// The jars come first, because the JVM's class data sharing ignores jars listed after a directory.
		"-cp", cp+string(os.PathListSeparator)+m.dir,
		"org.apache.zookeeper.server.quorum.QuorumPeerMain", filepath.Join(m.dir, "zoo.cfg"))
	cmd.Dir = m.dir
	return cmd, nil, nil
}

func javaPath() (string, error) {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		if java, err := exec.LookPath(filepath.Join(home, "bin", "java")); err == nil { // java.exe on Windows
			return java, nil
		}
	}
	java, err := exec.LookPath("java")
	if err != nil {
		return "", fmt.Errorf("%w: Apache ZooKeeper needs Java, and there is no java in JAVA_HOME or PATH; the embedded engine does not need Java", ErrNotHere)
	}
	return java, nil
}

// classpath returns the Java classpath of an Apache ZooKeeper distribution. It uses the directory dist or, if
// that is empty, ZOOKEEPER_HOME. If both are empty, it searches the usual installation directories.
func classpath(dist string) (string, error) {
	for _, named := range []struct{ what, dir string }{{"--dist", dist}, {"ZOOKEEPER_HOME", os.Getenv("ZOOKEEPER_HOME")}} {
		if named.dir == "" {
			continue
		}
		if cp, ok := classpathInDir(named.dir); ok {
			return cp, nil
		}
		return "", fmt.Errorf("%w: %s %s has no zookeeper-*.jar at its top level or in lib", ErrNotHere, named.what, named.dir)
	}

	if debian := "/usr/share/java/zookeeper.jar"; isFile(debian) {
		// The jar's manifest lists its dependencies, except for a logging library.
		return debian + ":/usr/share/java/slf4j-simple.jar", nil
	}

	for _, pattern := range []string{
		"/opt/zookeeper*", "/opt/apache-zookeeper*", "/usr/local/zookeeper*", "/usr/local/apache-zookeeper*", "/usr/share/zookeeper",
		"/opt/homebrew/opt/zookeeper/libexec", "/usr/local/opt/zookeeper/libexec",
	} {
		found, _ := filepath.Glob(pattern) // fails only if the pattern is malformed
		sortNewestFirst(found)
		for _, dir := range found {
			if cp, ok := classpathInDir(dir); ok {
				return cp, nil
			}
		}
	}

	return "", fmt.Errorf("%w: no Apache ZooKeeper found; install one ('apt-get install zookeeper', 'brew install zookeeper', or unpack a "+
		"release from zookeeper.apache.org) and specify its directory with --dist or ZOOKEEPER_HOME if it is elsewhere", ErrNotHere)
}

var digits = lazyregexp.New(`[0-9]+`)

// sortNewestFirst sorts directories by name in descending order. It compares numbers by value, so that 3.10 is newer
// than 3.9.
func sortNewestFirst(dirs []string) {
	padded := func(dir string) string {
		return digits().ReplaceAllStringFunc(dir, func(number string) string { return fmt.Sprintf("%020s", number) })
	}
	slices.SortFunc(dirs, func(a, b string) int { return strings.Compare(padded(b), padded(a)) })
}

// classpathInDir returns the classpath entry for the distribution in dir, which is either an unpacked release with its
// jars in lib or a plain directory of jars.
func classpathInDir(dir string) (string, bool) {
	for _, d := range []string{filepath.Join(dir, "lib"), dir} {
		found, _ := dirfiles.Match(d, "zookeeper-[0-9]*.jar") // an unreadable directory counts as no match
		if len(found) > 0 {
			return filepath.Join(d, "*"), true // java expands the *
		}
	}
	return "", false
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
