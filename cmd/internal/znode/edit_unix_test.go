//go:build linux || darwin

package znode_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestEditOffersToReopenTheEditorAfterInvalidJSON(t *testing.T) {
	t.Parallel()

	// The first run breaks the JSON, and the second repairs the text that the first has left.
	const editor = `if grep -q oops "$1"; then echo '{"a": 2}' >"$1"; else echo '{"a": oops}' >"$1"; fi`

	for name, c := range map[string]struct {
		write, reopen string // the answers
		value         string
		keepsFile     bool
	}{
		"write it anyway": {"y", "", `{"a": oops}`, false},
		"reopen":          {"n", "y", `{"a":2}`, false},
		"give up":         {"n", "n", `{"a":1}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servers, home := clustertest.Start(t, 1), t.TempDir()
			conn := testzk.Dial(t, servers)
			put(t, conn, "/json", `{"a":1}`)
			cmdtest.WriteFile(t, filepath.Join(home, "editor"), editor)

			cmd := cmdtest.Command(home, "-z", servers, "edit", "/json")
			cmd.Env = append(cmd.Env, "VISUAL=sh "+filepath.Join(home, "editor"), "TMPDIR="+home)
			w := ptytest.Start(t, cmd)
			w.Expect("Go on? [y/N] ")
			w.Send(c.write + "\r")
			if c.reopen != "" {
				w.Expect("Reopen the editor? [y/N] ")
				w.Send(c.reopen + "\r")
			}
			assert.Equal(t, c.keepsFile, w.Ends() != 0, "whether edit has failed")

			data, _, err := conn.Get(t.Context(), "/json")
			assert.NoError(t, err, "reading the znode")
			assert.Equal(t, c.value, strings.TrimSpace(string(data)), "value of the znode")

			files := must.Get(filepath.Glob(filepath.Join(home, "zooctl-edit-*", "*")))(t)
			assert.Equal(t, c.keepsFile, len(files) > 0, "whether the text is kept; files: %q", files)
		})
	}
}
