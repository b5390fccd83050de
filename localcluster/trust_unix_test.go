//go:build unix

package localcluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/localcluster"
)

// otherUID is a user ID other than root and the current user.
const otherUID = 54321

// This test checks that Up and Open reject a directory that another user could have
// modified.
func TestClusterDirectoryWritableByOthersIsRejected(t *testing.T) {
	for _, level := range []string{"zooctl", "zooctl/clusters", "zooctl/clusters/mine"} {
		for name, makeUntrusted := range map[string]func(string) error{
			"world-writable":        func(dir string) error { return os.Chmod(dir, 0o777) },
			"owned by another user": func(dir string) error { return os.Chown(dir, otherUID, otherUID) },
			"symlink of another user": func(dir string) error {
				if err := os.RemoveAll(dir); err != nil {
					return err
				}
				return errors.Join(os.Symlink(t.TempDir(), dir), os.Lchown(dir, otherUID, otherUID))
			},
		} {
			t.Run(name+" "+filepath.Base(level), func(t *testing.T) {
				if name != "world-writable" && os.Getuid() != 0 {
					t.Skip("only root can change a directory's owner")
				}

				state := t.TempDir()
				t.Setenv("XDG_STATE_HOME", state)
				require.NoError(t, os.MkdirAll(filepath.Join(state, "zooctl/clusters/mine"), 0o700))

				// Use an invalid cluster size, so that no server starts. Up validates the directory before the size.
				_, _, err := localcluster.Up(t.Context(), localcluster.Spec{Name: "mine", Size: 99})
				require.ErrorIs(t, err, localcluster.ErrBadSpec, "Up in a trusted directory")

				require.NoError(t, makeUntrusted(filepath.Join(state, level)))
				_, _, err = localcluster.Up(t.Context(), localcluster.Spec{Name: "mine", Size: 99})
				assert.ErrorIs(t, err, localcluster.ErrUntrusted, "Up in an untrusted directory")
				_, err = localcluster.Open("mine")
				assert.ErrorIs(t, err, localcluster.ErrUntrusted, "Open in an untrusted directory")
			})
		}
	}
}
