//go:build linux || darwin

package repl_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestSwitchingEnsembleChangesPromptAndHistoryFile switches between two connection contexts, each of which
// has its own prompt and history file. The first switch uses an alias from the shell's startup file.
func TestSwitchingEnsembleChangesPromptAndHistoryFile(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	cmdtest.Create(t, testzk.Dial(t, server), "/app/staged")
	home := t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, ".config", "zooctl", "config.yaml"), "contexts:\n  prod: {servers: ['"+server+"']}\n  staging: {servers: ['"+server+"'], chroot: /app}\n")
	cmdtest.WriteFile(t, filepath.Join(home, ".config", "zooctl", "shellrc"), "alias go-to use\n")
	w := shellIn(t, home, "--context", "prod", "shell")

	w.Send("pwd\r")
	w.Shows("\n/\nprod />")

	w.Send("go-to staging\r")
	w.Shows("\nstaging />")
	w.Send("get /st")
	w.Shows("/staged")
	w.Send("aged\r")
	w.Shows("get /staged\n")

	w.Send("use prod\r")
	w.Shows("use prod\nprod />")

	// The menu must list the znodes of prod, although those of staging were cached.
	w.Send("get /ap")
	w.Shows("/app")
	w.Send("\x15") // Ctrl-U clears the line

	w.Send(up)
	w.Shows("\nprod /> use prod")
	w.Send(up + up + "\r") // recalls pwd, the second most recent command in prod's history file
	w.Shows("\nprod /> pwd\n/\nprod />")

	w.Send("exit\r")
	w.Ends()
	for name, want := range map[string]string{"history-prod": "pwd\ngo-to staging\npwd\nexit\n", "history-staging": "get /staged\nuse prod\n"} {
		assert.Equal(t, want, string(must.Get(os.ReadFile(filepath.Join(home, ".local", "state", "zooctl", name)))(t)), "contents of %s", name)
	}
}
