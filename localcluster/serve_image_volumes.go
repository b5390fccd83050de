package localcluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// The data directories of other ZooKeeper images.
const (
	officialDataDir  = "/data"
	bitnamiDataDir   = "/bitnami/zookeeper/data"
	confluentDataDir = "/var/lib/zookeeper/data"
)

const useNewVolumes = "start the container with new volumes (rename a named volume, or run 'docker compose up --renew-anon-volumes' if you configured none)"

// mountedDataDirs returns the data directories of the Bitnami and Confluent images that are on a volume.
// mountInfo has the format of /proc/self/mountinfo. A mount of a general directory such as /var does not count.
func mountedDataDirs(mountInfo string) []string {
	mounted := map[string]bool{}
	for line := range strings.Lines(mountInfo) {
		if fields := strings.Fields(line); len(fields) > 4 {
			mounted[fields[4]] = true
		}
	}

	var dirs []string
	if mounted["/bitnami"] || mounted["/bitnami/zookeeper"] || mounted[bitnamiDataDir] {
		dirs = append(dirs, bitnamiDataDir)
	}
	if mounted["/var/lib/zookeeper"] || mounted[confluentDataDir] {
		dirs = append(dirs, confluentDataDir)
	}
	return dirs
}

// adoptVolume makes the first usable directory of dirs the data directory, and warns about the others. It never
// abandons existing data or overrides the user's zoo.cfg.
func (s *serverRunner) adoptVolume(dirs []string, defaultConfig bool) {
	var obstacle string
	if !defaultConfig {
		obstacle = s.configPath + " sets another dataDir"
	} else if _, err := os.Stat(s.cfg.DataDir); err == nil && len(dirs) > 0 {
		obstacle = s.cfg.DataDir + " already has data; to use the volume, stop the server and move that directory to " + filepath.Join(dirs[0], dataSubdir)
	}

	for _, dir := range dirs {
		switch data := filepath.Join(dir, dataSubdir); {
		case strings.HasPrefix(s.cfg.DataDir, filepath.Dir(dir)): // zoo.cfg selects the volume
		case defaultConfig && hasOnlyApacheData(dir):
			s.logf("warning: not using the volume at %s, because it contains Apache ZooKeeper data, which this server cannot read; "+
				"the znodes last only as long as %s; to use a volume, run 'docker compose down' and give the volume a new name", dir, s.zooCfg.DataDir)
		case obstacle != "":
			s.logf("warning: not using the volume at %s, because %s", dir, obstacle)
		case !isWritable(data):
			s.logf("warning: not using the volume at %s, because it is not writable, so the znodes last only as long as %s; %s",
				dir, s.zooCfg.DataDir, makeWritable())
		default:
			s.zooCfg.DataDir, s.cfg.DataDir = dir, data
			obstacle = "the data is in " + dir
		}
	}
}

// hasOnlyApacheData reports whether Apache ZooKeeper has used dir, and this server has not.
func hasOnlyApacheData(dir string) bool {
	own, _ := os.ReadDir(filepath.Join(dir, dataSubdir)) // a missing directory has no data
	return len(own) == 0 && findApacheData(dir) != ""
}

// isWritable reports whether this process can write to dir, or create it if it is missing.
func isWritable(dir string) bool {
	probe, err := os.MkdirTemp(dir, ".probe-")
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		return isWritable(parent)
	}
	return err == nil && os.Remove(probe) == nil
}

func makeWritable() string {
	return fmt.Sprintf("mount the volume read-write, and either run the container as its owner (user: in Compose, or Docker's --user) or make user %d its owner", os.Getuid())
}

// dataError wraps a failure to open the data in ErrData. In the server image, it adds the remedy for a container.
func dataError(err error) error {
	switch {
	case !inServerImage():
		return fmt.Errorf("%w: %w", ErrData, err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w: %w; %s", ErrData, err, makeWritable())
	}
	return fmt.Errorf("%w: %w; if you do not need the znodes, %s", ErrData, err, useNewVolumes)
}

// apacheVolumeRemedy tells the user of the server image how to replace a volume with Apache ZooKeeper's data.
func (s *serverRunner) apacheVolumeRemedy() string {
	dirs := s.apacheDirs()
	// The official and Confluent images keep the transaction logs in a second volume, which the import needs.
	if logs, _ := filepath.Glob(filepath.Join(dirs, "version-2", "log.*")); len(logs) == 0 { // an error means no match
		switch dirs {
		case officialDataDir:
			dirs += ",/datalog"
		case confluentDataDir:
			dirs += ",/var/lib/zookeeper/log"
		}
	}
	return useNewVolumes + "; to keep the znodes, mount the old volumes in a second container; " + importApacheData.With(dirs)
}
