package datadir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

const maxConfigBytes = 1 << 20

// openConfig opens the dataDir and dataLogDir configured in a zoo.cfg.
func openConfig(name string) (*Dir, error) {
	text, err := plaintext.ReadFile(name, maxConfigBytes)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return nil, err
	}

	properties, _ := zoocfg.Properties(string(text)) // a file that is not a zoo.cfg fails the dataDir check below
	values := make(map[string]string)
	for _, p := range properties {
		values[p.Key] = strings.TrimSpace(p.Value)
	}

	dataDir := values["dataDir"]
	if dataDir == "" {
		return nil, errtext.New(ErrBadData, "not an Apache ZooKeeper snapshot, a transaction log, or a zoo.cfg with a dataDir")
	}

	logDir := cmp.Or(values["dataLogDir"], dataDir)
	d, err := openPair(findRelativeDir(name, dataDir), findRelativeDir(name, logDir), joinDirs)
	if err != nil {
		return nil, err
	}
	d.settings = readSettings(name, values)
	return d, nil
}

// findRelativeDir resolves a relative directory from a zoo.cfg. The server's working directory is unknown, so
// it tries the usual candidates: the directory of zoo.cfg, and its parent.
func findRelativeDir(config, dirPath string) string {
	if filepath.IsAbs(dirPath) {
		return dirPath
	}
	for _, up := range []string{".", ".."} {
		path := filepath.Join(filepath.Dir(config), up, dirPath)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return dirPath
}
