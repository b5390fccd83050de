//go:build unix

package localcluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecretThatIsALinkToNothingIsRefused(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	clusters, err := clustersDir()
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(filepath.Dir(clusters), "server.secret")
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.Symlink("missing", name)); err != nil {
		t.Fatal(err)
	}
	if _, err := userSecret(); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), name) {
		t.Errorf("got %v, want a refusal that names the link", err)
	}
}
