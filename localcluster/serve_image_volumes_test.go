package localcluster

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/server/zoocfg"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestOnlyDataVolumesOfOtherImagesAreRecognized(t *testing.T) {
	for mount, want := range map[string][]string{
		"/bitnami": {bitnamiDataDir}, "/bitnami/zookeeper": {bitnamiDataDir}, bitnamiDataDir: {bitnamiDataDir},
		"/var/lib/zookeeper": {confluentDataDir}, confluentDataDir: {confluentDataDir},
		"/": nil, "/var": nil, "/var/lib": nil, "/bitnami/kafka": nil, "/var/lib/zookeeper/log": nil,
	} {
		assert.Equal(t, want, mountedDataDirs("36 35 8:1 /bitnami "+mount+" rw - ext4 /dev/sda1 rw\n"), "data directories for a mount at %s", mount)
	}
}

func TestVolumeIsAdoptedOrCausesAWarning(t *testing.T) {
	testkind.Linux(t, "the server image")

	for name, c := range map[string]struct {
		file, dataDir        string
		ownConfig            bool
		wantDir, wantWarning string
	}{
		"new volume":          {file: "data/myid", dataDir: "data", wantDir: "volume/data"},
		"used volume":         {file: "volume/data/zooctl/VERSION", dataDir: "data", wantDir: "volume/data"},
		"existing data":       {file: "data/zooctl/VERSION", dataDir: "data", wantDir: "data", wantWarning: "already has data"},
		"unwritable volume":   {file: "volume", dataDir: "data", wantDir: "data", wantWarning: "not writable"},
		"own configuration":   {file: "zoo.cfg", dataDir: "data", ownConfig: true, wantDir: "data", wantWarning: "another dataDir"},
		"configured a volume": {file: "zoo.cfg", dataDir: "volume", ownConfig: true, wantDir: "volume"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			require.NoError(t, os.MkdirAll(filepath.Dir(c.file), 0o700))
			require.NoError(t, os.WriteFile(c.file, nil, 0o600))
			var log strings.Builder
			s := serverRunner{logf: logger(&log), zooCfg: &zoocfg.Config{DataDir: c.dataDir}, cfg: server.Config{DataDir: c.dataDir + "/zooctl"}}

			s.adoptVolume([]string{"volume/data"}, !c.ownConfig)

			assert.Equal(t, c.wantDir+"/zooctl", s.cfg.DataDir, "data directory")
			assert.Contains(t, log.String(), c.wantWarning, "log")
			if c.wantWarning == "" {
				assert.Empty(t, log.String(), "log")
			}
		})
	}
}

func TestVolumeWithApacheDataIsLeftAlone(t *testing.T) {
	testkind.Linux(t, "the server image")
	for name, file := range map[string]string{
		"first start":       "data/myid",
		"restart":           "data/zooctl/VERSION",
		"unwritable volume": "volume/data/zooctl", // a file blocks even root
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, file := range []string{"volume/data/version-2/snapshot.0", file} {
				require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
				require.NoError(t, os.WriteFile(file, nil, 0o600))
			}
			var log strings.Builder
			s := serverRunner{logf: logger(&log), zooCfg: &zoocfg.Config{DataDir: "data"}, cfg: server.Config{DataDir: "data/zooctl"}}
			s.adoptVolume([]string{"volume/data"}, true)
			assert.Equal(t, "data/zooctl", s.cfg.DataDir, "data directory")
			assert.Contains(t, log.String(), "contains Apache ZooKeeper data", "log")
		})
	}
}

func TestOnlyTheServerImageSuggestsDockerSettings(t *testing.T) {
	assert.EqualError(t, dataError(fs.ErrPermission), "bad data directory: permission denied", "outside the image")
	t.Setenv("ZOOCTL_SERVER_IMAGE", "1")
	assert.ErrorContains(t, dataError(fs.ErrPermission), "user: in Compose", "in the image")
}
