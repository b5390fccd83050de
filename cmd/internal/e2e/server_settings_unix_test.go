//go:build linux || darwin

package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// WatchManagerOptimized rejects persistent watches.
func TestWatchesWorkWithOptimizedWatchManager(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers have only one watch manager")
	t.Parallel()
	servers := securedApache(t, "-Dzookeeper.watchManagerName=org.apache.zookeeper.server.watch.WatchManagerOptimized")
	cmdtest.Run(t, 0, servers, "create", "-p", "/app/cfg", "old")

	watch := cmdtest.Start(t, servers, "watch", "-r", "/app", "--initial", "-o", "json")
	wait := cmdtest.Start(t, servers, "wait", "/app/cfg", "--value", "new")
	testwait.Until(t, "watch has printed the znode", func() bool { return strings.Contains(watch.OutputSoFar(), "/app/cfg") })

	cmdtest.Run(t, 0, servers, "set", "/app/cfg", "new")
	wait.ExpectExit(0)
	testwait.Until(t, "watch has printed the change", func() bool { return strings.Contains(watch.OutputSoFar(), `"changed"`) })
}

func TestLockoutWarningIsAccurateWithSHA256Digests(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers hash only with SHA-1")
	t.Parallel()
	servers := securedApache(t, "-Dzookeeper.DigestAuthenticationProvider.digestAlg=SHA-256")

	dir := t.TempDir()
	login, export := filepath.Join(dir, "login"), filepath.Join(dir, "s.yaml")
	cmdtest.WriteFile(t, login, "bob:secret")
	run := func(args ...string) string {
		return cmdtest.Run(t, 0, servers, append(args, "--auth", "digest:@"+login)...)
	}

	run("create", "/s", "x", "--acl", "auth::cdrwa")
	run("create", "/s/child", "y", "--acl", "auth::cdrwa")
	run("create", "/open")
	run("export", "/s", export)

	for _, args := range [][]string{
		{"cp", "/s", "/copy"},
		{"import", export, "/restored"},
		{"import", export, "/open", "--overwrite"},
		{"acl", "add", "/copy", "world:anyone:r"},
	} {
		assert.NotContains(t, run(args...), "permission", "output of %q", args)
	}

	assert.Contains(t, run("acl", "set", "/open", "world:anyone:r"), "loses the permission a", "output of a real lockout")
}
