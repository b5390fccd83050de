//go:build unix

package suites

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// distribution is a ZooKeeper installation from which the third-party test suites start their servers.
type distribution struct {
	engine  string
	version string   // the version that the servers report
	bin     string   // the directory that contains zkServer.sh
	env     []string // environment variables for the suites
}

// distributionFor prepares a server installation of either Apache ZooKeeper or zooctl's embedded server, as selected by
// ZOOCTL_TEST_ENGINE.
func distributionFor(t *testing.T) distribution {
	t.Helper()
	dir := t.TempDir()
	if engine := os.Getenv("ZOOCTL_TEST_ENGINE"); engine == "apache" {
		return apacheDistribution(t, dir)
	} else if engine != "" && engine != "embedded" {
		t.Fatalf("ZOOCTL_TEST_ENGINE=%s is neither embedded nor apache", engine)
	}
	return embeddedDistribution(t, dir)
}

// embeddedDistribution builds zooctl and installs replacements for Apache's server scripts that start zooctl's own
// server. That server prints its build date in the format used before ZooKeeper 3.7, because go-zookeeper cannot parse
// the newer format in "srvr" replies.
func embeddedDistribution(t *testing.T, dir string) distribution {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()

	zooctl, shim := filepath.Join(dir, "zooctl"), filepath.Join(dir, "shim")
	for _, argv := range [][]string{
		{"go", "build", "-o", zooctl, repository(t) + "/cmd/zooctl"},
		{zooctl, "server", "shim", shim},
	} {
		if out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", argv, err, out)
		}
	}

	bin := filepath.Join(shim, "bin")
	return distribution{engine: "embedded", version: "3.9.0", bin: bin, env: []string{
		"ZOOKEEPER_CLASSPATH=none", "PATH=" + bin + ":" + os.Getenv("PATH"), "JVMFLAGS=-Dzooctl.oldDates=true",
	}}
}

// apacheDistribution writes a zkServer.sh that starts Apache ZooKeeper from the jars in ZOOKEEPER_HOME. It makes the
// server report its build date as MM/DD/YYYY, the format that go-zookeeper's tests require.
func apacheDistribution(t *testing.T, dir string) distribution {
	t.Helper()
	jars, err := filepath.Glob(filepath.Join(os.Getenv("ZOOKEEPER_HOME"), "*.jar"))
	require.NoError(t, err)
	require.NotEmpty(t, jars, "ZOOKEEPER_HOME must be a directory with Apache ZooKeeper's jars")

	version := ""
	for _, jar := range jars {
		if v := regexp.MustCompile(`/zookeeper-(\d+\.\d+\.\d+)\.jar$`).FindStringSubmatch(jar); v != nil {
			version = v[1]
			require.NoError(t, patchBuildDate(jar, dir))
		}
	}

	script := fmt.Sprintf("#!/bin/sh\nexec java $SERVER_JVMFLAGS -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '%s' org.apache.zookeeper.server.quorum.QuorumPeerMain \"$2\"\n",
		dir+":"+strings.Join(jars, ":"))
	silence := `<configuration><root level="OFF"/></configuration>`
	bin := filepath.Join(dir, "bin")
	require.NoError(t, os.Mkdir(bin, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(bin, "zkServer.sh"), []byte(script), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "logback.xml"), []byte(silence), 0o600))

	return distribution{engine: "apache", version: version, bin: bin, env: []string{
		"ZOOKEEPER_CLASSPATH=" + dir + ":" + strings.Join(jars, ":"),
	}}
}

// patchBuildDate copies a jar's version classes to dir and rewrites their build date as MM/DD/YYYY. The length does
// not change, so the class files stay valid.
func patchBuildDate(jar, dir string) error {
	r, err := zip.OpenReader(jar)
	if err != nil {
		return err
	}
	defer r.Close()

	date, copied := regexp.MustCompile(`(20\d\d)-(\d\d)-(\d\d)( \d\d:\d\d UTC)`), 0
	for _, f := range r.File {
		if !regexp.MustCompile(`^org/apache/zookeeper/(Version|version/\w+)\.class$`).MatchString(f.Name) {
			continue
		}

		in, err := f.Open()
		if err != nil {
			return err
		}
		class, err := io.ReadAll(io.LimitReader(in, 1<<20))
		to := filepath.Join(dir, filepath.FromSlash(f.Name))
		if err := errors.Join(err, in.Close(), os.MkdirAll(filepath.Dir(to), 0o700),
			os.WriteFile(to, date.ReplaceAll(class, []byte("$2/$3/$1$4")), 0o600)); err != nil {
			return err
		}
		copied++
	}

	if copied == 0 {
		return fmt.Errorf("%s has no version class", jar)
	}
	return nil
}
