package localcluster

import (
	"bytes"
	"embed"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

//go:embed shim
var shim embed.FS

// shimFiles lists the files that WriteShim creates, relative to the distribution root.
var shimFiles = []string{
	"bin/zkServer.sh", "bin/zkCli.sh", "bin/java", "conf/zoo_sample.cfg",
	"bin/zookeeper-server-start.sh", "bin/zookeeper-server-stop.sh", "bin/zookeeper-shell.sh",
}

// WriteShim makes dir look like an Apache ZooKeeper distribution, so that test harnesses written for Apache
// ZooKeeper run zooctl instead. program is the path of the zooctl executable. WriteShim creates these
// scripts:
//
//   - bin/zkServer.sh and bin/zkCli.sh
//   - bin/java, which runs an embedded server if given ZooKeeper's server class, and the real java otherwise
//   - Apache Kafka's bin/zookeeper-*.sh
//
// It returns ErrBadSpec if dir is not empty, unless WriteShim created its contents.
func WriteShim(dir, program string) error {
	if strings.ContainsAny(program, "\n\x00") {
		return errtext.New(ErrBadSpec, "cannot write the wrapper scripts: the program path %q contains a newline or NUL character", program)
	}

	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(entries) > 0 && !isShim(dir) {
		return errtext.New(ErrBadSpec, "%s exists and is not empty", dir)
	}

	for _, sub := range []string{"bin", "conf", "lib", "logs"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o700); err != nil {
			return err
		}
	}

	for _, name := range shimFiles {
		mode := fs.FileMode(0o600)
		if strings.HasPrefix(name, "bin/") {
			mode = 0o700
		}
		text, err := shim.ReadFile("shim/" + path.Base(name))
		if err != nil {
			return err
		}
		text = bytes.ReplaceAll(text, []byte("@ZOOCTL@"), []byte(shellquote.Quote(program)))
		if err := os.WriteFile(filepath.Join(dir, name), text, mode); err != nil {
			return err
		}
	}
	return nil
}

// isShim reports whether WriteShim has written dir.
func isShim(dir string) bool {
	text, err := readConfigFile(filepath.Join(dir, "bin", "zkServer.sh"))
	return err == nil && strings.Contains(text, "'zooctl server shim' has written it") // not advice: this text identifies the generated script and is never shown
}
