package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// pause types Ctrl-S, and waits until the terminal accepts no output. resume types Ctrl-Q.
func pause(t *testing.T, screen *screentest.Screen) (resume func()) {
	screen.Send("\x13")

	terminal := screen.Cmd.Stderr.(*os.File)
	testwait.Until(t, "the terminal is paused", func() bool {
		events, err := unix.Poll([]unix.PollFd{{Fd: int32(terminal.Fd()), Events: unix.POLLOUT}}, 0)
		return err == nil && events == 0
	})
	return func() { screen.Send("\x11") }
}

func TestStatusLineDoesNotBlockOnAPausedTerminal(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	for name, c := range map[string]struct{ user, script string }{
		"lock":                                {"lock", "%s"},
		"lock without a controlling terminal": {"lock", "setsid -w %s"},
		"wait":                                {"wait", "%s"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			done := filepath.Join(t.TempDir(), "done")
			user := statusLineUsers[c.user]
			screen, finish := user.start(t, c.script+" && touch '"+done+"'; read", 80)
			user.awaitStatus(screen)

			pause(t, screen)
			finish()
			screen.Until("the success of the command", cmdtest.FileExists(done))
		})
	}
}

func TestStatusLineIsNotErasedAfterTheJobHasStarted(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	held := cmdtest.AcquireLock(t, testzk.Dial(t, servers), "/l")

	const job = `touch started; printf "migrating... "; read answer; echo ok`
	cmd := cmdtest.Command(t.TempDir(), "-z", servers, "lock", "run", "/l", "--", "sh", "-c", job)
	cmd.Dir = t.TempDir()
	screen := screentest.Start(t, cmd, 80, 10)
	screen.Shows("in line behind")

	resume := pause(t, screen)
	cmdtest.ReleaseLock(t, held)
	screen.Until("the start of the job", cmdtest.FileExists(filepath.Join(cmd.Dir, "started")))
	resume()
	screen.Shows("migrating...")

	screen.Send("\x04") // ends the job's read without an echo
	screen.Shows("ok\n")
	assert.Equal(t, 0, screen.Ends(), "exit code")

	rows := strings.Split(strings.TrimSpace(screen.Text()), "\n")
	require.Len(t, rows, 2, "rows on the screen")
	assert.Contains(t, rows[0], "in line behind", "first row")
	assert.Equal(t, "migrating... ok", rows[1], "second row")
}
