//go:build unix

package config

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/sys/userdir"
)

func TestContextAddedThroughSudoBelongsToOwnerOfHome(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change the owner of a file")
	}
	for _, c := range []struct {
		name, sudoUID   string
		homeOwner, want int
	}{
		{"sudo -E", "4241", 4241, 4241},
		{"sudo with the home of root", "4241", 0, 0},
		{"sudo with the home of a third user", "4241", 4242, 0},
		{"no sudo", "", 4241, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("SUDO_UID", c.sudoUID)
			t.Setenv("SUDO_GID", c.sudoUID)

			home := t.TempDir()
			require.NoError(t, os.Chown(home, c.homeOwner, -1), "chown the home directory")
			dirs := Dirs{Config: filepath.Join(home, ".config", "zooctl")}

			for _, name := range []string{"first", "second"} {
				require.NoError(t, dirs.PutContext(name, Context{Servers: []string{"zk1:2181"}}, false), "add the %s context", name)

				err := filepath.Walk(filepath.Dir(dirs.Config), func(file string, info fs.FileInfo, err error) error {
					if err == nil {
						owner, _ := userdir.Owner(info)
						assert.Equal(t, c.want, owner, "owner of %s after the %s context", file, name)
					}
					return err
				})
				require.NoError(t, err, "list the configuration")
			}
		})
	}
}
