//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// statusLineUser is a command that shows a status line.
type statusLineUser struct {
	args   string
	status string // a part of the status line
	isBar  bool
}

var statusLineUsers = map[string]statusLineUser{
	"wait":         {args: "wait /ready", status: "/ready does not exist"},
	"lock":         {args: "lock run /l -- true", status: "1st in line behind"},
	"progress bar": {args: "rm -r --yes --rate 3 /tree", status: " of 10", isBar: true},
}

// start runs a bash script on a screen. The script's %s stands for the command. finish lets a waiting command succeed.
func (u statusLineUser) start(t *testing.T, script string, columns int) (screen *screentest.Screen, finish func()) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/tree")
	for i := range 9 {
		cmdtest.Create(t, conn, fmt.Sprint("/tree/", i))
	}
	held := cmdtest.AcquireLock(t, conn, "/l")

	cmd := exec.Command("bash", "-c", fmt.Sprintf(script, `"$0" `+u.args), os.Args[0])
	cmd.Env = append(cmdtest.Env(t.TempDir()), "ZOOCTL_SERVERS="+servers)
	return screentest.Start(t, cmd, columns, 10), func() {
		cmdtest.Create(t, conn, "/ready")
		cmdtest.ReleaseLock(t, held)
	}
}

// awaitStatus waits until the command has printed its status, even if it has already erased it.
func (u statusLineUser) awaitStatus(screen *screentest.Screen) {
	screen.Until(u.status, func() bool { return strings.Contains(screen.Seen(), u.status) })
}

func TestStatusLineLeavesEarlierOutputIntact(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	for name, user := range statusLineUsers {
		for kind, earlier := range map[string]string{"unfinished line": "Step 3... ", "complete line": `Step 3...\n`} {
			t.Run(name+" after "+kind, func(t *testing.T) {
				t.Parallel()

				// The status line of a lock is longer than this window is wide.
				screen, finish := user.start(t, "printf '"+earlier+"'; %s; echo ok", 36)
				user.awaitStatus(screen)
				finish()
				screen.Shows("ok\n")
				assert.Equal(t, "Step 3...\nok", strings.TrimSpace(screen.Text()), "screen after the command")
			})
		}
	}
}

func TestStatusLineIsNotRedrawnWhereThatCouldDoHarm(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	for name, user := range statusLineUsers {
		for setting, command := range map[string]string{"background job": "set -m; %s & set +m; wait", "dumb terminal": "TERM=dumb %s"} {
			t.Run(name+" in "+setting, func(t *testing.T) {
				t.Parallel()
				screen, finish := user.start(t, "printf 'ready> half typed'; "+command+"; echo ok", 200)

				wantLines := 0
				if !user.isBar {
					user.awaitStatus(screen)
					wantLines = 1
				}

				finish()
				screen.Shows("ok\n")

				assert.Contains(t, screen.Text(), "ready> half typed", "screen after the command")
				assert.NotContains(t, screen.Seen(), "\x1b", "output")
				assert.Equal(t, wantLines, strings.Count(screen.Seen(), user.status), "number of times that the status was printed")
			})
		}
	}
}

// After 'stty tostop', the kernel suspends a background job that prints. A suspended waiter would block its lock.
func TestStatusLineDoesNotSuspendABackgroundJob(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	// The command in the foreground outlasts the delay of the job's status line.
	const script = `stty tostop; set -m; %s & "$0" wait /never -w 4s; wait $!; echo "exit $?"`
	for name, user := range statusLineUsers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			screen, finish := user.start(t, script, 200)
			screen.Shows("condition not met")
			finish()
			screen.Shows("exit ")

			assert.Contains(t, screen.Text(), "exit 0", "screen after the job")
		})
	}
}
