package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing/fstest"
)

// apacheJarDir holds the JAR files of the newest Apache ZooKeeper, which 'make tools' downloads.
const apacheJarDir = ".cache/zookeeper-3.10"

// usualLogging logs at the level of Apache's distribution. A local cluster would log only warnings.
const usualLogging = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %-5p %c{1} %m%n</pattern></encoder></appender>
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
`

// zkCliLauncher starts the client with the heap size of Apache's script, which is not among the JAR files.
const zkCliLauncher = `#!/bin/sh
exec java -Xmx256m -cp "${0%/*}/../lib/*" org.apache.zookeeper.ZooKeeperMain "$@"
`

// assembleDistribution lays out the JAR files of jarDir in dir like a distribution of Apache ZooKeeper.
func assembleDistribution(dir, jarDir string) error {
	if _, err := os.Stat(jarDir); err != nil {
		return errors.Join(err, errors.New("run 'make tools', or specify Apache ZooKeeper with -dist"))
	}
	if err := os.CopyFS(filepath.Join(dir, "lib"), os.DirFS(jarDir)); err != nil {
		return err
	}

	// Logback prefers logback-test.xml to the logback.xml that a local cluster writes.
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	if err := errors.Join(w.AddFS(fstest.MapFS{"logback-test.xml": {Data: []byte(usualLogging)}}), w.Close()); err != nil {
		return err
	}

	return os.CopyFS(dir, fstest.MapFS{
		"lib/logging.jar": {Data: jar.Bytes()},
		"bin/zkCli.sh":    {Data: []byte(zkCliLauncher), Mode: 0o700},
	})
}
