//go:build unix

package platforms

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A worker whose stdout is closed must exit, instead of failing each queue item until the item reaches its retry limit.
func TestPlatform_WorkerLeavesItemsQueuedWhenStdoutIsClosed(t *testing.T) {
	u := newUser(t, 1)
	u.run(0, "1\n2\n3\n", "queue", "push", "/todo", "--lines")
	c, _ := u.firstLine("queue", "work", "/todo", "--until-empty", "--tries", "1", "--", "yes")
	err := c.Wait()
	assert.Equal(t, 141, c.ProcessState.ExitCode(), "exit code of the worker after its stdout was closed (%v)", err)
	u.assertContains(u.run(0, "", "queue", "pop", "/todo", "--all"), "1\n2\n3\n")
}

func TestPlatform_CreateReadsValueFromNamedPipe(t *testing.T) {
	u := newUser(t, 1)
	pipe := filepath.Join(u.home, "pipe")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	go os.WriteFile(pipe, []byte("new"), 0o600)
	u.run(0, "", "create", "/a", "--file", pipe)
	u.assertContains(u.run(0, "", "get", "/a"), "new")
}

// "zooctl lock run" must not assume that its command has exited when the command is suspended by SIGSTOP.
func TestPlatform_ZooctlKeepsWaitingForSuspendedCommand(t *testing.T) {
	u := newUser(t, 1)
	const job = `(until ps -o state= -p $$ | grep -q T; do :; done; sleep 0.2; kill -CONT $$) & kill -STOP $$; wait; echo continued; exit 3`
	assert.Regexp(t, "^continued", u.run(3, "", "lock", "run", "/l", "--", "sh", "-c", job), "output of the job")
}
