package mirror_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// files maps each file below dir to its content, and each directory to "/". It omits the mirror's metadata files.
func files(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == dir || e.Name() == ".zooctl-mirror" || e.Name() == ".zooctl-files" || e.Name() == ".zooctl-missing" {
			return err
		}

		rel, _ := filepath.Rel(dir, name) // cannot fail, because name is below dir
		rel = filepath.ToSlash(rel)
		if e.IsDir() {
			all[rel] = "/"
			return nil
		}

		text, err := os.ReadFile(name)
		all[rel] = string(text)
		return err
	})
	require.NoError(t, err)
	return all
}

func TestMirrorRejectsDirectoryWithOtherContent(t *testing.T) {
	t.Parallel()

	f := start(t, "/m/x")
	w, m := f.open(mirror.Options{})
	m.Close()

	parent := filepath.Dir(f.dir)
	bystander := filepath.Join(parent, "bystander")
	require.NoError(t, os.WriteFile(bystander, nil, 0o600))

	for top, dir := range map[string]string{"/other": f.dir, "/m": parent} {
		_, err := mirror.New(w, top, dir, mirror.Options{})
		assert.ErrorIs(t, err, mirror.ErrForeign, "New, %s in %s", top, dir)
	}

	assert.FileExists(t, bystander, "the unrelated file")
	assert.Equal(t, map[string]string{".value": "/m", "x": "/m/x"}, files(t, f.dir), "files after the rejected calls")
}
