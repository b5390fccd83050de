//go:build linux || darwin

package repl_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A connection context's write protection and credentials must apply to each server that the context lists, even if the
// user selects the server by address.
func TestShellStaysReadOnlyAfterSwitchingServers(t *testing.T) {
	t.Parallel()
	servers, home := clustertest.Start(t, 3), t.TempDir()
	members, secret := strings.Split(servers, ","), filepath.Join(home, "secret")
	cmdtest.WriteFile(t, secret, "alice:password")
	w := shellIn(t, home, "-z", servers, "shell")

	w.Send(fmt.Sprintf("context add prod -z %s,%s --read-only --auth digest:@%s; use prod\r", members[0], members[1], secret))
	w.Shows("(read-only) prod />")

	w.Send("connect " + members[0] + "; use " + members[1] + "; whoami; create /refused\r")
	w.Shows("alice")
	w.Shows("(read-only) " + members[1] + " />")

	w.Send("use " + members[2] + "; create /allowed\r") // this server is writable, because the read-only context prod does not list it
	w.Shows("\n/allowed\n" + members[2] + " />")

	w.Send("context add careful -z " + servers + " --protected; use careful; connect " + members[2] + "; create /refused\r")
	w.Shows("the protected " + members[2])

	_, err := testzk.Dial(t, members[2]).Stat(t.Context(), "/refused")
	assert.ErrorIs(t, err, ops.ErrNoNode, "/refused must not have been created")
}

func TestPromptShowsConnectionStateOfCurrentEnsembleOnly(t *testing.T) {
	t.Parallel()
	other, current := clustertest.New(t, clustertest.Size(1)), testzk.First(clustertest.Start(t, 1))
	w := shellOn(t, other.Servers())
	w.Send("ls /\r")
	w.Shows("zookeeper/\n")

	other.Kill("all")
	w.Shows("(not connected)")

	w.Send("use " + current + "; create /here\r")
	w.Shows("\n/here\n" + current + " />")

	w.Send("clear; use -; pwd\r")
	w.Hides("/here")
	w.Shows("(not connected)")
}

// With the tests' long connect timeout, the shell reports the wait for its first connection. It has its own messages
// for a later outage. A command's reminders would interrupt the user's typing, and they name no ensemble.
func TestIdleShellDoesNotPrintOutageReminders(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "restarting Apache ZooKeeper takes long, and the messages do not depend on the server")
	t.Parallel()
	cluster := clustertest.New(t, clustertest.Size(1))
	cluster.Kill("all")
	w := shellOn(t, cluster.Servers())
	w.Send("ls /\r")
	w.Shows("waiting for a server")

	cluster.Start("all")
	w.Shows("zookeeper/\n")

	// Another client tells when the outage has lasted long enough to be reported.
	var reported atomic.Bool
	witness, err := ops.Dial(t.Context(), ops.Config{Servers: []string{cluster.Servers()}, NoServer: func(error) { reported.Store(true) }})
	require.NoError(t, err)
	defer witness.Close()

	w.Send("clear\r")
	w.Hides("zookeeper/")
	cluster.Kill("all")
	w.Shows("(not connected)")
	w.Until("the report of the outage", reported.Load)

	cluster.Start("all")
	w.Hides("(not connected)")
	w.Send("create /back\r")
	w.Shows("\n/back\n")
	assert.NotContains(t, w.Text(), "waiting for one", "messages on the screen")
	assert.NotContains(t, w.Text(), "reachable again", "messages on the screen")
}

func TestReadOnlySettingForLoopbackIPAppliesToLocalhost(t *testing.T) {
	t.Parallel()
	server, home := testzk.First(clustertest.Start(t, 1)), t.TempDir()
	alias, script := strings.Replace(server, "127.0.0.1", "localhost", 1), filepath.Join(home, "script")
	w := shellIn(t, home, "-z", server, "shell")
	w.Send(fmt.Sprintf("context add ro -z %[1]s --read-only; context add rw -z %[1]s; use ro; use rw; use %s\r", server, alias))
	w.Shows("(read-only) " + alias + " />")

	// The setting also applies in a sourced script that runs "connect HOST:PORT".
	cmdtest.WriteFile(t, script, "connect "+server+"\ncreate /scripted\n")
	w.Send("source " + script + "\r")
	w.Shows("create /scripted: the connection is read-only")
	w.Shows("(read-only) " + server + " />")
}

func TestPromptSaysNotConnectedAfterConnectFails(t *testing.T) {
	t.Parallel()
	server, down := testzk.First(clustertest.Start(t, 1)), fmt.Sprint("127.0.0.1:", cmdtest.FreePorts(t, 1)[0])
	cmd := shellCommand(t, server)
	cmd.Env = append(cmd.Env, cmdtest.DefaultConnectTimeout)
	w := screentest.Start(t, cmd, 80, 24)
	w.Shows(" />")

	w.Send("connect " + down + "\r")
	w.Shows("(not connected) " + down + " />")

	w.Send("connect " + server + "; create /back\r")
	w.Shows("\n/back\n" + server + " />")
}

func TestCtrlCIsEchoedAtEndOfLineRegardlessOfCursorPosition(t *testing.T) {
	t.Parallel()
	w := shellOn(t, clustertest.Start(t, 1))
	w.Send("rm /config\x01\x03") // Ctrl-A moves the cursor to the start of the line before Ctrl-C cancels it
	w.Shows("> rm /config^C\n")
	w.Send("pwd\r")
	w.Shows("> pwd\n/\n")
}

// The session expires after the user has switched to another ensemble, so the message must say which ensemble is
// affected.
func TestSessionExpiryMessageIdentifiesTheEnsemble(t *testing.T) {
	t.Parallel()
	testkind.Embedded(t, "Apache ZooKeeper cannot expire a session on request")
	other, current := clustertest.New(t, clustertest.Size(1)), clustertest.Start(t, 1)
	w := shellOn(t, other.Servers())

	w.Send("create -e /e; use " + current + "\r")
	w.Shows("\n" + current + " />")
	w.Send("use -; ls /; use -\r")
	w.Shows("zookeeper/\n" + current + " />")

	stat, err := other.Connect().Stat(t.Context(), "/e")
	require.NoError(t, err)
	other.Expire(stat.EphemeralOwner)
	w.Shows("a session with " + other.Servers() + " was lost, and with it the ephemeral /e\n" + current + " />")
}
